//! A Schema Registry for tests that implements Confluent's REST API.
//!
//! The crate has no sockets, clock or threads. A [`Registry`] turns a [`Request`] into a
//! [`Response`], and reports each [`Change`] to its state so that the caller can store it.
//!
//! ```
//! use klamm_schema_registry::{Registry, Request};
//!
//! let mut registry = Registry::new();
//! let body = br#"{"schema": "\"string\""}"#;
//! let request = Request::new("POST", "/subjects/orders-key/versions").with_body(body);
//! let response = registry.handle(&request, 0);
//! assert_eq!(response.status, 200);
//!
//! let mut restarted = Registry::new();
//! for change in &response.changes {
//!     restarted.apply(change)?;
//! }
//! assert_eq!(restarted.by_subject("orders-key", None)?.id, 1);
//! # Ok::<(), klamm_schema_registry::Error>(())
//! ```

mod api;
mod deletion;
mod directory;
mod encoding;
mod error;
pub mod framing;
mod http;
mod registration;
mod registry;
pub mod schema;
mod store;
pub mod view;
mod writer;

pub use error::Error;
pub use http::{MAX_REQUEST_BYTES, Request, Response};
pub use registry::{Decoded, Registered, Registry, SchemaVersion};
pub use store::{Change, MAX_SUBJECT_BYTES, Reference};
