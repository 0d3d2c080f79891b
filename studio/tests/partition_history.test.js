import assert from "node:assert/strict";
import { test } from "node:test";
import { partitionHistory, within } from "../src/play/partition_history.ts";
import { log, partition, run, state, step, traceEvent } from "./builders.js";

const event = (at_ms, node, fields) =>
  traceEvent("", "", { at_ms, node, replication: { partition: "t-0", ...fields } });
const text = (samples) => samples.map(({ atMs, value }) => `${value}@${atMs}`).join(" ");

const failover = partitionHistory(
  run([
    step("producer p", { state: state([partition()]) }),
    step("advance 9ms", {
      at_ms: 9,
      trace: [
        event(1, 1, { log_end: 3 }),
        event(2, 2, { log_end: 2 }),
        event(2, 1, { high_watermark: 2 }),
        event(3, 2, { high_watermark: 1 }),
        event(4, 1, { partition: "t-1", log_end: 7 }),
        event(5, 100, { leader: null }),
        event(6, 100, { leader: 2 }),
        event(6, 100, { isr: [2] }),
        event(7, 1, { log_end: 2 }),
      ],
      state: state([partition([null, log("a b c d")], { leader: 2, isr: [2] })]),
    }),
  ]),
  "t-0",
);

test("log end offsets come from the partition's events and from the states", () => {
  assert.deepEqual(
    failover.replicas.map(({ logEnd }) => text(logEnd)),
    ["0@0 3@1 2@7", "0@0 2@2 4@9"],
  );
});

test("the high watermark of a follower is ignored", () => {
  assert.equal(text(failover.highWatermark), "0@0 2@2 4@9");
});

test("an election and its ISR change are one change", () => {
  assert.deepEqual(
    failover.leaderAndIsr.map(({ atMs }) => atMs),
    [0, 5, 6],
  );
  assert.equal(text(failover.replicas[0].roles), "leading@0 in-sync@5 out-of-sync@6");
});

test("a period starts with the last value before it", () => {
  assert.equal(text(within(failover.highWatermark, { fromMs: 1, toMs: 8 })), "0@1 2@2");
});
