//! Describes share group events.

use super::super::ShareEvent;
use super::phrases::{count, offsets};
use crate::state::RecordState;

/// `broker` is the partition leader or the share coordinator.
pub(super) fn clause(broker: &str, event: &ShareEvent) -> String {
    match event {
        ShareEvent::SharePartitionLoaded { group, partition, start_offset } => {
            format!(
                "{broker} loaded the state of share group {group} for {partition}, with start offset \
                 {start_offset}"
            )
        }
        ShareEvent::SharePartitionDropped { group, partition, cause } => {
            format!("{broker} discarded its in-memory state of share group {group} for {partition}: {cause}")
        }
        ShareEvent::ShareRecordsAcquired { group, member, partition, first, last, deliveries } => format!(
            "{broker} delivered {} of {partition} to member {member} of share group {group} (delivery \
             {deliveries})",
            offsets(*first, last + 1)
        ),
        ShareEvent::ShareRecordsRenewed { group, member, partition, first, last } => format!(
            "{broker} renewed the acquisition lock on {} of {partition} for member {member} of share \
             group {group}",
            offsets(*first, last + 1)
        ),
        ShareEvent::ShareRecordsChanged { group, partition, first, last, state, deliveries, cause } => {
            let became = match RecordState::from_name(state) {
                Some(RecordState::Available) => "became available for redelivery",
                Some(RecordState::Acknowledged) => "completed processing",
                Some(RecordState::Archiving) => "moved to the dead-letter queue",
                Some(RecordState::Archived) => "moved to the archived state",
                Some(RecordState::Acquired) | None => "changed state",
            };
            format!(
                "in share group {group}, {} of {partition} {became} after {} ({state}): {cause}",
                offsets(*first, last + 1),
                if *deliveries == 1 { "1 delivery".to_owned() } else { format!("{deliveries} deliveries") }
            )
        }
        ShareEvent::ShareStateLoaded { partition, share_partitions, .. } => format!(
            "{broker} became the share coordinator for {partition} and loaded {}",
            count(*share_partitions, "share-partition")
        ),
    }
}
