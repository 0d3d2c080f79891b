// The examples of the guides. `tests/src/install/package_examples.rs` checks that none differs.

import assert from "node:assert/strict";
import { after, before, beforeEach, describe, test } from "node:test";
import { Cluster } from "klamm";

const ITEM = { name: "item", type: "string" };
const ORDER = { type: "record", name: "Order", fields: [ITEM] };

// JavaScript
test("writes and reads records", async (t) => {
  const cluster = await Cluster.start({ topics: ["orders:3"] }, t);
  await cluster.produce("orders", { item: "tea" }, { key: "o-1", headers: { trace: "7f" }, partition: 2 });
  await cluster.produceAll("orders", ["a book", Buffer.of(0, 1)]);

  const [order] = await cluster.waitForRecords("orders", 1, { where: (record) => record.key === "o-1" });
  assert.deepEqual(order.decodedValue, { item: "tea" });
  assert.equal(order.value, '{"item":"tea"}');
  assert.equal(order.valueBytes.length, 14);
  assert.equal(order.header("trace"), "7f");

  await cluster.clearTopics("orders");
  assert.deepEqual(await cluster.waitForRecords("orders", 0), []);
});

test("records are encoded with each version", async (t) => {
  const cluster = await Cluster.start({ brokers: 1, topics: ["orders"], schemaRegistry: true }, t);
  await cluster.registerSchema("orders-value", ORDER);
  const schemaWithCount = { ...ORDER, fields: [ITEM, { name: "count", type: "int", default: 1 }] };
  // JavaScript
  await cluster.registerSchema("orders-value", schemaWithCount);
  await cluster.produce("orders", { item: "book", count: 2 });
  await cluster.produce("orders", { item: "tea" }, { version: 1 });
  assert.equal((await cluster.waitForRecords("orders", 2))[0].decodedValue.count, 2);
  const [, older] = await cluster.records("orders", 0);
  assert.deepEqual([older.valueBytes[0], older.decodedValue], [0, { item: "tea" }]);
});

test("the registry responds with the fault's status", async (t) => {
  const cluster = await Cluster.start({ brokers: 1, schemaRegistry: true }, t);
  // JavaScript
  const fault = await cluster.onSchemaRegistry().path("/schemas/ids/").first(2).status(503);
  const response = await fetch(`${cluster.schemaRegistryUrl}/schemas/ids/1`);
  assert.deepEqual([response.status, await fault.fired], [503, 1]);
});

test("a wildcard matches a generated transactional id", async (t) => {
  const cluster = await Cluster.start({ brokers: 1, topics: ["totals"] }, t);
  // JavaScript
  await cluster.timeOutNextTransaction("totals-*");
  await cluster.run("producer p transactional-id=totals-4f1c; transaction p init; transaction p begin; produce p a");
  await cluster.run("transaction p commit error=INVALID_TXN_STATE");
});

describe("a shared cluster", () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ topics: ["orders:1:3"] });
  });
  beforeEach((t) => cluster.forTest(t));
  after(() => cluster.close());

  for (const order of ["a book", "a pen"]) {
    test(`a wait returns only ${order}`, async () => {
      await cluster.produce("orders", order);
      const values = (await cluster.waitForRecords("orders", 1)).map((record) => record.value);
      assert.deepEqual(values, [order]);
    });
  }
});
