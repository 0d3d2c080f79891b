//! The network protocols that klamm's listeners and its own clients share.

#[cfg(feature = "client")]
pub mod client;
#[cfg(feature = "tls")]
pub mod tls;
