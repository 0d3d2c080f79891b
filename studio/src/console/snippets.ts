/** Client configuration for a cluster, in several languages. */

import type { Overview } from "./api";

export interface Snippet {
  id: string;
  label: string;
  code: string;
}

/** The placeholders for what the control API does not reveal. */
export const [PASSWORD, CA_FILE] = ["PASSWORD", "ca.pem"];

interface Connection {
  servers: string;
  protocol: string;
  hasTls: boolean;
  mechanism: string | null;
  /** The user, if the SASL mechanism takes a password. */
  user: string | null;
}

type Properties = [string, string][];

const quoted = (text: string): string => JSON.stringify(text);
const shellWord = (text: string): string => (/^[\w.,:=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

function javaProperties({ protocol, hasTls, mechanism, user }: Connection): Properties {
  const properties: Properties = protocol === "PLAINTEXT" ? [] : [["security.protocol", protocol]];
  if (mechanism) properties.push(["sasl.mechanism", mechanism]);
  if (user !== null) {
    const module = mechanism === "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
    const options = `username=${quoted(user)} password=${quoted(PASSWORD)}`;
    properties.push(["sasl.jaas.config", `org.apache.kafka.common.security.${module} required ${options};`]);
  }
  if (hasTls) properties.push(["ssl.truststore.type", "PEM"], ["ssl.truststore.location", CA_FILE]);
  return properties;
}

function librdkafkaProperties({ protocol, hasTls, mechanism, user }: Connection): Properties {
  const properties: Properties = protocol === "PLAINTEXT" ? [] : [["security.protocol", protocol]];
  if (mechanism) properties.push(["sasl.mechanism", mechanism]);
  if (user !== null) properties.push(["sasl.username", user], ["sasl.password", PASSWORD]);
  if (hasTls) properties.push(["ssl.ca.location", CA_FILE]);
  return properties;
}

function java(connection: Connection): string {
  const properties: Properties = [["bootstrap.servers", connection.servers], ...javaProperties(connection)];
  return [
    "var props = new Properties();",
    ...properties.map(([name, value]) => `props.put(${quoted(name)}, ${quoted(value)});`),
    "var producer = new KafkaProducer<>(props, new StringSerializer(), new StringSerializer());",
  ].join("\n");
}

function spring(connection: Connection): string {
  const line = ([name, value]: [string, string]) => `spring.kafka.properties.${name}=${value.replaceAll("\\", "\\\\")}`;
  return [`spring.kafka.bootstrap-servers=${connection.servers}`, ...javaProperties(connection).map(line)].join("\n");
}

function python(connection: Connection): string {
  const properties: Properties = [["bootstrap.servers", connection.servers], ...librdkafkaProperties(connection)];
  const entries = properties.map(([name, value]) => `    ${quoted(name)}: ${quoted(value)},`);
  return ["from confluent_kafka import Producer", "", "producer = Producer({", ...entries, "})"].join("\n");
}

function javascript({ servers, hasTls, mechanism, user }: Connection): string {
  const sasl = `mechanism: ${quoted(mechanism?.toLowerCase() ?? "")}`;
  const credentials = user === null ? "" : `, username: ${quoted(user)}, password: ${quoted(PASSWORD)}`;
  return [
    ...(hasTls ? ['import { readFileSync } from "node:fs";'] : []),
    'import { Kafka } from "kafkajs";',
    "",
    "const kafka = new Kafka({",
    `  brokers: [${servers.split(",").map(quoted).join(", ")}],`,
    ...(hasTls ? [`  ssl: { ca: readFileSync(${quoted(CA_FILE)}) },`] : []),
    ...(mechanism ? [`  sasl: { ${sasl}${credentials} },`] : []),
    "});",
  ].join("\n");
}

function go({ servers, hasTls, mechanism, user }: Connection): string {
  const auth = `Auth{User: ${quoted(user ?? "")}, Pass: ${quoted(PASSWORD)}}`;
  const sasl =
    mechanism === "PLAIN" ? `plain.${auth}.AsMechanism()` : `scram.${auth}.AsSha${mechanism?.slice(-3)}Mechanism()`;
  const roots = [
    `ca, _ := os.ReadFile(${quoted(CA_FILE)})`,
    "roots := x509.NewCertPool()",
    "roots.AppendCertsFromPEM(ca)",
  ];
  return [
    "// github.com/twmb/franz-go/pkg/kgo",
    ...(hasTls ? roots : []),
    "client, err := kgo.NewClient(",
    `\tkgo.SeedBrokers(${servers.split(",").map(quoted).join(", ")}),`,
    ...(hasTls ? ["\tkgo.DialTLSConfig(&tls.Config{RootCAs: roots}),"] : []),
    ...(user === null ? [] : [`\tkgo.SASL(${sasl}),`]),
    ")",
  ].join("\n");
}

function rust(connection: Connection): string {
  const properties: Properties = [["bootstrap.servers", connection.servers], ...librdkafkaProperties(connection)];
  const needsOpenSsl = connection.hasTls || connection.mechanism?.startsWith("SCRAM-");
  return [
    `// cargo add rdkafka${needsOpenSsl ? " --features ssl" : ""}`,
    "use rdkafka::{ClientConfig, producer::FutureProducer};",
    "",
    "let producer: FutureProducer = ClientConfig::new()",
    ...properties.map(([name, value]) => `    .set(${quoted(name)}, ${quoted(value)})`),
    "    .create()?;",
  ].join("\n");
}

function kcat(connection: Connection): string {
  const options = librdkafkaProperties(connection).map((pair) => `-X ${shellWord(pair.join("="))}`);
  return [`kcat -L -b ${shellWord(connection.servers)}`, ...options].join(" \\\n  ");
}

export function snippets({ cluster, security_protocol, sasl_mechanism, users }: Overview): Snippet[] {
  const connection: Connection = {
    servers: cluster.bootstrap_servers,
    protocol: security_protocol,
    hasTls: security_protocol.endsWith("SSL"),
    mechanism: sasl_mechanism,
    user: /^(PLAIN|SCRAM-)/.test(sasl_mechanism ?? "") ? (users[0] ?? "USER") : null,
  };
  const generators = {
    Java: java,
    "Spring Boot": spring,
    Python: python,
    JavaScript: javascript,
    Go: go,
    Rust: rust,
    kcat,
  };
  return Object.entries(generators).map(([label, generate]) => ({ id: label, label, code: generate(connection) }));
}
