//! `StreamsGroupTargetAssignmentMemberValue`, versions 0.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags};

/// `StreamsGroupTargetAssignmentMemberValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StreamsGroupTargetAssignmentMemberValue {
    /// `ActiveTasks`, versions 0.
    pub active_tasks: Vec<TaskIds>,
    /// `StandbyTasks`, versions 0.
    pub standby_tasks: Vec<TaskIds>,
    /// `WarmupTasks`, versions 0.
    pub warmup_tasks: Vec<TaskIds>,
}

impl Field for StreamsGroupTargetAssignmentMemberValue {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.active_tasks.write(out, form)?;
        self.standby_tasks.write(out, form)?;
        self.warmup_tasks.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            active_tasks: Field::read(bytes, form)?,
            standby_tasks: Field::read(bytes, form)?,
            warmup_tasks: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupTargetAssignmentMemberValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TaskIds {
    /// `SubtopologyId`, versions 0.
    pub subtopology_id: StrBytes,
    /// `Partitions`, versions 0.
    pub partitions: Vec<i32>,
}

impl Field for TaskIds {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.subtopology_id.write(out, form)?;
        self.partitions.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { subtopology_id: Field::read(bytes, form)?, partitions: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Schema for StreamsGroupTargetAssignmentMemberValue {
    const NAME: &'static str = "StreamsGroupTargetAssignmentMemberValue";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=0;
    const FIRST_FLEXIBLE: i16 = 0;
}
