import assert from "node:assert/strict";
import { test } from "node:test";
import { upTo } from "../src/model/text.ts";
import { run, step } from "./builders.js";

const onLines = (...lines) => run(lines.map((line) => step("", { line })));

test("a scenario is cut after the selected step, including its block", () => {
  const text = "crash 1\nexpect {\n  log 2 a\n}\n\nsettle\n";
  assert.deepEqual(
    [0, 1, 2].map((at) => upTo(text, onLines(1, 2, 6), at)),
    ["crash 1", "crash 1\nexpect {\n  log 2 a\n}", text.trimEnd()],
  );
});

test("blocks that enclose the selected step are closed", () => {
  assert.equal(upTo("a {\nb {\ncrash 1\nsettle\n}\n}", onLines(3, 4), 0), "a {\nb {\ncrash 1\n}\n}");
});

test("later entries of the same line or without a line do not move the cut", () => {
  assert.equal(upTo("crash 1\nadvance 9s\nsettle", onLines(1, 2, 2, 0, 3), 1), "crash 1\nadvance 9s");
});
