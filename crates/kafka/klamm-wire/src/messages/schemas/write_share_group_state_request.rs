//! `WriteShareGroupStateRequest`, versions 0–1.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use uuid::Uuid;

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `WriteShareGroupStateRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct WriteShareGroupStateRequest {
    /// `GroupId`, versions 0–1.
    pub group_id: StrBytes,
    /// `Topics`, versions 0–1.
    pub topics: Vec<WriteStateData>,
}

impl WriteShareGroupStateRequest {
    /// Sets `group_id`.
    #[must_use]
    pub fn with_group_id(mut self, value: StrBytes) -> Self {
        self.group_id = value;
        self
    }

    /// Sets `topics`.
    #[must_use]
    pub fn with_topics(mut self, value: Vec<WriteStateData>) -> Self {
        self.topics = value;
        self
    }
}

impl Field for WriteShareGroupStateRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.group_id.write(out, form)?;
        self.topics.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { group_id: Field::read(bytes, form)?, topics: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `WriteShareGroupStateRequest`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionData {
    /// `Partition`, versions 0–1.
    pub partition: i32,
    /// `StateEpoch`, versions 0–1.
    pub state_epoch: i32,
    /// `LeaderEpoch`, versions 0–1.
    pub leader_epoch: i32,
    /// `StartOffset`, versions 0–1.
    pub start_offset: i64,
    /// `DeliveryCompleteCount`, versions 1; by default `-1`.
    pub delivery_complete_count: i32,
    /// `StateBatches`, versions 0–1.
    pub state_batches: Vec<StateBatch>,
}

impl Default for PartitionData {
    fn default() -> Self {
        Self {
            partition: 0,
            state_epoch: 0,
            leader_epoch: 0,
            start_offset: 0,
            delivery_complete_count: -1,
            state_batches: Vec::new(),
        }
    }
}

impl PartitionData {
    /// Sets `partition`.
    #[must_use]
    pub fn with_partition(mut self, value: i32) -> Self {
        self.partition = value;
        self
    }

    /// Sets `state_epoch`.
    #[must_use]
    pub fn with_state_epoch(mut self, value: i32) -> Self {
        self.state_epoch = value;
        self
    }

    /// Sets `leader_epoch`.
    #[must_use]
    pub fn with_leader_epoch(mut self, value: i32) -> Self {
        self.leader_epoch = value;
        self
    }

    /// Sets `start_offset`.
    #[must_use]
    pub fn with_start_offset(mut self, value: i64) -> Self {
        self.start_offset = value;
        self
    }

    /// Sets `delivery_complete_count`.
    #[must_use]
    pub fn with_delivery_complete_count(mut self, value: i32) -> Self {
        self.delivery_complete_count = value;
        self
    }

    /// Sets `state_batches`.
    #[must_use]
    pub fn with_state_batches(mut self, value: Vec<StateBatch>) -> Self {
        self.state_batches = value;
        self
    }
}

impl Field for PartitionData {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.partition.write(out, form)?;
        self.state_epoch.write(out, form)?;
        self.leader_epoch.write(out, form)?;
        self.start_offset.write(out, form)?;
        if form.version >= 1 {
            self.delivery_complete_count.write(out, form)?;
        }
        self.state_batches.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            partition: Field::read(bytes, form)?,
            state_epoch: Field::read(bytes, form)?,
            leader_epoch: Field::read(bytes, form)?,
            start_offset: Field::read(bytes, form)?,
            delivery_complete_count: if form.version >= 1 { Field::read(bytes, form)? } else { -1 },
            state_batches: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `WriteShareGroupStateRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StateBatch {
    /// `FirstOffset`, versions 0–1.
    pub first_offset: i64,
    /// `LastOffset`, versions 0–1.
    pub last_offset: i64,
    /// `DeliveryState`, versions 0–1.
    pub delivery_state: i8,
    /// `DeliveryCount`, versions 0–1.
    pub delivery_count: i16,
}

impl StateBatch {
    /// Sets `first_offset`.
    #[must_use]
    pub fn with_first_offset(mut self, value: i64) -> Self {
        self.first_offset = value;
        self
    }

    /// Sets `last_offset`.
    #[must_use]
    pub fn with_last_offset(mut self, value: i64) -> Self {
        self.last_offset = value;
        self
    }

    /// Sets `delivery_state`.
    #[must_use]
    pub fn with_delivery_state(mut self, value: i8) -> Self {
        self.delivery_state = value;
        self
    }

    /// Sets `delivery_count`.
    #[must_use]
    pub fn with_delivery_count(mut self, value: i16) -> Self {
        self.delivery_count = value;
        self
    }
}

impl Field for StateBatch {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.first_offset.write(out, form)?;
        self.last_offset.write(out, form)?;
        self.delivery_state.write(out, form)?;
        self.delivery_count.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            first_offset: Field::read(bytes, form)?,
            last_offset: Field::read(bytes, form)?,
            delivery_state: Field::read(bytes, form)?,
            delivery_count: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `WriteShareGroupStateRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct WriteStateData {
    /// `TopicId`, versions 0–1.
    pub topic_id: Uuid,
    /// `Partitions`, versions 0–1.
    pub partitions: Vec<PartitionData>,
}

impl WriteStateData {
    /// Sets `topic_id`.
    #[must_use]
    pub fn with_topic_id(mut self, value: Uuid) -> Self {
        self.topic_id = value;
        self
    }

    /// Sets `partitions`.
    #[must_use]
    pub fn with_partitions(mut self, value: Vec<PartitionData>) -> Self {
        self.partitions = value;
        self
    }
}

impl Field for WriteStateData {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.topic_id.write(out, form)?;
        self.partitions.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { topic_id: Field::read(bytes, form)?, partitions: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Schema for WriteShareGroupStateRequest {
    const NAME: &'static str = "WriteShareGroupStateRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=1;
    const FIRST_FLEXIBLE: i16 = 0;
}

request!(WriteShareGroupStateRequest = 85 => super::WriteShareGroupStateResponse);
