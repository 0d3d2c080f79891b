//! TLS on the listeners. The world learns of a connection only after its handshake.

mod keyring;
mod keys;
#[cfg(feature = "authority")]
mod generated;
mod reload_error;
mod stream;
#[cfg(feature = "authority")]
mod fault;

pub(crate) use keyring::Keyring;
pub(crate) use reload_error::ReloadError;
pub(crate) use stream::TlsStream;
