// The first test that a new user writes after installing klamm.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "klamm";

test("orders survive the loss of a leader", async (t) => {
  const cluster = await Cluster.start({ topics: ["orders:6:3"] }, t);
  const { leader } = await cluster.partition("orders", 0);
  await cluster.broker(leader).crash();
  await cluster.clock.advance("12s");
  await cluster.expect("partition orders-0 leader-epoch=1", { within: "10s" });
  assert.notEqual((await cluster.partition("orders", 0)).leader, leader);
});
