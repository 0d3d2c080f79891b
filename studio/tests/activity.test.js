import assert from "node:assert/strict";
import { test } from "node:test";
import { activity, outcome } from "../src/course/activity.ts";
import { log, note, partition, run, state, step } from "./builders.js";

const LOGS = state([partition([log("a b")]), partition([log("x y z")], { name: "t-1" })]);
const withResult = (text, result) => step(text, { told: [result], client_results: [result], state: LOGS });
const after = (name, ...entries) => activity(run(entries), name, -1, entries.length - 1);
const values = ({ received }) => received.map(({ record }) => record.value).join("");

test("a note is not a step", () => {
  assert.equal(after("c", note("kill-consumer c")).isCrashed, false);
});

test("a consumer has a position in each partition", () => {
  const done = after(
    "c",
    withResult("consume c t-0", "c: read 2 records from t-0, next offset 2"),
    withResult("consume c t-1", "c: read 3 records from t-1 on broker 1, next offset 3"),
    withResult("consume c t-0 from=1", "c: read 1 record from t-0, next offset 2"),
  );
  assert.deepEqual([values(done), done.receivedCount], ["abxyzb", 6]);
});

test("records that cannot be identified are still counted", () => {
  const done = after("c", withResult("consume c t-1", "c: read 2 records from t-1 on broker 1, next offset 3"));
  assert.deepEqual([values(done), done.receivedCount], ["", 2]);
  assert.equal(after("c", withResult("acquire c", "c acquires nothing")).receivedCount, 0);
});

test("an error name marks a result as an error, unless it is the value of a record", () => {
  const results = ["FENCED_INSTANCE_ID", "read 1 record: NEW_ORDER", '"NEW_ORDER" acknowledged', "is throttled"];
  assert.deepEqual(results.map(outcome), ["bad", "good", "good", "neutral"]);
});

test("a background poll has records that are not reported", () => {
  const steps = ["poll c wait=#false", "poll c"];
  assert.deepEqual(
    steps.map((text) => after("c", text).hasUnreported),
    [true, false],
  );
});
