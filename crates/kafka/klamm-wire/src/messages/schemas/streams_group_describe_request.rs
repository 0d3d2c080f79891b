//! `StreamsGroupDescribeRequest`, versions 0–1.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::GroupId;

use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `StreamsGroupDescribeRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StreamsGroupDescribeRequest {
    /// `GroupIds`, versions 0–1.
    pub group_ids: Vec<GroupId>,
    /// `IncludeAuthorizedOperations`, versions 0–1.
    pub include_authorized_operations: bool,
    /// `IncludeTopologyDescription`, versions 1; by default `false`.
    pub include_topology_description: bool,
}

impl StreamsGroupDescribeRequest {
    /// Sets `group_ids`.
    #[must_use]
    pub fn with_group_ids(mut self, value: Vec<GroupId>) -> Self {
        self.group_ids = value;
        self
    }

    /// Sets `include_authorized_operations`.
    #[must_use]
    pub fn with_include_authorized_operations(mut self, value: bool) -> Self {
        self.include_authorized_operations = value;
        self
    }

    /// Sets `include_topology_description`.
    #[must_use]
    pub fn with_include_topology_description(mut self, value: bool) -> Self {
        self.include_topology_description = value;
        self
    }
}

impl Field for StreamsGroupDescribeRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.group_ids.write(out, form)?;
        self.include_authorized_operations.write(out, form)?;
        if form.version >= 1 {
            self.include_topology_description.write(out, form)?;
        }
        if form.version < 1 && self.include_topology_description {
            return Err(SchemaError::NotInVersion {
                field: "StreamsGroupDescribeRequest.include_topology_description",
                version: form.version,
            });
        }
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            group_ids: Field::read(bytes, form)?,
            include_authorized_operations: Field::read(bytes, form)?,
            include_topology_description: if form.version >= 1 { Field::read(bytes, form)? } else { false },
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Schema for StreamsGroupDescribeRequest {
    const NAME: &'static str = "StreamsGroupDescribeRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=1;
    const FIRST_FLEXIBLE: i16 = 0;
}

request!(StreamsGroupDescribeRequest = 89 => super::StreamsGroupDescribeResponse);
