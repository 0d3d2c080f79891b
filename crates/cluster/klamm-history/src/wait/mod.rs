//! The conditions for which tests and scenarios wait: a topic's records, and a group's progress.

mod acknowledged;
mod blocker;
mod caught_up;
mod progress;
mod records;
mod visible_log;

use klamm_common::state::GroupType;
use klamm_wire::StrBytes;

pub use self::acknowledged::AcknowledgedRecords;
pub use self::blocker::Blocker;
pub use self::caught_up::check_caught_up;
pub use self::progress::{Ambiguity, GroupProgress, LogEnds, PartitionProgress, RecordsLeft, group_progress};
pub use self::records::{Visit, check_records, visit_partitions};
pub use self::visible_log::{LeaderLog, RecordCounter, partitions_of};
use crate::Cluster;
use klamm_broker::{GroupDetails, GroupLookup};

/// The reason that a wait cannot succeed in the current state.
pub enum NotYet {
    Blocked(Vec<Blocker>),
    /// The condition does not apply to the type of the group, as this message explains.
    UnsupportedGroup(String),
}

impl From<Blocker> for NotYet {
    fn from(blocker: Blocker) -> Self {
        Self::Blocked(vec![blocker])
    }
}

/// Returns a group whose members fetch partitions and commit offsets.
pub fn consumer_group(cluster: &dyn Cluster, id: &StrBytes) -> Result<GroupDetails, NotYet> {
    let group = match cluster.look_up_group(id) {
        GroupLookup::Found(group) => group,
        GroupLookup::NotFound => return Err(Blocker::NoGroup(id.clone()).into()),
        GroupLookup::NoCoordinator => return Err(Blocker::NoCoordinator(id.clone()).into()),
    };
    let kind = group.kind;
    if !matches!(kind, GroupType::Classic | GroupType::Consumer) {
        return Err(NotYet::UnsupportedGroup(format!(
            "group {id} is a {kind} group, but this wait supports only classic and consumer groups; \
             wait for the application's output instead"
        )));
    }
    Ok(group)
}
