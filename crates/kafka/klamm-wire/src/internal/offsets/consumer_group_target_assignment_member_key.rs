//! `ConsumerGroupTargetAssignmentMemberKey`, versions 0.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError};

/// `ConsumerGroupTargetAssignmentMemberKey`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ConsumerGroupTargetAssignmentMemberKey {
    /// `GroupId`, versions 0.
    pub group_id: StrBytes,
    /// `MemberId`, versions 0.
    pub member_id: StrBytes,
}

impl Field for ConsumerGroupTargetAssignmentMemberKey {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.group_id.write(out, form)?;
        self.member_id.write(out, form)?;
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { group_id: Field::read(bytes, form)?, member_id: Field::read(bytes, form)? };
        Ok(value)
    }
}

impl Schema for ConsumerGroupTargetAssignmentMemberKey {
    const NAME: &'static str = "ConsumerGroupTargetAssignmentMemberKey";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=0;
    const FIRST_FLEXIBLE: i16 = i16::MAX;
}
