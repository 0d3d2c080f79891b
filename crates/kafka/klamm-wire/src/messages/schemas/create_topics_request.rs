//! `CreateTopicsRequest`, versions 0–7.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::{BrokerId, TopicName};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `CreateTopicsRequest`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateTopicsRequest {
    /// `Topics`, versions 0–7.
    pub topics: Vec<CreatableTopic>,
    /// `timeoutMs`, versions 0–7; by default `60000`.
    pub timeout_ms: i32,
    /// `validateOnly`, versions 1–7; by default `false`.
    pub validate_only: bool,
}

impl Default for CreateTopicsRequest {
    fn default() -> Self {
        Self { topics: Vec::new(), timeout_ms: 60000, validate_only: false }
    }
}

impl CreateTopicsRequest {
    /// Sets `topics`.
    #[must_use]
    pub fn with_topics(mut self, value: Vec<CreatableTopic>) -> Self {
        self.topics = value;
        self
    }

    /// Sets `timeout_ms`.
    #[must_use]
    pub fn with_timeout_ms(mut self, value: i32) -> Self {
        self.timeout_ms = value;
        self
    }

    /// Sets `validate_only`.
    #[must_use]
    pub fn with_validate_only(mut self, value: bool) -> Self {
        self.validate_only = value;
        self
    }
}

impl Field for CreateTopicsRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.topics.write(out, form)?;
        self.timeout_ms.write(out, form)?;
        if form.version >= 1 {
            self.validate_only.write(out, form)?;
        }
        if form.version < 1 && self.validate_only {
            return Err(SchemaError::NotInVersion {
                field: "CreateTopicsRequest.validate_only",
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
            topics: Field::read(bytes, form)?,
            timeout_ms: Field::read(bytes, form)?,
            validate_only: if form.version >= 1 { Field::read(bytes, form)? } else { false },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `CreateTopicsRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CreatableReplicaAssignment {
    /// `PartitionIndex`, versions 0–7.
    pub partition_index: i32,
    /// `BrokerIds`, versions 0–7.
    pub broker_ids: Vec<BrokerId>,
}

impl CreatableReplicaAssignment {
    /// Sets `partition_index`.
    #[must_use]
    pub fn with_partition_index(mut self, value: i32) -> Self {
        self.partition_index = value;
        self
    }

    /// Sets `broker_ids`.
    #[must_use]
    pub fn with_broker_ids(mut self, value: Vec<BrokerId>) -> Self {
        self.broker_ids = value;
        self
    }
}

impl Field for CreatableReplicaAssignment {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.partition_index.write(out, form)?;
        self.broker_ids.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value =
            Self { partition_index: Field::read(bytes, form)?, broker_ids: Field::read(bytes, form)? };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `CreateTopicsRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CreatableTopic {
    /// `Name`, versions 0–7.
    pub name: TopicName,
    /// `NumPartitions`, versions 0–7.
    pub num_partitions: i32,
    /// `ReplicationFactor`, versions 0–7.
    pub replication_factor: i16,
    /// `Assignments`, versions 0–7.
    pub assignments: Vec<CreatableReplicaAssignment>,
    /// `Configs`, versions 0–7.
    pub configs: Vec<CreatableTopicConfig>,
}

impl CreatableTopic {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: TopicName) -> Self {
        self.name = value;
        self
    }

    /// Sets `num_partitions`.
    #[must_use]
    pub fn with_num_partitions(mut self, value: i32) -> Self {
        self.num_partitions = value;
        self
    }

    /// Sets `replication_factor`.
    #[must_use]
    pub fn with_replication_factor(mut self, value: i16) -> Self {
        self.replication_factor = value;
        self
    }

    /// Sets `assignments`.
    #[must_use]
    pub fn with_assignments(mut self, value: Vec<CreatableReplicaAssignment>) -> Self {
        self.assignments = value;
        self
    }

    /// Sets `configs`.
    #[must_use]
    pub fn with_configs(mut self, value: Vec<CreatableTopicConfig>) -> Self {
        self.configs = value;
        self
    }
}

impl Field for CreatableTopic {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.name.write(out, form)?;
        self.num_partitions.write(out, form)?;
        self.replication_factor.write(out, form)?;
        self.assignments.write(out, form)?;
        self.configs.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            name: Field::read(bytes, form)?,
            num_partitions: Field::read(bytes, form)?,
            replication_factor: Field::read(bytes, form)?,
            assignments: Field::read(bytes, form)?,
            configs: Field::read(bytes, form)?,
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `CreateTopicsRequest`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreatableTopicConfig {
    /// `Name`, versions 0–7.
    pub name: StrBytes,
    /// `Value`, versions 0–7.
    pub value: Option<StrBytes>,
}

impl Default for CreatableTopicConfig {
    fn default() -> Self {
        Self { name: StrBytes::default(), value: Some(StrBytes::default()) }
    }
}

impl CreatableTopicConfig {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: StrBytes) -> Self {
        self.name = value;
        self
    }

    /// Sets `value`.
    #[must_use]
    pub fn with_value(mut self, value: Option<StrBytes>) -> Self {
        self.value = value;
        self
    }
}

impl Field for CreatableTopicConfig {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.name.write(out, form)?;
        self.value.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { name: Field::read(bytes, form)?, value: Field::read(bytes, form)? };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for CreateTopicsRequest {
    const NAME: &'static str = "CreateTopicsRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=7;
    const FIRST_FLEXIBLE: i16 = 5;
}

request!(CreateTopicsRequest = 19 => super::CreateTopicsResponse);
