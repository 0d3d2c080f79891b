//! `OffsetForLeaderEpochRequest`, versions 0–4.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::{BrokerId, TopicName};

use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `OffsetForLeaderEpochRequest`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OffsetForLeaderEpochRequest {
    /// `ReplicaId`, versions 3–4; by default `-2`.
    pub replica_id: BrokerId,
    /// `Topics`, versions 0–4.
    pub topics: Vec<OffsetForLeaderTopic>,
}

impl Default for OffsetForLeaderEpochRequest {
    fn default() -> Self {
        Self { replica_id: BrokerId(-2), topics: Vec::new() }
    }
}

impl OffsetForLeaderEpochRequest {
    /// Sets `replica_id`.
    #[must_use]
    pub fn with_replica_id(mut self, value: BrokerId) -> Self {
        self.replica_id = value;
        self
    }

    /// Sets `topics`.
    #[must_use]
    pub fn with_topics(mut self, value: Vec<OffsetForLeaderTopic>) -> Self {
        self.topics = value;
        self
    }
}

impl Field for OffsetForLeaderEpochRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 3 {
            self.replica_id.write(out, form)?;
        }
        self.topics.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            replica_id: if form.version >= 3 { Field::read(bytes, form)? } else { BrokerId(-2) },
            topics: Field::read(bytes, form)?,
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `OffsetForLeaderEpochRequest`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OffsetForLeaderPartition {
    /// `Partition`, versions 0–4.
    pub partition: i32,
    /// `CurrentLeaderEpoch`, versions 2–4; by default `-1`.
    pub current_leader_epoch: i32,
    /// `LeaderEpoch`, versions 0–4.
    pub leader_epoch: i32,
}

impl Default for OffsetForLeaderPartition {
    fn default() -> Self {
        Self { partition: 0, current_leader_epoch: -1, leader_epoch: 0 }
    }
}

impl OffsetForLeaderPartition {
    /// Sets `partition`.
    #[must_use]
    pub fn with_partition(mut self, value: i32) -> Self {
        self.partition = value;
        self
    }

    /// Sets `current_leader_epoch`.
    #[must_use]
    pub fn with_current_leader_epoch(mut self, value: i32) -> Self {
        self.current_leader_epoch = value;
        self
    }

    /// Sets `leader_epoch`.
    #[must_use]
    pub fn with_leader_epoch(mut self, value: i32) -> Self {
        self.leader_epoch = value;
        self
    }
}

impl Field for OffsetForLeaderPartition {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.partition.write(out, form)?;
        if form.version >= 2 {
            self.current_leader_epoch.write(out, form)?;
        }
        self.leader_epoch.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            partition: Field::read(bytes, form)?,
            current_leader_epoch: if form.version >= 2 { Field::read(bytes, form)? } else { -1 },
            leader_epoch: Field::read(bytes, form)?,
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `OffsetForLeaderEpochRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct OffsetForLeaderTopic {
    /// `Topic`, versions 0–4.
    pub topic: TopicName,
    /// `Partitions`, versions 0–4.
    pub partitions: Vec<OffsetForLeaderPartition>,
}

impl OffsetForLeaderTopic {
    /// Sets `topic`.
    #[must_use]
    pub fn with_topic(mut self, value: TopicName) -> Self {
        self.topic = value;
        self
    }

    /// Sets `partitions`.
    #[must_use]
    pub fn with_partitions(mut self, value: Vec<OffsetForLeaderPartition>) -> Self {
        self.partitions = value;
        self
    }
}

impl Field for OffsetForLeaderTopic {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.topic.write(out, form)?;
        self.partitions.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { topic: Field::read(bytes, form)?, partitions: Field::read(bytes, form)? };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for OffsetForLeaderEpochRequest {
    const NAME: &'static str = "OffsetForLeaderEpochRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=4;
    const FIRST_FLEXIBLE: i16 = 4;
}

request!(OffsetForLeaderEpochRequest = 23 => super::OffsetForLeaderEpochResponse);
