//! TLS on the listeners. The world learns of a connection only after its handshake.

mod keyring;
mod keys;
#[cfg(feature = "authority")]
mod own;
mod refused;
mod stream;
#[cfg(feature = "authority")]
mod wrong;

pub(crate) use keyring::Keyring;
pub(crate) use refused::Refused;
pub(crate) use stream::TlsStream;
