//! Request and response messages. Most come from `kafka-protocol`. If it lacks a version that klamm
//! supports, `cargo xtask codegen` generates the request and its response into `schemas` from
//! Kafka's field lists. These replace the `kafka-protocol` types of the same name, and are used in
//! the same way.

mod error_codes;
mod kind;
mod schemas;

pub use kind::{
    ApiKey, RequestKind, ResponseKind, known_versions, request_header_version, response_header_version,
};
pub use schemas::*;
