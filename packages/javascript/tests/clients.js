// Real clients for a cluster.

import { Kafka, logLevel, Partitioners } from "kafkajs";
import { Cluster } from "klamm";

function kafka(cluster, clientId = "test") {
  // Use short timeouts, because a dropped response costs the client's whole request timeout.
  const retry = { initialRetryTime: 50, maxRetryTime: 200, retries: 50 };
  return new Kafka({ brokers: cluster.brokers, clientId, requestTimeout: 500, logLevel: logLevel.NOTHING, retry });
}

/**
 * Starts a cluster whose clients disconnect before it stops. node:test runs `after` hooks in
 * registration order.
 */
export async function start(t, settings) {
  const open = [];
  t.after(() => Promise.all(open.map((client) => client.disconnect())));
  const cluster = await Cluster.start(settings, t);

  /** Connects a producer and returns a function that sends values. */
  async function producer(idempotent = true) {
    const options = { idempotent, createPartitioner: Partitioners.DefaultPartitioner };
    const client = kafka(cluster).producer(options);
    open.push(client);
    await client.connect();
    return (topic, ...values) => client.send({ topic, messages: values.map((value) => ({ value, partition: 0 })) });
  }

  /** Starts a group consumer and returns the array that collects its values. */
  async function consumer(topic, groupId, clientId) {
    const client = kafka(cluster, clientId).consumer({ groupId, maxWaitTimeInMs: 50, heartbeatInterval: 50 });
    open.push(client);
    const values = [];
    await client.connect();
    await client.subscribe({ topic, fromBeginning: true });
    await client.run({ eachMessage: async ({ message }) => values.push(message.value.toString()) });
    return values;
  }

  return { cluster, producer, consumer };
}
