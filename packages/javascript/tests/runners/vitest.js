// Passing and failing Vitest tests, whose output `tests/runners.test.js` checks.

import { Cluster } from "klamm";
import { test } from "vitest";

test("passes", async (t) => {
  const cluster = await Cluster.start({ topics: ["t"] }, t);
  await cluster.expect("topic t partitions=1");
});

test("expects too much", async (t) => {
  const cluster = await Cluster.start({ topics: ["t"] }, t);
  await cluster.expect("topic t partitions=7");
});

test("has a fault that never fires", async (t) => {
  const cluster = await Cluster.start({}, t);
  await cluster.on("Produce").drop();
});
