//! Retention and compaction settings of simulated topics.

use std::fmt;
use std::time::Duration;

use klamm_common::Rng;

/// A topic's retention and compaction settings.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CleanupPolicy {
    /// Whether the topic is compacted.
    pub compact: bool,
    /// `retention.ms`, or `None` for no time limit.
    pub retention: Option<Duration>,
    /// `retention.bytes`, or `None` for no size limit.
    pub retention_bytes: Option<u64>,
}

/// The `segment.ms` value. It is short so that there are closed segments to delete or compact.
const SEGMENT_MS: u64 = 5_000;

impl CleanupPolicy {
    /// Returns a random policy, or `None` for a topic that keeps everything, as most do.
    pub(crate) fn random(rng: &mut Rng) -> Option<Self> {
        let cleanup = Self {
            compact: rng.chance(0.25),
            retention: rng.chance(0.2).then(|| Duration::from_secs([10, 30][rng.below(2) as usize])),
            retention_bytes: rng.chance(0.2).then(|| [8 << 10, 64 << 10][rng.below(2) as usize]),
        };
        (cleanup != Self::default()).then_some(cleanup)
    }

    /// Returns the topic configs for this policy.
    pub(crate) fn config(&self) -> Vec<(&'static str, String)> {
        let Self { compact, retention, retention_bytes } = self;
        let deletes = retention.is_some() || retention_bytes.is_some();
        let policy = match (compact, deletes) {
            (true, true) => "compact,delete",
            (true, false) => "compact",
            (false, _) => "delete",
        };
        let mut config = vec![
            ("cleanup.policy", policy.to_owned()),
            ("segment.ms", SEGMENT_MS.to_string()),
            ("file.delete.delay.ms", "1000".to_owned()),
        ];
        config.extend(retention.map(|time| ("retention.ms", time.as_millis().to_string())));
        config.extend(retention_bytes.map(|bytes| ("retention.bytes", bytes.to_string())));
        if *compact {
            config.push(("min.cleanable.dirty.ratio", "0.01".to_owned()));
        }
        config
    }
}

impl fmt::Display for CleanupPolicy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let config: Vec<_> = self.config().into_iter().map(|(key, value)| format!("{key}={value}")).collect();
        f.write_str(&config.join(" "))
    }
}
