//! `StreamsGroupMemberMetadataValue`, versions 0.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags};

/// `StreamsGroupMemberMetadataValue`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StreamsGroupMemberMetadataValue {
    /// `InstanceId`, versions 0.
    pub instance_id: Option<StrBytes>,
    /// `RackId`, versions 0.
    pub rack_id: Option<StrBytes>,
    /// `ClientId`, versions 0.
    pub client_id: StrBytes,
    /// `ClientHost`, versions 0.
    pub client_host: StrBytes,
    /// `RebalanceTimeoutMs`, versions 0; by default `-1`.
    pub rebalance_timeout_ms: i32,
    /// `TopologyEpoch`, versions 0.
    pub topology_epoch: i32,
    /// `ProcessId`, versions 0.
    pub process_id: StrBytes,
    /// `UserEndpoint`, versions 0; by default `null`.
    pub user_endpoint: Option<Endpoint>,
    /// `ClientTags`, versions 0.
    pub client_tags: Vec<KeyValue>,
}

impl Default for StreamsGroupMemberMetadataValue {
    fn default() -> Self {
        Self {
            instance_id: None,
            rack_id: None,
            client_id: StrBytes::default(),
            client_host: StrBytes::default(),
            rebalance_timeout_ms: -1,
            topology_epoch: 0,
            process_id: StrBytes::default(),
            user_endpoint: None,
            client_tags: Vec::new(),
        }
    }
}

impl Field for StreamsGroupMemberMetadataValue {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.instance_id.write(out, form)?;
        self.rack_id.write(out, form)?;
        self.client_id.write(out, form)?;
        self.client_host.write(out, form)?;
        self.rebalance_timeout_ms.write(out, form)?;
        self.topology_epoch.write(out, form)?;
        self.process_id.write(out, form)?;
        self.user_endpoint.write(out, form)?;
        self.client_tags.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            instance_id: Field::read(bytes, form)?,
            rack_id: Field::read(bytes, form)?,
            client_id: Field::read(bytes, form)?,
            client_host: Field::read(bytes, form)?,
            rebalance_timeout_ms: Field::read(bytes, form)?,
            topology_epoch: Field::read(bytes, form)?,
            process_id: Field::read(bytes, form)?,
            user_endpoint: Field::read(bytes, form)?,
            client_tags: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupMemberMetadataValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Endpoint {
    /// `Host`, versions 0.
    pub host: StrBytes,
    /// `Port`, versions 0.
    pub port: u16,
}

impl Field for Endpoint {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.host.write(out, form)?;
        self.port.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { host: Field::read(bytes, form)?, port: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Field for Option<Endpoint> {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        match self {
            None => (-1i8).write(out, form),
            Some(value) => {
                1i8.write(out, form)?;
                value.write(out, form)
            }
        }
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        Ok(if i8::read(bytes, form)? < 0 { None } else { Some(Endpoint::read(bytes, form)?) })
    }
}

/// A part of `StreamsGroupMemberMetadataValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct KeyValue {
    /// `Key`, versions 0.
    pub key: StrBytes,
    /// `Value`, versions 0.
    pub value: StrBytes,
}

impl Field for KeyValue {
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

impl Schema for StreamsGroupMemberMetadataValue {
    const NAME: &'static str = "StreamsGroupMemberMetadataValue";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=0;
    const FIRST_FLEXIBLE: i16 = 0;
}
