//! Client metrics subscriptions (`ClientMetricsConfigs`, KIP-714), which define the clients that
//! push metrics, the metrics and the push interval.

use klamm_common::Rejection;
use klamm_common::config::client_metrics::{INTERVAL_MS, MATCH, METRICS};
use klamm_common::config::{ConfigType, Key, client_metrics_key};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::ErrorCode;
use regex::{Regex, RegexBuilder};

/// The allowed range of the push interval, in milliseconds.
const INTERVALS_MS: std::ops::RangeInclusive<i32> = 100..=3_600_000;
/// The maximum size of a compiled regex, in bytes.
const MAX_COMPILED: usize = 1 << 20;

/// The maximum number of patterns in a subscription. If several name the same attribute, the last
/// one wins.
const MAX_PATTERNS: usize = 50;

/// A client attribute that a subscription can match on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ClientAttribute {
    /// `client_instance_id`
    InstanceId,
    /// `client_id`
    ClientId,
    /// `client_software_name`
    SoftwareName,
    /// `client_software_version`
    SoftwareVersion,
    /// `client_source_address`
    SourceAddress,
    /// `client_source_port`
    SourcePort,
}

impl ClientAttribute {
    fn from_name(name: &str) -> Option<Self> {
        Some(match name {
            "client_instance_id" => Self::InstanceId,
            "client_id" => Self::ClientId,
            "client_software_name" => Self::SoftwareName,
            "client_software_version" => Self::SoftwareVersion,
            "client_source_address" => Self::SourceAddress,
            "client_source_port" => Self::SourcePort,
            _ => return None,
        })
    }
}

#[derive(Debug, Clone)]
pub struct ClientMetricsSubscription {
    /// The prefixes of the requested metric names, or `*` for all.
    pub metrics: SortedSet<String>,
    /// The push interval, in milliseconds.
    pub interval_ms: i32,
    patterns: SortedMap<ClientAttribute, Regex>,
}

impl ClientMetricsSubscription {
    /// Parses a subscription from its configs.
    ///
    /// # Errors
    ///
    /// Returns an error if a key is unknown or a value is invalid.
    pub fn read(set: &SortedMap<String, String>) -> Result<Self, Rejection> {
        let invalid = |message| Rejection::from_message(ErrorCode::InvalidRequest, message);
        if let Some(unknown) = set.keys().find(|name| client_metrics_key(name).is_none()) {
            return Err(invalid(format!("Unknown client metrics configuration: {unknown}")));
        }
        let interval_ms = value(set, INTERVAL_MS)?;
        if !INTERVALS_MS.contains(&interval_ms) {
            return Err(invalid(format!(
                "Invalid value {interval_ms} for interval.ms, interval must be between 100 and 3600000 (1 hour)"
            )));
        }
        let mut patterns = SortedMap::new();
        let texts = value(set, MATCH)?;
        if texts.len() > MAX_PATTERNS {
            let message =
                format!("match has {} patterns, but at most {MAX_PATTERNS} are allowed", texts.len());
            return Err(Rejection::from_message(ErrorCode::InvalidConfig, message));
        }
        for text in texts {
            let (attribute, pattern) = pattern(&text).ok_or_else(|| {
                let message = format!("Illegal client matching pattern: {text}");
                Rejection::from_message(ErrorCode::InvalidConfig, message)
            })?;
            patterns.insert(attribute, pattern);
        }
        Ok(Self { metrics: value(set, METRICS)?.into_iter().collect(), interval_ms, patterns })
    }

    /// Whether a client matches the subscription. `value_of` returns the client's attributes. A
    /// pattern for an unknown attribute does not match.
    pub fn matches<'a>(&self, value_of: impl Fn(ClientAttribute) -> Option<&'a str>) -> bool {
        self.patterns
            .iter()
            .all(|(attribute, pattern)| value_of(*attribute).is_some_and(|actual| pattern.is_match(actual)))
    }
}

fn value<T: ConfigType>(set: &SortedMap<String, String>, key: Key<T>) -> Result<T, Rejection> {
    let definition = client_metrics_key(key.name()).expect("the key is in the config table");
    let text = set.get(key.name()).map(String::as_str).or(definition.default).unwrap_or_default();
    let read = definition.parse(text);
    let read = read.map_err(|error| Rejection::from_message(ErrorCode::InvalidConfig, error.to_string()))?;
    Ok(T::from_value(Some(&read)).expect("the value has the type in the config table"))
}

/// Parses `name=regex`, where the regex must match the entire attribute. Trailing equals signs are
/// ignored.
fn pattern(text: &str) -> Option<(ClientAttribute, Regex)> {
    let (name, expression) = text.trim_end_matches('=').split_once('=')?;
    if expression.contains('=') {
        return None;
    }
    let anchored = format!("^(?:{})$", expression.trim());
    let expression =
        RegexBuilder::new(&anchored).size_limit(MAX_COMPILED).dfa_size_limit(MAX_COMPILED).build();
    Some((ClientAttribute::from_name(name.trim())?, expression.ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(set: &[(&str, &str)]) -> Result<ClientMetricsSubscription, String> {
        let set = set.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        ClientMetricsSubscription::read(&set).map_err(|error| format!("{error:?}"))
    }

    #[test]
    fn pattern_must_match_entire_attribute() {
        let subscription = read(&[("match", "client_id = web-.* , client_software_version=4\\..*")]).unwrap();
        let matches = |id, version| {
            subscription.matches(|attribute| match attribute {
                ClientAttribute::ClientId => Some(id),
                ClientAttribute::SoftwareVersion => version,
                _ => None,
            })
        };
        assert!(matches("web-1", Some("4.4.0")));
        assert!(!matches("my-web-1", Some("4.4.0")), "partial match");
        assert!(!matches("web-1", Some("3.9.0")));
        assert!(!matches("web-1", None), "unknown attribute");
        assert!(read(&[]).unwrap().matches(|_| None), "no patterns matches all clients");
    }

    #[test]
    fn invalid_subscription_is_rejected() {
        for (set, expected) in [
            (("interval", "100"), "Unknown client metrics configuration: interval"),
            (("interval.ms", "99"), "Invalid value 99 for interval.ms"),
            (("interval.ms", "3600001"), "Invalid value 3600001"),
            (("interval.ms", "soon"), "Not a number of type INT"),
            (("match", "client_id"), "Illegal client matching pattern: client_id"),
            (("match", "client_id=a=b"), "Illegal"),
            (("match", "color=red"), "Illegal"),
            (("match", "client_id=("), "Illegal"),
            (("match", "client_id=(a{1000}){1000}"), "Illegal"),
        ] {
            let error = read(&[set]).unwrap_err();
            assert!(error.contains(expected), "{set:?}: {error}");
        }
    }
}
