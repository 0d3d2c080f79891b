// A replacement for `@testcontainers/kafka` that needs no Docker.

/// <reference lib="esnext.disposable" preserve="true" />
/// <reference types="node" preserve="true" />

export { KafkaContainer, type SaslSslListenerOptions } from "./container.js";
export { NeedsDockerError } from "./docker.js";
export { StartedKafkaContainer, type StoppedKafkaContainer } from "./started.js";
