//! The errors of a read from a partition. They are values, and become text only for a client, so
//! that a follower's fetch formats nothing.

use klamm_common::{NodeId, Rejection};
use klamm_log::ReadError;
use klamm_wire::ErrorCode;

use super::Partition;
use crate::replication::rejections::read_failure;

/// The reason that a replica does not serve a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FetchError {
    /// The request has this leader epoch, which is older than the replica's.
    FencedEpoch(i32),
    /// The request has this leader epoch, which is newer than the replica's.
    UnknownEpoch(i32),
    NotLeader,
    /// The fetcher is not a follower. If it has the current leader epoch, it has newer metadata and
    /// should retry.
    NotAFollower {
        fetcher: NodeId,
        has_epoch: bool,
    },
    /// The follower has registered again since this broker epoch (KIP-903).
    StaleBrokerEpoch(i64),
    /// Kafka's log rejects a negative limit with an unexpected exception.
    NegativeMaxBytes(i32),
    /// The log has no end offset for the epoch of the fetcher's last record.
    UnknownLastEpoch(i32),
}

impl FetchError {
    pub(crate) const fn code(self) -> ErrorCode {
        match self {
            Self::FencedEpoch(_) => ErrorCode::FencedLeaderEpoch,
            Self::UnknownEpoch(_) | Self::NotAFollower { has_epoch: true, .. } => {
                ErrorCode::UnknownLeaderEpoch
            }
            Self::NotLeader | Self::NotAFollower { .. } | Self::StaleBrokerEpoch(_) => {
                ErrorCode::NotLeaderOrFollower
            }
            Self::NegativeMaxBytes(_) => ErrorCode::UnknownServerError,
            Self::UnknownLastEpoch(_) => ErrorCode::OffsetOutOfRange,
        }
    }

    #[cold]
    pub(crate) fn rejection(self, partition: &Partition) -> Rejection {
        let name = &partition.name;
        let reason = match self {
            Self::NotLeader => return partition.not_leader(),
            Self::FencedEpoch(epoch) | Self::UnknownEpoch(epoch) => {
                let own = partition.leader_epoch;
                let reason =
                    format!("the request has leader epoch {epoch} for {name}, and the broker has {own}");
                return partition.rejection(self.code(), reason);
            }
            Self::NotAFollower { fetcher, .. } => {
                format!("the request has the replica id {fetcher}, which is not a follower of {name}")
            }
            Self::StaleBrokerEpoch(epoch) => {
                format!("the follower of {name} has registered again since its broker epoch {epoch}")
            }
            Self::NegativeMaxBytes(limit) => format!("the request's limit for {name} is {limit} bytes"),
            Self::UnknownLastEpoch(epoch) => {
                format!("the log of {name} has no end offset for the last fetched epoch {epoch}")
            }
        };
        Rejection::new(self.code(), reason)
    }
}

/// The reason that a read failed.
#[derive(Debug, Clone)]
pub(crate) enum ReadFailure {
    Rejected(FetchError),
    Log(ReadError),
}

impl ReadFailure {
    pub(crate) const fn code(&self) -> ErrorCode {
        match self {
            Self::Rejected(error) => error.code(),
            Self::Log(error) => error.code(),
        }
    }

    #[cold]
    pub(crate) fn rejection(&self, partition: &Partition) -> Rejection {
        match self {
            Self::Rejected(error) => error.rejection(partition),
            Self::Log(error) => read_failure(&partition.name, error),
        }
    }
}

impl From<ReadError> for ReadFailure {
    fn from(error: ReadError) -> Self {
        Self::Log(error)
    }
}

impl From<FetchError> for ReadFailure {
    fn from(error: FetchError) -> Self {
        Self::Rejected(error)
    }
}
