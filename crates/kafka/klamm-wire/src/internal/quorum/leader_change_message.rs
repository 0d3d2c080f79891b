//! `LeaderChangeMessage`, versions 0–1.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use uuid::Uuid;

use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags};

/// `LeaderChangeMessage`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LeaderChangeMessage {
    /// `Version`, versions 0–1.
    pub version: i16,
    /// `LeaderId`, versions 0–1.
    pub leader_id: i32,
    /// `Voters`, versions 0–1.
    pub voters: Vec<Voter>,
    /// `GrantingVoters`, versions 0–1.
    pub granting_voters: Vec<Voter>,
}

impl Field for LeaderChangeMessage {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.version.write(out, form)?;
        self.leader_id.write(out, form)?;
        self.voters.write(out, form)?;
        self.granting_voters.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            version: Field::read(bytes, form)?,
            leader_id: Field::read(bytes, form)?,
            voters: Field::read(bytes, form)?,
            granting_voters: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `LeaderChangeMessage`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Voter {
    /// `VoterId`, versions 0–1.
    pub voter_id: i32,
    /// `VoterDirectoryId`, versions 1.
    pub voter_directory_id: Uuid,
}

impl Field for Voter {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.voter_id.write(out, form)?;
        if form.version >= 1 {
            self.voter_directory_id.write(out, form)?;
        }
        if form.version < 1 && !self.voter_directory_id.is_nil() {
            return Err(SchemaError::NotInVersion {
                field: "Voter.voter_directory_id",
                version: form.version,
            });
        }
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            voter_id: Field::read(bytes, form)?,
            voter_directory_id: if form.version >= 1 { Field::read(bytes, form)? } else { Uuid::nil() },
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Schema for LeaderChangeMessage {
    const NAME: &'static str = "LeaderChangeMessage";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=1;
    const FIRST_FLEXIBLE: i16 = 0;
}
