// Tests of the options that start an existing configuration, and of `records`.

import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { Cluster } from "klamm";

test("compose uses free ports unless the published ones are selected", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "klamm-test-"));
  const taken = createServer().listen(0, "127.0.0.1");
  t.after(() => taken.close());
  t.after(() => rmSync(folder, { recursive: true }));
  await once(taken, "listening");
  const { port } = taken.address();
  const environment = { KAFKA_NODE_ID: 7, KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://localhost:${port}` };
  const compose = join(folder, "compose.yaml");
  const kafka = { image: "apache/kafka", ports: [`${port}:${port}`], environment };
  writeFileSync(compose, JSON.stringify({ services: { kafka } }));

  const cluster = await Cluster.start({ compose, listeners: ["B=127.0.0.1:0"], args: ["--topic", "t"] }, t);
  assert.equal((await cluster.partition("t", 0)).leader, 7);
  assert.match(cluster.listeners.B, /^127\.0\.0\.1:\d+$/);
  await assert.rejects(Cluster.start({ compose, publishedPorts: true }), /of service kafka is already in use/);
});

test("records have exact bytes, headers and timestamps", async (t) => {
  const cluster = await Cluster.start({ brokers: 1, topics: ["t"] }, t);
  const kafka = new Kafka({ ...cluster.clientConfig(), logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const binary = Buffer.from([255, 0]);
  const message = { key: "é", value: binary, headers: { traceId: [binary, "text"] }, timestamp: "1234" };
  await producer.connect();
  await producer.send({ topic: "t", messages: [message] });
  await producer.send({ topic: "t", messages: Array(1100).fill({ value: null }) });
  await producer.disconnect();

  const [first, ...rest] = await cluster.records("t", 0);
  assert.deepEqual([first.keyBytes, first.valueBytes], [Buffer.from("é"), binary]);
  assert.deepEqual([first.timestamp, first.timestampType], [1234, "CreateTime"]);
  assert.deepEqual(first.headers, [
    { key: "traceId", value: binary },
    { key: "traceId", value: Buffer.from("text") },
  ]);
  assert.equal(rest.length, 1100);
  const empty = { key: null, value: null, keyBase64: null, valueBase64: null };
  assert.deepEqual(rest[0], { offset: 1, leaderEpoch: 0, control: false, ...empty });
});
