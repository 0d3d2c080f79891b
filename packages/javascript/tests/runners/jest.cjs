// Passing and failing Jest tests, whose output `tests/runners.test.js` checks.

const assert = require("node:assert/strict");
const { afterEach, jest: timers, test } = require("@jest/globals");

// Install fake timers before the package is loaded.
timers.useFakeTimers();
const { Cluster } = require("klamm");

let cluster;
afterEach(() => cluster.close());

test("passes with fake timers", async () => {
  cluster = await Cluster.start({ topics: ["t"] });
  await cluster.expect("topic t partitions=1");
  let checks = 0;
  await cluster.waitUntil(() => ++checks > 2);
  await assert.rejects(
    cluster.waitUntil(() => false, { timeout: "50ms" }),
    /not met within 50ms/,
  );
});

test("expects too much", async () => {
  cluster = await Cluster.start({ topics: ["t"] });
  await cluster.broker(2).crash();
  await cluster.expect("topic t partitions=7");
});

test("has a fault that never fires", async () => {
  cluster = await Cluster.start();
  await cluster.on("Produce").drop();
});
