//! Test support for coordinators: a fake broker with one in-memory log, a manual clock, and the
//! recorded responses.

mod broker;
mod driver;

use klamm_common::config::BrokerConfig;
use klamm_wire::{ErrorCode, KafkaVersion, StrBytes};

pub(crate) use broker::{FakeBroker, topic_id};
pub(crate) use driver::{Driver, Token};

/// Converts a `&str` to `StrBytes`.
pub(crate) fn s(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// Looks up an error by its code.
pub(crate) fn error(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).unwrap_or_else(|| panic!("unknown error code {code}"))
}

/// Builds a broker configuration with the given overrides.
pub(crate) fn broker_config(release: KafkaVersion, keys: &[(&str, &str)]) -> BrokerConfig {
    let properties = keys.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    BrokerConfig::for_release(release, properties).expect("the configuration keys are valid")
}
