// Tests of clients that use TLS and SASL.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Kafka, logLevel } from "kafkajs";
import { Cluster } from "klamm";

test("clientConfig connects with TLS and SASL", async (t) => {
  const users = { bob: "b", alice: "a secret" };
  const cluster = await Cluster.start({ brokers: 1, topics: ["orders"], secure: "sasl_ssl", users }, t);
  const admin = new Kafka({ ...cluster.clientConfig("alice"), logLevel: logLevel.NOTHING }).admin();
  await admin.connect();
  assert.deepEqual(await admin.listTopics(), ["orders"]);
  await admin.disconnect();
  assert.equal(cluster.clientConfig(undefined, "librdkafka")["sasl.username"], "bob");
  assert.throws(() => cluster.clientConfig("carol"), /unknown user carol; known users: bob, alice/);
});
