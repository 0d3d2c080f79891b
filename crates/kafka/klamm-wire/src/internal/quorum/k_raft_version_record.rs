//! `KRaftVersionRecord`, versions 0.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags};

/// `KRaftVersionRecord`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct KRaftVersionRecord {
    /// `Version`, versions 0.
    pub version: i16,
    /// `KRaftVersion`, versions 0.
    pub k_raft_version: i16,
}

impl Field for KRaftVersionRecord {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.version.write(out, form)?;
        self.k_raft_version.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { version: Field::read(bytes, form)?, k_raft_version: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Schema for KRaftVersionRecord {
    const NAME: &'static str = "KRaftVersionRecord";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=0;
    const FIRST_FLEXIBLE: i16 = 0;
}
