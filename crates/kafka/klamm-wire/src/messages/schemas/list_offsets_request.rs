//! `ListOffsetsRequest`, versions 0–11.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::{BrokerId, TopicName};

use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `ListOffsetsRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ListOffsetsRequest {
    /// `ReplicaId`, versions 0–11.
    pub replica_id: BrokerId,
    /// `IsolationLevel`, versions 2–11.
    pub isolation_level: i8,
    /// `Topics`, versions 0–11.
    pub topics: Vec<ListOffsetsTopic>,
    /// `TimeoutMs`, versions 10–11.
    pub timeout_ms: i32,
}

impl ListOffsetsRequest {
    /// Sets `replica_id`.
    #[must_use]
    pub fn with_replica_id(mut self, value: BrokerId) -> Self {
        self.replica_id = value;
        self
    }

    /// Sets `isolation_level`.
    #[must_use]
    pub fn with_isolation_level(mut self, value: i8) -> Self {
        self.isolation_level = value;
        self
    }

    /// Sets `topics`.
    #[must_use]
    pub fn with_topics(mut self, value: Vec<ListOffsetsTopic>) -> Self {
        self.topics = value;
        self
    }

    /// Sets `timeout_ms`.
    #[must_use]
    pub fn with_timeout_ms(mut self, value: i32) -> Self {
        self.timeout_ms = value;
        self
    }
}

impl Field for ListOffsetsRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.replica_id.write(out, form)?;
        if form.version >= 2 {
            self.isolation_level.write(out, form)?;
        }
        if form.version < 2 && self.isolation_level != 0 {
            return Err(SchemaError::NotInVersion {
                field: "ListOffsetsRequest.isolation_level",
                version: form.version,
            });
        }
        self.topics.write(out, form)?;
        if form.version >= 10 {
            self.timeout_ms.write(out, form)?;
        }
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            replica_id: Field::read(bytes, form)?,
            isolation_level: if form.version >= 2 { Field::read(bytes, form)? } else { 0 },
            topics: Field::read(bytes, form)?,
            timeout_ms: if form.version >= 10 { Field::read(bytes, form)? } else { 0 },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `ListOffsetsRequest`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListOffsetsPartition {
    /// `PartitionIndex`, versions 0–11.
    pub partition_index: i32,
    /// `CurrentLeaderEpoch`, versions 4–11; by default `-1`.
    pub current_leader_epoch: i32,
    /// `Timestamp`, versions 0–11.
    pub timestamp: i64,
    /// `MaxNumOffsets`, versions 0; by default `1`.
    pub max_num_offsets: i32,
}

impl Default for ListOffsetsPartition {
    fn default() -> Self {
        Self { partition_index: 0, current_leader_epoch: -1, timestamp: 0, max_num_offsets: 1 }
    }
}

impl ListOffsetsPartition {
    /// Sets `partition_index`.
    #[must_use]
    pub fn with_partition_index(mut self, value: i32) -> Self {
        self.partition_index = value;
        self
    }

    /// Sets `current_leader_epoch`.
    #[must_use]
    pub fn with_current_leader_epoch(mut self, value: i32) -> Self {
        self.current_leader_epoch = value;
        self
    }

    /// Sets `timestamp`.
    #[must_use]
    pub fn with_timestamp(mut self, value: i64) -> Self {
        self.timestamp = value;
        self
    }

    /// Sets `max_num_offsets`.
    #[must_use]
    pub fn with_max_num_offsets(mut self, value: i32) -> Self {
        self.max_num_offsets = value;
        self
    }
}

impl Field for ListOffsetsPartition {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.partition_index.write(out, form)?;
        if form.version >= 4 {
            self.current_leader_epoch.write(out, form)?;
        }
        self.timestamp.write(out, form)?;
        if form.version <= 0 {
            self.max_num_offsets.write(out, form)?;
        }
        if form.version > 0 && self.max_num_offsets != 1 {
            return Err(SchemaError::NotInVersion {
                field: "ListOffsetsPartition.max_num_offsets",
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
            current_leader_epoch: if form.version >= 4 { Field::read(bytes, form)? } else { -1 },
            timestamp: Field::read(bytes, form)?,
            max_num_offsets: if form.version <= 0 { Field::read(bytes, form)? } else { 1 },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `ListOffsetsRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ListOffsetsTopic {
    /// `Name`, versions 0–11.
    pub name: TopicName,
    /// `Partitions`, versions 0–11.
    pub partitions: Vec<ListOffsetsPartition>,
}

impl ListOffsetsTopic {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: TopicName) -> Self {
        self.name = value;
        self
    }

    /// Sets `partitions`.
    #[must_use]
    pub fn with_partitions(mut self, value: Vec<ListOffsetsPartition>) -> Self {
        self.partitions = value;
        self
    }
}

impl Field for ListOffsetsTopic {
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

impl Schema for ListOffsetsRequest {
    const NAME: &'static str = "ListOffsetsRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=11;
    const FIRST_FLEXIBLE: i16 = 6;
}

request!(ListOffsetsRequest = 2 => super::ListOffsetsResponse);
