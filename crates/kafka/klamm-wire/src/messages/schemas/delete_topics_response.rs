//! `DeleteTopicsResponse`, versions 0–6.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::TopicName;
use uuid::Uuid;

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, response};

/// `DeleteTopicsResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DeleteTopicsResponse {
    /// `ThrottleTimeMs`, versions 1–6.
    pub throttle_time_ms: i32,
    /// `Responses`, versions 0–6.
    pub responses: Vec<DeletableTopicResult>,
}

impl DeleteTopicsResponse {
    /// Sets `throttle_time_ms`.
    #[must_use]
    pub fn with_throttle_time_ms(mut self, value: i32) -> Self {
        self.throttle_time_ms = value;
        self
    }

    /// Sets `responses`.
    #[must_use]
    pub fn with_responses(mut self, value: Vec<DeletableTopicResult>) -> Self {
        self.responses = value;
        self
    }
}

impl Field for DeleteTopicsResponse {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 1 {
            self.throttle_time_ms.write(out, form)?;
        }
        self.responses.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            throttle_time_ms: if form.version >= 1 { Field::read(bytes, form)? } else { 0 },
            responses: Field::read(bytes, form)?,
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `DeleteTopicsResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeletableTopicResult {
    /// `Name`, versions 0–6.
    pub name: Option<TopicName>,
    /// `TopicId`, versions 6.
    pub topic_id: Uuid,
    /// `ErrorCode`, versions 0–6.
    pub error_code: i16,
    /// `ErrorMessage`, versions 5–6; by default `null`.
    pub error_message: Option<StrBytes>,
}

impl Default for DeletableTopicResult {
    fn default() -> Self {
        Self { name: Some(TopicName::default()), topic_id: Uuid::nil(), error_code: 0, error_message: None }
    }
}

impl DeletableTopicResult {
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
}

impl Field for DeletableTopicResult {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.name.write(out, form)?;
        if form.version >= 6 {
            self.topic_id.write(out, form)?;
        }
        self.error_code.write(out, form)?;
        if form.version >= 5 {
            self.error_message.write(out, form)?;
        }
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            name: Field::read(bytes, form)?,
            topic_id: if form.version >= 6 { Field::read(bytes, form)? } else { Uuid::nil() },
            error_code: Field::read(bytes, form)?,
            error_message: if form.version >= 5 { Field::read(bytes, form)? } else { None },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for DeleteTopicsResponse {
    const NAME: &'static str = "DeleteTopicsResponse";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=6;
    const FIRST_FLEXIBLE: i16 = 4;
}

response!(DeleteTopicsResponse);
