//! Generates the configuration reference, `docs/reference/defaults.md`, from the key tables.

use std::fmt::Write as _;

use super::topic::NO_EFFECT;
use super::{ConfigKey, DIFFERENT_DEFAULTS, Scope, TOPIC_KEYS, UNUSED_KEYS, Valid, broker_keys};

/// The public keys that the page describes, because Kafka's documentation may not predict their
/// effect.
const NOTED_KEYS: &[&str] = &[
    "controller.listener.names",
    "cordoned.log.dirs",
    "group.streams.rack.aware.assignment.tags",
    "initial.broker.registration.timeout.ms",
    "inter.broker.listener.name",
    "log.cleaner.io.buffer.size",
    "log.flush.start.offset.checkpoint.interval.ms",
    "max.connections",
    "preallocate",
    "replica.selector.class",
    "sasl.oauthbearer.allow.unverified.audience",
    "sasl.oauthbearer.allow.unverified.issuer",
    "ssl.keystore.type",
    "ssl.protocol",
    "ssl.truststore.type",
];

/// Returns the contents of `docs/reference/defaults.md`.
fn reference() -> String {
    let mut page = String::from(
        "# Configuration reference\n\n\
         <!-- Generated from crates/kafka/klamm-common/src/config/; regenerate with KLAMM_WRITE_DOCS=1 -->\n\n\
         This page lists the keys that klamm supports. [Kafka's documentation](https://kafka.apache.org/documentation/#configuration) \
         explains what they mean. See also the [notes on some keys](#notes-on-keys), and the \
         [differences from Kafka](differences.md#configuration).\n\n\
         ## Defaults that differ from Kafka\n\n\
         | Key | Kafka | klamm | Reason |\n|---|---|---|---|\n",
    );
    for different in DIFFERENT_DEFAULTS {
        row(
            &mut page,
            &[&format!("`{}`", different.name), different.kafka, different.klamm, different.reason],
        );
    }
    page.push_str(
        "\nAll other defaults match Apache Kafka 4.4.\n\n\
         ## Topic configuration\n\n\
         klamm accepts all of Kafka's topic keys. If the broker key in the last column is set, its value is the \
         topic's default. Unless it is listed below, that key has the same default and is cluster-wide. \
         Keys marked * are stored and reported, but have no effect.\n\n\
         | Key | Type | Default | Broker key |\n|---|---|---|---|\n",
    );
    for key in TOPIC_KEYS {
        let mark = if NO_EFFECT.contains(&key.name) { " *" } else { "" };
        let brokers: Vec<_> = key.synonyms.iter().map(|synonym| format!("`{}`", synonym.name)).collect();
        key_row(&mut page, key, mark, &brokers.join(", "));
    }
    page.push_str(
        "\n## Broker configuration\n\n\
         Set these keys at startup in a properties file (`klamm serve --properties`), with \
         `--config`, or with `Cluster::builder().config`. The last column shows when a key can be changed:\n\n\
         - **read-only**: only at startup.\n\
         - **per-broker**: also at run time, for one broker.\n\
         - **cluster-wide**: also at run time, for one broker or as the default for all brokers.\n\
         - **topology**: only at startup. The value differs for each broker: it configures the first broker, and \
         klamm derives the values of the others from it.\n\n\
         | Key | Type | Default | Update mode |\n|---|---|---|---|\n",
    );
    let mut effective = broker_keys();
    effective.retain(|key| !UNUSED_KEYS.contains(key) && !repeats_topic_key(key));
    for key in &effective {
        key_row(&mut page, key, "", update_mode(key));
    }
    page.push_str(
        "\n## Notes on keys\n\n\
         These keys are internal, or have details that you may not find in Kafka's documentation.\n\n\
         | Key | Description |\n|---|---|\n",
    );
    for key in TOPIC_KEYS.iter().chain(effective) {
        if key.internal || NOTED_KEYS.contains(&key.name) {
            row(&mut page, &[&format!("`{}`", key.name), key.documentation()]);
        }
    }
    page.push_str(
        "\n## Broker keys without effect\n\n\
         klamm accepts and reports all other broker keys of Kafka, but ignores their values. `klamm serve` and scenarios \
         warn about the ones that you set. A key that is not on this page is rejected, and the error suggests the closest known key.\n\n",
    );
    let names = Vec::from_iter(UNUSED_KEYS.iter().map(|key| format!("`{}`", key.name)));
    page.push_str(&names.join(",\n"));
    page.push('\n');
    page
}

fn update_mode(key: &ConfigKey) -> &'static str {
    match key.scope {
        Scope::ReadOnly => "read-only",
        Scope::PerBroker => "per-broker",
        Scope::ClusterWide => "cluster-wide",
        Scope::Managed => "topology",
    }
}

/// Returns whether the row of a topic key already describes this broker key.
fn repeats_topic_key(key: &ConfigKey) -> bool {
    key.scope == Scope::ClusterWide
        && TOPIC_KEYS.iter().any(|topic| {
            matches!(topic.synonyms, [only] if only.name == key.name)
                && (topic.kind, topic.default, topic.valid) == (key.kind, key.default, key.valid)
        })
}

fn key_row(page: &mut String, key: &ConfigKey, mark: &str, last: &str) {
    let default = match key.default {
        None => "null".to_owned(),
        Some("") => "empty".to_owned(),
        Some(default) => format!("`{default}`"),
    };
    let (kind, valid) = (key.kind.name().to_lowercase(), valid(key.valid));
    let kind = if valid.is_empty() { kind } else { format!("{kind}: {valid}") };
    row(page, &[&format!("`{}`{mark}", key.name), &kind, &default, last]);
}

fn valid(valid: Valid) -> String {
    match valid {
        Valid::Any | Valid::ListOf([]) => String::new(),
        Valid::AtLeast(min) => format!("at least {min}"),
        Valid::Between(min, max) => format!("{min} to {max}"),
        Valid::UpTo(max) => format!("0 to {max}"),
        Valid::NonEmpty => "non-empty".to_owned(),
        Valid::OneOf(words) | Valid::WordOf(words) => words.join(", "),
        Valid::ListOf(words) => format!("any of {}", words.join(", ")),
        Valid::NonEmptyListOf([]) => "non-empty".to_owned(),
        Valid::NonEmptyListOf(words) => format!("one or more of {}", words.join(", ")),
        Valid::GzipLevel => "1 to 9, or -1".to_owned(),
        Valid::ThrottledReplicas => "`*`, or `partition:broker` pairs".to_owned(),
        Valid::ShareOffsetReset => {
            "earliest, latest, or `by_duration:` with an ISO 8601 duration such as `PT1H`".to_owned()
        }
    }
}

fn row(page: &mut String, cells: &[&str]) {
    let cells: Vec<String> =
        cells.iter().map(|cell| cell.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    writeln!(page, "| {} |", cells.join(" | ")).expect("writing to a string cannot fail");
}

#[cfg(test)]
mod tests {
    use super::*;

    /// To regenerate the page: `KLAMM_WRITE_DOCS=1 cargo xtask test defaults_page`.
    #[test]
    fn defaults_page_is_up_to_date() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/defaults.md");
        #[expect(clippy::disallowed_methods, reason = "the test checks a file in the repository")]
        if std::env::var("KLAMM_WRITE_DOCS").is_ok() {
            std::fs::write(page, reference()).unwrap();
        }
        #[expect(clippy::disallowed_methods, reason = "the test checks a file in the repository")]
        let written = std::fs::read(page).unwrap();
        assert!(
            String::from_utf8(written).unwrap() == reference(),
            "docs/reference/defaults.md is out of date; run KLAMM_WRITE_DOCS=1 cargo xtask test \
             defaults_page"
        );
    }

    #[test]
    fn noted_keys_exist() {
        let keys = Vec::from_iter(TOPIC_KEYS.iter().chain(broker_keys()));
        for name in NOTED_KEYS {
            assert!(keys.iter().any(|key| key.name == *name), "{name}");
        }
    }

    #[test]
    fn keys_without_effect_are_topic_keys() {
        assert!(NO_EFFECT.iter().all(|name| TOPIC_KEYS.iter().any(|key| key.name == *name)));
    }
}
