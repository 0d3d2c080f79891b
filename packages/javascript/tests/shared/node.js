// node:test tests that share a cluster, whose output `tests/shared.test.js` checks.

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { Cluster } from "klamm";

let cluster;
before(async () => {
  cluster = await Cluster.start({ topics: ["t:1:3"] });
});
afterEach((t) => cluster.restore(t));
after(() => cluster.close());

test("fails", async () => {
  await cluster.run("producer p\nproduce p kept");
  await cluster.failOver("t", 0);
  await cluster.on("Produce").drop();
  assert.fail("on purpose");
});

test("unfired", async () => {
  await cluster.on("Produce").drop();
});

test("next", async () => {
  await cluster.run("producer p\nproduce p new");
  assert.equal((await cluster.partition("t", 0)).isr.length, 3);
  assert.equal((await cluster.records("t", 0)).length, 2);
});
