//! Integration tests of TLS settings, stores and handshakes.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod authority;
mod handshake;
mod java;
mod jks;
mod stores;
mod version1;
mod version1_ca;
