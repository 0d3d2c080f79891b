//! Rebuilds a user's Kafka cluster in klamm.
//!
//! [`logs`] copies Kafka's log directories to the disks of a new cluster. [`describe`] turns the
//! description of a cluster's topics into a scenario.

pub mod compose;
pub mod describe;
pub mod logs;
mod platform;

use std::fmt::Display;

use klamm_common::config::{BrokerConfig, validate_topic_configs};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::KafkaVersion;

/// Returns the oldest release that supports a level of `metadata.version`.
pub fn release_of(metadata_version: i16) -> Option<KafkaVersion> {
    KafkaVersion::ALL.iter().copied().find(|release| release.metadata_version() >= metadata_version)
}

/// Checks that klamm accepts one setting of a topic.
fn check_topic_config(release: KafkaVersion, key: &str, value: &str) -> anyhow::Result<()> {
    let broker = BrokerConfig::for_release(release, SortedMap::new())?;
    let config = SortedMap::from_iter([(key.to_owned(), value.to_owned())]);
    Ok(validate_topic_configs(&broker, &SortedMap::new(), &config)?)
}

/// Remarks for the user. Each is stated once, with the things that it applies to.
#[derive(Debug, Clone, Default)]
pub struct Notes {
    notes: Vec<Note>,
    omissions: SortedSet<&'static str>,
}

#[derive(Debug, Clone)]
struct Note {
    text: String,
    subjects: Vec<String>,
}

impl Notes {
    /// Adds a remark that stands alone.
    pub fn add(&mut self, text: impl Into<String>) {
        self.notes.push(Note { text: text.into(), subjects: Vec::new() });
    }

    /// Adds a subject to a remark.
    pub fn list(&mut self, text: &str, subject: impl Display) {
        match self.notes.iter_mut().find(|note| note.text == text) {
            Some(note) => note.subjects.push(subject.to_string()),
            None => self.notes.push(Note { text: text.to_owned(), subjects: vec![subject.to_string()] }),
        }
    }

    /// Names a part of the cluster that the result lacks. A remark has the details.
    pub fn omit(&mut self, part: &'static str) -> &mut Self {
        self.omissions.insert(part);
        self
    }

    /// Adds the remarks of `other` after these.
    fn extend(&mut self, other: Self) {
        self.notes.extend(other.notes);
    }

    /// Returns one line for each remark.
    pub fn lines(&self) -> Vec<String> {
        const MAX_LISTED: usize = 12;
        let mut lines = Vec::new();
        for Note { text, subjects } in &self.notes {
            let line = match subjects.len() {
                0 => text.clone(),
                1..=MAX_LISTED => format!("{text}: {}", subjects.join(", ")),
                count => {
                    format!("{text}: {} and {} more", subjects[..MAX_LISTED].join(", "), count - MAX_LISTED)
                }
            };
            lines.push(line.replace(char::is_control, " "));
        }
        lines
    }
}
