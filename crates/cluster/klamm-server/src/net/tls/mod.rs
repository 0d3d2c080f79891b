//! TLS on the listeners. The world learns of a connection only after its handshake.

#[cfg(feature = "authority")]
mod fault;
mod gate;
#[cfg(feature = "authority")]
mod generated;
mod keyring;
mod keys;
mod reload_error;
mod stream;

pub(crate) use keyring::Keyring;
pub(crate) use reload_error::ReloadError;
pub(crate) use stream::TlsStream;
