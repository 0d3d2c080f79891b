import assert from "node:assert/strict";
import { test } from "node:test";
import { marks, nextMarked } from "../src/model/marks.ts";
import { run, step, traceEvent } from "./builders.js";

const ofResult = (line) => marks(step("", { told: [line] }));

test("each marker is listed once, in priority order", () => {
  const trace = ["NodeStopped", "IsrChanged", "IsrChanged", "LogTruncated", "LeaderElected"].map((kind) =>
    traceEvent(kind),
  );
  const entry = step("", { trace, passed: false, told: ["p a: REQUEST_TIMED_OUT"] });
  assert.deepEqual(marks(entry), ["failure", "election", "truncation", "isr", "error", "fault"]);
});

test("routine events and internal topics have no marker", () => {
  const trace = [traceEvent("BrokerRunning"), traceEvent("LeaderElected", "__consumer_offsets-0 leader 1")];
  assert.deepEqual(marks(step("", { trace })), []);
});

test("a client's result has a marker only if it is an error", () => {
  assert.deepEqual(ofResult("p a: NONE at offset 0"), []);
  assert.deepEqual(ofResult("c reads 2 records: a b"), []);
  assert.deepEqual(ofResult("c reads t-0: OFFSET_OUT_OF_RANGE, 0 records, next offset 0"), ["error"]);
});

test("the next marked entry is after the selected one", () => {
  const crash = step("crash 1", { trace: [traceEvent("NodeStopped")] });
  const history = run([crash, "settle", crash, "settle"]);
  assert.deepEqual(
    [0, 1, 2].map((at) => nextMarked(history, at)),
    [2, 2, null],
  );
});

test("a consumed value in capital letters is not an error", () => {
  assert.deepEqual(ofResult("c reads 2 records: A B"), []);
  assert.deepEqual(ofResult('c reads 1 records: {"status": PAID}'), []);
  assert.deepEqual(ofResult("c: UNKNOWN_MEMBER_ID"), ["error"]);
});
