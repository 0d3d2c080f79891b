//! `AlterReplicaLogDirsRequest`, versions 0–2.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::TopicName;

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `AlterReplicaLogDirsRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AlterReplicaLogDirsRequest {
    /// `Dirs`, versions 0–2.
    pub dirs: Vec<AlterReplicaLogDir>,
}

impl AlterReplicaLogDirsRequest {
    /// Sets `dirs`.
    #[must_use]
    pub fn with_dirs(mut self, value: Vec<AlterReplicaLogDir>) -> Self {
        self.dirs = value;
        self
    }
}

impl Field for AlterReplicaLogDirsRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.dirs.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { dirs: Field::read(bytes, form)? };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `AlterReplicaLogDirsRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AlterReplicaLogDir {
    /// `Path`, versions 0–2.
    pub path: StrBytes,
    /// `Topics`, versions 0–2.
    pub topics: Vec<AlterReplicaLogDirTopic>,
}

impl AlterReplicaLogDir {
    /// Sets `path`.
    #[must_use]
    pub fn with_path(mut self, value: StrBytes) -> Self {
        self.path = value;
        self
    }

    /// Sets `topics`.
    #[must_use]
    pub fn with_topics(mut self, value: Vec<AlterReplicaLogDirTopic>) -> Self {
        self.topics = value;
        self
    }
}

impl Field for AlterReplicaLogDir {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.path.write(out, form)?;
        self.topics.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { path: Field::read(bytes, form)?, topics: Field::read(bytes, form)? };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

/// A part of `AlterReplicaLogDirsRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AlterReplicaLogDirTopic {
    /// `Name`, versions 0–2.
    pub name: TopicName,
    /// `Partitions`, versions 0–2.
    pub partitions: Vec<i32>,
}

impl AlterReplicaLogDirTopic {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: TopicName) -> Self {
        self.name = value;
        self
    }

    /// Sets `partitions`.
    #[must_use]
    pub fn with_partitions(mut self, value: Vec<i32>) -> Self {
        self.partitions = value;
        self
    }
}

impl Field for AlterReplicaLogDirTopic {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.name.write(out, form)?;
        self.partitions.write(out, form)?;
        if form.flexible {
            let tags = TagWriter::default();
            tags.finish(out);
        }
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { name: Field::read(bytes, form)?, partitions: Field::read(bytes, form)? };
        if form.flexible {
            read_tags(bytes, |_, _| Ok(false))?;
        }
        Ok(value)
    }
}

impl Schema for AlterReplicaLogDirsRequest {
    const NAME: &'static str = "AlterReplicaLogDirsRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=2;
    const FIRST_FLEXIBLE: i16 = 2;
}

request!(AlterReplicaLogDirsRequest = 34 => super::AlterReplicaLogDirsResponse);
