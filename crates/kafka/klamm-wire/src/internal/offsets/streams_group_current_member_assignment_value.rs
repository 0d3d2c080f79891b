//! `StreamsGroupCurrentMemberAssignmentValue`, versions 0.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags};

/// `StreamsGroupCurrentMemberAssignmentValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StreamsGroupCurrentMemberAssignmentValue {
    /// `MemberEpoch`, versions 0.
    pub member_epoch: i32,
    /// `PreviousMemberEpoch`, versions 0.
    pub previous_member_epoch: i32,
    /// `State`, versions 0.
    pub state: i8,
    /// `ActiveTasks`, versions 0.
    pub active_tasks: Vec<TaskIds>,
    /// `StandbyTasks`, versions 0.
    pub standby_tasks: Vec<TaskIds>,
    /// `WarmupTasks`, versions 0.
    pub warmup_tasks: Vec<TaskIds>,
    /// `ActiveTasksPendingRevocation`, versions 0.
    pub active_tasks_pending_revocation: Vec<TaskIds>,
    /// `StandbyTasksPendingRevocation`, versions 0.
    pub standby_tasks_pending_revocation: Vec<TaskIds>,
    /// `WarmupTasksPendingRevocation`, versions 0.
    pub warmup_tasks_pending_revocation: Vec<TaskIds>,
}

impl Field for StreamsGroupCurrentMemberAssignmentValue {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.member_epoch.write(out, form)?;
        self.previous_member_epoch.write(out, form)?;
        self.state.write(out, form)?;
        self.active_tasks.write(out, form)?;
        self.standby_tasks.write(out, form)?;
        self.warmup_tasks.write(out, form)?;
        self.active_tasks_pending_revocation.write(out, form)?;
        self.standby_tasks_pending_revocation.write(out, form)?;
        self.warmup_tasks_pending_revocation.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            member_epoch: Field::read(bytes, form)?,
            previous_member_epoch: Field::read(bytes, form)?,
            state: Field::read(bytes, form)?,
            active_tasks: Field::read(bytes, form)?,
            standby_tasks: Field::read(bytes, form)?,
            warmup_tasks: Field::read(bytes, form)?,
            active_tasks_pending_revocation: Field::read(bytes, form)?,
            standby_tasks_pending_revocation: Field::read(bytes, form)?,
            warmup_tasks_pending_revocation: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupCurrentMemberAssignmentValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TaskIds {
    /// `SubtopologyId`, versions 0.
    pub subtopology_id: StrBytes,
    /// `Partitions`, versions 0.
    pub partitions: Vec<i32>,
    /// `AssignmentEpochs`, versions 0; tag 0.
    pub assignment_epochs: Option<Vec<i32>>,
}

impl Field for TaskIds {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.subtopology_id.write(out, form)?;
        self.partitions.write(out, form)?;
        let mut tags = TagWriter::default();
        if self.assignment_epochs.is_some() {
            tags.put(0, &self.assignment_epochs, form)?;
        }
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let mut value = Self {
            subtopology_id: Field::read(bytes, form)?,
            partitions: Field::read(bytes, form)?,
            assignment_epochs: None,
        };
        read_tags(bytes, |tag, field| {
            match tag {
                0 => value.assignment_epochs = Field::read(field, form)?,
                _ => return Ok(false),
            };
            Ok(true)
        })?;
        Ok(value)
    }
}

impl Schema for StreamsGroupCurrentMemberAssignmentValue {
    const NAME: &'static str = "StreamsGroupCurrentMemberAssignmentValue";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=0;
    const FIRST_FLEXIBLE: i16 = 0;
}
