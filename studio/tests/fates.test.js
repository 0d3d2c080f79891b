import assert from "node:assert/strict";
import { test } from "node:test";
import { fateText, problems, sentRecords } from "../src/model/fates.ts";
import { run, step } from "./builders.js";

const result = (status, index, names, fields) =>
  step("", { record_results: [{ status, producer: "p", partition: "t-0", index, names: [...names], ...fields }] });

const HISTORY = run([
  result("waiting", 0, "abc"),
  result("failed", 0, "a", { error: "REQUEST_TIMED_OUT", may_be_written: true }),
  result("acknowledged", 1, "bca", { offset: 5 }),
  result("failed", 0, "x", { producer: "other" }),
]);
const fates = (to, losses) =>
  sentRecords(HISTORY, "p", to, losses)
    .map(({ fate }) => fate)
    .join(" ");

test("a record has its latest result, and a record that is sent again has its own", () => {
  assert.equal(fates(1), "failed waiting waiting");
  assert.equal(fates(3), "failed acknowledged acknowledged acknowledged");
});

test("a loss applies only to the send that was acknowledged at its offset", () => {
  const loss = { status: "lost", producer: "p", partition: "t-0", records: [{ name: "a", offset: 7 }] };
  assert.equal(fates(3, [loss]), "failed acknowledged acknowledged lost");
  assert.equal(fates(3, [{ ...loss, producer: "other" }]), fates(3));
});

test("a failed send is not described as missing from the log", () => {
  assert.deepEqual(problems(sentRecords(HISTORY, "p", 1)).map(fateText), [
    '"a" failed with REQUEST_TIMED_OUT, but may have been written',
    'waiting for a response to "b", "c"',
  ]);
});
