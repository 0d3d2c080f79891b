//! The reasons for errors that several APIs return for a partition.

use klamm_common::{Blocker, Rejection, Removed, TopicPartition, uuid_text};
use klamm_log::{LogError, ReadError};
use klamm_metadata::topic_name;
use klamm_wire::{ErrorCode, Uuid};

use super::partition::Partition;
use crate::controller_link::metadata::Metadata;

/// The reason that a broker has no usable replica of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MissingReplica {
    /// The replica's log directory has failed.
    Offline,
    /// The partition's replicas are on other brokers.
    NotHosted,
    /// The broker's metadata does not have the partition.
    UnknownPartition,
}

impl MissingReplica {
    pub(crate) const fn code(self) -> ErrorCode {
        match self {
            Self::Offline => ErrorCode::KafkaStorageError,
            Self::NotHosted => ErrorCode::NotLeaderOrFollower,
            Self::UnknownPartition => ErrorCode::UnknownTopicOrPartition,
        }
    }

    #[cold]
    pub(crate) fn rejection(self, metadata: &Metadata, name: &TopicPartition) -> Rejection {
        let reason = match self {
            Self::Offline => format!("the log directory with the broker's replica of {name} is offline"),
            Self::NotHosted => format!("the broker has no replica of {name}"),
            Self::UnknownPartition => return unknown_partition(metadata, name),
        };
        Rejection::new(self.code(), reason).blocked_by(Blocker::Partition(name.clone()))
    }
}

/// Returns `UNKNOWN_TOPIC_OR_PARTITION` for a partition that the broker's metadata does not have.
#[cold]
pub(crate) fn unknown_partition(metadata: &Metadata, name: &TopicPartition) -> Rejection {
    let TopicPartition { topic, partition } = name;
    let Some(count) = metadata.partition_count(topic) else { return unknown_topic(topic) };
    let reason =
        format!("topic {topic} has no partition {partition}, and its last partition is {}", count - 1);
    Rejection::new(ErrorCode::UnknownTopicOrPartition, reason)
}

#[cold]
pub(crate) fn unknown_topic(topic: &str) -> Rejection {
    Rejection::new(ErrorCode::UnknownTopicOrPartition, format!("the broker's metadata has no topic {topic}"))
}

/// Checks that a topic can have this name. The error message is Kafka's.
pub(crate) fn check_topic_name(topic: &str) -> Result<(), Rejection> {
    topic_name::validate(topic)
        .map_err(|message| Rejection::from_message(ErrorCode::InvalidTopicException, message))
}

#[cold]
pub(crate) fn unknown_topic_id(id: Uuid) -> Rejection {
    let reason = format!("the broker's metadata has no topic with the id {}", uuid_text(id));
    Rejection::new(ErrorCode::UnknownTopicId, reason)
}

/// Returns the rejection for a slot that no longer has its replica.
#[cold]
pub(crate) fn replica_removed() -> Rejection {
    Rejection::new(ErrorCode::NotLeaderOrFollower, "the replica is no longer on the broker")
}

#[cold]
pub(crate) fn offline_directory(path: &str) -> Rejection {
    Rejection::new(
        ErrorCode::KafkaStorageError,
        format!("the log directory {path} has failed, and is offline"),
    )
}

/// Returns the rejection for a storage failure in a partition's log.
#[cold]
pub(crate) fn log_failure(name: &TopicPartition, error: &LogError) -> Rejection {
    Rejection::new(error.code(), format!("the log of {name} failed: {error}"))
        .blocked_by(Blocker::Partition(name.clone()))
}

/// Returns the rejection for a failed read of a partition's log.
#[cold]
pub(crate) fn read_failure(name: &TopicPartition, error: &ReadError) -> Rejection {
    match error {
        ReadError::OffsetOutOfRange { offset, log_start_offset, log_end_offset } => {
            offset_out_of_range(name, *offset, *log_start_offset, *log_end_offset)
        }
        ReadError::RecordTooLarge { size, limit } => {
            let reason = format!(
                "a record of {name} has {size} bytes after decompression, and max.decompressed.message.bytes is {limit}"
            );
            Rejection::new(error.code(), reason)
        }
        ReadError::Log(error) => log_failure(name, error),
    }
}

/// Returns `OFFSET_OUT_OF_RANGE` for an offset outside a log from `start` to `end`.
#[cold]
fn offset_out_of_range(name: &TopicPartition, offset: i64, start: i64, end: i64) -> Rejection {
    let side = if offset < start { "before" } else { "after" };
    let reason =
        format!("offset {offset} is {side} the log of {name}, which starts at {start} and ends at {end}");
    let rejection = Rejection::new(ErrorCode::OffsetOutOfRange, reason);
    if (0..start).contains(&offset) {
        return rejection.blocked_by(Blocker::Removal(Removed::Records(name.clone())));
    }
    rejection
}

impl Partition {
    /// Returns a rejection that this partition's leadership or ISR has caused.
    #[cold]
    pub(crate) fn rejection(&self, code: ErrorCode, reason: String) -> Rejection {
        Rejection::new(code, reason).blocked_by(Blocker::Partition(self.name.clone()))
    }

    /// Checks that this broker leads the partition.
    pub(crate) fn check_leader(&self) -> Result<(), Rejection> {
        if self.is_leader() { Ok(()) } else { Err(self.not_leader()) }
    }

    /// Checks the `current_leader_epoch` of a request, which is -1 if the client has none.
    pub(crate) fn check_current_epoch(&self, epoch: i32) -> Result<(), Rejection> {
        self.check_epoch(Some(epoch).filter(|epoch| *epoch != -1)).map_err(|error| error.rejection(self))
    }

    #[cold]
    pub(crate) fn not_leader(&self) -> Rejection {
        let Self { name, leader, leader_epoch, .. } = self;
        let reason = match leader.0 {
            ..0 => format!("{name} has no leader in leader epoch {leader_epoch}"),
            _ => format!("the leader of {name} is broker {leader} in leader epoch {leader_epoch}"),
        };
        self.rejection(ErrorCode::NotLeaderOrFollower, reason)
    }

    /// Describes the committed ISR, as in `[1, 2]`.
    pub(crate) fn isr_text(&self) -> String {
        let members: Vec<String> = self.isr.iter().map(ToString::to_string).collect();
        format!("[{}]", members.join(", "))
    }

    /// Returns the rejection for an acks=all write while the ISR is too small.
    #[cold]
    pub(crate) fn below_min_isr(&self, code: ErrorCode) -> Rejection {
        let (name, isr) = (&self.name, self.isr_text());
        let (configured, effective) = (self.log.config().min_insync_replicas, self.effective_min_isr());
        let mut reason = format!("the ISR of {name} is {isr}, and min.insync.replicas is {configured}");
        if usize::try_from(configured) != Ok(effective) {
            reason += &format!(", capped at the {effective} replicas");
        }
        self.rejection(code, reason)
    }
}
