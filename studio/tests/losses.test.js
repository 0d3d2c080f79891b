import assert from "node:assert/strict";
import { test } from "node:test";
import { explainLoss, losses, quoted } from "../src/model/losses.ts";
import { marks } from "../src/model/marks.ts";
import { run, step, traceEvent } from "./builders.js";

/** Builds a step in which records get a status. A record's name is `r` and its offset. */
function changing(status, offsets, fields = {}, trace = []) {
  const records = offsets.map((offset) => ({ name: `r${offset}`, offset, copies: [offset, offset + 1] }));
  return step("", {
    trace,
    record_changes: [{ status, producer: "p", partition: "t-1", leader: 2, records, ...fields }],
  });
}

test("a record stays lost until a leader restores it", () => {
  const history = run([
    "settle",
    changing("lost", [0, 1]),
    changing("restored", [0], { partition: "t-2" }),
    changing("restored", [0]),
    changing("restored", [1]),
    changing("lost", [1]),
  ]);
  const lostAt = (at) =>
    losses(history, at)
      .flatMap(({ records }) => records.map(({ name }) => name))
      .join(" ");
  assert.deepEqual([5, 4, 3, 2, 1, 0].map(lostAt), ["r1", "", "r1", "r0 r1", "r0 r1", ""]);
  assert.deepEqual(history.steps.slice(1, 3).map(marks), [["loss"], []]);
});

test("a loss is explained by the last election of its partition", () => {
  const election = (partition) => ({
    ...traceEvent("LeaderElected", "", { replication: { partition, leader: 2 } }),
    sentence: `${partition}.`,
  });
  const history = run([changing("lost", [4], {}, [election("t-1"), election("t-10")])]);
  assert.deepEqual(explainLoss(history, losses(history, 0)[0]), [
    '"r4" was acknowledged to p at offset 4, and then lost.',
    "t-1. The log of broker 2 does not have it.",
  ]);
});

test("a duplicate is explained with its offsets, and is not lost", () => {
  const history = run([changing("duplicated", [3])]);
  assert.equal(losses(history, 0)[0].status, "duplicated");
  assert.deepEqual(explainLoss(history, losses(history, 0)[0]), [
    '"r3" was acknowledged to p after a retry. The log of t-1 has it at offsets 3, 4.',
  ]);
});

test("many records are counted", () => {
  assert.equal(quoted(["a", "b"]), '"a", "b"');
  assert.equal(quoted(["a", "b", "c", "d"]), '4 records ("a" to "d")');
});
