//! `CreateTopicsResponse`, versions 0–7.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::TopicName;
use uuid::Uuid;

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, response};

/// `CreateTopicsResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CreateTopicsResponse {
    /// `ThrottleTimeMs`, versions 2–7.
    pub throttle_time_ms: i32,
    /// `Topics`, versions 0–7.
    pub topics: Vec<CreatableTopicResult>,
}

impl CreateTopicsResponse {
    /// Sets `throttle_time_ms`.
    #[must_use]
    pub fn with_throttle_time_ms(mut self, value: i32) -> Self {
        self.throttle_time_ms = value;
        self
    }

    /// Sets `topics`.
    #[must_use]
    pub fn with_topics(mut self, value: Vec<CreatableTopicResult>) -> Self {
        self.topics = value;
        self
    }
}

impl Field for CreateTopicsResponse {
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

/// A part of `CreateTopicsResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreatableTopicConfigs {
    /// `Name`, versions 5–7.
    pub name: StrBytes,
    /// `Value`, versions 5–7.
    pub value: Option<StrBytes>,
    /// `ReadOnly`, versions 5–7.
    pub read_only: bool,
    /// `ConfigSource`, versions 5–7; by default `-1`.
    pub config_source: i8,
    /// `IsSensitive`, versions 5–7.
    pub is_sensitive: bool,
}

impl Default for CreatableTopicConfigs {
    fn default() -> Self {
        Self {
            name: StrBytes::default(),
            value: Some(StrBytes::default()),
            read_only: false,
            config_source: -1,
            is_sensitive: false,
        }
    }
}

impl CreatableTopicConfigs {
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

    /// Sets `read_only`.
    #[must_use]
    pub fn with_read_only(mut self, value: bool) -> Self {
        self.read_only = value;
        self
    }

    /// Sets `config_source`.
    #[must_use]
    pub fn with_config_source(mut self, value: i8) -> Self {
        self.config_source = value;
        self
    }

    /// Sets `is_sensitive`.
    #[must_use]
    pub fn with_is_sensitive(mut self, value: bool) -> Self {
        self.is_sensitive = value;
        self
    }
}

impl Field for CreatableTopicConfigs {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 5 {
            self.name.write(out, form)?;
        }
        if form.version < 5 && !self.name.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "CreatableTopicConfigs.name",
                version: form.version,
            });
        }
        if form.version >= 5 {
            self.value.write(out, form)?;
        }
        if form.version < 5 && self.value != Some(StrBytes::default()) {
            return Err(SchemaError::NotInVersion {
                field: "CreatableTopicConfigs.value",
                version: form.version,
            });
        }
        if form.version >= 5 {
            self.read_only.write(out, form)?;
        }
        if form.version < 5 && self.read_only {
            return Err(SchemaError::NotInVersion {
                field: "CreatableTopicConfigs.read_only",
                version: form.version,
            });
        }
        if form.version >= 5 {
            self.config_source.write(out, form)?;
        }
        if form.version >= 5 {
            self.is_sensitive.write(out, form)?;
        }
        if form.version < 5 && self.is_sensitive {
            return Err(SchemaError::NotInVersion {
                field: "CreatableTopicConfigs.is_sensitive",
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
            name: if form.version >= 5 { Field::read(bytes, form)? } else { StrBytes::default() },
            value: if form.version >= 5 { Field::read(bytes, form)? } else { Some(StrBytes::default()) },
            read_only: if form.version >= 5 { Field::read(bytes, form)? } else { false },
            config_source: if form.version >= 5 { Field::read(bytes, form)? } else { -1 },
            is_sensitive: if form.version >= 5 { Field::read(bytes, form)? } else { false },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `CreateTopicsResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreatableTopicResult {
    /// `Name`, versions 0–7.
    pub name: TopicName,
    /// `TopicId`, versions 7.
    pub topic_id: Uuid,
    /// `ErrorCode`, versions 0–7.
    pub error_code: i16,
    /// `ErrorMessage`, versions 1–7.
    pub error_message: Option<StrBytes>,
    /// `TopicConfigErrorCode`, versions 5–7; tag 0.
    pub topic_config_error_code: i16,
    /// `NumPartitions`, versions 5–7; by default `-1`.
    pub num_partitions: i32,
    /// `ReplicationFactor`, versions 5–7; by default `-1`.
    pub replication_factor: i16,
    /// `Configs`, versions 5–7.
    pub configs: Option<Vec<CreatableTopicConfigs>>,
}

impl Default for CreatableTopicResult {
    fn default() -> Self {
        Self {
            name: TopicName::default(),
            topic_id: Uuid::nil(),
            error_code: 0,
            error_message: Some(StrBytes::default()),
            topic_config_error_code: 0,
            num_partitions: -1,
            replication_factor: -1,
            configs: Some(Vec::new()),
        }
    }
}

impl CreatableTopicResult {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: TopicName) -> Self {
        self.name = value;
        self
    }

    /// Sets `topic_id`.
    #[must_use]
    pub fn with_topic_id(mut self, value: Uuid) -> Self {
        self.topic_id = value;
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

    /// Sets `topic_config_error_code`.
    #[must_use]
    pub fn with_topic_config_error_code(mut self, value: i16) -> Self {
        self.topic_config_error_code = value;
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

    /// Sets `configs`.
    #[must_use]
    pub fn with_configs(mut self, value: Option<Vec<CreatableTopicConfigs>>) -> Self {
        self.configs = value;
        self
    }
}

impl Field for CreatableTopicResult {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.name.write(out, form)?;
        if form.version >= 7 {
            self.topic_id.write(out, form)?;
        }
        self.error_code.write(out, form)?;
        if form.version >= 1 {
            self.error_message.write(out, form)?;
        }
        if form.version >= 5 {
            self.num_partitions.write(out, form)?;
        }
        if form.version >= 5 {
            self.replication_factor.write(out, form)?;
        }
        if form.version >= 5 {
            self.configs.write(out, form)?;
        }
        if form.flexible {
            let mut tags = TagWriter::default();
            if form.version >= 5 && self.topic_config_error_code != 0 {
                tags.put(0, &self.topic_config_error_code, form)?;
            }
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let mut value = Self {
            name: Field::read(bytes, form)?,
            topic_id: if form.version >= 7 { Field::read(bytes, form)? } else { Uuid::nil() },
            error_code: Field::read(bytes, form)?,
            error_message: if form.version >= 1 {
                Field::read(bytes, form)?
            } else {
                Some(StrBytes::default())
            },
            topic_config_error_code: 0,
            num_partitions: if form.version >= 5 { Field::read(bytes, form)? } else { -1 },
            replication_factor: if form.version >= 5 { Field::read(bytes, form)? } else { -1 },
            configs: if form.version >= 5 { Field::read(bytes, form)? } else { Some(Vec::new()) },
        };
        if form.flexible {
            read_tags(bytes, |tag, field| {
                match tag {
                    0 if form.version >= 5 => value.topic_config_error_code = Field::read(field, form)?,
                    _ if [0].contains(&tag) => {
                        return Err(SchemaError::TagNotInVersion { tag, version: form.version });
                    }
                    _ => return Ok(false),
                };
                Ok(true)
            })?;
        }
        Ok(value)
    }
}

impl Schema for CreateTopicsResponse {
    const NAME: &'static str = "CreateTopicsResponse";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=7;
    const FIRST_FLEXIBLE: i16 = 5;
}

response!(CreateTopicsResponse);
