//! Trace events for streams group records.

use klamm_common::GroupEvent;
use klamm_common::trace::cause::RemovalCause;
use klamm_wire::StrBytes;

use super::records::{CurrentTasks, StreamsRecord};
use super::tasks::Task;

/// Returns the trace event for a record, if it has one.
pub(crate) fn event(group: StrBytes, record: &StreamsRecord, cause: RemovalCause) -> Option<GroupEvent> {
    match record {
        StreamsRecord::Epoch(Some(metadata)) => {
            Some(GroupEvent::GroupEpochBumped { group, epoch: metadata.epoch, cause: cause.as_str() })
        }
        StreamsRecord::Target(Some((epoch, _))) => {
            Some(GroupEvent::TargetAssignmentComputed { group, epoch: *epoch })
        }
        StreamsRecord::Current(member, Some(current)) => {
            let CurrentTasks { epoch, state, assigned, revoking, .. } = &**current;
            let revoked = revoking.active.keys().chain(&revoking.standby);
            Some(GroupEvent::TasksReconciled {
                group,
                member: member.clone(),
                epoch: *epoch,
                state: state.name(),
                active: names(assigned.active.keys()),
                standby: names(assigned.standby.iter()),
                revoking: names(revoked),
            })
        }
        StreamsRecord::Member(member, None) => {
            Some(GroupEvent::MemberRemoved { group, member: member.clone(), cause })
        }
        _ => None,
    }
}

/// Formats tasks as Kafka Streams does: `0_1`.
fn names<'t>(tasks: impl Iterator<Item = &'t Task>) -> Vec<String> {
    tasks.map(|(subtopology, partition)| format!("{subtopology}_{partition}")).collect()
}
