import assert from "node:assert/strict";
import { test } from "node:test";
import { noteText, openQuestion, withoutOutcome } from "../src/model/notes.ts";
import { question, run } from "./builders.js";

test("the list of steps shows a question without its choices, and its outcome only afterwards", () => {
  const entry = question("Crash it.", "Broker 2 leads.");
  assert.equal(noteText(entry, false), "Crash it.\n\nPredict: Who leads?");
  assert.equal(noteText(entry, true), "Crash it.\n\nPredict: Who leads?\n\nBroker 2 leads.");
  const lesson = run(["settle", entry, "crash 1"]);
  assert.deepEqual(
    [0, 1, 2].map((at) => openQuestion(lesson, at)),
    [1, 1, Infinity],
  );
});

test("the action ends at a colon or a sentence's end, but not within a config name", () => {
  assert.equal(withoutOutcome("Set min.insync.replicas=2: writes fail."), "Set min.insync.replicas=2 …");
  assert.equal(withoutOutcome("Who leads? Broker 2."), "Who leads? …");
  assert.equal(withoutOutcome("Crash broker 1."), "Crash broker 1.");
});
