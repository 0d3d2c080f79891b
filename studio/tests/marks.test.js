import assert from "node:assert/strict";
import { test } from "node:test";
import { marks, nextMarked } from "../src/model/marks.ts";
import { outcome, run, step, traceEvent } from "./builders.js";

const ofResult = (status, summary) => marks(step("", { client_outcomes: [outcome("p", "send", { status, summary })] }));

test("each marker is listed once, in priority order", () => {
  const trace = ["NodeStopped", "IsrChanged", "IsrChanged", "LogTruncated", "LeaderElected"].map((kind) =>
    traceEvent(kind),
  );
  const entry = step("", { trace, passed: false, client_outcomes: [outcome("p", "send", { status: "failed" })] });
  assert.deepEqual(marks(entry), ["failure", "election", "truncation", "isr", "error", "fault"]);
});

test("routine events and internal topics have no marker", () => {
  const trace = [traceEvent("BrokerRunning"), traceEvent("LeaderElected", "", { topic: "__consumer_offsets" })];
  assert.deepEqual(marks(step("", { trace })), []);
});

test("a client's result has a marker only if it is an error", () => {
  assert.deepEqual(ofResult("succeeded", '"status: PAID" acknowledged at offset 0'), []);
  assert.deepEqual(ofResult("info"), []);
  assert.deepEqual(ofResult("failed"), ["error"]);
});

test("a user's topic has markers although its name starts with two underscores", () => {
  const trace = ["LeaderElected", "IsrChanged"].map((kind) => traceEvent(kind, "", { topic: "__audit" }));
  assert.deepEqual(marks(step("", { trace })), ["election", "isr"]);
});

test("the next marked entry is after the selected one", () => {
  const crash = step("crash 1", { trace: [traceEvent("NodeStopped")] });
  const history = run([crash, "settle", crash, "settle"]);
  assert.deepEqual(
    [0, 1, 2].map((at) => nextMarked(history, at)),
    [2, 2, null],
  );
});
