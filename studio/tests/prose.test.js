import assert from "node:assert/strict";
import { test } from "node:test";
import { explanation, visibleText } from "../src/model/prose.ts";
import { expectation, note, run } from "./builders.js";

const INTRODUCTION = "A failover. It loses nothing.";
const NOTE = "Crash broker 1. Broker 2 takes over.";
const lesson = (text = NOTE) => run([note(INTRODUCTION), "settle", note(text), "crash 1", expectation([]), "settle"]);

test("a note reveals its action when it is reached, and its outcome at the expectation", () => {
  assert.deepEqual(
    [1, 2, 3, 4].map((at) => visibleText(lesson(), 2, at)),
    ["…", "Crash broker 1 …", "Crash broker 1 …", NOTE],
  );
});

test("the introduction is never hidden", () => {
  assert.equal(visibleText(lesson(), 0, 0), INTRODUCTION);
});

test("the action ends at a colon or a sentence's end, but not within a config name", () => {
  const visible = (text) => visibleText(lesson(text), 2, 2);
  assert.equal(visible("Set min.insync.replicas=2: writes fail."), "Set min.insync.replicas=2 …");
  assert.equal(visible("Who leads? Broker 2."), "Who leads? …");
  assert.equal(visible("Crash broker 1."), "Crash broker 1.");
});

test("a note without a later expectation is revealed at the last step", () => {
  assert.equal(visibleText(run(["settle", note(NOTE), "crash 1"]), 1, 2), NOTE);
});

test("the explanation is the preceding note, if part of it was hidden", () => {
  assert.equal(explanation(lesson(), 4), NOTE);
  assert.equal(explanation(lesson("Crash broker 1."), 4), "");
  assert.equal(explanation(lesson(), 1), "");
});
