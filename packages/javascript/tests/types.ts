// Code that must compile in a strict TypeScript project. It is not run.

import { test } from "node:test";
import { Kafka } from "kafkajs";
import { Cluster, NewRecord } from "klamm";

test("the types fit KafkaJS and each other", async (t) => {
  const cluster = await Cluster.start({ secure: "sasl_ssl", users: { alice: "secret" } }, t);
  new Kafka(cluster.clientConfig("alice"));
  new Kafka({ ...cluster.clientConfig(), clientId: "shop" });
  new Kafka({ brokers: cluster.brokers });
  cluster.clientConfig("alice", "librdkafka")["bootstrap.servers"];
  const { leader } = await cluster.partition("orders", 0);
  await cluster.broker(leader).crash();
  await cluster.controller((await cluster.snapshot()).cluster.activeController).crash();
  const elected: number = await cluster.waitUntil(async () => (await cluster.partition("orders", 0)).leader);
  await cluster.step.crash(elected);
  await cluster.forTest(t);
  await cluster.produce("orders", { item: "tea" }, { key: 7, headers: new Map([["source", "web"]]) });
  await cluster.produceAll("orders", ["tea", new NewRecord(null, { headers: [["source", Buffer.of(1)]] })]);
  await cluster.waitForRecords("orders", 1, { where: (record) => record.decodedValue.item === record.header("item") });
  await using other = await Cluster.start({ legacyBehavior: ["elr=off"] });
  // @ts-expect-error A duration needs a unit.
  await other.clock.advance("10");
});
