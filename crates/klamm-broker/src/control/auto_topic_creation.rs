//! Automatic topic creation, for clients and for the broker's coordinators
//! (`DefaultAutoTopicCreationManager`).

use std::time::Duration;

use klamm_metadata::{MetadataDelta, MetadataImage};
use klamm_node::config::{Key, broker, group, share, transaction};
use klamm_node::{Asker, Ctx, SendError, Timestamp, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use klamm_wire::messages::{CreateTopicsRequest, ResponseKind, TopicName};
use klamm_wire::{ErrorCode, Response, StrBytes};

use super::controller_channel::{Call, ControllerChannel};
use crate::config::BrokerConfig;
use klamm_coordinator::host::{GROUP_METADATA_TOPIC, SHARE_GROUP_STATE_TOPIC, TRANSACTION_STATE_TOPIC};

const CREATE_TOPICS_VERSION: i16 = 7;

/// The topics whose automatic creation is in progress or recently failed.
#[derive(Debug, Clone, Default)]
pub(crate) struct AutoTopicCreation {
    in_flight: SortedSet<StrBytes>,
    /// In-flight Kafka Streams topics, each with the duration for which an error would be cached.
    of_streams: SortedMap<StrBytes, Duration>,
    /// Cached creation errors, each with its expiry time.
    refused: SortedMap<StrBytes, (String, Timestamp)>,
}

impl AutoTopicCreation {
    /// Sends a CreateTopics request for the topics that are not already being created, on behalf of
    /// `requester` if given.
    pub(super) fn create(
        &mut self,
        config: &BrokerConfig,
        image: &MetadataImage,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
        asker: Option<Box<Asker>>,
        topics: &[StrBytes],
    ) {
        let mut wanted = Vec::new();
        for topic in topics {
            if self.in_flight.insert(topic.clone()) {
                wanted.push(topic.clone());
            }
        }
        if wanted.is_empty() {
            return;
        }
        let creatable = wanted.iter().map(|topic| creatable(config, image, topic)).collect();
        send(config, channel, ctx, asker, creatable);
    }

    /// Like [`Self::create`], for the internal topics of a Kafka Streams application. Returns the
    /// topics whose creation failed recently, with the error messages. They are not retried until
    /// `error_ttl` has elapsed.
    pub(super) fn create_for_streams(
        &mut self,
        config: &BrokerConfig,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
        topics: Vec<CreatableTopic>,
        errors_last: Duration,
    ) -> SortedMap<StrBytes, String> {
        let now = ctx.now;
        self.refused.retain(|_, (_, until)| now < *until);
        let names: Vec<StrBytes> = topics.iter().map(|topic| topic.name.0.clone()).collect();
        let mut wanted = topics;
        wanted.retain(|topic| {
            !self.refused.contains_key(&topic.name.0) && self.in_flight.insert(topic.name.0.clone())
        });
        if !wanted.is_empty() {
            self.of_streams.extend(wanted.iter().map(|topic| (topic.name.0.clone(), errors_last)));
            send(config, channel, ctx, None, wanted);
        }
        let refused = names.into_iter().filter_map(|name| {
            let (why, _) = self.refused.get(&name)?;
            Some((name, why.clone()))
        });
        refused.collect()
    }

    /// Handles the controller's response. A failed topic is retried only when it is requested
    /// again.
    pub(super) fn on_answer(
        &mut self,
        ctx: &mut Ctx<'_>,
        topics: &[StrBytes],
        result: &Result<Response, SendError>,
    ) {
        let mut kept = SortedMap::new();
        for topic in topics {
            self.in_flight.remove(topic);
            kept.extend(self.of_streams.remove_entry(topic));
        }
        let answer = match result {
            Ok(Response::Other(kind)) => match &**kind {
                ResponseKind::CreateTopics(answer) => Some(answer),
                _ => None,
            },
            _ => None,
        };
        let Some(answer) = answer else {
            let why = result
                .as_ref()
                .err()
                .map_or_else(|| "no response from the controller".to_owned(), ToString::to_string);
            let refused = kept.into_iter().map(|(topic, lasts)| (topic, (why.clone(), ctx.now + lasts)));
            return self.refused.extend(refused);
        };
        for topic in answer.topics.iter().filter(|topic| topic.error_code != 0) {
            if ctx.tracing() {
                let error = ErrorCode::from_code(topic.error_code).map_or("unknown error", ErrorCode::name);
                let message = topic.error_message.as_deref().unwrap_or_default().to_owned();
                ctx.trace(TraceKind::TopicNotCreated { topic: topic.name.0.clone(), error, message });
            }
            if let Some(lasts) = kept.get(&topic.name.0) {
                let meaning = ErrorCode::from_code(topic.error_code).and_then(ErrorCode::message);
                let told = topic.error_message.as_deref().filter(|message| !message.is_empty());
                let why = told.or(meaning).unwrap_or_default().to_owned();
                self.refused.insert(topic.name.0.clone(), (why, ctx.now + *lasts));
            }
        }
    }

    /// Stops tracking the topics that `delta` creates.
    pub(crate) fn forget_created(&mut self, delta: &MetadataDelta) {
        for topic in delta.topics.values().filter(|topic| topic.created) {
            self.in_flight.remove(&topic.name);
        }
    }
}

/// Sends a CreateTopics request to the controller.
fn send(
    config: &BrokerConfig,
    channel: &mut ControllerChannel,
    ctx: &mut Ctx<'_>,
    asker: Option<Box<Asker>>,
    topics: Vec<CreatableTopic>,
) {
    let names = topics.iter().map(|topic| topic.name.0.clone()).collect();
    let timeout = config.hot.request_timeout_ms;
    let request = CreateTopicsRequest::default()
        .with_topics(topics)
        .with_timeout_ms(i32::try_from(timeout).unwrap_or(i32::MAX));
    let id = channel.send(ctx, asker, CREATE_TOPICS_VERSION, request.into(), timeout);
    channel.calls.insert(id, Call::CreateTopics(names));
}

/// Builds the creation request for a topic, with the settings that Kafka uses.
fn creatable(config: &BrokerConfig, image: &MetadataImage, topic: &StrBytes) -> CreatableTopic {
    let creatable = CreatableTopic::default().with_name(TopicName(topic.clone()));
    if let Some(internal) = internal(config, image, topic) {
        let set = |(name, value): (&'static str, String)| {
            CreatableTopicConfig::default()
                .with_name(StrBytes::from_static_str(name))
                .with_value(Some(StrBytes::from_string(value)))
        };
        return creatable
            .with_num_partitions(config.get(internal.partitions))
            .with_replication_factor(internal_replication_factor(config, image, internal.replication))
            .with_configs(internal.configs.into_iter().map(set).collect());
    }
    // Use the values that were set explicitly on this broker, otherwise the controller's defaults.
    let set = config.layers().static_properties();
    let partitions =
        if set.contains_key(broker::NUM_PARTITIONS.name()) { config.hot.num_partitions } else { -1 };
    let replication = if set.contains_key(broker::DEFAULT_REPLICATION_FACTOR.name()) {
        i16::try_from(config.hot.default_replication_factor).unwrap_or(-1)
    } else {
        -1
    };
    creatable.with_num_partitions(partitions).with_replication_factor(replication)
}

/// The creation settings of an internal topic.
struct Internal {
    partitions: Key<i32>,
    replication: Key<i16>,
    configs: Vec<(&'static str, String)>,
}

/// Returns the creation settings of an internal topic, or `None` for any other topic.
fn internal(config: &BrokerConfig, image: &MetadataImage, topic: &str) -> Option<Internal> {
    Some(match topic {
        GROUP_METADATA_TOPIC => Internal {
            partitions: group::OFFSETS_TOPIC_NUM_PARTITIONS,
            replication: group::OFFSETS_TOPIC_REPLICATION_FACTOR,
            configs: vec![
                ("cleanup.policy", "compact".to_owned()),
                ("compression.type", "producer".to_owned()),
                ("segment.bytes", config.get(group::OFFSETS_TOPIC_SEGMENT_BYTES).to_string()),
            ],
        },
        TRANSACTION_STATE_TOPIC => Internal {
            partitions: transaction::TRANSACTION_STATE_LOG_NUM_PARTITIONS,
            replication: transaction::TRANSACTION_STATE_LOG_REPLICATION_FACTOR,
            configs: vec![
                ("unclean.leader.election.enable", "false".to_owned()),
                ("compression.type", "uncompressed".to_owned()),
                ("cleanup.policy", "compact".to_owned()),
                ("min.insync.replicas", transaction_state_min_isr(config, image).to_string()),
                ("segment.bytes", config.get(transaction::TRANSACTION_STATE_LOG_SEGMENT_BYTES).to_string()),
            ],
        },
        SHARE_GROUP_STATE_TOPIC => Internal {
            partitions: share::SHARE_COORDINATOR_STATE_TOPIC_NUM_PARTITIONS,
            replication: share::SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR,
            configs: vec![
                ("cleanup.policy", "delete".to_owned()),
                ("compression.type", "producer".to_owned()),
                ("min.insync.replicas", config.get(share::SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR).to_string()),
                ("retention.ms", "-1".to_owned()),
                ("segment.bytes", config.get(share::SHARE_COORDINATOR_STATE_TOPIC_SEGMENT_BYTES).to_string()),
            ],
        },
        _ => return None,
    })
}

/// Returns the replication factor of an internal topic. The default assumes three brokers, so
/// unless it is set explicitly it is capped at the number of brokers, running or not. Kafka instead
/// fails to create the topic.
fn internal_replication_factor(config: &BrokerConfig, image: &MetadataImage, key: Key<i16>) -> i16 {
    let factor = config.get(key);
    if config.layers().static_properties().contains_key(key.name()) {
        return factor;
    }
    factor.min(i16::try_from(image.cluster.brokers().len()).unwrap_or(i16::MAX)).max(1)
}

/// Returns `transaction.state.log.min.isr`. Unless set explicitly, it is capped at the number of
/// brokers, since a smaller cluster could never reach it.
fn transaction_state_min_isr(config: &BrokerConfig, image: &MetadataImage) -> i32 {
    let key = transaction::TRANSACTION_STATE_LOG_MIN_ISR;
    let min_isr = config.get(key);
    if config.layers().static_properties().contains_key(key.name()) {
        return min_isr;
    }
    min_isr.min(i32::try_from(image.cluster.brokers().len()).unwrap_or(i32::MAX)).max(1)
}
