//! Decides whether a cluster runs in fast mode, and sets that mode's server properties.

use klamm_common::state::GroupType;
use klamm_sorted::SortedMap;

use crate::config::settings::{ServerSettings, StartError};

/// The environment variable that overrides [`ServerSettings::fast`].
const VARIABLE: &str = "KLAMM_FAST";

/// The heartbeat interval of the groups whose coordinator sets it.
const HEARTBEAT_INTERVAL_MS: &str = "100";

/// The treatment of the clients' waits.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Mode {
    /// They are as in Kafka.
    #[default]
    Off,
    /// They are as in Kafka, and a long one causes a hint.
    Hint,
    /// They are shortened.
    Fast,
}

impl Mode {
    /// Returns the mode that the environment or the settings select. Explorations and scenarios
    /// need Kafka's timing.
    pub(crate) fn resolve(settings: &ServerSettings, is_explored: bool) -> Result<Self, StartError> {
        let mode = match &*std::env::var_os(VARIABLE).unwrap_or_default().to_string_lossy() {
            "" if !settings.fast => Self::Hint,
            "" | "1" | "true" => Self::Fast,
            "0" | "false" => Self::Off,
            other => {
                return Err(StartError::Settings(format!(
                    "{VARIABLE} is {other:?}, but must be 1, 0, true or false"
                )));
            }
        };
        Ok(if is_explored || settings.mirror.is_some() { Self::Off } else { mode })
    }

    /// Adds the mode's intervals, except where the user has set one or its bounds.
    pub(crate) fn add_defaults(self, properties: &mut SortedMap<String, String>) {
        if self != Self::Fast {
            return;
        }
        for group_type in [GroupType::Consumer, GroupType::Share, GroupType::Streams] {
            for (interval, value) in [("heartbeat", HEARTBEAT_INTERVAL_MS), ("assignment", "0")] {
                let key = |bound: &str| format!("group.{group_type}.{bound}{interval}.interval.ms");
                if ["", "min.", "max."].iter().all(|bound| !properties.contains_key(&key(bound))) {
                    properties.extend(["", "min."].map(|bound| (key(bound), value.to_owned())));
                }
            }
        }
    }
}
