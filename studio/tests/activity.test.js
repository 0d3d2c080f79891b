import assert from "node:assert/strict";
import { test } from "node:test";
import { activity } from "../src/course/activity.ts";
import { log, note, outcome, partition, run, state, step } from "./builders.js";

const LOGS = state([partition([log("a b")]), partition([log("x y z")], { name: "t-1" })]);
const reads = (count, records, logs = LOGS) =>
  step("poll c", { client_outcomes: [outcome("c", "read", { count, records })], state: logs });
const at = (partition, offset, epoch = null) => ({ partition, offset, epoch });
const after = (name, ...entries) => activity(run(entries), name, -1, entries.length - 1);
const values = ({ received }) => received.map(({ record }) => record.value).join("");

test("a note is not a step", () => {
  assert.equal(after("c", note("kill-consumer c")).isCrashed, false);
});

test("a consumer receives records from several partitions", () => {
  const done = after("c", reads(2, [at("t-0", 0), at("t-1", 2)]), reads(1, [at("t-0", 1, 0)]));
  assert.deepEqual([values(done), done.receivedCount], ["azb", 3]);
});

test("the leader epoch identifies a record among diverged logs", () => {
  const diverged = state([partition([log("y@1"), log("x")])]);
  assert.equal(values(after("c", reads(2, [at("t-0", 0, 0), at("t-0", 0)], diverged))), "xy");
});

test("records that cannot be identified are still counted", () => {
  const done = after("c", reads(30, [at("t-0", 29)]));
  assert.deepEqual([values(done), done.receivedCount], ["", 30]);
});

test("a background poll has records that are not reported", () => {
  const steps = ["poll c wait=#false", "poll c"];
  assert.deepEqual(
    steps.map((text) => after("c", text).hasUnreported),
    [true, false],
  );
});
