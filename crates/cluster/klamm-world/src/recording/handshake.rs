//! The reason in a [`Input::HandshakeFailed`](crate::Input::HandshakeFailed).

use klamm_wire::ApiKey;
use klamm_wire::api::Api;

/// Returns the reason to record for a request whose version is not in `min..=max`.
pub fn unsupported_version(key: ApiKey, version: i16, min: i16, max: i16) -> String {
    format!("unsupported {} version {version} (supported: {min} to {max})", Api::of(key).name)
}
