// Passing and failing Vitest tests, whose output `tests/runners.test.js` checks.

import assert from "node:assert/strict";
import { Cluster } from "klamm";
import { test, vi } from "vitest";

test("passes with fake timers", async (t) => {
  vi.useFakeTimers();
  t.onTestFinished(() => vi.useRealTimers());
  const cluster = await Cluster.start({ topics: ["t"] }, t);
  await cluster.expect("topic t partitions=1");
  let checks = 0;
  await cluster.waitUntil(() => ++checks > 2);
  await assert.rejects(
    cluster.waitUntil(() => false, { timeout: "50ms" }),
    /not met within 50ms/,
  );
});

test("expects too much", async (t) => {
  const cluster = await Cluster.start({ topics: ["t"] }, t);
  await cluster.broker(2).crash();
  await cluster.expect("topic t partitions=7");
});

test("has a fault that never fires", async (t) => {
  const cluster = await Cluster.start({}, t);
  await cluster.on("Produce").drop();
});
