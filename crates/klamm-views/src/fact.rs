//! The causes and predictions of explanations, as JSON.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;

/// A cause or a prediction. Later releases can add kinds.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Fact {
    /// A follower was last caught up `for_ms` ago.
    Lagging { replica: i32, for_ms: u64 },
    /// A follower leaves the ISR in `in_ms`, unless it catches up.
    LeavesIsr { replica: i32, in_ms: u64 },
}

impl From<klamm_world::Fact> for Fact {
    fn from(fact: klamm_world::Fact) -> Self {
        use klamm_world::Fact as Source;
        match fact {
            Source::Lagging { replica, behind_for } => {
                Self::Lagging { replica: replica.0, for_ms: millis(behind_for) }
            }
            Source::LeavesIsr { replica, after } => {
                Self::LeavesIsr { replica: replica.0, in_ms: millis(after) }
            }
        }
    }
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
