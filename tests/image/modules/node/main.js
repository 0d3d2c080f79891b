// Starts an image with the Kafka module of Testcontainers for Node.js, prints the addresses of the plaintext
// and the SASL_SSL listener, and removes the container when stdin closes.
import { readFile } from "node:fs/promises";
import { text } from "node:stream/consumers";
import { KafkaContainer } from "@testcontainers/kafka";

const [image, mode, keystore] = process.argv.slice(2);
const container = new KafkaContainer(image).withSaslSslListener({
  port: 9096,
  sasl: { mechanism: "SCRAM-SHA-512", user: { name: "app", password: "secret" } },
  keystore: { content: await readFile(keystore), passphrase: "changeit" },
});
await using kafka = await (mode === "kraft" ? container.withKraft() : container).start();
console.log([9093, 9096].map((port) => `${kafka.getHost()}:${kafka.getMappedPort(port)}`).join(" "));
await text(process.stdin);
