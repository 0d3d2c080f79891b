//! The state of records in share groups.
//!
//! It is read from the trace, because a leader forgets a record once all earlier ones are finished.

use std::collections::BTreeMap;

use klamm_common::state::RecordState;
use klamm_common::trace::cause::ShareRecordCause;
use klamm_common::{ShareEvent, TopicPartition, TraceKind};
use klamm_world::World;
use serde::Serialize;

/// The latest change of a record that has been delivered.
#[derive(Debug, Default, Serialize)]
pub(in crate::playback) struct SharedRecord {
    partition: String,
    offset: i64,
    /// Kafka's name of the state.
    state: &'static str,
    deliveries: i16,
    /// The id of the member that has acquired it, or that has acknowledged it last.
    member: Option<String>,
    expired_locks: u32,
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
            match event {
                ShareEvent::ShareRecordsAcquired { first, last, deliveries, member, .. } => {
                    for offset in *first..=*last {
                        let record = latest.entry(offset).or_default();
                        record.state = RecordState::Acquired.name();
                        record.deliveries = *deliveries;
                        record.member = Some(member.to_string());
                    }
                }
                ShareEvent::ShareRecordsChanged { first, last, state, deliveries, cause, .. } => {
                    let has_expired = *cause == ShareRecordCause::LockTimedOut;
                    for (_, record) in latest.range_mut(first..=last) {
                        record.state = state;
                        record.deliveries = *deliveries;
                        if has_expired {
                            record.expired_locks += 1;
                            record.member = None;
                        }
                    }
                }
                _ => {}
            }
        }
        for (offset, record) in latest {
            records.push(SharedRecord { partition: name.to_string(), offset, ..record });
        }
    }
    records
}
