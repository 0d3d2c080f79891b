//! `StreamsGroupHeartbeatRequest`, versions 0–1.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::{GroupId, TopicName};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `StreamsGroupHeartbeatRequest`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StreamsGroupHeartbeatRequest {
    /// `GroupId`, versions 0–1.
    pub group_id: GroupId,
    /// `MemberId`, versions 0–1.
    pub member_id: StrBytes,
    /// `MemberEpoch`, versions 0–1.
    pub member_epoch: i32,
    /// `EndpointInformationEpoch`, versions 0–1.
    pub endpoint_information_epoch: i32,
    /// `InstanceId`, versions 0–1; by default `null`.
    pub instance_id: Option<StrBytes>,
    /// `RackId`, versions 0–1; by default `null`.
    pub rack_id: Option<StrBytes>,
    /// `RebalanceTimeoutMs`, versions 0–1; by default `-1`.
    pub rebalance_timeout_ms: i32,
    /// `Topology`, versions 0–1; by default `null`.
    pub topology: Option<Topology>,
    /// `ActiveTasks`, versions 0–1; by default `null`.
    pub active_tasks: Option<Vec<TaskIds>>,
    /// `StandbyTasks`, versions 0–1; by default `null`.
    pub standby_tasks: Option<Vec<TaskIds>>,
    /// `WarmupTasks`, versions 0–1; by default `null`.
    pub warmup_tasks: Option<Vec<TaskIds>>,
    /// `ProcessId`, versions 0–1; by default `null`.
    pub process_id: Option<StrBytes>,
    /// `UserEndpoint`, versions 0–1; by default `null`.
    pub user_endpoint: Option<Endpoint>,
    /// `ClientTags`, versions 0–1; by default `null`.
    pub client_tags: Option<Vec<KeyValue>>,
    /// `TaskOffsets`, versions 0–1; by default `null`.
    pub task_offsets: Option<Vec<TaskOffset>>,
    /// `TaskEndOffsets`, versions 0–1; by default `null`.
    pub task_end_offsets: Option<Vec<TaskOffset>>,
    /// `ShutdownApplication`, versions 0–1; by default `false`.
    pub shutdown_application: bool,
}

impl Default for StreamsGroupHeartbeatRequest {
    fn default() -> Self {
        Self {
            group_id: GroupId::default(),
            member_id: StrBytes::default(),
            member_epoch: 0,
            endpoint_information_epoch: 0,
            instance_id: None,
            rack_id: None,
            rebalance_timeout_ms: -1,
            topology: None,
            active_tasks: None,
            standby_tasks: None,
            warmup_tasks: None,
            process_id: None,
            user_endpoint: None,
            client_tags: None,
            task_offsets: None,
            task_end_offsets: None,
            shutdown_application: false,
        }
    }
}

impl StreamsGroupHeartbeatRequest {
    /// Sets `group_id`.
    #[must_use]
    pub fn with_group_id(mut self, value: GroupId) -> Self {
        self.group_id = value;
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

    /// Sets `endpoint_information_epoch`.
    #[must_use]
    pub fn with_endpoint_information_epoch(mut self, value: i32) -> Self {
        self.endpoint_information_epoch = value;
        self
    }

    /// Sets `instance_id`.
    #[must_use]
    pub fn with_instance_id(mut self, value: Option<StrBytes>) -> Self {
        self.instance_id = value;
        self
    }

    /// Sets `rack_id`.
    #[must_use]
    pub fn with_rack_id(mut self, value: Option<StrBytes>) -> Self {
        self.rack_id = value;
        self
    }

    /// Sets `rebalance_timeout_ms`.
    #[must_use]
    pub fn with_rebalance_timeout_ms(mut self, value: i32) -> Self {
        self.rebalance_timeout_ms = value;
        self
    }

    /// Sets `topology`.
    #[must_use]
    pub fn with_topology(mut self, value: Option<Topology>) -> Self {
        self.topology = value;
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

    /// Sets `process_id`.
    #[must_use]
    pub fn with_process_id(mut self, value: Option<StrBytes>) -> Self {
        self.process_id = value;
        self
    }

    /// Sets `user_endpoint`.
    #[must_use]
    pub fn with_user_endpoint(mut self, value: Option<Endpoint>) -> Self {
        self.user_endpoint = value;
        self
    }

    /// Sets `client_tags`.
    #[must_use]
    pub fn with_client_tags(mut self, value: Option<Vec<KeyValue>>) -> Self {
        self.client_tags = value;
        self
    }

    /// Sets `task_offsets`.
    #[must_use]
    pub fn with_task_offsets(mut self, value: Option<Vec<TaskOffset>>) -> Self {
        self.task_offsets = value;
        self
    }

    /// Sets `task_end_offsets`.
    #[must_use]
    pub fn with_task_end_offsets(mut self, value: Option<Vec<TaskOffset>>) -> Self {
        self.task_end_offsets = value;
        self
    }

    /// Sets `shutdown_application`.
    #[must_use]
    pub fn with_shutdown_application(mut self, value: bool) -> Self {
        self.shutdown_application = value;
        self
    }
}

impl Field for StreamsGroupHeartbeatRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.group_id.write(out, form)?;
        self.member_id.write(out, form)?;
        self.member_epoch.write(out, form)?;
        self.endpoint_information_epoch.write(out, form)?;
        self.instance_id.write(out, form)?;
        self.rack_id.write(out, form)?;
        self.rebalance_timeout_ms.write(out, form)?;
        self.topology.write(out, form)?;
        self.active_tasks.write(out, form)?;
        self.standby_tasks.write(out, form)?;
        self.warmup_tasks.write(out, form)?;
        self.process_id.write(out, form)?;
        self.user_endpoint.write(out, form)?;
        self.client_tags.write(out, form)?;
        self.task_offsets.write(out, form)?;
        self.task_end_offsets.write(out, form)?;
        self.shutdown_application.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            group_id: Field::read(bytes, form)?,
            member_id: Field::read(bytes, form)?,
            member_epoch: Field::read(bytes, form)?,
            endpoint_information_epoch: Field::read(bytes, form)?,
            instance_id: Field::read(bytes, form)?,
            rack_id: Field::read(bytes, form)?,
            rebalance_timeout_ms: Field::read(bytes, form)?,
            topology: Field::read(bytes, form)?,
            active_tasks: Field::read(bytes, form)?,
            standby_tasks: Field::read(bytes, form)?,
            warmup_tasks: Field::read(bytes, form)?,
            process_id: Field::read(bytes, form)?,
            user_endpoint: Field::read(bytes, form)?,
            client_tags: Field::read(bytes, form)?,
            task_offsets: Field::read(bytes, form)?,
            task_end_offsets: Field::read(bytes, form)?,
            shutdown_application: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupHeartbeatRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CopartitionGroup {
    /// `SourceTopics`, versions 0–1.
    pub source_topics: Vec<i16>,
    /// `SourceTopicRegex`, versions 0–1.
    pub source_topic_regex: Vec<i16>,
    /// `RepartitionSourceTopics`, versions 0–1.
    pub repartition_source_topics: Vec<i16>,
}

impl CopartitionGroup {
    /// Sets `source_topics`.
    #[must_use]
    pub fn with_source_topics(mut self, value: Vec<i16>) -> Self {
        self.source_topics = value;
        self
    }

    /// Sets `source_topic_regex`.
    #[must_use]
    pub fn with_source_topic_regex(mut self, value: Vec<i16>) -> Self {
        self.source_topic_regex = value;
        self
    }

    /// Sets `repartition_source_topics`.
    #[must_use]
    pub fn with_repartition_source_topics(mut self, value: Vec<i16>) -> Self {
        self.repartition_source_topics = value;
        self
    }
}

impl Field for CopartitionGroup {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.source_topics.write(out, form)?;
        self.source_topic_regex.write(out, form)?;
        self.repartition_source_topics.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            source_topics: Field::read(bytes, form)?,
            source_topic_regex: Field::read(bytes, form)?,
            repartition_source_topics: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupHeartbeatRequest`.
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

/// A part of `StreamsGroupHeartbeatRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct KeyValue {
    /// `Key`, versions 0–1.
    pub key: StrBytes,
    /// `Value`, versions 0–1.
    pub value: StrBytes,
}

impl KeyValue {
    /// Sets `key`.
    #[must_use]
    pub fn with_key(mut self, value: StrBytes) -> Self {
        self.key = value;
        self
    }

    /// Sets `value`.
    #[must_use]
    pub fn with_value(mut self, value: StrBytes) -> Self {
        self.value = value;
        self
    }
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

/// A part of `StreamsGroupHeartbeatRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Subtopology {
    /// `SubtopologyId`, versions 0–1.
    pub subtopology_id: StrBytes,
    /// `SourceTopics`, versions 0–1.
    pub source_topics: Vec<TopicName>,
    /// `SourceTopicRegex`, versions 0–1.
    pub source_topic_regex: Vec<StrBytes>,
    /// `StateChangelogTopics`, versions 0–1.
    pub state_changelog_topics: Vec<TopicInfo>,
    /// `RepartitionSinkTopics`, versions 0–1.
    pub repartition_sink_topics: Vec<TopicName>,
    /// `RepartitionSourceTopics`, versions 0–1.
    pub repartition_source_topics: Vec<TopicInfo>,
    /// `CopartitionGroups`, versions 0–1.
    pub copartition_groups: Vec<CopartitionGroup>,
}

impl Subtopology {
    /// Sets `subtopology_id`.
    #[must_use]
    pub fn with_subtopology_id(mut self, value: StrBytes) -> Self {
        self.subtopology_id = value;
        self
    }

    /// Sets `source_topics`.
    #[must_use]
    pub fn with_source_topics(mut self, value: Vec<TopicName>) -> Self {
        self.source_topics = value;
        self
    }

    /// Sets `source_topic_regex`.
    #[must_use]
    pub fn with_source_topic_regex(mut self, value: Vec<StrBytes>) -> Self {
        self.source_topic_regex = value;
        self
    }

    /// Sets `state_changelog_topics`.
    #[must_use]
    pub fn with_state_changelog_topics(mut self, value: Vec<TopicInfo>) -> Self {
        self.state_changelog_topics = value;
        self
    }

    /// Sets `repartition_sink_topics`.
    #[must_use]
    pub fn with_repartition_sink_topics(mut self, value: Vec<TopicName>) -> Self {
        self.repartition_sink_topics = value;
        self
    }

    /// Sets `repartition_source_topics`.
    #[must_use]
    pub fn with_repartition_source_topics(mut self, value: Vec<TopicInfo>) -> Self {
        self.repartition_source_topics = value;
        self
    }

    /// Sets `copartition_groups`.
    #[must_use]
    pub fn with_copartition_groups(mut self, value: Vec<CopartitionGroup>) -> Self {
        self.copartition_groups = value;
        self
    }
}

impl Field for Subtopology {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.subtopology_id.write(out, form)?;
        self.source_topics.write(out, form)?;
        self.source_topic_regex.write(out, form)?;
        self.state_changelog_topics.write(out, form)?;
        self.repartition_sink_topics.write(out, form)?;
        self.repartition_source_topics.write(out, form)?;
        self.copartition_groups.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            subtopology_id: Field::read(bytes, form)?,
            source_topics: Field::read(bytes, form)?,
            source_topic_regex: Field::read(bytes, form)?,
            state_changelog_topics: Field::read(bytes, form)?,
            repartition_sink_topics: Field::read(bytes, form)?,
            repartition_source_topics: Field::read(bytes, form)?,
            copartition_groups: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupHeartbeatRequest`.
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

/// A part of `StreamsGroupHeartbeatRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TaskOffset {
    /// `SubtopologyId`, versions 0–1.
    pub subtopology_id: StrBytes,
    /// `Partition`, versions 0–1.
    pub partition: i32,
    /// `Offset`, versions 0–1.
    pub offset: i64,
}

impl TaskOffset {
    /// Sets `subtopology_id`.
    #[must_use]
    pub fn with_subtopology_id(mut self, value: StrBytes) -> Self {
        self.subtopology_id = value;
        self
    }

    /// Sets `partition`.
    #[must_use]
    pub fn with_partition(mut self, value: i32) -> Self {
        self.partition = value;
        self
    }

    /// Sets `offset`.
    #[must_use]
    pub fn with_offset(mut self, value: i64) -> Self {
        self.offset = value;
        self
    }
}

impl Field for TaskOffset {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.subtopology_id.write(out, form)?;
        self.partition.write(out, form)?;
        self.offset.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            subtopology_id: Field::read(bytes, form)?,
            partition: Field::read(bytes, form)?,
            offset: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupHeartbeatRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopicInfo {
    /// `Name`, versions 0–1.
    pub name: TopicName,
    /// `Partitions`, versions 0–1.
    pub partitions: i32,
    /// `ReplicationFactor`, versions 0–1.
    pub replication_factor: i16,
    /// `TopicConfigs`, versions 0–1.
    pub topic_configs: Vec<KeyValue>,
}

impl TopicInfo {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: TopicName) -> Self {
        self.name = value;
        self
    }

    /// Sets `partitions`.
    #[must_use]
    pub fn with_partitions(mut self, value: i32) -> Self {
        self.partitions = value;
        self
    }

    /// Sets `replication_factor`.
    #[must_use]
    pub fn with_replication_factor(mut self, value: i16) -> Self {
        self.replication_factor = value;
        self
    }

    /// Sets `topic_configs`.
    #[must_use]
    pub fn with_topic_configs(mut self, value: Vec<KeyValue>) -> Self {
        self.topic_configs = value;
        self
    }
}

impl Field for TopicInfo {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.name.write(out, form)?;
        self.partitions.write(out, form)?;
        self.replication_factor.write(out, form)?;
        self.topic_configs.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            name: Field::read(bytes, form)?,
            partitions: Field::read(bytes, form)?,
            replication_factor: Field::read(bytes, form)?,
            topic_configs: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupHeartbeatRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Topology {
    /// `Epoch`, versions 0–1.
    pub epoch: i32,
    /// `Subtopologies`, versions 0–1.
    pub subtopologies: Vec<Subtopology>,
}

impl Topology {
    /// Sets `epoch`.
    #[must_use]
    pub fn with_epoch(mut self, value: i32) -> Self {
        self.epoch = value;
        self
    }

    /// Sets `subtopologies`.
    #[must_use]
    pub fn with_subtopologies(mut self, value: Vec<Subtopology>) -> Self {
        self.subtopologies = value;
        self
    }
}

impl Field for Topology {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.epoch.write(out, form)?;
        self.subtopologies.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { epoch: Field::read(bytes, form)?, subtopologies: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Field for Option<Topology> {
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
        Ok(if i8::read(bytes, form)? < 0 { None } else { Some(Topology::read(bytes, form)?) })
    }
}

impl Schema for StreamsGroupHeartbeatRequest {
    const NAME: &'static str = "StreamsGroupHeartbeatRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=1;
    const FIRST_FLEXIBLE: i16 = 0;
}

request!(StreamsGroupHeartbeatRequest = 88 => super::StreamsGroupHeartbeatResponse);
