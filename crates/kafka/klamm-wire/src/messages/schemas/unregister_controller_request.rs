//! `UnregisterControllerRequest`, versions 0.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `UnregisterControllerRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct UnregisterControllerRequest {
    /// `ControllerId`, versions 0.
    pub controller_id: i32,
}

impl UnregisterControllerRequest {
    /// Sets `controller_id`.
    #[must_use]
    pub fn with_controller_id(mut self, value: i32) -> Self {
        self.controller_id = value;
        self
    }
}

impl Field for UnregisterControllerRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.controller_id.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { controller_id: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Schema for UnregisterControllerRequest {
    const NAME: &'static str = "UnregisterControllerRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=0;
    const FIRST_FLEXIBLE: i16 = 0;
}

request!(UnregisterControllerRequest = 94 => super::UnregisterControllerResponse);
