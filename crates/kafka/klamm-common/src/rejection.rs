//! The reasons that a node gives when it returns an error code, or removes something.
//!
//! They go to the history of the clients, and change no response or trace event.

use klamm_wire::{ApiError, ApiKey, ErrorCode, StrBytes};

use crate::effect::ReplyTo;
use crate::ids::{ConnectionId, TopicPartition};

/// An error code with its reason, like Kafka's `ApiException`. The code that decides to reject a
/// request creates it, and the code that builds the response passes it to
/// [`Ctx::reject`](crate::Ctx::reject).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rejection {
    pub code: ErrorCode,
    details: Box<Details>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Details {
    reason: StrBytes,
    message: Option<StrBytes>,
    blocker: Option<Blocker>,
}

impl Rejection {
    /// Creates a rejection whose response has no error message. The reason is a clause with the
    /// values, such as `the batch has 2761 bytes, and max.message.bytes of t is 2000`.
    #[cold]
    pub fn new(code: ErrorCode, reason: impl Into<StrBytes>) -> Self {
        Self { code, details: Box::new(Details { reason: reason.into(), message: None, blocker: None }) }
    }

    /// Creates a rejection whose reason is the error message of the response, without its final
    /// period.
    #[cold]
    pub fn from_message(code: ErrorCode, message: impl Into<StrBytes>) -> Self {
        let message = message.into();
        Self::new(code, message.strip_suffix('.').unwrap_or(&message).to_owned()).with_message(message)
    }

    /// Sets the error message of the response, where Kafka's message lacks the reason.
    #[must_use]
    pub fn with_message(mut self, message: impl Into<StrBytes>) -> Self {
        self.details.message = Some(message.into());
        self
    }

    /// Sets the error message of the response to Kafka's default for the code.
    #[must_use]
    pub fn with_default_message(mut self) -> Self {
        self.details.message = self.code.message().map(StrBytes::from_static_str);
        self
    }

    /// Removes the error message, for a response in which Kafka sends none.
    #[must_use]
    pub fn without_message(mut self) -> Self {
        self.details.message = None;
        self
    }

    /// Replaces the code, where Kafka maps one error to another. The reason stays.
    #[must_use]
    pub const fn with_code(mut self, code: ErrorCode) -> Self {
        self.code = code;
        self
    }

    /// Puts the operation that has failed in front of the reason, as in `the group could not be
    /// stored: …`.
    #[must_use]
    pub fn in_context(mut self, context: impl std::fmt::Display) -> Self {
        self.details.reason = format!("{context}: {}", self.details.reason).into();
        self
    }

    #[must_use]
    pub fn blocked_by(mut self, blocker: Blocker) -> Self {
        self.details.blocker = Some(blocker);
        self
    }

    pub fn reason(&self) -> &str {
        &self.details.reason
    }

    /// Returns the error message of the response.
    pub fn message(&self) -> Option<StrBytes> {
        self.details.message.clone()
    }

    pub fn blocker(&self) -> Option<&Blocker> {
        self.details.blocker.as_ref()
    }
}

impl From<&Rejection> for ApiError {
    fn from(rejection: &Rejection) -> Self {
        Self { code: rejection.code, message: rejection.message() }
    }
}

/// Something other than the request that has led to a rejection. An explanation follows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Blocker {
    /// The leader or the ISR of a partition, which can be a coordinator's.
    Partition(TopicPartition),
    /// The state or the other members of a group.
    Group(StrBytes),
    /// The transaction, or the latest producer, with this transactional id.
    Transaction(StrBytes),
    /// The active controller, which must respond to a request of this API.
    Controller(ApiKey),
    /// The injected fault with this id.
    Fault(u32),
    /// The request needs something that a node may have removed.
    Removal(Removed),
}

/// Something that a node has evicted, expired or deleted.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Removed {
    Member {
        group: StrBytes,
        member: StrBytes,
    },
    /// Committed offsets of a group, or the group itself.
    Offsets {
        group: StrBytes,
    },
    /// The open transaction with this transactional id, which its coordinator has aborted.
    Transaction(StrBytes),
    TransactionalId(StrBytes),
    /// The epoch of a transactional producer, which its coordinator has fenced.
    ProducerEpoch {
        transactional_id: StrBytes,
        producer_id: i64,
        epoch: i16,
    },
    /// A partition's state of an idempotent producer.
    Producer {
        partition: TopicPartition,
        producer_id: i64,
    },
    /// The oldest records of a partition.
    Records(TopicPartition),
    /// A fetch session (KIP-227).
    FetchSession(i32),
    /// The session of a share group's member on a broker (KIP-932).
    ShareSession {
        group: StrBytes,
        member: StrBytes,
    },
    /// Acquisition locks of a share group's members, which have expired.
    ShareLocks {
        group: StrBytes,
        partition: TopicPartition,
    },
    /// Records that a share group no longer delivers, because they have reached the delivery limit.
    ShareRecords {
        group: StrBytes,
        partition: TopicPartition,
    },
    Connection(ConnectionId),
}

/// A reason that a node has given in its current step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StatedReason {
    Rejection { request: ReplyTo, rejection: Rejection },
    Removal { removed: Removed, reason: String },
}
