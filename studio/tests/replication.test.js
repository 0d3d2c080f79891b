import assert from "node:assert/strict";
import { test } from "node:test";
import { replicationPhases } from "../src/model/replication.ts";
import { log, partition, state } from "./builders.js";

const phases = (was, now) => replicationPhases(state([was]), state([now])).map(({ partitions }) => partitions[0]);
const values = ({ replicas }) => replicas.map(({ log }) => log?.records.map(({ value }) => value).join(""));
const offsets = (name) => (shown) => shown.replicas.map(({ log }) => log[name]);

test("the leader appends, the follower copies, and then each high watermark follows", () => {
  const shown = phases(partition([log("a"), log("a")]), partition([log("a b"), log("a b")]));
  assert.deepEqual(shown.map(values), [
    ["ab", "a"],
    ["ab", "ab"],
    ["ab", "ab"],
    ["ab", "ab"],
  ]);
  assert.deepEqual(shown.map(offsets("end"))[0], [2, 1]);
  for (const name of ["high_watermark", "last_stable_offset"]) {
    assert.deepEqual(shown.map(offsets(name)), [
      [1, 1],
      [1, 1],
      [2, 1],
      [2, 2],
    ]);
  }
});

test("a step without replication has only its final state", () => {
  const after = state([partition()]);
  for (const before of [state([partition()]), state()]) {
    const shown = replicationPhases(before, after);
    assert.equal(shown.length, 1);
    assert.equal(shown[0], after);
  }
});

test("a record that no follower copies appears in a single phase", () => {
  const now = partition([log("a", { high_watermark: 0 }), null]);
  assert.deepEqual(phases(partition(), now), [now]);
});

test("a follower joins the ISR only after it has caught up", () => {
  const shown = phases(partition([log("a"), log()], { isr: [1] }), partition([log("a"), log("a")]));
  assert.deepEqual([values(shown[0]), shown[0].isr], [["a", "a"], [1]]);
  assert.deepEqual(shown.at(-1).isr, [1, 2]);
});

test("a diverged follower truncates before it copies, and its high watermark stays within its log", () => {
  const [first, second] = phases(partition([log("a x@1"), log("a b")]), partition([log("a x@1"), log("a x@1")]));
  assert.deepEqual(
    [values(first), values(second)],
    [
      ["ax", "a"],
      ["ax", "ax"],
    ],
  );
  assert.deepEqual(offsets("high_watermark")(first), [2, 1]);
});

test("a high watermark is never below the log start offset", () => {
  const [first] = phases(partition([log()]), partition([log("f", { start: 5 })]));
  assert.deepEqual(offsets("high_watermark")(first), [5]);
});

test("the leader of an unclean election is in the ISR from the first phase", () => {
  const was = partition([log("a"), log()], { leader: null, isr: [] });
  const [first] = phases(was, partition([log("a"), log("a")]));
  assert.deepEqual(first.isr, [1]);
});
