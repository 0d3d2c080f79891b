//! Inspection and fault hooks for tests, invariant checkers and the simulator. Kafka has no
//! equivalent.
//!
//! This is the highest layer. It may access everything in the broker, and no other module may
//! depend on it.

pub(crate) mod explain;
pub(crate) mod faults;
mod idle;
mod injected_errors;
pub(crate) mod inspect;
pub(crate) mod metrics;
pub(crate) mod retention;
pub(crate) mod status;
pub(crate) mod stored_log;
