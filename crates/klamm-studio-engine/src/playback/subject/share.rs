//! The state of records in share groups.
//!
//! It is read from the trace, because a leader forgets a record once all earlier ones are finished.

use std::collections::BTreeMap;

use klamm_common::state::RecordState;
use klamm_common::{ShareEvent, TopicPartition, TraceKind};
use klamm_world::World;
use serde::Serialize;

/// The latest change of a record that has been delivered.
#[derive(Debug, Serialize)]
pub(in crate::playback) struct SharedRecord {
    partition: String,
    offset: i64,
    /// Kafka's name of the state.
    state: &'static str,
    deliveries: i16,
    /// The id of the member that has acquired it.
    member: Option<String>,
}

pub(super) fn read(world: &World, partitions: &[TopicPartition]) -> Vec<SharedRecord> {
    let mut records: Vec<SharedRecord> = Vec::new();
    for name in partitions {
        let mut latest: BTreeMap<i64, SharedRecord> = BTreeMap::new();
        for event in world.trace().events() {
            let TraceKind::Share(event) = &event.kind else { continue };
            if event.partition() != Some(name) {
                continue;
            }
            let (offsets, state, deliveries, member) = match event {
                ShareEvent::ShareRecordsAcquired { first, last, deliveries, member, .. } => {
                    (*first..=*last, RecordState::Acquired.name(), *deliveries, Some(member))
                }
                ShareEvent::ShareRecordsChanged { first, last, state, deliveries, .. } => {
                    (*first..=*last, *state, *deliveries, None)
                }
                _ => continue,
            };
            for offset in offsets {
                let member = member.map(ToString::to_string);
                latest.insert(
                    offset,
                    SharedRecord { partition: name.to_string(), offset, state, deliveries, member },
                );
            }
        }
        records.extend(latest.into_values());
    }
    records
}
