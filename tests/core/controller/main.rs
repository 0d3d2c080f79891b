//! Controller integration tests, driven by the requests that brokers and clients send.
#![expect(unreachable_pub, reason = "modules of one test binary")]

mod activation;
mod alter_partition;
mod brokers;
mod configs;
mod controllers;
mod directories;
mod elections;
mod harness;
mod log;
mod offline_metadata;
mod properties;
mod reassignments;
mod topics;
