//! A request as a test reads it.

pub use klamm_types::fault::{AppliedFault, SentRequest};
