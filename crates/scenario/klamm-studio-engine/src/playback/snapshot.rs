//! The state of the cluster after a moment. Its logs have only the records that are new.

use std::collections::BTreeMap;

use klamm_common::{NodeId, TopicPartition};
use klamm_scenario::report::{Record, State, json};
use klamm_world::World;
use serde_json::{Value, json};

use super::subject::{Subject, SubjectState};

#[derive(Debug)]
pub(super) struct Snapshot {
    state: State,
    /// Whether the logs have all their records.
    is_complete: bool,
    /// The fetches that are waiting for records.
    waiting: Vec<WaitingFetch>,
    subject: Option<SubjectState>,
}

#[derive(Debug, serde::Serialize)]
struct WaitingFetch {
    follower: i32,
    leader: i32,
}

/// A reader that remembers which records its earlier snapshots have.
#[derive(Debug)]
pub(super) struct SnapshotReader {
    subject: Option<Subject>,
    log_ends: BTreeMap<TopicPartition, BTreeMap<NodeId, i64>>,
}

impl SnapshotReader {
    pub(super) const fn new(subject: Option<Subject>) -> Self {
        Self { subject, log_ends: BTreeMap::new() }
    }

    pub(super) fn read(
        &mut self,
        world: &World,
        partitions: &[TopicPartition],
        is_complete: bool,
    ) -> Snapshot {
        let mut state = State::of_partitions(world, partitions.to_vec(), 0);
        for (name, partition) in &mut state.partitions {
            let ends = self.log_ends.entry(name.clone()).or_default();
            for (broker, log) in &mut partition.replicas {
                let Some(log) = log else {
                    ends.remove(broker);
                    continue;
                };
                let known_end = ends.insert(*broker, log.end).filter(|_| !is_complete);
                let first = known_end.unwrap_or(log.start);
                if first < log.end {
                    log.records = Record::read_from(world, *broker, name, first);
                }
            }
        }
        let mut waiting = Vec::new();
        for leader in state.brokers.keys() {
            for follower in world.waiting_followers(*leader) {
                waiting.push(WaitingFetch { follower: follower.0, leader: leader.0 });
            }
        }
        let subject = self.subject.map(|subject| subject.read(world, partitions));
        Snapshot { state, is_complete, waiting, subject }
    }
}

impl Snapshot {
    pub(super) fn render(&self) -> Value {
        let mut rendered = json!({ "complete": self.is_complete, "waiting": self.waiting });
        rendered["state"] = json::state(&self.state);
        rendered["subject"] = json!(self.subject);
        rendered
    }
}
