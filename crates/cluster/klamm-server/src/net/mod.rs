//! Listeners and client connections.

pub(crate) mod added_controller;
pub(crate) mod advertised_addresses;
pub(crate) mod bind;
pub(crate) mod codec;
pub(crate) mod connection;
pub(crate) mod endpoint;
pub(crate) mod lingering;
pub(crate) mod listener;
pub(crate) mod local_request;
pub(crate) mod origin_check;
pub(crate) mod outbox;
pub(crate) mod stream;
#[cfg(feature = "tls")]
pub(crate) mod tls;
#[cfg(not(feature = "tls"))]
#[path = "no_tls.rs"]
pub(crate) mod tls;
