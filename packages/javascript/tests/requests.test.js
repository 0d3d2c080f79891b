// Tests the list of the clients' requests, and the waits for requests and faults.

import assert from "node:assert/strict";
import { test } from "node:test";
import { start } from "./clients.js";

test("a retry is listed after the request that a fault rejected", async (t) => {
  const { cluster, producer } = await start(t, { topics: ["orders:1:3"] });
  const writes = cluster.onClient("Produce").topic("orders");
  const fault = await writes.nth(1).error("NOT_ENOUGH_REPLICAS");
  await assert.rejects(fault.waitUntilFired(1, { timeout: "20ms" }), /never fired: no request matched/);
  await assert.rejects(writes.waitForRequests(1, { timeout: "20ms" }), /the clients sent 0/);
  const send = await producer(false);
  const [[first, retry]] = await Promise.all([writes.waitForRequests(2), fault.waitUntilFired(), send("orders", "a")]);
  assert.deepEqual([first.errors, first.faults[0].id, retry.faults], [["NOT_ENOUGH_REPLICAS"], fault.id, []]);
  assert.ok(retry.atMs > first.atMs);
  assert.deepEqual(await writes.client("other").requests(), []);
});
