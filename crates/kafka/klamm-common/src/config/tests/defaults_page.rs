//! Generates the configuration reference, `docs/reference/defaults.md`, from the key tables.

use std::fmt::Write as _;

use crate::config::topic::NO_EFFECT;
use crate::config::{ConfigKey, Scope, TOPIC_KEYS, UNUSED_KEYS, broker_key, broker_keys};

/// A default that differs from Kafka's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct DifferentDefault {
    /// The configuration key.
    name: &'static str,
    /// Kafka's default.
    kafka: &'static str,
    /// klamm's default.
    klamm: &'static str,
    /// The reason for the difference.
    reason: &'static str,
}

/// All defaults that differ from Kafka's. `docs/reference/defaults.md` is generated from this
/// table.
static DIFFERENT_DEFAULTS: &[DifferentDefault] = &[
    DifferentDefault {
        name: "group.initial.rebalance.delay.ms",
        kafka: "3000",
        klamm: "0",
        reason: "A three-second delay on each group's first rebalance would dominate a test's run time.",
    },
    DifferentDefault {
        name: "group.streams.initial.rebalance.delay.ms",
        kafka: "3000",
        klamm: "0",
        reason: "Same as above.",
    },
    DifferentDefault {
        name: "log.dir",
        kafka: "/tmp/kafka-logs",
        klamm: "/logs",
        reason: "The path is relative to each broker's own disk.",
    },
    DifferentDefault {
        name: "offsets.topic.replication.factor",
        kafka: "3",
        klamm: "3, or the number of brokers if fewer",
        reason: "Consumer groups work on a single broker without extra configuration.",
    },
    DifferentDefault {
        name: "share.coordinator.state.topic.replication.factor",
        kafka: "3",
        klamm: "3, or the number of brokers if fewer",
        reason: "Share groups work on a single broker without extra configuration.",
    },
    DifferentDefault {
        name: "transaction.state.log.min.isr",
        kafka: "2",
        klamm: "2, or 1 with a single broker",
        reason: "Transactions work on a single broker without extra configuration.",
    },
    DifferentDefault {
        name: "transaction.state.log.replication.factor",
        kafka: "3",
        klamm: "3, or the number of brokers if fewer",
        reason: "Transactions work on a single broker without extra configuration.",
    },
];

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
         klamm accepts all of Kafka's topic and broker keys. [Kafka's documentation](https://kafka.apache.org/documentation/#configuration) \
         has their meanings, types, valid values and update modes. This page lists the exceptions, together with the \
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
         These keys are stored and reported, but have no effect:\n\n",
    );
    list(&mut page, NO_EFFECT.iter().copied());
    page.push_str(
        "\n## Broker configuration\n\n\
         Set a key at startup in a properties file (`klamm serve --properties`), with `--config`, or with \
         `Cluster::builder().config`. An unknown key is rejected, and the error suggests the closest known key.\n\n\
         The following keys can be set only at startup. Their values configure the first broker, and klamm derives \
         the values of the other brokers from them:\n\n",
    );
    let mut effective = broker_keys();
    effective.retain(|key| !UNUSED_KEYS.contains(key));
    list(&mut page, effective.iter().filter(|key| key.scope == Scope::Managed).map(|key| key.name));
    page.push_str(
        "\n## Notes on keys\n\n\
         These keys are internal, or have details that you may not find in Kafka's documentation.\n\n\
         | Key | Default | Description |\n|---|---|---|\n",
    );
    for key in TOPIC_KEYS.iter().chain(effective) {
        if key.internal || NOTED_KEYS.contains(&key.name) {
            row(&mut page, &[&format!("`{}`", key.name), &default_value(key), key.documentation()]);
        }
    }
    page.push_str(
        "\n## Broker keys without effect\n\n\
         klamm reports these keys, but ignores their values. `klamm serve` and scenarios warn about the ones that you set. \
         A plugin that would reject or change requests [stops the start](security.md#settings-that-stop-the-start) instead.\n\n",
    );
    list(&mut page, UNUSED_KEYS.iter().map(|key| key.name));
    page
}

fn default_value(key: &ConfigKey) -> String {
    match key.default {
        None => "null".to_owned(),
        Some("") => "empty".to_owned(),
        Some(default) => format!("`{default}`"),
    }
}

fn list(page: &mut String, names: impl Iterator<Item = &'static str>) {
    let names = Vec::from_iter(names.map(|name| format!("`{name}`")));
    page.push_str(&names.join(",\n"));
    page.push('\n');
}

fn row(page: &mut String, cells: &[&str]) {
    let cells: Vec<String> =
        cells.iter().map(|cell| cell.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    writeln!(page, "| {} |", cells.join(" | ")).expect("writing to a string cannot fail");
}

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
fn different_defaults_name_known_keys() {
    for different in DIFFERENT_DEFAULTS {
        let key = broker_key(different.name).unwrap();
        assert!(different.klamm.starts_with(key.default.unwrap()), "{}", different.name);
    }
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
