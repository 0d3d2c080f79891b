// A real client that both CommonJS and ES module tests can import.

const { Kafka, logLevel, Partitioners } = require("kafkajs");

/** Produces the orders and returns the values in the log. */
exports.orders = async (cluster, ...orders) => {
  const kafka = new Kafka({ brokers: cluster.brokers, clientId: "shop", logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic: "orders", messages: orders.map((value) => ({ value, partition: 0 })) });
  await producer.disconnect();
  return (await cluster.records("orders", 0)).map((record) => record.value);
};
