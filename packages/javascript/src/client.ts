// Client configurations.

/** The SASL settings of KafkaJS. */
export type KafkaJsSasl = { username: string; password: string } & (
  | { mechanism: "plain" }
  | { mechanism: "scram-sha-256" }
  | { mechanism: "scram-sha-512" }
);

/** The argument for `new Kafka(…)` of KafkaJS. */
export type KafkaJsConfig = {
  brokers: string[];
  ssl?: { ca: string[]; cert: string; key: string };
  sasl?: KafkaJsSasl;
} & Record<string, unknown>;
