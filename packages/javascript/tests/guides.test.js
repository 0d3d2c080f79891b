// The examples of the guides. `tests/src/install/package_examples.rs` checks that none differs.

import assert from "node:assert/strict";
import { after, before, beforeEach, describe, test } from "node:test";
import { Kafka, logLevel, Partitioners } from "kafkajs";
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

// JavaScript
test("an order is billed once", async (t) => {
  const cluster = await Cluster.start({ topics: ["orders:3", "invoices:3"] }, t);
  await using _service = await startBilling(cluster.brokers);
  await cluster.waitUntilConsuming("billing", "orders");
  await cluster.produce("orders", "a book");
  assert.equal((await cluster.waitForRecords("invoices", 1))[0].value, "invoice for a book");

  await cluster.waitUntilCaughtUp("billing");
  assert.equal((await cluster.waitForRecords("invoices", 1)).length, 1);
});

/** Starts a service that writes an invoice for each order, and then commits the order. */
async function startBilling(brokers) {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const consumer = kafka.consumer({ groupId: "billing", maxWaitTimeInMs: 50 });
  await producer.connect();
  await consumer.connect();
  await consumer.subscribe({ topic: "orders" });
  await consumer.run({
    async eachMessage({ message }) {
      await producer.send({ topic: "invoices", messages: [{ value: `invoice for ${message.value}` }] });
    },
  });
  return {
    async [Symbol.asyncDispose]() {
      await consumer.disconnect();
      await producer.disconnect();
    },
  };
}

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

test("a lost ack fires once", async (t) => {
  const cluster = await Cluster.start({ topics: ["orders"] }, t);
  // JavaScript
  const lost = await cluster.loseAck("orders");
  await placeOrder(cluster.brokers);
  assert.equal(await lost.fired, 1);
});

async function placeOrder(brokers) {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  try {
    await producer.send({ topic: "orders", messages: [{ value: "a book" }] });
  } finally {
    await producer.disconnect();
  }
}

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
