import assert from "node:assert/strict";
import { test } from "node:test";
import { runWithExpectedErrors, withExpectedErrors } from "../src/model/expected_errors.ts";
import { reports, run, step } from "./builders.js";

const result = (actual, expected = "NONE") => ({ what: "the result", expected, actual, line: 1, error: actual });
const other = (fields) => ({ what: "the result", expected: "NONE", actual: "PAID", ...fields });
const unfired = (line) => ({ what: "a fault", fault_id: 0, line, expected: "fires", actual: "never fired" });
const failedAt = (line, ...failures) => run([step("", { line, failures })]);

test("a run that passed needs no annotation", () => {
  assert.equal(withExpectedErrors("settle\n", run(["settle"])), null);
  assert.equal(withExpectedErrors("settle\n", undefined), null);
});

test("the error of the last line becomes its expected error", () => {
  assert.equal(
    withExpectedErrors("crash 2\nproduce p a\n\n", failedAt(2, result("NOT_ENOUGH_REPLICAS"))),
    "crash 2\nproduce p a error=NOT_ENOUGH_REPLICAS\n",
  );
});

test("an expected error that did not occur is replaced", () => {
  const failed = failedAt(1, result("NONE", "REQUEST_TIMED_OUT"));
  assert.equal(
    withExpectedErrors("produce p a error=REQUEST_TIMED_OUT to=t-0", failed),
    "produce p a to=t-0 error=NONE\n",
  );
});

test("a fault that never fired is annotated on its own line", () => {
  assert.equal(
    withExpectedErrors("drop may-not-fire=#false\nsettle\n", failedAt(2, unfired(1))),
    "drop may-not-fire=#true\nsettle\n",
  );
  assert.equal(withExpectedErrors("settle\n", failedAt(1, unfired(7))), null);
});

test("an error before the last line is not hidden", () => {
  assert.equal(withExpectedErrors("produce p a\nsettle\n", failedAt(1, result("REQUEST_TIMED_OUT"))), null);
});

test("a failure that is not a Kafka error is not hidden", () => {
  for (const failures of [
    [other()],
    [other({ error: "INVALID_CONFIG", error_message: "Unknown" })],
    [unfired(1), other()],
  ]) {
    assert.equal(withExpectedErrors("produce p a\n", failedAt(1, ...failures)), null);
  }
});

test("the selected run is repeated until every failure is annotated", async () => {
  const outcomes = [failedAt(2, result("REQUEST_TIMED_OUT")), failedAt(2, unfired(1)), run(["produce"])];
  const played = [];
  const play = async (text) => reports(run(["other"]), outcomes[played.push(text) - 1]);
  const { text, reports: last } = await runWithExpectedErrors("drop\nproduce p a\n", 1, play);
  assert.equal(text, "drop may-not-fire=#true\nproduce p a error=REQUEST_TIMED_OUT\n");
  assert.deepEqual([played.length, played.at(-1), last.passed], [3, text, true]);
});

test("a failure that an annotation does not fix is thrown", async () => {
  let runs = 0;
  const play = async () => {
    assert.ok(++runs <= 2, "the scenario ran again without a new annotation");
    return reports(failedAt(1, result("PENDING")));
  };
  await assert.rejects(runWithExpectedErrors("produce p a\n", 0, play), {
    message: "the result: expected NONE, got PENDING",
  });
});

test("an annotation is added before a trailing comment", () => {
  const failed = failedAt(1, result("PENDING"));
  assert.equal(withExpectedErrors("produce p a // error=X", failed), "produce p a error=PENDING // error=X\n");
  assert.equal(withExpectedErrors('produce p "a//b"', failed), 'produce p "a//b" error=PENDING\n');
});
