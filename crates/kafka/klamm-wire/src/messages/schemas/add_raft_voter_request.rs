//! `AddRaftVoterRequest`, versions 0–1.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use uuid::Uuid;

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `AddRaftVoterRequest`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddRaftVoterRequest {
    /// `ClusterId`, versions 0–1.
    pub cluster_id: Option<StrBytes>,
    /// `TimeoutMs`, versions 0–1.
    pub timeout_ms: i32,
    /// `VoterId`, versions 0–1.
    pub voter_id: i32,
    /// `VoterDirectoryId`, versions 0–1.
    pub voter_directory_id: Uuid,
    /// `Listeners`, versions 0–1.
    pub listeners: Vec<Listener>,
    /// `AckWhenCommitted`, versions 1; by default `true`.
    pub ack_when_committed: bool,
}

impl Default for AddRaftVoterRequest {
    fn default() -> Self {
        Self {
            cluster_id: Some(StrBytes::default()),
            timeout_ms: 0,
            voter_id: 0,
            voter_directory_id: Uuid::nil(),
            listeners: Vec::new(),
            ack_when_committed: true,
        }
    }
}

impl AddRaftVoterRequest {
    /// Sets `cluster_id`.
    #[must_use]
    pub fn with_cluster_id(mut self, value: Option<StrBytes>) -> Self {
        self.cluster_id = value;
        self
    }

    /// Sets `timeout_ms`.
    #[must_use]
    pub fn with_timeout_ms(mut self, value: i32) -> Self {
        self.timeout_ms = value;
        self
    }

    /// Sets `voter_id`.
    #[must_use]
    pub fn with_voter_id(mut self, value: i32) -> Self {
        self.voter_id = value;
        self
    }

    /// Sets `voter_directory_id`.
    #[must_use]
    pub fn with_voter_directory_id(mut self, value: Uuid) -> Self {
        self.voter_directory_id = value;
        self
    }

    /// Sets `listeners`.
    #[must_use]
    pub fn with_listeners(mut self, value: Vec<Listener>) -> Self {
        self.listeners = value;
        self
    }

    /// Sets `ack_when_committed`.
    #[must_use]
    pub fn with_ack_when_committed(mut self, value: bool) -> Self {
        self.ack_when_committed = value;
        self
    }
}

impl Field for AddRaftVoterRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.cluster_id.write(out, form)?;
        self.timeout_ms.write(out, form)?;
        self.voter_id.write(out, form)?;
        self.voter_directory_id.write(out, form)?;
        self.listeners.write(out, form)?;
        if form.version >= 1 {
            self.ack_when_committed.write(out, form)?;
        }
        if form.version < 1 && !self.ack_when_committed {
            return Err(SchemaError::NotInVersion {
                field: "AddRaftVoterRequest.ack_when_committed",
                version: form.version,
            });
        }
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            cluster_id: Field::read(bytes, form)?,
            timeout_ms: Field::read(bytes, form)?,
            voter_id: Field::read(bytes, form)?,
            voter_directory_id: Field::read(bytes, form)?,
            listeners: Field::read(bytes, form)?,
            ack_when_committed: if form.version >= 1 { Field::read(bytes, form)? } else { true },
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `AddRaftVoterRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Listener {
    /// `Name`, versions 0–1.
    pub name: StrBytes,
    /// `Host`, versions 0–1.
    pub host: StrBytes,
    /// `Port`, versions 0–1.
    pub port: u16,
}

impl Listener {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: StrBytes) -> Self {
        self.name = value;
        self
    }

    /// Sets `host`.
    #[must_use]
    pub fn with_host(mut self, value: StrBytes) -> Self {
        self.host = value;
        self
    }

    /// Sets `port`.
    #[must_use]
    pub fn with_port(mut self, value: u16) -> Self {
        self.port = value;
        self
    }
}

impl Field for Listener {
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

impl Schema for AddRaftVoterRequest {
    const NAME: &'static str = "AddRaftVoterRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=1;
    const FIRST_FLEXIBLE: i16 = 0;
}

request!(AddRaftVoterRequest = 80 => super::AddRaftVoterResponse);
