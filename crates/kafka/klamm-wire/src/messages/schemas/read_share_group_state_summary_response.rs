//! `ReadShareGroupStateSummaryResponse`, versions 0–1.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use uuid::Uuid;

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, response};

/// `ReadShareGroupStateSummaryResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ReadShareGroupStateSummaryResponse {
    /// `Results`, versions 0–1.
    pub results: Vec<ReadStateSummaryResult>,
}

impl ReadShareGroupStateSummaryResponse {
    /// Sets `results`.
    #[must_use]
    pub fn with_results(mut self, value: Vec<ReadStateSummaryResult>) -> Self {
        self.results = value;
        self
    }
}

impl Field for ReadShareGroupStateSummaryResponse {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.results.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { results: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `ReadShareGroupStateSummaryResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionResult {
    /// `Partition`, versions 0–1.
    pub partition: i32,
    /// `ErrorCode`, versions 0–1.
    pub error_code: i16,
    /// `ErrorMessage`, versions 0–1; by default `null`.
    pub error_message: Option<StrBytes>,
    /// `StateEpoch`, versions 0–1.
    pub state_epoch: i32,
    /// `LeaderEpoch`, versions 0–1.
    pub leader_epoch: i32,
    /// `StartOffset`, versions 0–1.
    pub start_offset: i64,
    /// `DeliveryCompleteCount`, versions 1; by default `-1`.
    pub delivery_complete_count: i32,
}

impl Default for PartitionResult {
    fn default() -> Self {
        Self {
            partition: 0,
            error_code: 0,
            error_message: None,
            state_epoch: 0,
            leader_epoch: 0,
            start_offset: 0,
            delivery_complete_count: -1,
        }
    }
}

impl PartitionResult {
    /// Sets `partition`.
    #[must_use]
    pub fn with_partition(mut self, value: i32) -> Self {
        self.partition = value;
        self
    }

    /// Sets `error_code`.
    #[must_use]
    pub fn with_error_code(mut self, value: i16) -> Self {
        self.error_code = value;
        self
    }

    /// Sets `error_message`.
    #[must_use]
    pub fn with_error_message(mut self, value: Option<StrBytes>) -> Self {
        self.error_message = value;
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
}

impl Field for PartitionResult {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.partition.write(out, form)?;
        self.error_code.write(out, form)?;
        self.error_message.write(out, form)?;
        self.state_epoch.write(out, form)?;
        self.leader_epoch.write(out, form)?;
        self.start_offset.write(out, form)?;
        if form.version >= 1 {
            self.delivery_complete_count.write(out, form)?;
        }
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            partition: Field::read(bytes, form)?,
            error_code: Field::read(bytes, form)?,
            error_message: Field::read(bytes, form)?,
            state_epoch: Field::read(bytes, form)?,
            leader_epoch: Field::read(bytes, form)?,
            start_offset: Field::read(bytes, form)?,
            delivery_complete_count: if form.version >= 1 { Field::read(bytes, form)? } else { -1 },
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `ReadShareGroupStateSummaryResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ReadStateSummaryResult {
    /// `TopicId`, versions 0–1.
    pub topic_id: Uuid,
    /// `Partitions`, versions 0–1.
    pub partitions: Vec<PartitionResult>,
}

impl ReadStateSummaryResult {
    /// Sets `topic_id`.
    #[must_use]
    pub fn with_topic_id(mut self, value: Uuid) -> Self {
        self.topic_id = value;
        self
    }

    /// Sets `partitions`.
    #[must_use]
    pub fn with_partitions(mut self, value: Vec<PartitionResult>) -> Self {
        self.partitions = value;
        self
    }
}

impl Field for ReadStateSummaryResult {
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

impl Schema for ReadShareGroupStateSummaryResponse {
    const NAME: &'static str = "ReadShareGroupStateSummaryResponse";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=1;
    const FIRST_FLEXIBLE: i16 = 0;
}

response!(ReadShareGroupStateSummaryResponse);
