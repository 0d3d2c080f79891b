//! Builds rustls server and client configurations from Kafka's `ssl.*` settings.
//!
//! [`Stores::read`] loads the keys and certificates named by `ssl.keystore.*` and
//! `ssl.truststore.*`. [`server_config`] and [`client_config`] combine them with the other `ssl.*`
//! settings. All of them take Kafka's property names, and [`listener_settings`] extracts the
//! settings of one listener.

#[cfg(feature = "authority")]
pub mod ca;
mod certificate;
mod client;
mod describe;
mod ec_key;
mod error;
mod jks;
mod pem;
mod pkcs12;
mod platform;
mod protocols;
mod server;
mod settings;
mod stores;
mod trust;
mod version1;

pub use certificate::Subject;
pub use client::client_config;
pub use describe::describe;
pub use error::Error;
pub use rustls;
pub use server::{ClientAuth, server_config};
pub use settings::listener_settings;
pub use stores::{Identity, Stores};
