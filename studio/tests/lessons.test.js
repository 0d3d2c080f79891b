import assert from "node:assert/strict";
import { test } from "node:test";
import { category, grouped, lessons, search } from "../src/model/lessons.ts";
import { setGlobal } from "./builders.js";

const FILES = {
  "scenarios/new/N.kdl": 'scenario N-01 title="Other"\n"A leader has a CRASH."\n',
  "scenarios/isr/I.kdl": 'scenario "ISR-01" title="a \\"slow\\" follower"\n"""\n  Two\n  lines.\n  """\n"Later."\n',
  "scenarios/acks/A.kdl": '// A comment.\nscenario "ACK-01" title="Leader crash"\nsettle\n',
};

function load(context) {
  const textContent = JSON.stringify(Object.entries(FILES).map(([file, text]) => ({ file, text })));
  setGlobal(context, "document", { getElementById: (id) => (id === "lessons" ? { textContent } : null) });
  return lessons();
}

test("a lesson has the scenario's id, title and first note, and its directory's category", (context) => {
  assert.deepEqual(
    load(context).map((lesson) => [lesson.id, lesson.title, lesson.summary, category(lesson)]),
    [
      ["N-01", "Other", "A leader has a CRASH.", "new"],
      ["ISR-01", 'a "slow" follower', "Two lines.", "In-sync replicas"],
      ["ACK-01", "Leader crash", "", "Acknowledgements"],
    ],
  );
});

test("known categories come first, and empty ones are omitted", (context) => {
  assert.deepEqual(
    grouped(load(context)).map(({ about, lessons }) => [about, lessons.length]),
    [
      ["Acknowledgements", 1],
      ["In-sync replicas", 1],
      ["new", 1],
    ],
  );
});

test("a search needs every word in any case, and lists title matches first", (context) => {
  const all = load(context);
  const ids = (text) => search(all, text).map(({ id }) => id);
  assert.deepEqual(ids(" crash  LEADER "), ["ACK-01", "N-01"]);
  assert.deepEqual(ids("crash follower"), []);
  assert.deepEqual(ids(""), ["N-01", "ISR-01", "ACK-01"]);
});
