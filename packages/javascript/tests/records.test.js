// Tests of producing, waiting for and decoding records.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster, NewRecord } from "klamm";
import { start } from "./clients.js";

const SETTINGS = { brokers: 1, topics: ["t", "wide:3"], schemaRegistry: true };
const ID = { name: "id", type: "long" };
const ORDER = { type: "record", name: "Order", fields: [ID] };
const LARGEST_LONG = 2n ** 63n - 1n;

const decoded = async (cluster, count) => (await cluster.waitForRecords("t", count)).map((r) => r.decodedValue);

test("a consumer receives a produced object as JSON", async (t) => {
  const { cluster, consumer } = await start(t, SETTINGS);
  assert.deepEqual(await cluster.produce("wide", { order_id: 7 }, { partition: 2 }), { partition: 2, offset: 0 });
  const values = await consumer("wide", "billing");
  await cluster.waitUntilCaughtUp("billing");
  assert.deepEqual(values, ['{"order_id":7}']);
});

test("values without a schema are decoded as JSON or text", async (t) => {
  const cluster = await Cluster.start(SETTINGS, t);
  const values = ["tea", "", { order_id: LARGEST_LONG, at: 2 ** 53 - 1 }, [1.5, null], 0, false, null];
  const written = await cluster.produceAll("t", values.values());
  assert.deepEqual(
    written.map(({ offset }) => offset),
    [...values.keys()],
  );
  await cluster.produce("t", new Map([["sizes", new Set([1, 2])]]));
  assert.deepEqual(await decoded(cluster, 8), [...values, { sizes: [1, 2] }]);
});

test("a record has its bytes, its text and its last header", async (t) => {
  const cluster = await Cluster.start(SETTINGS, t);
  const headers = [
    ["h", Buffer.of(255)],
    ["h", "last"],
    ["empty", null],
  ];
  await cluster.produce("t", Uint8Array.of(0, 255, 97).subarray(1), { key: { id: 1 }, headers });
  await cluster.produce("t", null, { headers: { attempt: 2 } });
  const [record, tombstone] = await cluster.waitForRecords("t", 2);
  const text = { key: '{"id":1}', keyBase64: null, value: "\ufffda", valueBase64: "/2E=" };
  assert.deepEqual(record, { offset: 0, leaderEpoch: 0, control: false, ...text });
  assert.deepEqual([record.valueBytes, record.decodedKey], [Buffer.of(255, 97), { id: 1 }]);
  assert.deepEqual(record.headers[0], { key: "h", value: Buffer.of(255) });
  assert.deepEqual([record.header("h"), record.header("empty"), record.header("other")], ["last", null, null]);
  assert.deepEqual([tombstone.valueBytes, tombstone.header("attempt")], [null, "2"]);
  assert.throws(() => record.decodedValue, /DecodeError: .* value at offset 0 of partition 0: it is binary/);
});

test("values are encoded and decoded with the registered schemas", async (t) => {
  const cluster = await Cluster.start(SETTINGS, t);
  const id = await cluster.registerSchema("t-value", ORDER);
  await cluster.registerSchema("t-key", '"string"');
  const records = [new NewRecord({ id: 1 }, { key: "alice" }), { id: LARGEST_LONG }, Buffer.of(0, 0, 0, 0, id, 255)];
  await cluster.produceAll("t", records);
  const [first, large, truncated] = await cluster.waitForRecords("t", 3);
  assert.deepEqual(first.valueBytes, Buffer.of(0, 0, 0, 0, id, 2));
  assert.deepEqual([first.decodedKey, first.decodedValue], ["alice", { id: 1 }]);
  assert.deepEqual(large.decodedValue, { id: LARGEST_LONG });
  assert.deepEqual((await cluster.records("t", 0))[0].decodedValue, { id: 1 });
  assert.throws(() => truncated.decodedValue, /DecodeError: .* value at offset 2 of partition 0/);
});

test("a subject and a version select the schema", async (t) => {
  const cluster = await Cluster.start(SETTINGS, t);
  await cluster.registerSchema("t-value", ORDER);
  await cluster.registerSchema("t-value", { ...ORDER, fields: [ID, { name: "note", type: "string", default: "" }] });
  await cluster.registerSchema("shop/items", 'syntax = "proto3"; message Item { string name = 1; }', "PROTOBUF");
  await cluster.produce("t", { id: 1 }, { version: 1 });
  await cluster.produce("t", { id: 2, note: "gift" });
  await cluster.produce("t", { name: "tea" }, { subject: "shop/items" });
  assert.deepEqual(await decoded(cluster, 3), [{ id: 1 }, { id: 2, note: "gift" }, { name: "tea" }]);
});

test("a secured registry rejects an incompatible schema with its message", async (t) => {
  const cluster = await Cluster.start({ ...SETTINGS, users: { alice: "se:cret" } }, t);
  await cluster.registerSchema("t-value", ORDER);
  await assert.rejects(cluster.registerSchema("t-value", '"string"'), /subject t-value: .*incompatible.*status 409/);
});

test("nothing is written if a record is invalid", async (t) => {
  const cluster = await Cluster.start(SETTINGS, t);
  await cluster.registerSchema("t-value", ORDER);
  await assert.rejects(cluster.produceAll("t", [{ id: 1 }, { id: "two" }]), { name: "InvalidRequestError" });
  await assert.rejects(cluster.produceAll("t", [{ id: 1 }, { id: Number.NaN }]), /NaN in the field id/);
  await assert.rejects(cluster.produce("t", { id: Buffer.of(1) }), /bytes in the field id/);
  await assert.rejects(cluster.produce("t", undefined), /pass null for a tombstone/);
  await assert.rejects(cluster.produce("t", { id: 1 }, { header: {} }), /unknown option header/);
  await assert.rejects(cluster.produce("t", new NewRecord({ id: 1 })), /pass it to produceAll/);
  await assert.rejects(cluster.produceAll("t", "tea"), /put it in an array/);
  await assert.rejects(cluster.produce("missing", "tea"), { name: "UnknownTopicOrPartitionError" });
  await assert.rejects(cluster.produceAll("t", Array(200).fill("x".repeat(500_000))), /64 MiB/);
  assert.deepEqual(await cluster.records("t", 0), []);
});

test("a wait checks each record once, and returns the matches in order", async (t) => {
  const cluster = await Cluster.start(SETTINGS, t);
  const seen = [];
  const where = async ({ value }) => {
    seen.push(value);
    return value.startsWith("paid");
  };
  await cluster.produceAll("wide", [
    new NewRecord("paid 1", { partition: 2 }),
    new NewRecord("open", { partition: 1 }),
  ]);
  const waiting = cluster.waitForRecords("wide", 2, { where });
  await cluster.waitUntil(() => seen.length === 2);
  await cluster.produce("wide", "paid 2", { partition: 0 });
  assert.deepEqual(
    (await waiting).map(({ value }) => value),
    ["paid 2", "paid 1"],
  );
  assert.deepEqual(seen.sort(), ["open", "paid 1", "paid 2"]);
});

test("a wait returns the records of all its pages", async (t) => {
  const cluster = await Cluster.start(SETTINGS, t);
  await cluster.produceAll("t", Array(300).fill("x".repeat(10_000)));
  assert.equal((await cluster.waitForRecords("t", 1)).length, 300);
});

test("a failed wait shows the other records, or the error of its condition", async (t) => {
  const cluster = await Cluster.start(SETTINGS, t);
  await cluster.produce("t", "green tea");
  await assert.rejects(cluster.waitForRecords("t", 1, { where: () => false, timeout: "100ms" }), /green tea/);
  await assert.rejects(cluster.waitForRecords("t", 1, { where: () => assert.fail("on purpose") }), /on purpose/);
  await assert.rejects(
    cluster.waitForRecords("t", 1, () => false),
    /pass { where, timeout }/,
  );
});

test("a cleared topic keeps its offsets and clients", async (t) => {
  const { cluster, producer } = await start(t, SETTINGS);
  const send = await producer();
  await send("t", "old");
  await cluster.produce("wide", "kept");
  await cluster.clearTopics("t");
  await send("t", "new");
  assert.deepEqual(
    (await cluster.waitForRecords("t", 1)).map(({ offset, value }) => [offset, value]),
    [[1, "new"]],
  );
  assert.equal((await cluster.waitForRecords("wide", 1)).length, 1);
  await cluster.clearTopics();
  assert.deepEqual(await cluster.waitForRecords("wide", 0), []);
});

test("a wildcard selects a client", async (t) => {
  const { cluster, producer } = await start(t, SETTINGS);
  const matching = await cluster.on("Produce").client("te*").delay("1ms");
  const other = await cluster.on("Produce").client("shop-*").mayNotFire().drop();
  await (await producer())("t", "tea");
  assert.deepEqual([await matching.fired, await other.fired], [1, 0]);
});
