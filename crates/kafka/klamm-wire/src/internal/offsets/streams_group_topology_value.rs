//! `StreamsGroupTopologyValue`, versions 0.

// Written by `cargo xtask codegen`; changes belong there.

use bytes::{BufMut, Bytes};

use crate::StrBytes;
use crate::internal::codec::{Field, Form, Schema, SchemaError, TagWriter, read_tags};

/// `StreamsGroupTopologyValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct StreamsGroupTopologyValue {
    /// `Epoch`, versions 0.
    pub epoch: i32,
    /// `Subtopologies`, versions 0.
    pub subtopologies: Vec<Subtopology>,
}

impl Field for StreamsGroupTopologyValue {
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

/// A part of `StreamsGroupTopologyValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CopartitionGroup {
    /// `SourceTopics`, versions 0.
    pub source_topics: Vec<i16>,
    /// `SourceTopicRegex`, versions 0.
    pub source_topic_regex: Vec<i16>,
    /// `RepartitionSourceTopics`, versions 0.
    pub repartition_source_topics: Vec<i16>,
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

/// A part of `StreamsGroupTopologyValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Subtopology {
    /// `SubtopologyId`, versions 0.
    pub subtopology_id: StrBytes,
    /// `SourceTopics`, versions 0.
    pub source_topics: Vec<StrBytes>,
    /// `SourceTopicRegex`, versions 0.
    pub source_topic_regex: Vec<StrBytes>,
    /// `StateChangelogTopics`, versions 0.
    pub state_changelog_topics: Vec<TopicInfo>,
    /// `RepartitionSinkTopics`, versions 0.
    pub repartition_sink_topics: Vec<StrBytes>,
    /// `RepartitionSourceTopics`, versions 0.
    pub repartition_source_topics: Vec<TopicInfo>,
    /// `CopartitionGroups`, versions 0.
    pub copartition_groups: Vec<CopartitionGroup>,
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

/// A part of `StreamsGroupTopologyValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopicConfig {
    /// `key`, versions 0.
    pub key: StrBytes,
    /// `value`, versions 0.
    pub value: StrBytes,
}

impl Field for TopicConfig {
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

/// A part of `StreamsGroupTopologyValue`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TopicInfo {
    /// `Name`, versions 0.
    pub name: StrBytes,
    /// `Partitions`, versions 0.
    pub partitions: i32,
    /// `ReplicationFactor`, versions 0.
    pub replication_factor: i16,
    /// `TopicConfigs`, versions 0.
    pub topic_configs: Vec<TopicConfig>,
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

impl Schema for StreamsGroupTopologyValue {
    const NAME: &'static str = "StreamsGroupTopologyValue";
    const VERSIONS: std::ops::RangeInclusive<i16> = 0..=0;
    const FIRST_FLEXIBLE: i16 = 0;
}
