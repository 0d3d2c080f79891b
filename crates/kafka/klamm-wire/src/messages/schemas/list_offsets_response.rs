//! `ListOffsetsResponse`, versions 0–11.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::TopicName;

use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, response};

/// `ListOffsetsResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ListOffsetsResponse {
    /// `ThrottleTimeMs`, versions 2–11.
    pub throttle_time_ms: i32,
    /// `Topics`, versions 0–11.
    pub topics: Vec<ListOffsetsTopicResponse>,
}

impl ListOffsetsResponse {
    /// Sets `throttle_time_ms`.
    #[must_use]
    pub fn with_throttle_time_ms(mut self, value: i32) -> Self {
        self.throttle_time_ms = value;
        self
    }

    /// Sets `topics`.
    #[must_use]
    pub fn with_topics(mut self, value: Vec<ListOffsetsTopicResponse>) -> Self {
        self.topics = value;
        self
    }
}

impl Field for ListOffsetsResponse {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 2 {
            self.throttle_time_ms.write(out, form)?;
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
            throttle_time_ms: if form.version >= 2 { Field::read(bytes, form)? } else { 0 },
            topics: Field::read(bytes, form)?,
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `ListOffsetsResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListOffsetsPartitionResponse {
    /// `PartitionIndex`, versions 0–11.
    pub partition_index: i32,
    /// `ErrorCode`, versions 0–11.
    pub error_code: i16,
    /// `OldStyleOffsets`, versions 0.
    pub old_style_offsets: Vec<i64>,
    /// `Timestamp`, versions 1–11; by default `-1`.
    pub timestamp: i64,
    /// `Offset`, versions 1–11; by default `-1`.
    pub offset: i64,
    /// `LeaderEpoch`, versions 4–11; by default `-1`.
    pub leader_epoch: i32,
}

impl Default for ListOffsetsPartitionResponse {
    fn default() -> Self {
        Self {
            partition_index: 0,
            error_code: 0,
            old_style_offsets: Vec::new(),
            timestamp: -1,
            offset: -1,
            leader_epoch: -1,
        }
    }
}

impl ListOffsetsPartitionResponse {
    /// Sets `partition_index`.
    #[must_use]
    pub fn with_partition_index(mut self, value: i32) -> Self {
        self.partition_index = value;
        self
    }

    /// Sets `error_code`.
    #[must_use]
    pub fn with_error_code(mut self, value: i16) -> Self {
        self.error_code = value;
        self
    }

    /// Sets `old_style_offsets`.
    #[must_use]
    pub fn with_old_style_offsets(mut self, value: Vec<i64>) -> Self {
        self.old_style_offsets = value;
        self
    }

    /// Sets `timestamp`.
    #[must_use]
    pub fn with_timestamp(mut self, value: i64) -> Self {
        self.timestamp = value;
        self
    }

    /// Sets `offset`.
    #[must_use]
    pub fn with_offset(mut self, value: i64) -> Self {
        self.offset = value;
        self
    }

    /// Sets `leader_epoch`.
    #[must_use]
    pub fn with_leader_epoch(mut self, value: i32) -> Self {
        self.leader_epoch = value;
        self
    }
}

impl Field for ListOffsetsPartitionResponse {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.partition_index.write(out, form)?;
        self.error_code.write(out, form)?;
        if form.version <= 0 {
            self.old_style_offsets.write(out, form)?;
        }
        if form.version > 0 && !self.old_style_offsets.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "ListOffsetsPartitionResponse.old_style_offsets",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.timestamp.write(out, form)?;
        }
        if form.version < 1 && self.timestamp != -1 {
            return Err(SchemaError::NotInVersion {
                field: "ListOffsetsPartitionResponse.timestamp",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.offset.write(out, form)?;
        }
        if form.version < 1 && self.offset != -1 {
            return Err(SchemaError::NotInVersion {
                field: "ListOffsetsPartitionResponse.offset",
                version: form.version,
            });
        }
        if form.version >= 4 {
            self.leader_epoch.write(out, form)?;
        }
        if form.version < 4 && self.leader_epoch != -1 {
            return Err(SchemaError::NotInVersion {
                field: "ListOffsetsPartitionResponse.leader_epoch",
                version: form.version,
            });
        }
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            partition_index: Field::read(bytes, form)?,
            error_code: Field::read(bytes, form)?,
            old_style_offsets: if form.version <= 0 { Field::read(bytes, form)? } else { Vec::new() },
            timestamp: if form.version >= 1 { Field::read(bytes, form)? } else { -1 },
            offset: if form.version >= 1 { Field::read(bytes, form)? } else { -1 },
            leader_epoch: if form.version >= 4 { Field::read(bytes, form)? } else { -1 },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `ListOffsetsResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ListOffsetsTopicResponse {
    /// `Name`, versions 0–11.
    pub name: TopicName,
    /// `Partitions`, versions 0–11.
    pub partitions: Vec<ListOffsetsPartitionResponse>,
}

impl ListOffsetsTopicResponse {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: TopicName) -> Self {
        self.name = value;
        self
    }

    /// Sets `partitions`.
    #[must_use]
    pub fn with_partitions(mut self, value: Vec<ListOffsetsPartitionResponse>) -> Self {
        self.partitions = value;
        self
    }
}

impl Field for ListOffsetsTopicResponse {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.name.write(out, form)?;
        self.partitions.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { name: Field::read(bytes, form)?, partitions: Field::read(bytes, form)? };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for ListOffsetsResponse {
    const NAME: &'static str = "ListOffsetsResponse";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=11;
    const FIRST_FLEXIBLE: i16 = 6;
}

response!(ListOffsetsResponse);
