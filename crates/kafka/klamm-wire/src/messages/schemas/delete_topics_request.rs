//! `DeleteTopicsRequest`, versions 0–6.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::TopicName;
use uuid::Uuid;

use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `DeleteTopicsRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DeleteTopicsRequest {
    /// `Topics`, versions 6.
    pub topics: Vec<DeleteTopicState>,
    /// `TopicNames`, versions 0–5.
    pub topic_names: Vec<TopicName>,
    /// `TimeoutMs`, versions 0–6.
    pub timeout_ms: i32,
}

impl DeleteTopicsRequest {
    /// Sets `topics`.
    #[must_use]
    pub fn with_topics(mut self, value: Vec<DeleteTopicState>) -> Self {
        self.topics = value;
        self
    }

    /// Sets `topic_names`.
    #[must_use]
    pub fn with_topic_names(mut self, value: Vec<TopicName>) -> Self {
        self.topic_names = value;
        self
    }

    /// Sets `timeout_ms`.
    #[must_use]
    pub fn with_timeout_ms(mut self, value: i32) -> Self {
        self.timeout_ms = value;
        self
    }
}

impl Field for DeleteTopicsRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 6 {
            self.topics.write(out, form)?;
        }
        if form.version < 6 && !self.topics.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "DeleteTopicsRequest.topics",
                version: form.version,
            });
        }
        if form.version <= 5 {
            self.topic_names.write(out, form)?;
        }
        self.timeout_ms.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            topics: if form.version >= 6 { Field::read(bytes, form)? } else { Vec::new() },
            topic_names: if form.version <= 5 { Field::read(bytes, form)? } else { Vec::new() },
            timeout_ms: Field::read(bytes, form)?,
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `DeleteTopicsRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DeleteTopicState {
    /// `Name`, versions 6; by default `null`.
    pub name: Option<TopicName>,
    /// `TopicId`, versions 6.
    pub topic_id: Uuid,
}

impl DeleteTopicState {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: Option<TopicName>) -> Self {
        self.name = value;
        self
    }

    /// Sets `topic_id`.
    #[must_use]
    pub fn with_topic_id(mut self, value: Uuid) -> Self {
        self.topic_id = value;
        self
    }
}

impl Field for DeleteTopicState {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 6 {
            self.name.write(out, form)?;
        }
        if form.version < 6 && self.name.is_some() {
            return Err(SchemaError::NotInVersion { field: "DeleteTopicState.name", version: form.version });
        }
        if form.version >= 6 {
            self.topic_id.write(out, form)?;
        }
        if form.version < 6 && !self.topic_id.is_nil() {
            return Err(SchemaError::NotInVersion {
                field: "DeleteTopicState.topic_id",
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
            name: if form.version >= 6 { Field::read(bytes, form)? } else { None },
            topic_id: if form.version >= 6 { Field::read(bytes, form)? } else { Uuid::nil() },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for DeleteTopicsRequest {
    const NAME: &'static str = "DeleteTopicsRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=6;
    const FIRST_FLEXIBLE: i16 = 4;
}

request!(DeleteTopicsRequest = 20 => super::DeleteTopicsResponse);
