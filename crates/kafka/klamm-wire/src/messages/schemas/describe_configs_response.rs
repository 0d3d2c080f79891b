//! `DescribeConfigsResponse`, versions 0–4.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, response};

/// `DescribeConfigsResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DescribeConfigsResponse {
    /// `ThrottleTimeMs`, versions 0–4.
    pub throttle_time_ms: i32,
    /// `Results`, versions 0–4.
    pub results: Vec<DescribeConfigsResult>,
}

impl DescribeConfigsResponse {
    /// Sets `throttle_time_ms`.
    #[must_use]
    pub fn with_throttle_time_ms(mut self, value: i32) -> Self {
        self.throttle_time_ms = value;
        self
    }

    /// Sets `results`.
    #[must_use]
    pub fn with_results(mut self, value: Vec<DescribeConfigsResult>) -> Self {
        self.results = value;
        self
    }
}

impl Field for DescribeConfigsResponse {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.throttle_time_ms.write(out, form)?;
        self.results.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { throttle_time_ms: Field::read(bytes, form)?, results: Field::read(bytes, form)? };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `DescribeConfigsResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DescribeConfigsResourceResult {
    /// `Name`, versions 0–4.
    pub name: StrBytes,
    /// `Value`, versions 0–4.
    pub value: Option<StrBytes>,
    /// `ReadOnly`, versions 0–4.
    pub read_only: bool,
    /// `IsDefault`, versions 0.
    pub is_default: bool,
    /// `ConfigSource`, versions 1–4; by default `-1`.
    pub config_source: i8,
    /// `IsSensitive`, versions 0–4.
    pub is_sensitive: bool,
    /// `Synonyms`, versions 1–4.
    pub synonyms: Vec<DescribeConfigsSynonym>,
    /// `ConfigType`, versions 3–4; by default `0`.
    pub config_type: i8,
    /// `Documentation`, versions 3–4.
    pub documentation: Option<StrBytes>,
}

impl Default for DescribeConfigsResourceResult {
    fn default() -> Self {
        Self {
            name: StrBytes::default(),
            value: Some(StrBytes::default()),
            read_only: false,
            is_default: false,
            config_source: -1,
            is_sensitive: false,
            synonyms: Vec::new(),
            config_type: 0,
            documentation: Some(StrBytes::default()),
        }
    }
}

impl DescribeConfigsResourceResult {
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

    /// Sets `is_default`.
    #[must_use]
    pub fn with_is_default(mut self, value: bool) -> Self {
        self.is_default = value;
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

    /// Sets `synonyms`.
    #[must_use]
    pub fn with_synonyms(mut self, value: Vec<DescribeConfigsSynonym>) -> Self {
        self.synonyms = value;
        self
    }

    /// Sets `config_type`.
    #[must_use]
    pub fn with_config_type(mut self, value: i8) -> Self {
        self.config_type = value;
        self
    }

    /// Sets `documentation`.
    #[must_use]
    pub fn with_documentation(mut self, value: Option<StrBytes>) -> Self {
        self.documentation = value;
        self
    }
}

impl Field for DescribeConfigsResourceResult {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.name.write(out, form)?;
        self.value.write(out, form)?;
        self.read_only.write(out, form)?;
        if form.version <= 0 {
            self.is_default.write(out, form)?;
        }
        if form.version > 0 && self.is_default {
            return Err(SchemaError::NotInVersion {
                field: "DescribeConfigsResourceResult.is_default",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.config_source.write(out, form)?;
        }
        self.is_sensitive.write(out, form)?;
        if form.version >= 1 {
            self.synonyms.write(out, form)?;
        }
        if form.version >= 3 {
            self.config_type.write(out, form)?;
        }
        if form.version >= 3 {
            self.documentation.write(out, form)?;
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
            value: Field::read(bytes, form)?,
            read_only: Field::read(bytes, form)?,
            is_default: if form.version <= 0 { Field::read(bytes, form)? } else { false },
            config_source: if form.version >= 1 { Field::read(bytes, form)? } else { -1 },
            is_sensitive: Field::read(bytes, form)?,
            synonyms: if form.version >= 1 { Field::read(bytes, form)? } else { Vec::new() },
            config_type: if form.version >= 3 { Field::read(bytes, form)? } else { 0 },
            documentation: if form.version >= 3 {
                Field::read(bytes, form)?
            } else {
                Some(StrBytes::default())
            },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `DescribeConfigsResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DescribeConfigsResult {
    /// `ErrorCode`, versions 0–4.
    pub error_code: i16,
    /// `ErrorMessage`, versions 0–4.
    pub error_message: Option<StrBytes>,
    /// `ResourceType`, versions 0–4.
    pub resource_type: i8,
    /// `ResourceName`, versions 0–4.
    pub resource_name: StrBytes,
    /// `Configs`, versions 0–4.
    pub configs: Vec<DescribeConfigsResourceResult>,
}

impl Default for DescribeConfigsResult {
    fn default() -> Self {
        Self {
            error_code: 0,
            error_message: Some(StrBytes::default()),
            resource_type: 0,
            resource_name: StrBytes::default(),
            configs: Vec::new(),
        }
    }
}

impl DescribeConfigsResult {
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

    /// Sets `resource_type`.
    #[must_use]
    pub fn with_resource_type(mut self, value: i8) -> Self {
        self.resource_type = value;
        self
    }

    /// Sets `resource_name`.
    #[must_use]
    pub fn with_resource_name(mut self, value: StrBytes) -> Self {
        self.resource_name = value;
        self
    }

    /// Sets `configs`.
    #[must_use]
    pub fn with_configs(mut self, value: Vec<DescribeConfigsResourceResult>) -> Self {
        self.configs = value;
        self
    }
}

impl Field for DescribeConfigsResult {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.error_code.write(out, form)?;
        self.error_message.write(out, form)?;
        self.resource_type.write(out, form)?;
        self.resource_name.write(out, form)?;
        self.configs.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            error_code: Field::read(bytes, form)?,
            error_message: Field::read(bytes, form)?,
            resource_type: Field::read(bytes, form)?,
            resource_name: Field::read(bytes, form)?,
            configs: Field::read(bytes, form)?,
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `DescribeConfigsResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DescribeConfigsSynonym {
    /// `Name`, versions 1–4.
    pub name: StrBytes,
    /// `Value`, versions 1–4.
    pub value: Option<StrBytes>,
    /// `Source`, versions 1–4.
    pub source: i8,
}

impl Default for DescribeConfigsSynonym {
    fn default() -> Self {
        Self { name: StrBytes::default(), value: Some(StrBytes::default()), source: 0 }
    }
}

impl DescribeConfigsSynonym {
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

    /// Sets `source`.
    #[must_use]
    pub fn with_source(mut self, value: i8) -> Self {
        self.source = value;
        self
    }
}

impl Field for DescribeConfigsSynonym {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 1 {
            self.name.write(out, form)?;
        }
        if form.version < 1 && !self.name.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "DescribeConfigsSynonym.name",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.value.write(out, form)?;
        }
        if form.version < 1 && self.value != Some(StrBytes::default()) {
            return Err(SchemaError::NotInVersion {
                field: "DescribeConfigsSynonym.value",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.source.write(out, form)?;
        }
        if form.version < 1 && self.source != 0 {
            return Err(SchemaError::NotInVersion {
                field: "DescribeConfigsSynonym.source",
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
            name: if form.version >= 1 { Field::read(bytes, form)? } else { StrBytes::default() },
            value: if form.version >= 1 { Field::read(bytes, form)? } else { Some(StrBytes::default()) },
            source: if form.version >= 1 { Field::read(bytes, form)? } else { 0 },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for DescribeConfigsResponse {
    const NAME: &'static str = "DescribeConfigsResponse";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=4;
    const FIRST_FLEXIBLE: i16 = 4;
}

response!(DescribeConfigsResponse);
