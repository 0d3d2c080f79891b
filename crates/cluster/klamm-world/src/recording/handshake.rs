//! The reason in a [`Input::HandshakeFailed`](crate::Input::HandshakeFailed).

use klamm_wire::api::Api;
use klamm_wire::{ApiKey, KafkaVersion};

/// Returns the reason to record for a request whose version is not in `min..=max`.
pub fn unsupported_version(key: ApiKey, version: i16, min: i16, max: i16) -> String {
    let api = Api::of(key);
    let reason = format!("unsupported {} version {version} (supported: {min} to {max})", api.name);
    let has_version = |release: &&KafkaVersion| {
        api.versions_in(**release).is_some_and(|(min, max)| (min..=max).contains(&version))
    };
    match KafkaVersion::ALL.iter().rfind(has_version) {
        Some(release) => format!("{reason}; --kafka-version {release} selects a release that supports it"),
        None => reason,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reason_names_the_newest_release_that_supports_the_version() {
        let reason = unsupported_version(ApiKey::ListOffsets, 0, 1, 11);
        assert!(reason.ends_with("; --kafka-version 3.9 selects a release that supports it"), "{reason}");
        assert!(!unsupported_version(ApiKey::Fetch, 99, 4, 18).contains("--kafka-version"));
    }
}
