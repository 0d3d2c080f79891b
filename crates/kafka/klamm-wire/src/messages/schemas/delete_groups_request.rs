//! `DeleteGroupsRequest`, versions 0–3.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::GroupId;

use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `DeleteGroupsRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DeleteGroupsRequest {
    /// `GroupsNames`, versions 0–3.
    pub groups_names: Vec<GroupId>,
}

impl DeleteGroupsRequest {
    /// Sets `groups_names`.
    #[must_use]
    pub fn with_groups_names(mut self, value: Vec<GroupId>) -> Self {
        self.groups_names = value;
        self
    }
}

impl Field for DeleteGroupsRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.groups_names.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { groups_names: Field::read(bytes, form)? };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for DeleteGroupsRequest {
    const NAME: &'static str = "DeleteGroupsRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=3;
    const FIRST_FLEXIBLE: i16 = 2;
}

request!(DeleteGroupsRequest = 42 => super::DeleteGroupsResponse);
