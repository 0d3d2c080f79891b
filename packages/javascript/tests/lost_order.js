// A test that must fail: `tests/it/packages/reports.rs` opens its report.

import assert from "node:assert/strict";
import { test } from "node:test";
import { start } from "./clients.js";

test("the cake", async (t) => {
  const config = { "delegation.token.secret.key": "Zq7marker4Xw" };
  const { cluster, producer } = await start(t, { topics: ["orders:1:3"], config });
  const send = await producer();
  await send("orders", "tea");
  await cluster.clock.advance("1ms");
  const orders = await cluster.records("orders", 0);
  assert.deepEqual(
    orders.map((record) => record.value),
    ["tea", "<b>cake</b>"],
  );
});
