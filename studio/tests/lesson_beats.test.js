import assert from "node:assert/strict";
import { test } from "node:test";
import { beatAt, lessonBeats } from "../src/model/lesson_beats.ts";
import { END, opening } from "../src/model/opening.ts";
import { expectation, log, note, partition, question, run, state, step } from "./builders.js";

const cluster = state([partition([log(), log(), log()])]);
const intro = note("A failover. It loses nothing.", { state: cluster });
const leader = (id) => expectation([`partition leader=${id}`], { state: cluster });

function outline(entries, predicts = false) {
  const beats = lessonBeats(run(entries), predicts);
  return beats.map(({ first, last, caption, question }) => [first, last, caption, question?.text]);
}

test("a note is the caption of the steps after it, and the first one includes the setup", () => {
  const entries = ["producer p", note("One."), "produce p a", note("Two."), "crash 1", "settle"];
  assert.deepEqual(outline(entries), [
    [0, 2, "One.", undefined],
    [3, 5, "Two.", undefined],
  ]);
  const beats = lessonBeats(run(entries), false);
  assert.deepEqual(
    [0, 2, 3, 5].map((entry) => beatAt(beats, entry)),
    [0, 0, 1, 1],
  );
});

test("an author's question comes between the two texts of its note", () => {
  assert.deepEqual(outline([intro, question("Before.", "After."), "crash 1"]).slice(1), [
    [1, 1, "Before.", undefined],
    [2, 2, "After.", "Who leads?"],
  ]);
});

test("a note that is only a question is asked before the next note", () => {
  assert.deepEqual(outline([intro, question(), note("After."), "crash 1"]), [
    [0, 1, intro.text, undefined],
    [2, 3, "After.", "Who leads?"],
  ]);
});

test("a question in the first note is asked", () => {
  assert.equal(outline([question(), "crash 1"])[1][3], "Who leads?");
});

test("a first beat with most of the actions is shown one action at a time", () => {
  const ranges = (entries) =>
    outline(entries)
      .map(([first, last]) => `${first}-${last}`)
      .join(" ");
  assert.equal(ranges([note("All."), "producer p", "crash 1", "settle", "crash 2"]), "0-1 2-3 4-4");
  assert.equal(ranges(["producer p", "crash 1", "crash 2", note("Late."), "crash 3"]), "0-0 1-1 2-2 3-4");
});

test("Predict adds questions, and hides a note's outcome until its last question is answered", () => {
  const text = "Crash two brokers. Broker 3 leads.";
  const entries = [intro, note(text, { state: cluster }), "crash 1", leader(2), "crash 2", leader(3)];
  const question = "Which broker is the leader of t-0?";
  assert.deepEqual(outline(entries, true), [
    [0, 0, intro.text, undefined],
    [1, 3, "Crash two brokers …", question],
    [4, 5, `${text}\n\nCrash broker 2.`, question],
  ]);
  assert.deepEqual(outline(entries)[1], [1, 3, text, undefined]);
});

test("steps without a note are described, with names and unknown steps as code", () => {
  assert.deepEqual(
    outline(["send p late", "roll t-0", "settle"]).map(([, , caption]) => caption),
    ["`p` sends `late`.", "`roll t-0`. The cluster settles."],
  );
});

test("a scenario opens at its first step, unless it failed or was observed", () => {
  const passed = (entries) => ({ ...run(entries), passed: true });
  const opened = (...runs) => {
    const { run, at, view } = opening({ runs });
    return [run, at, view.isLesson];
  };
  assert.deepEqual(opened(passed([intro, "crash 1"])), [0, 0, true]);
  assert.deepEqual(opened(passed(["crash 1"])), [0, 0, false]);
  assert.deepEqual(opened(passed([intro]), { ...run([intro]), passed: false }), [1, END, false]);
  assert.deepEqual(opened(passed([step("elected", { kind: "event" })])), [0, END, false]);
});
