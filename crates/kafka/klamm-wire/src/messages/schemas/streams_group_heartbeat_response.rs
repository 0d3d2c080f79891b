//! `StreamsGroupHeartbeatResponse`, versions 0–1.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::TopicName;

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, response};

/// `StreamsGroupHeartbeatResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StreamsGroupHeartbeatResponse {
    /// `ThrottleTimeMs`, versions 0–1.
    pub throttle_time_ms: i32,
    /// `ErrorCode`, versions 0–1.
    pub error_code: i16,
    /// `ErrorMessage`, versions 0–1; by default `null`.
    pub error_message: Option<StrBytes>,
    /// `MemberId`, versions 0–1.
    pub member_id: StrBytes,
    /// `MemberEpoch`, versions 0–1.
    pub member_epoch: i32,
    /// `HeartbeatIntervalMs`, versions 0–1.
    pub heartbeat_interval_ms: i32,
    /// `AcceptableRecoveryLagLegacy`, versions 0.
    pub acceptable_recovery_lag_legacy: i32,
    /// `TaskOffsetIntervalMs`, versions 0–1.
    pub task_offset_interval_ms: i32,
    /// `AcceptableRecoveryLag`, versions 1; by default `-1`.
    pub acceptable_recovery_lag: i64,
    /// `Status`, versions 0–1.
    pub status: Option<Vec<Status>>,
    /// `ActiveTasks`, versions 0–1; by default `null`.
    pub active_tasks: Option<Vec<TaskIds>>,
    /// `StandbyTasks`, versions 0–1; by default `null`.
    pub standby_tasks: Option<Vec<TaskIds>>,
    /// `WarmupTasks`, versions 0–1; by default `null`.
    pub warmup_tasks: Option<Vec<TaskIds>>,
    /// `TopologyDescriptionRequired`, versions 1; by default `false`.
    pub topology_description_required: bool,
    /// `EndpointInformationEpoch`, versions 0–1.
    pub endpoint_information_epoch: i32,
    /// `PartitionsByUserEndpoint`, versions 0–1; by default `null`.
    pub partitions_by_user_endpoint: Option<Vec<EndpointToPartitions>>,
}

impl Default for StreamsGroupHeartbeatResponse {
    fn default() -> Self {
        Self {
            throttle_time_ms: 0,
            error_code: 0,
            error_message: None,
            member_id: StrBytes::default(),
            member_epoch: 0,
            heartbeat_interval_ms: 0,
            acceptable_recovery_lag_legacy: 0,
            task_offset_interval_ms: 0,
            acceptable_recovery_lag: -1,
            status: Some(Vec::new()),
            active_tasks: None,
            standby_tasks: None,
            warmup_tasks: None,
            topology_description_required: false,
            endpoint_information_epoch: 0,
            partitions_by_user_endpoint: None,
        }
    }
}

impl StreamsGroupHeartbeatResponse {
    /// Sets `throttle_time_ms`.
    #[must_use]
    pub fn with_throttle_time_ms(mut self, value: i32) -> Self {
        self.throttle_time_ms = value;
        self
    }

    /// Sets `error_code`.
    #[must_use]
    pub fn with_error_code(mut self, value: i16) -> Self {
        self.error_code = value;
        self
    }

    /// Sets `error_message`.
    #[must_use]
    pub fn with_error_message(mut self, value: Option<StrBytes>) -> Self {
        self.error_message = value;
        self
    }

    /// Sets `member_id`.
    #[must_use]
    pub fn with_member_id(mut self, value: StrBytes) -> Self {
        self.member_id = value;
        self
    }

    /// Sets `member_epoch`.
    #[must_use]
    pub fn with_member_epoch(mut self, value: i32) -> Self {
        self.member_epoch = value;
        self
    }

    /// Sets `heartbeat_interval_ms`.
    #[must_use]
    pub fn with_heartbeat_interval_ms(mut self, value: i32) -> Self {
        self.heartbeat_interval_ms = value;
        self
    }

    /// Sets `acceptable_recovery_lag_legacy`.
    #[must_use]
    pub fn with_acceptable_recovery_lag_legacy(mut self, value: i32) -> Self {
        self.acceptable_recovery_lag_legacy = value;
        self
    }

    /// Sets `task_offset_interval_ms`.
    #[must_use]
    pub fn with_task_offset_interval_ms(mut self, value: i32) -> Self {
        self.task_offset_interval_ms = value;
        self
    }

    /// Sets `acceptable_recovery_lag`.
    #[must_use]
    pub fn with_acceptable_recovery_lag(mut self, value: i64) -> Self {
        self.acceptable_recovery_lag = value;
        self
    }

    /// Sets `status`.
    #[must_use]
    pub fn with_status(mut self, value: Option<Vec<Status>>) -> Self {
        self.status = value;
        self
    }

    /// Sets `active_tasks`.
    #[must_use]
    pub fn with_active_tasks(mut self, value: Option<Vec<TaskIds>>) -> Self {
        self.active_tasks = value;
        self
    }

    /// Sets `standby_tasks`.
    #[must_use]
    pub fn with_standby_tasks(mut self, value: Option<Vec<TaskIds>>) -> Self {
        self.standby_tasks = value;
        self
    }

    /// Sets `warmup_tasks`.
    #[must_use]
    pub fn with_warmup_tasks(mut self, value: Option<Vec<TaskIds>>) -> Self {
        self.warmup_tasks = value;
        self
    }

    /// Sets `topology_description_required`.
    #[must_use]
    pub fn with_topology_description_required(mut self, value: bool) -> Self {
        self.topology_description_required = value;
        self
    }

    /// Sets `endpoint_information_epoch`.
    #[must_use]
    pub fn with_endpoint_information_epoch(mut self, value: i32) -> Self {
        self.endpoint_information_epoch = value;
        self
    }

    /// Sets `partitions_by_user_endpoint`.
    #[must_use]
    pub fn with_partitions_by_user_endpoint(mut self, value: Option<Vec<EndpointToPartitions>>) -> Self {
        self.partitions_by_user_endpoint = value;
        self
    }
}

impl Field for StreamsGroupHeartbeatResponse {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.throttle_time_ms.write(out, form)?;
        self.error_code.write(out, form)?;
        self.error_message.write(out, form)?;
        self.member_id.write(out, form)?;
        self.member_epoch.write(out, form)?;
        self.heartbeat_interval_ms.write(out, form)?;
        if form.version <= 0 {
            self.acceptable_recovery_lag_legacy.write(out, form)?;
        }
        if form.version > 0 && self.acceptable_recovery_lag_legacy != 0 {
            return Err(SchemaError::NotInVersion {
                field: "StreamsGroupHeartbeatResponse.acceptable_recovery_lag_legacy",
                version: form.version,
            });
        }
        self.task_offset_interval_ms.write(out, form)?;
        if form.version >= 1 {
            self.acceptable_recovery_lag.write(out, form)?;
        }
        self.status.write(out, form)?;
        self.active_tasks.write(out, form)?;
        self.standby_tasks.write(out, form)?;
        self.warmup_tasks.write(out, form)?;
        if form.version >= 1 {
            self.topology_description_required.write(out, form)?;
        }
        if form.version < 1 && self.topology_description_required {
            return Err(SchemaError::NotInVersion {
                field: "StreamsGroupHeartbeatResponse.topology_description_required",
                version: form.version,
            });
        }
        self.endpoint_information_epoch.write(out, form)?;
        self.partitions_by_user_endpoint.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            throttle_time_ms: Field::read(bytes, form)?,
            error_code: Field::read(bytes, form)?,
            error_message: Field::read(bytes, form)?,
            member_id: Field::read(bytes, form)?,
            member_epoch: Field::read(bytes, form)?,
            heartbeat_interval_ms: Field::read(bytes, form)?,
            acceptable_recovery_lag_legacy: if form.version <= 0 { Field::read(bytes, form)? } else { 0 },
            task_offset_interval_ms: Field::read(bytes, form)?,
            acceptable_recovery_lag: if form.version >= 1 { Field::read(bytes, form)? } else { -1 },
            status: Field::read(bytes, form)?,
            active_tasks: Field::read(bytes, form)?,
            standby_tasks: Field::read(bytes, form)?,
            warmup_tasks: Field::read(bytes, form)?,
            topology_description_required: if form.version >= 1 { Field::read(bytes, form)? } else { false },
            endpoint_information_epoch: Field::read(bytes, form)?,
            partitions_by_user_endpoint: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupHeartbeatResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Endpoint {
    /// `Host`, versions 0–1.
    pub host: StrBytes,
    /// `Port`, versions 0–1.
    pub port: u16,
}

impl Endpoint {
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

/// A part of `StreamsGroupHeartbeatResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct EndpointToPartitions {
    /// `UserEndpoint`, versions 0–1.
    pub user_endpoint: Endpoint,
    /// `ActivePartitions`, versions 0–1.
    pub active_partitions: Vec<TopicPartition>,
    /// `StandbyPartitions`, versions 0–1.
    pub standby_partitions: Vec<TopicPartition>,
}

impl EndpointToPartitions {
    /// Sets `user_endpoint`.
    #[must_use]
    pub fn with_user_endpoint(mut self, value: Endpoint) -> Self {
        self.user_endpoint = value;
        self
    }

    /// Sets `active_partitions`.
    #[must_use]
    pub fn with_active_partitions(mut self, value: Vec<TopicPartition>) -> Self {
        self.active_partitions = value;
        self
    }

    /// Sets `standby_partitions`.
    #[must_use]
    pub fn with_standby_partitions(mut self, value: Vec<TopicPartition>) -> Self {
        self.standby_partitions = value;
        self
    }
}

impl Field for EndpointToPartitions {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.user_endpoint.write(out, form)?;
        self.active_partitions.write(out, form)?;
        self.standby_partitions.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            user_endpoint: Field::read(bytes, form)?,
            active_partitions: Field::read(bytes, form)?,
            standby_partitions: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupHeartbeatResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Status {
    /// `StatusCode`, versions 0–1.
    pub status_code: i8,
    /// `StatusDetail`, versions 0–1.
    pub status_detail: StrBytes,
}

impl Status {
    /// Sets `status_code`.
    #[must_use]
    pub fn with_status_code(mut self, value: i8) -> Self {
        self.status_code = value;
        self
    }

    /// Sets `status_detail`.
    #[must_use]
    pub fn with_status_detail(mut self, value: StrBytes) -> Self {
        self.status_detail = value;
        self
    }
}

impl Field for Status {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.status_code.write(out, form)?;
        self.status_detail.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { status_code: Field::read(bytes, form)?, status_detail: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupHeartbeatResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TaskIds {
    /// `SubtopologyId`, versions 0–1.
    pub subtopology_id: StrBytes,
    /// `Partitions`, versions 0–1.
    pub partitions: Vec<i32>,
}

impl TaskIds {
    /// Sets `subtopology_id`.
    #[must_use]
    pub fn with_subtopology_id(mut self, value: StrBytes) -> Self {
        self.subtopology_id = value;
        self
    }

    /// Sets `partitions`.
    #[must_use]
    pub fn with_partitions(mut self, value: Vec<i32>) -> Self {
        self.partitions = value;
        self
    }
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

/// A part of `StreamsGroupHeartbeatResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopicPartition {
    /// `Topic`, versions 0–1.
    pub topic: TopicName,
    /// `Partitions`, versions 0–1.
    pub partitions: Vec<i32>,
}

impl TopicPartition {
    /// Sets `topic`.
    #[must_use]
    pub fn with_topic(mut self, value: TopicName) -> Self {
        self.topic = value;
        self
    }

    /// Sets `partitions`.
    #[must_use]
    pub fn with_partitions(mut self, value: Vec<i32>) -> Self {
        self.partitions = value;
        self
    }
}

impl Field for TopicPartition {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.topic.write(out, form)?;
        self.partitions.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { topic: Field::read(bytes, form)?, partitions: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Schema for StreamsGroupHeartbeatResponse {
    const NAME: &'static str = "StreamsGroupHeartbeatResponse";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=1;
    const FIRST_FLEXIBLE: i16 = 0;
}

response!(StreamsGroupHeartbeatResponse);
