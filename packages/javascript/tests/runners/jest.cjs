// Passing and failing Jest tests, whose output `tests/runners.test.js` checks.

const { afterEach, test } = require("@jest/globals");
const { Cluster } = require("klamm");

let cluster;
afterEach(() => cluster.close());

test("passes", async () => {
  cluster = await Cluster.start({ topics: ["t"] });
  await cluster.expect("topic t partitions=1");
});

test("expects too much", async () => {
  cluster = await Cluster.start({ topics: ["t"] });
  await cluster.expect("topic t partitions=7");
});

test("has a fault that never fires", async () => {
  cluster = await Cluster.start();
  await cluster.on("Produce").drop();
});
