//! The group coordinator's timers.

use klamm_wire::StrBytes;

/// A timer key of the group coordinator.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum GroupTimer {
    /// Loads the next chunk of the partition's log.
    Load { partition: i32 },
    /// An append was not committed within the write timeout.
    WriteTimeout { partition: i32 },
    /// Deletes expired offsets.
    ExpireOffsets { partition: i32 },
    /// The timeout of a classic group's join phase.
    Join { partition: i32, group: StrBytes },
    /// The timeout of a classic group's sync phase.
    Sync { partition: i32, group: StrBytes },
    /// The initial rebalance delay of a streams group.
    InitialRebalance { partition: i32, group: StrBytes },
    /// A member's session timeout.
    Session { partition: i32, group: StrBytes, member: StrBytes },
    /// The deadline for a member to revoke its partitions or tasks.
    Rebalance { partition: i32, group: StrBytes, member: StrBytes },
    /// The deadline for a classic member of a consumer group to rejoin.
    MemberJoin { partition: i32, group: StrBytes, member: StrBytes },
    /// The deadline for a classic member of a consumer group to send its SyncGroup.
    MemberSync { partition: i32, group: StrBytes, member: StrBytes },
}

impl GroupTimer {
    /// Returns `true` if the timer removes a member of a group in this partition.
    pub const fn expires_member_in(&self, of: i32) -> bool {
        let is_for_member = matches!(
            self,
            Self::Session { .. } | Self::Rebalance { .. } | Self::MemberJoin { .. } | Self::MemberSync { .. }
        );
        is_for_member && self.partition() == of
    }

    /// Returns the partition of `__consumer_offsets` that the timer belongs to.
    pub(crate) const fn partition(&self) -> i32 {
        match self {
            Self::Load { partition }
            | Self::WriteTimeout { partition }
            | Self::ExpireOffsets { partition }
            | Self::Join { partition, .. }
            | Self::Sync { partition, .. }
            | Self::InitialRebalance { partition, .. }
            | Self::Session { partition, .. }
            | Self::Rebalance { partition, .. }
            | Self::MemberJoin { partition, .. }
            | Self::MemberSync { partition, .. } => *partition,
        }
    }
}
