// A Kafka-compatible cluster for tests, which can crash brokers and advance the clock.

/// <reference lib="esnext.disposable" preserve="true" />
/// <reference types="node" preserve="true" />

import { StepLines } from "./steps.js";

export type { KafkaJsConfig, KafkaJsSasl } from "./client.js";
export { Clock } from "./clock.js";
export { Cluster } from "./cluster.js";
export * from "./errors.js";
export { type Exploration, type Explored, explore } from "./explore.js";
export { Fault, Faults, Requests } from "./faults.js";
export type { Finding, FiredFault } from "./findings.js";
export type * from "./generated.js";
export { Expected as expected, Kept as kept, Placed as placed } from "./generated.js";
export { Line, type Many, type Nodes, type Peer, type Scalar, type Time } from "./line.js";
export { Node } from "./node.js";
export { NewRecord, type ProduceOptions, type RecordMetadata } from "./produce.js";
export type { WaitForRecordsOptions } from "./records.js";
export type { AppliedFault, SentRequest } from "./requests.js";
export type { TestContext } from "./runner.js";
export { SchemaRegistryRequests } from "./schema-registry.js";
export type { Settings } from "./settings.js";
export type * from "./state.js";

/** Builds steps without running them, for nested blocks: `at("10s", step.crash(1))`. */
export const step = new StepLines();
