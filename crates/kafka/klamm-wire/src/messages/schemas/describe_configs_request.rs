//! `DescribeConfigsRequest`, versions 0–4.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `DescribeConfigsRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DescribeConfigsRequest {
    /// `Resources`, versions 0–4.
    pub resources: Vec<DescribeConfigsResource>,
    /// `IncludeSynonyms`, versions 1–4; by default `false`.
    pub include_synonyms: bool,
    /// `IncludeDocumentation`, versions 3–4; by default `false`.
    pub include_documentation: bool,
}

impl DescribeConfigsRequest {
    /// Sets `resources`.
    #[must_use]
    pub fn with_resources(mut self, value: Vec<DescribeConfigsResource>) -> Self {
        self.resources = value;
        self
    }

    /// Sets `include_synonyms`.
    #[must_use]
    pub fn with_include_synonyms(mut self, value: bool) -> Self {
        self.include_synonyms = value;
        self
    }

    /// Sets `include_documentation`.
    #[must_use]
    pub fn with_include_documentation(mut self, value: bool) -> Self {
        self.include_documentation = value;
        self
    }
}

impl Field for DescribeConfigsRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.resources.write(out, form)?;
        if form.version >= 1 {
            self.include_synonyms.write(out, form)?;
        }
        if form.version < 1 && self.include_synonyms {
            return Err(SchemaError::NotInVersion {
                field: "DescribeConfigsRequest.include_synonyms",
                version: form.version,
            });
        }
        if form.version >= 3 {
            self.include_documentation.write(out, form)?;
        }
        if form.version < 3 && self.include_documentation {
            return Err(SchemaError::NotInVersion {
                field: "DescribeConfigsRequest.include_documentation",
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
            resources: Field::read(bytes, form)?,
            include_synonyms: if form.version >= 1 { Field::read(bytes, form)? } else { false },
            include_documentation: if form.version >= 3 { Field::read(bytes, form)? } else { false },
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `DescribeConfigsRequest`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DescribeConfigsResource {
    /// `ResourceType`, versions 0–4.
    pub resource_type: i8,
    /// `ResourceName`, versions 0–4.
    pub resource_name: StrBytes,
    /// `ConfigurationKeys`, versions 0–4.
    pub configuration_keys: Option<Vec<StrBytes>>,
}

impl Default for DescribeConfigsResource {
    fn default() -> Self {
        Self { resource_type: 0, resource_name: StrBytes::default(), configuration_keys: Some(Vec::new()) }
    }
}

impl DescribeConfigsResource {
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

    /// Sets `configuration_keys`.
    #[must_use]
    pub fn with_configuration_keys(mut self, value: Option<Vec<StrBytes>>) -> Self {
        self.configuration_keys = value;
        self
    }
}

impl Field for DescribeConfigsResource {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.resource_type.write(out, form)?;
        self.resource_name.write(out, form)?;
        self.configuration_keys.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            resource_type: Field::read(bytes, form)?,
            resource_name: Field::read(bytes, form)?,
            configuration_keys: Field::read(bytes, form)?,
        };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for DescribeConfigsRequest {
    const NAME: &'static str = "DescribeConfigsRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=4;
    const FIRST_FLEXIBLE: i16 = 4;
}

request!(DescribeConfigsRequest = 32 => super::DescribeConfigsResponse);
