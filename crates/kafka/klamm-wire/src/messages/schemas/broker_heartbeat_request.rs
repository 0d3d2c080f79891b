//! `BrokerHeartbeatRequest`, versions 0–2.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::BrokerId;
use uuid::Uuid;

use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `BrokerHeartbeatRequest`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrokerHeartbeatRequest {
    /// `BrokerId`, versions 0–2.
    pub broker_id: BrokerId,
    /// `BrokerEpoch`, versions 0–2; by default `-1`.
    pub broker_epoch: i64,
    /// `CurrentMetadataOffset`, versions 0–2.
    pub current_metadata_offset: i64,
    /// `WantFence`, versions 0–2.
    pub want_fence: bool,
    /// `WantShutDown`, versions 0–2.
    pub want_shut_down: bool,
    /// `OfflineLogDirs`, versions 1–2; tag 0.
    pub offline_log_dirs: Vec<Uuid>,
    /// `CordonedLogDirs`, versions 2; tag 1; by default `null`.
    pub cordoned_log_dirs: Option<Vec<Uuid>>,
}

impl Default for BrokerHeartbeatRequest {
    fn default() -> Self {
        Self {
            broker_id: BrokerId::default(),
            broker_epoch: -1,
            current_metadata_offset: 0,
            want_fence: false,
            want_shut_down: false,
            offline_log_dirs: Vec::new(),
            cordoned_log_dirs: None,
        }
    }
}

impl BrokerHeartbeatRequest {
    /// Sets `broker_id`.
    #[must_use]
    pub fn with_broker_id(mut self, value: BrokerId) -> Self {
        self.broker_id = value;
        self
    }

    /// Sets `broker_epoch`.
    #[must_use]
    pub fn with_broker_epoch(mut self, value: i64) -> Self {
        self.broker_epoch = value;
        self
    }

    /// Sets `current_metadata_offset`.
    #[must_use]
    pub fn with_current_metadata_offset(mut self, value: i64) -> Self {
        self.current_metadata_offset = value;
        self
    }

    /// Sets `want_fence`.
    #[must_use]
    pub fn with_want_fence(mut self, value: bool) -> Self {
        self.want_fence = value;
        self
    }

    /// Sets `want_shut_down`.
    #[must_use]
    pub fn with_want_shut_down(mut self, value: bool) -> Self {
        self.want_shut_down = value;
        self
    }

    /// Sets `offline_log_dirs`.
    #[must_use]
    pub fn with_offline_log_dirs(mut self, value: Vec<Uuid>) -> Self {
        self.offline_log_dirs = value;
        self
    }

    /// Sets `cordoned_log_dirs`.
    #[must_use]
    pub fn with_cordoned_log_dirs(mut self, value: Option<Vec<Uuid>>) -> Self {
        self.cordoned_log_dirs = value;
        self
    }
}

impl Field for BrokerHeartbeatRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.broker_id.write(out, form)?;
        self.broker_epoch.write(out, form)?;
        self.current_metadata_offset.write(out, form)?;
        self.want_fence.write(out, form)?;
        self.want_shut_down.write(out, form)?;
        let mut tags = TagWriter::default();
        if form.version >= 1 && !self.offline_log_dirs.is_empty() {
            tags.put(0, &self.offline_log_dirs, form)?;
        }
        if form.version < 1 && !self.offline_log_dirs.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "BrokerHeartbeatRequest.offline_log_dirs",
                version: form.version,
            });
        }
        if form.version >= 2 && self.cordoned_log_dirs.is_some() {
            tags.put(1, &self.cordoned_log_dirs, form)?;
        }
        if form.version < 2 && self.cordoned_log_dirs.is_some() {
            return Err(SchemaError::NotInVersion {
                field: "BrokerHeartbeatRequest.cordoned_log_dirs",
                version: form.version,
            });
        }
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let mut value = Self {
            broker_id: Field::read(bytes, form)?,
            broker_epoch: Field::read(bytes, form)?,
            current_metadata_offset: Field::read(bytes, form)?,
            want_fence: Field::read(bytes, form)?,
            want_shut_down: Field::read(bytes, form)?,
            offline_log_dirs: Vec::new(),
            cordoned_log_dirs: None,
        };
        read_tags(bytes, |tag, field| {
            match tag {
                0 if form.version >= 1 => value.offline_log_dirs = Field::read(field, form)?,
                1 if form.version >= 2 => value.cordoned_log_dirs = Field::read(field, form)?,
                _ if [0, 1].contains(&tag) => {
                    return Err(SchemaError::TagNotInVersion { tag, version: form.version });
                }
                _ => return Ok(false),
            };
            Ok(true)
        })?;
        Ok(value)
    }
}

impl Schema for BrokerHeartbeatRequest {
    const NAME: &'static str = "BrokerHeartbeatRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=2;
    const FIRST_FLEXIBLE: i16 = 0;
}

request!(BrokerHeartbeatRequest = 63 => super::BrokerHeartbeatResponse);
