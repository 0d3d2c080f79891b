//! `VotersRecord`, versions 0.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use uuid::Uuid;

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags};

/// `VotersRecord`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct VotersRecord {
    /// `Version`, versions 0.
    pub version: i16,
    /// `Voters`, versions 0.
    pub voters: Vec<Voter>,
}

impl Field for VotersRecord {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.version.write(out, form)?;
        self.voters.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { version: Field::read(bytes, form)?, voters: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `VotersRecord`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Endpoint {
    /// `Name`, versions 0.
    pub name: StrBytes,
    /// `Host`, versions 0.
    pub host: StrBytes,
    /// `Port`, versions 0.
    pub port: u16,
}

impl Field for Endpoint {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.name.write(out, form)?;
        self.host.write(out, form)?;
        self.port.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            name: Field::read(bytes, form)?,
            host: Field::read(bytes, form)?,
            port: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `VotersRecord`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct KRaftVersionFeature {
    /// `MinSupportedVersion`, versions 0.
    pub min_supported_version: i16,
    /// `MaxSupportedVersion`, versions 0.
    pub max_supported_version: i16,
}

impl Field for KRaftVersionFeature {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.min_supported_version.write(out, form)?;
        self.max_supported_version.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            min_supported_version: Field::read(bytes, form)?,
            max_supported_version: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `VotersRecord`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Voter {
    /// `VoterId`, versions 0.
    pub voter_id: i32,
    /// `VoterDirectoryId`, versions 0.
    pub voter_directory_id: Uuid,
    /// `Endpoints`, versions 0.
    pub endpoints: Vec<Endpoint>,
    /// `KRaftVersionFeature`, versions 0.
    pub k_raft_version_feature: KRaftVersionFeature,
}

impl Field for Voter {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.voter_id.write(out, form)?;
        self.voter_directory_id.write(out, form)?;
        self.endpoints.write(out, form)?;
        self.k_raft_version_feature.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            voter_id: Field::read(bytes, form)?,
            voter_directory_id: Field::read(bytes, form)?,
            endpoints: Field::read(bytes, form)?,
            k_raft_version_feature: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Schema for VotersRecord {
    const NAME: &'static str = "VotersRecord";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=0;
    const FIRST_FLEXIBLE: i16 = 0;
}
