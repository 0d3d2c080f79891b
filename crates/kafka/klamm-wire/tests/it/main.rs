//! Tests klamm-wire's encoding and decoding against Kafka's output and against malformed input.

#![expect(clippy::unwrap_used, reason = "tests and their helpers may unwrap")]

mod golden;
mod internal;
mod messages;
mod records;
