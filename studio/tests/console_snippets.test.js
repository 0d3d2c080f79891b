import assert from "node:assert/strict";
import { test } from "node:test";
import { snippets } from "../src/console/snippets.ts";

function rust(security_protocol, sasl_mechanism = null) {
  const overview = { cluster: { bootstrap_servers: "a:1" }, security_protocol, sasl_mechanism, users: ["ada"] };
  return snippets(overview).find(({ id }) => id === "Rust").code;
}

test("the Rust snippet enables OpenSSL only for TLS and SCRAM", () => {
  assert.match(rust("PLAINTEXT"), /cargo add rdkafka\n.*\.set\("bootstrap.servers", "a:1"\)/s);
  assert.match(rust("SSL"), /--features ssl.*\.set\("ssl.ca.location", "ca.pem"\)/s);
  assert.match(rust("SASL_PLAINTEXT", "SCRAM-SHA-256"), /--features ssl.*\.set\("sasl.username", "ada"\)/s);
});
