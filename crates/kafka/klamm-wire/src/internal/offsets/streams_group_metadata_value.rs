//! `StreamsGroupMetadataValue`, versions 0.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags};

/// `StreamsGroupMetadataValue`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StreamsGroupMetadataValue {
    /// `Epoch`, versions 0.
    pub epoch: i32,
    /// `MetadataHash`, versions 0.
    pub metadata_hash: i64,
    /// `ValidatedTopologyEpoch`, versions 0; tag 0; by default `-1`.
    pub validated_topology_epoch: i32,
    /// `LastAssignmentConfigs`, versions 0; tag 1.
    pub last_assignment_configs: Option<Vec<LastAssignmentConfig>>,
    /// `StoredDescriptionTopologyEpoch`, versions 0; tag 2; by default `-1`.
    pub stored_description_topology_epoch: i32,
    /// `FailedDescriptionTopologyEpoch`, versions 0; tag 3; by default `-1`.
    pub failed_description_topology_epoch: i32,
}

impl Default for StreamsGroupMetadataValue {
    fn default() -> Self {
        Self {
            epoch: 0,
            metadata_hash: 0,
            validated_topology_epoch: -1,
            last_assignment_configs: None,
            stored_description_topology_epoch: -1,
            failed_description_topology_epoch: -1,
        }
    }
}

impl Field for StreamsGroupMetadataValue {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.epoch.write(out, form)?;
        self.metadata_hash.write(out, form)?;
        let mut tags = TagWriter::default();
        if self.validated_topology_epoch != -1 {
            tags.put(0, &self.validated_topology_epoch, form)?;
        }
        if self.last_assignment_configs.is_some() {
            tags.put(1, &self.last_assignment_configs, form)?;
        }
        if self.stored_description_topology_epoch != -1 {
            tags.put(2, &self.stored_description_topology_epoch, form)?;
        }
        if self.failed_description_topology_epoch != -1 {
            tags.put(3, &self.failed_description_topology_epoch, form)?;
        }
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let mut value = Self {
            epoch: Field::read(bytes, form)?,
            metadata_hash: Field::read(bytes, form)?,
            validated_topology_epoch: -1,
            last_assignment_configs: None,
            stored_description_topology_epoch: -1,
            failed_description_topology_epoch: -1,
        };
        read_tags(bytes, |tag, field| {
            match tag {
                0 => value.validated_topology_epoch = Field::read(field, form)?,
                1 => value.last_assignment_configs = Field::read(field, form)?,
                2 => value.stored_description_topology_epoch = Field::read(field, form)?,
                3 => value.failed_description_topology_epoch = Field::read(field, form)?,
                _ => return Ok(false),
            };
            Ok(true)
        })?;
        Ok(value)
    }
}

/// A part of `StreamsGroupMetadataValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct LastAssignmentConfig {
    /// `Key`, versions 0.
    pub key: StrBytes,
    /// `Value`, versions 0.
    pub value: StrBytes,
}

impl Field for LastAssignmentConfig {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.key.write(out, form)?;
        self.value.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { key: Field::read(bytes, form)?, value: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Schema for StreamsGroupMetadataValue {
    const NAME: &'static str = "StreamsGroupMetadataValue";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=0;
    const FIRST_FLEXIBLE: i16 = 0;
}
