//! `StreamsGroupTopologyDescriptionUpdateRequest`, versions 0.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};
use kafka_protocol::messages::{GroupId, TopicName};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags, request};

/// `StreamsGroupTopologyDescriptionUpdateRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StreamsGroupTopologyDescriptionUpdateRequest {
    /// `GroupId`, versions 0.
    pub group_id: GroupId,
    /// `MemberId`, versions 0.
    pub member_id: StrBytes,
    /// `TopologyEpoch`, versions 0.
    pub topology_epoch: i32,
    /// `TopologyDescription`, versions 0.
    pub topology_description: TopologyDescription,
}

impl StreamsGroupTopologyDescriptionUpdateRequest {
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

    /// Sets `topology_epoch`.
    #[must_use]
    pub fn with_topology_epoch(mut self, value: i32) -> Self {
        self.topology_epoch = value;
        self
    }

    /// Sets `topology_description`.
    #[must_use]
    pub fn with_topology_description(mut self, value: TopologyDescription) -> Self {
        self.topology_description = value;
        self
    }
}

impl Field for StreamsGroupTopologyDescriptionUpdateRequest {
    fn write<B: BufMut>(&self, out: &mut B, form: Form) -> Result<(), SchemaError> {
        self.group_id.write(out, form)?;
        self.member_id.write(out, form)?;
        self.topology_epoch.write(out, form)?;
        self.topology_description.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            group_id: Field::read(bytes, form)?,
            member_id: Field::read(bytes, form)?,
            topology_epoch: Field::read(bytes, form)?,
            topology_description: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupTopologyDescriptionUpdateRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopologyDescription {
    /// `Subtopologies`, versions 0.
    pub subtopologies: Vec<TopologyDescriptionSubtopology>,
    /// `GlobalStores`, versions 0.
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
        self.subtopologies.write(out, form)?;
        self.global_stores.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value =
            Self { subtopologies: Field::read(bytes, form)?, global_stores: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupTopologyDescriptionUpdateRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopologyDescriptionGlobalStore {
    /// `Source`, versions 0.
    pub source: TopologyDescriptionNode,
    /// `Processor`, versions 0.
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
        self.source.write(out, form)?;
        self.processor.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { source: Field::read(bytes, form)?, processor: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupTopologyDescriptionUpdateRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopologyDescriptionNode {
    /// `Name`, versions 0.
    pub name: StrBytes,
    /// `NodeType`, versions 0.
    pub node_type: i8,
    /// `SourceTopics`, versions 0.
    pub source_topics: Vec<TopicName>,
    /// `SinkTopic`, versions 0; by default `null`.
    pub sink_topic: Option<TopicName>,
    /// `Stores`, versions 0.
    pub stores: Vec<StrBytes>,
    /// `Successors`, versions 0.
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
        self.name.write(out, form)?;
        self.node_type.write(out, form)?;
        self.source_topics.write(out, form)?;
        self.sink_topic.write(out, form)?;
        self.stores.write(out, form)?;
        self.successors.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self {
            name: Field::read(bytes, form)?,
            node_type: Field::read(bytes, form)?,
            source_topics: Field::read(bytes, form)?,
            sink_topic: Field::read(bytes, form)?,
            stores: Field::read(bytes, form)?,
            successors: Field::read(bytes, form)?,
        };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

/// A part of `StreamsGroupTopologyDescriptionUpdateRequest`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopologyDescriptionSubtopology {
    /// `SubtopologyId`, versions 0.
    pub subtopology_id: StrBytes,
    /// `Nodes`, versions 0.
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
        self.subtopology_id.write(out, form)?;
        self.nodes.write(out, form)?;
        let tags = TagWriter::default();
        tags.finish(out);
        Ok(())
    }

    fn read(bytes: &mut Bytes, form: Form) -> Result<Self, SchemaError> {
        let value = Self { subtopology_id: Field::read(bytes, form)?, nodes: Field::read(bytes, form)? };
        read_tags(bytes, |_, _| Ok(false))?;
        Ok(value)
    }
}

impl Schema for StreamsGroupTopologyDescriptionUpdateRequest {
    const NAME: &'static str = "StreamsGroupTopologyDescriptionUpdateRequest";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=0;
    const FIRST_FLEXIBLE: i16 = 0;
}

request!(StreamsGroupTopologyDescriptionUpdateRequest = 93 => super::StreamsGroupTopologyDescriptionUpdateResponse);
