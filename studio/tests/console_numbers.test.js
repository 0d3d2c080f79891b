import assert from "node:assert/strict";
import { test } from "node:test";
import { lagRange } from "../src/console/format.ts";
import { hasOfflineCoordinator, health } from "../src/console/health.ts";

const counts = (partitions, under_replicated_partitions, offline_partitions = 0) => ({
  partitions,
  under_replicated_partitions,
  offline_partitions,
});
const overview = (all, offsets, transactions) => ({
  cluster: { nodes: [], active_controller: 100 },
  ...all,
  internal_topics: [
    { name: "__consumer_offsets", ...offsets },
    { name: "__transaction_state", ...transactions },
  ],
});

test("internal partitions are counted separately from the others", () => {
  assert.deepEqual(health(overview(counts(1017, 1113, 1), counts(50, 50), counts(50, 50, 1))).problems, [
    "1 of 100 internal partitions is offline.",
    "1,013 of 1,017 partitions are under-replicated.",
    "100 of 100 internal partitions are under-replicated.",
  ]);
});

test("groups may be missing only while a partition of the offsets topic is offline", () => {
  assert.equal(hasOfflineCoordinator(overview(counts(1, 0, 1), counts(50, 0, 1), counts(50, 0))), true);
  assert.equal(hasOfflineCoordinator(overview(counts(1, 0, 2), counts(50, 0), counts(50, 0, 1))), false);
});

test("a lag is a single number only if it is known exactly", () => {
  for (const [remaining, known_remaining, max_remaining, text] of [
    [3, 3, 3, "3"],
    [0, 0, 0, "0"],
    [3, 3, null, "3"],
    [3, 3, 2003, "3 (up to 2,003)"],
    [null, 3, 2003, "3 to 2,003"],
    [null, 0, 2000, "up to 2,000"],
    [null, undefined, 2000, "up to 2,000"],
    [null, 3, null, "at least 3"],
    [null, 3, 3, "at least 3"],
    [null, 0, null, "–"],
    [null, undefined, null, "–"],
  ]) {
    assert.equal(lagRange({ remaining, known_remaining, max_remaining }), text);
  }
});
