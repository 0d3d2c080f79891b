//! Chooses a cluster's seed, and tells the user how to repeat it.

use std::hash::{BuildHasher, RandomState};

use crate::config::settings::{ServerSettings, StartError};

/// The environment variable with the seed of every cluster that has none in its settings.
const VARIABLE: &str = "KLAMM_SEED";

/// The seeds of a cluster.
pub(crate) struct Seeds {
    /// The seed of the world's random streams.
    pub(crate) world: u64,
    /// The seed of the cluster id. The variable does not set it, because a test's clusters must
    /// have different ids, also before and after a reset.
    pub(crate) cluster_id: u64,
}

impl Seeds {
    /// Returns the seeds that the settings or else the environment select, or random ones.
    pub(crate) fn resolve(settings: &ServerSettings) -> Result<Self, StartError> {
        if let Some(seed) = settings.seed {
            return Ok(Self { world: seed, cluster_id: seed });
        }
        let world = match std::env::var_os(VARIABLE).unwrap_or_default().to_string_lossy().trim() {
            // A short number is easier to copy, and exact in JavaScript.
            "" => random() % 1_000_000_000,
            text => text.parse().map_err(|_| {
                StartError::Settings(format!(
                    "{VARIABLE} is {text:?}, but must be a number from 0 to {}",
                    u64::MAX
                ))
            })?,
        };
        Ok(Self { world, cluster_id: random() })
    }
}

/// Returns whether the environment selects a seed.
pub fn has_seed_variable() -> bool {
    std::env::var_os(VARIABLE).is_some_and(|value| !value.to_string_lossy().trim().is_empty())
}

/// Returns the line that a failed test prints about its cluster's seed.
pub fn seed_hint(seed: u64) -> String {
    format!("set {VARIABLE}={seed} to repeat the cluster's random choices, such as its first leaders")
}

/// Returns a random number. Each `RandomState` has a different key, seeded by the operating system.
fn random() -> u64 {
    RandomState::new().hash_one("klamm")
}
