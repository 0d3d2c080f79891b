//! `StreamsGroupDescribeResponse`, versions 0–1.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::{GroupId, TopicName};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, response};

/// `StreamsGroupDescribeResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StreamsGroupDescribeResponse {
    /// `ThrottleTimeMs`, versions 0–1.
    pub throttle_time_ms: i32,
    /// `Groups`, versions 0–1.
    pub groups: Vec<DescribedGroup>,
}

impl StreamsGroupDescribeResponse {
    /// Sets `throttle_time_ms`.
    #[must_use]
    pub fn with_throttle_time_ms(mut self, value: i32) -> Self {
        self.throttle_time_ms = value;
        self
    }

    /// Sets `groups`.
    #[must_use]
    pub fn with_groups(mut self, value: Vec<DescribedGroup>) -> Self {
        self.groups = value;
        self
    }
}

impl Field for StreamsGroupDescribeResponse {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.throttle_time_ms.write(out, form)?;
        self.groups.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { throttle_time_ms: Field::read(bytes, form)?, groups: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupDescribeResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Assignment {
    /// `ActiveTasks`, versions 0–1.
    pub active_tasks: Vec<TaskIds>,
    /// `StandbyTasks`, versions 0–1.
    pub standby_tasks: Vec<TaskIds>,
    /// `WarmupTasks`, versions 0–1.
    pub warmup_tasks: Vec<TaskIds>,
}

impl Assignment {
    /// Sets `active_tasks`.
    #[must_use]
    pub fn with_active_tasks(mut self, value: Vec<TaskIds>) -> Self {
        self.active_tasks = value;
        self
    }

    /// Sets `standby_tasks`.
    #[must_use]
    pub fn with_standby_tasks(mut self, value: Vec<TaskIds>) -> Self {
        self.standby_tasks = value;
        self
    }

    /// Sets `warmup_tasks`.
    #[must_use]
    pub fn with_warmup_tasks(mut self, value: Vec<TaskIds>) -> Self {
        self.warmup_tasks = value;
        self
    }
}

impl Field for Assignment {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.active_tasks.write(out, form)?;
        self.standby_tasks.write(out, form)?;
        self.warmup_tasks.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            active_tasks: Field::read(bytes, form)?,
            standby_tasks: Field::read(bytes, form)?,
            warmup_tasks: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupDescribeResponse`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DescribedGroup {
    /// `ErrorCode`, versions 0–1.
    pub error_code: i16,
    /// `ErrorMessage`, versions 0–1; by default `null`.
    pub error_message: Option<StrBytes>,
    /// `GroupId`, versions 0–1.
    pub group_id: GroupId,
    /// `GroupState`, versions 0–1.
    pub group_state: StrBytes,
    /// `StreamsGroupMetadata`, versions 0–1.
    pub group_epoch: i32,
    /// `AssignmentEpoch`, versions 0–1.
    pub assignment_epoch: i32,
    /// `Topology`, versions 0–1; by default `null`.
    pub topology: Option<Topology>,
    /// `Members`, versions 0–1.
    pub members: Vec<Member>,
    /// `AuthorizedOperations`, versions 0–1; by default `-2147483648`.
    pub authorized_operations: i32,
    /// `TopologyDescription`, versions 1; by default `null`.
    pub topology_description: Option<TopologyDescription>,
    /// `TopologyDescriptionStatus`, versions 1; by default `0`.
    pub topology_description_status: i8,
    /// `AssignorName`, versions 1; by default `null`.
    pub assignor_name: Option<StrBytes>,
}

impl Default for DescribedGroup {
    fn default() -> Self {
        Self {
            error_code: 0,
            error_message: None,
            group_id: GroupId::default(),
            group_state: StrBytes::default(),
            group_epoch: 0,
            assignment_epoch: 0,
            topology: None,
            members: Vec::new(),
            authorized_operations: -2147483648,
            topology_description: None,
            topology_description_status: 0,
            assignor_name: None,
        }
    }
}

impl DescribedGroup {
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

    /// Sets `group_id`.
    #[must_use]
    pub fn with_group_id(mut self, value: GroupId) -> Self {
        self.group_id = value;
        self
    }

    /// Sets `group_state`.
    #[must_use]
    pub fn with_group_state(mut self, value: StrBytes) -> Self {
        self.group_state = value;
        self
    }

    /// Sets `group_epoch`.
    #[must_use]
    pub fn with_group_epoch(mut self, value: i32) -> Self {
        self.group_epoch = value;
        self
    }

    /// Sets `assignment_epoch`.
    #[must_use]
    pub fn with_assignment_epoch(mut self, value: i32) -> Self {
        self.assignment_epoch = value;
        self
    }

    /// Sets `topology`.
    #[must_use]
    pub fn with_topology(mut self, value: Option<Topology>) -> Self {
        self.topology = value;
        self
    }

    /// Sets `members`.
    #[must_use]
    pub fn with_members(mut self, value: Vec<Member>) -> Self {
        self.members = value;
        self
    }

    /// Sets `authorized_operations`.
    #[must_use]
    pub fn with_authorized_operations(mut self, value: i32) -> Self {
        self.authorized_operations = value;
        self
    }

    /// Sets `topology_description`.
    #[must_use]
    pub fn with_topology_description(mut self, value: Option<TopologyDescription>) -> Self {
        self.topology_description = value;
        self
    }

    /// Sets `topology_description_status`.
    #[must_use]
    pub fn with_topology_description_status(mut self, value: i8) -> Self {
        self.topology_description_status = value;
        self
    }

    /// Sets `assignor_name`.
    #[must_use]
    pub fn with_assignor_name(mut self, value: Option<StrBytes>) -> Self {
        self.assignor_name = value;
        self
    }
}

impl Field for DescribedGroup {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.error_code.write(out, form)?;
        self.error_message.write(out, form)?;
        self.group_id.write(out, form)?;
        self.group_state.write(out, form)?;
        self.group_epoch.write(out, form)?;
        self.assignment_epoch.write(out, form)?;
        self.topology.write(out, form)?;
        self.members.write(out, form)?;
        self.authorized_operations.write(out, form)?;
        if form.version >= 1 {
            self.topology_description.write(out, form)?;
        }
        if form.version < 1 && self.topology_description.is_some() {
            return Err(SchemaError::NotInVersion {
                field: "DescribedGroup.topology_description",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.topology_description_status.write(out, form)?;
        }
        if form.version < 1 && self.topology_description_status != 0 {
            return Err(SchemaError::NotInVersion {
                field: "DescribedGroup.topology_description_status",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.assignor_name.write(out, form)?;
        }
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            error_code: Field::read(bytes, form)?,
            error_message: Field::read(bytes, form)?,
            group_id: Field::read(bytes, form)?,
            group_state: Field::read(bytes, form)?,
            group_epoch: Field::read(bytes, form)?,
            assignment_epoch: Field::read(bytes, form)?,
            topology: Field::read(bytes, form)?,
            members: Field::read(bytes, form)?,
            authorized_operations: Field::read(bytes, form)?,
            topology_description: if form.version >= 1 { Field::read(bytes, form)? } else { None },
            topology_description_status: if form.version >= 1 { Field::read(bytes, form)? } else { 0 },
            assignor_name: if form.version >= 1 { Field::read(bytes, form)? } else { None },
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupDescribeResponse`.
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

/// A part of `StreamsGroupDescribeResponse`.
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

/// A part of `StreamsGroupDescribeResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Member {
    /// `MemberId`, versions 0–1.
    pub member_id: StrBytes,
    /// `MemberEpoch`, versions 0–1.
    pub member_epoch: i32,
    /// `InstanceId`, versions 0–1; by default `null`.
    pub instance_id: Option<StrBytes>,
    /// `RackId`, versions 0–1; by default `null`.
    pub rack_id: Option<StrBytes>,
    /// `ClientId`, versions 0–1.
    pub client_id: StrBytes,
    /// `ClientHost`, versions 0–1.
    pub client_host: StrBytes,
    /// `TopologyEpoch`, versions 0–1.
    pub topology_epoch: i32,
    /// `ProcessId`, versions 0–1.
    pub process_id: StrBytes,
    /// `UserEndpoint`, versions 0–1; by default `null`.
    pub user_endpoint: Option<Endpoint>,
    /// `ClientTags`, versions 0–1.
    pub client_tags: Vec<KeyValue>,
    /// `TaskOffsets`, versions 0–1.
    pub task_offsets: Vec<TaskOffset>,
    /// `TaskEndOffsets`, versions 0–1.
    pub task_end_offsets: Vec<TaskOffset>,
    /// `Assignment`, versions 0–1.
    pub assignment: Assignment,
    /// `TargetAssignment`, versions 0–1.
    pub target_assignment: Assignment,
    /// `IsClassic`, versions 0–1.
    pub is_classic: bool,
}

impl Member {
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

    /// Sets `client_id`.
    #[must_use]
    pub fn with_client_id(mut self, value: StrBytes) -> Self {
        self.client_id = value;
        self
    }

    /// Sets `client_host`.
    #[must_use]
    pub fn with_client_host(mut self, value: StrBytes) -> Self {
        self.client_host = value;
        self
    }

    /// Sets `topology_epoch`.
    #[must_use]
    pub fn with_topology_epoch(mut self, value: i32) -> Self {
        self.topology_epoch = value;
        self
    }

    /// Sets `process_id`.
    #[must_use]
    pub fn with_process_id(mut self, value: StrBytes) -> Self {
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
    pub fn with_client_tags(mut self, value: Vec<KeyValue>) -> Self {
        self.client_tags = value;
        self
    }

    /// Sets `task_offsets`.
    #[must_use]
    pub fn with_task_offsets(mut self, value: Vec<TaskOffset>) -> Self {
        self.task_offsets = value;
        self
    }

    /// Sets `task_end_offsets`.
    #[must_use]
    pub fn with_task_end_offsets(mut self, value: Vec<TaskOffset>) -> Self {
        self.task_end_offsets = value;
        self
    }

    /// Sets `assignment`.
    #[must_use]
    pub fn with_assignment(mut self, value: Assignment) -> Self {
        self.assignment = value;
        self
    }

    /// Sets `target_assignment`.
    #[must_use]
    pub fn with_target_assignment(mut self, value: Assignment) -> Self {
        self.target_assignment = value;
        self
    }

    /// Sets `is_classic`.
    #[must_use]
    pub fn with_is_classic(mut self, value: bool) -> Self {
        self.is_classic = value;
        self
    }
}

impl Field for Member {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.member_id.write(out, form)?;
        self.member_epoch.write(out, form)?;
        self.instance_id.write(out, form)?;
        self.rack_id.write(out, form)?;
        self.client_id.write(out, form)?;
        self.client_host.write(out, form)?;
        self.topology_epoch.write(out, form)?;
        self.process_id.write(out, form)?;
        self.user_endpoint.write(out, form)?;
        self.client_tags.write(out, form)?;
        self.task_offsets.write(out, form)?;
        self.task_end_offsets.write(out, form)?;
        self.assignment.write(out, form)?;
        self.target_assignment.write(out, form)?;
        self.is_classic.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            member_id: Field::read(bytes, form)?,
            member_epoch: Field::read(bytes, form)?,
            instance_id: Field::read(bytes, form)?,
            rack_id: Field::read(bytes, form)?,
            client_id: Field::read(bytes, form)?,
            client_host: Field::read(bytes, form)?,
            topology_epoch: Field::read(bytes, form)?,
            process_id: Field::read(bytes, form)?,
            user_endpoint: Field::read(bytes, form)?,
            client_tags: Field::read(bytes, form)?,
            task_offsets: Field::read(bytes, form)?,
            task_end_offsets: Field::read(bytes, form)?,
            assignment: Field::read(bytes, form)?,
            target_assignment: Field::read(bytes, form)?,
            is_classic: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupDescribeResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Subtopology {
    /// `SubtopologyId`, versions 0–1.
    pub subtopology_id: StrBytes,
    /// `SourceTopics`, versions 0–1.
    pub source_topics: Vec<TopicName>,
    /// `RepartitionSinkTopics`, versions 0–1.
    pub repartition_sink_topics: Vec<TopicName>,
    /// `StateChangelogTopics`, versions 0–1.
    pub state_changelog_topics: Vec<TopicInfo>,
    /// `RepartitionSourceTopics`, versions 0–1.
    pub repartition_source_topics: Vec<TopicInfo>,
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

    /// Sets `repartition_sink_topics`.
    #[must_use]
    pub fn with_repartition_sink_topics(mut self, value: Vec<TopicName>) -> Self {
        self.repartition_sink_topics = value;
        self
    }

    /// Sets `state_changelog_topics`.
    #[must_use]
    pub fn with_state_changelog_topics(mut self, value: Vec<TopicInfo>) -> Self {
        self.state_changelog_topics = value;
        self
    }

    /// Sets `repartition_source_topics`.
    #[must_use]
    pub fn with_repartition_source_topics(mut self, value: Vec<TopicInfo>) -> Self {
        self.repartition_source_topics = value;
        self
    }
}

impl Field for Subtopology {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.subtopology_id.write(out, form)?;
        self.source_topics.write(out, form)?;
        self.repartition_sink_topics.write(out, form)?;
        self.state_changelog_topics.write(out, form)?;
        self.repartition_source_topics.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            subtopology_id: Field::read(bytes, form)?,
            source_topics: Field::read(bytes, form)?,
            repartition_sink_topics: Field::read(bytes, form)?,
            state_changelog_topics: Field::read(bytes, form)?,
            repartition_source_topics: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupDescribeResponse`.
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

/// A part of `StreamsGroupDescribeResponse`.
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

/// A part of `StreamsGroupDescribeResponse`.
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

/// A part of `StreamsGroupDescribeResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Topology {
    /// `Epoch`, versions 0–1.
    pub epoch: i32,
    /// `Subtopologies`, versions 0–1; by default `null`.
    pub subtopologies: Option<Vec<Subtopology>>,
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
    pub fn with_subtopologies(mut self, value: Option<Vec<Subtopology>>) -> Self {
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

/// A part of `StreamsGroupDescribeResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopologyDescription {
    /// `Subtopologies`, versions 1.
    pub subtopologies: Vec<TopologyDescriptionSubtopology>,
    /// `GlobalStores`, versions 1.
    pub global_stores: Vec<TopologyDescriptionGlobalStore>,
}

impl TopologyDescription {
    /// Sets `subtopologies`.
    #[must_use]
    pub fn with_subtopologies(mut self, value: Vec<TopologyDescriptionSubtopology>) -> Self {
        self.subtopologies = value;
        self
    }

    /// Sets `global_stores`.
    #[must_use]
    pub fn with_global_stores(mut self, value: Vec<TopologyDescriptionGlobalStore>) -> Self {
        self.global_stores = value;
        self
    }
}

impl Field for TopologyDescription {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 1 {
            self.subtopologies.write(out, form)?;
        }
        if form.version < 1 && !self.subtopologies.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescription.subtopologies",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.global_stores.write(out, form)?;
        }
        if form.version < 1 && !self.global_stores.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescription.global_stores",
                version: form.version,
            });
        }
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            subtopologies: if form.version >= 1 { Field::read(bytes, form)? } else { Vec::new() },
            global_stores: if form.version >= 1 { Field::read(bytes, form)? } else { Vec::new() },
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Field for Option<TopologyDescription> {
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
        Ok(if i8::read(bytes, form)? < 0 { None } else { Some(TopologyDescription::read(bytes, form)?) })
    }
}

/// A part of `StreamsGroupDescribeResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopologyDescriptionGlobalStore {
    /// `Source`, versions 1.
    pub source: TopologyDescriptionNode,
    /// `Processor`, versions 1.
    pub processor: TopologyDescriptionNode,
}

impl TopologyDescriptionGlobalStore {
    /// Sets `source`.
    #[must_use]
    pub fn with_source(mut self, value: TopologyDescriptionNode) -> Self {
        self.source = value;
        self
    }

    /// Sets `processor`.
    #[must_use]
    pub fn with_processor(mut self, value: TopologyDescriptionNode) -> Self {
        self.processor = value;
        self
    }
}

impl Field for TopologyDescriptionGlobalStore {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 1 {
            self.source.write(out, form)?;
        }
        if form.version < 1 && self.source != TopologyDescriptionNode::default() {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescriptionGlobalStore.source",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.processor.write(out, form)?;
        }
        if form.version < 1 && self.processor != TopologyDescriptionNode::default() {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescriptionGlobalStore.processor",
                version: form.version,
            });
        }
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            source: if form.version >= 1 { Field::read(bytes, form)? } else { Default::default() },
            processor: if form.version >= 1 { Field::read(bytes, form)? } else { Default::default() },
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupDescribeResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopologyDescriptionNode {
    /// `Name`, versions 1.
    pub name: StrBytes,
    /// `NodeType`, versions 1.
    pub node_type: i8,
    /// `SourceTopics`, versions 1.
    pub source_topics: Vec<TopicName>,
    /// `SinkTopic`, versions 1; by default `null`.
    pub sink_topic: Option<TopicName>,
    /// `Stores`, versions 1.
    pub stores: Vec<StrBytes>,
    /// `Successors`, versions 1.
    pub successors: Vec<StrBytes>,
}

impl TopologyDescriptionNode {
    /// Sets `name`.
    #[must_use]
    pub fn with_name(mut self, value: StrBytes) -> Self {
        self.name = value;
        self
    }

    /// Sets `node_type`.
    #[must_use]
    pub fn with_node_type(mut self, value: i8) -> Self {
        self.node_type = value;
        self
    }

    /// Sets `source_topics`.
    #[must_use]
    pub fn with_source_topics(mut self, value: Vec<TopicName>) -> Self {
        self.source_topics = value;
        self
    }

    /// Sets `sink_topic`.
    #[must_use]
    pub fn with_sink_topic(mut self, value: Option<TopicName>) -> Self {
        self.sink_topic = value;
        self
    }

    /// Sets `stores`.
    #[must_use]
    pub fn with_stores(mut self, value: Vec<StrBytes>) -> Self {
        self.stores = value;
        self
    }

    /// Sets `successors`.
    #[must_use]
    pub fn with_successors(mut self, value: Vec<StrBytes>) -> Self {
        self.successors = value;
        self
    }
}

impl Field for TopologyDescriptionNode {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 1 {
            self.name.write(out, form)?;
        }
        if form.version < 1 && !self.name.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescriptionNode.name",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.node_type.write(out, form)?;
        }
        if form.version < 1 && self.node_type != 0 {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescriptionNode.node_type",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.source_topics.write(out, form)?;
        }
        if form.version < 1 && !self.source_topics.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescriptionNode.source_topics",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.sink_topic.write(out, form)?;
        }
        if form.version < 1 && self.sink_topic.is_some() {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescriptionNode.sink_topic",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.stores.write(out, form)?;
        }
        if form.version < 1 && !self.stores.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescriptionNode.stores",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.successors.write(out, form)?;
        }
        if form.version < 1 && !self.successors.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescriptionNode.successors",
                version: form.version,
            });
        }
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            name: if form.version >= 1 { Field::read(bytes, form)? } else { StrBytes::default() },
            node_type: if form.version >= 1 { Field::read(bytes, form)? } else { 0 },
            source_topics: if form.version >= 1 { Field::read(bytes, form)? } else { Vec::new() },
            sink_topic: if form.version >= 1 { Field::read(bytes, form)? } else { None },
            stores: if form.version >= 1 { Field::read(bytes, form)? } else { Vec::new() },
            successors: if form.version >= 1 { Field::read(bytes, form)? } else { Vec::new() },
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupDescribeResponse`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopologyDescriptionSubtopology {
    /// `SubtopologyId`, versions 1.
    pub subtopology_id: StrBytes,
    /// `Nodes`, versions 1.
    pub nodes: Vec<TopologyDescriptionNode>,
}

impl TopologyDescriptionSubtopology {
    /// Sets `subtopology_id`.
    #[must_use]
    pub fn with_subtopology_id(mut self, value: StrBytes) -> Self {
        self.subtopology_id = value;
        self
    }

    /// Sets `nodes`.
    #[must_use]
    pub fn with_nodes(mut self, value: Vec<TopologyDescriptionNode>) -> Self {
        self.nodes = value;
        self
    }
}

impl Field for TopologyDescriptionSubtopology {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        if form.version >= 1 {
            self.subtopology_id.write(out, form)?;
        }
        if form.version < 1 && !self.subtopology_id.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescriptionSubtopology.subtopology_id",
                version: form.version,
            });
        }
        if form.version >= 1 {
            self.nodes.write(out, form)?;
        }
        if form.version < 1 && !self.nodes.is_empty() {
            return Err(SchemaError::NotInVersion {
                field: "TopologyDescriptionSubtopology.nodes",
                version: form.version,
            });
        }
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            subtopology_id: if form.version >= 1 { Field::read(bytes, form)? } else { StrBytes::default() },
            nodes: if form.version >= 1 { Field::read(bytes, form)? } else { Vec::new() },
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Schema for StreamsGroupDescribeResponse {
    const NAME: &'static str = "StreamsGroupDescribeResponse";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=1;
    const FIRST_FLEXIBLE: i16 = 0;
}

response!(StreamsGroupDescribeResponse);
