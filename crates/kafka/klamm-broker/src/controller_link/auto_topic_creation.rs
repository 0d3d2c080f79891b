//! Automatic topic creation, for clients and for the broker's coordinators
//! (`DefaultAutoTopicCreationManager`).

use std::time::Duration;

use klamm_common::config::{Key, broker, group, share, transaction};
use klamm_common::{Blocker, ClientIdentity, Ctx, Rejection, SendError, Timestamp, TraceKind};
use klamm_metadata::{MetadataDelta, MetadataImage};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use klamm_wire::messages::{CreateTopicsRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Response, StrBytes};

use super::controller_channel::{Call, ControllerChannel};
use crate::config::BrokerConfig;
use klamm_coordinator::host::{GROUP_METADATA_TOPIC, SHARE_GROUP_STATE_TOPIC, TRANSACTION_STATE_TOPIC};

const CREATE_TOPICS_VERSION: i16 = 7;
/// The number of topics whose last failure is kept. Clients choose the names.
const FAILURES_KEPT: usize = 1024;

/// The topics whose automatic creation is in progress or recently failed.
#[derive(Debug, Clone, Default)]
pub(crate) struct AutoTopicCreationManager {
    in_flight: SortedSet<StrBytes>,
    /// In-flight Kafka Streams topics, each with the duration for which an error would be cached.
    streams_error_ttls: SortedMap<StrBytes, Duration>,
    /// Cached creation errors, each with its expiry time.
    errors: SortedMap<StrBytes, (String, Timestamp)>,
    /// The controller's error for each topic whose last creation has failed, for the reasons that
    /// clients are given.
    failures: SortedMap<StrBytes, String>,
}

impl AutoTopicCreationManager {
    /// Sends a CreateTopics request for the topics that are not already being created, on behalf of
    /// `requester` if given.
    pub(super) fn create(
        &mut self,
        config: &BrokerConfig,
        image: &MetadataImage,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
        requester: Option<Box<ClientIdentity>>,
        topics: &[StrBytes],
    ) {
        let mut to_create = Vec::new();
        for topic in topics {
            if self.in_flight.insert(topic.clone()) {
                to_create.push(topic.clone());
            }
        }
        if to_create.is_empty() {
            return;
        }
        let creatable = to_create.iter().map(|topic| creatable(config, image, topic)).collect();
        send(config, channel, ctx, requester, creatable);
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
        error_ttl: Duration,
    ) -> SortedMap<StrBytes, String> {
        let now = ctx.now;
        self.errors.retain(|_, (_, until)| now < *until);
        let names: Vec<StrBytes> = topics.iter().map(|topic| topic.name.0.clone()).collect();
        let mut to_create = topics;
        to_create.retain(|topic| {
            !self.errors.contains_key(&topic.name.0) && self.in_flight.insert(topic.name.0.clone())
        });
        if !to_create.is_empty() {
            self.streams_error_ttls.extend(to_create.iter().map(|topic| (topic.name.0.clone(), error_ttl)));
            send(config, channel, ctx, None, to_create);
        }
        let errors = names.into_iter().filter_map(|name| {
            let (reason, _) = self.errors.get(&name)?;
            Some((name, reason.clone()))
        });
        errors.collect()
    }

    /// Handles the controller's response. A failed topic is retried only when it is requested
    /// again.
    pub(super) fn on_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        topics: &[StrBytes],
        result: &Result<Response, SendError>,
    ) {
        let mut ttls = SortedMap::new();
        for topic in topics {
            self.in_flight.remove(topic);
            self.failures.remove(topic);
            ttls.extend(self.streams_error_ttls.remove_entry(topic));
        }
        let response = match result {
            Ok(Response::Other(kind)) => match &**kind {
                ResponseKind::CreateTopics(response) => Some(response),
                _ => None,
            },
            _ => None,
        };
        let Some(response) = response else {
            let reason = result
                .as_ref()
                .err()
                .map_or_else(|| "no response from the controller".to_owned(), ToString::to_string);
            let errors = ttls.into_iter().map(|(topic, ttl)| (topic, (reason.clone(), ctx.now + ttl)));
            return self.errors.extend(errors);
        };
        for topic in response.topics.iter().filter(|topic| topic.error_code != 0) {
            let error = ErrorCode::from_code(topic.error_code).map_or("unknown error", ErrorCode::name);
            let message = topic.error_message.as_deref().unwrap_or_default().to_owned();
            if self.failures.len() >= FAILURES_KEPT {
                self.failures.pop_first();
            }
            let failure = match message.trim_end_matches('.') {
                "" => error.to_owned(),
                message => format!("{error}: {message}"),
            };
            self.failures.insert(topic.name.0.clone(), failure);
            if ctx.tracing() {
                ctx.trace(TraceKind::TopicNotCreated { topic: topic.name.0.clone(), error, message });
            }
            if let Some(ttl) = ttls.get(&topic.name.0) {
                let default_message = ErrorCode::from_code(topic.error_code).and_then(ErrorCode::message);
                let error_message = topic.error_message.as_deref().filter(|message| !message.is_empty());
                let reason = error_message.or(default_message).unwrap_or_default().to_owned();
                self.errors.insert(topic.name.0.clone(), (reason, ctx.now + *ttl));
            }
        }
    }

    /// Returns the rejection for a topic that does not exist, and that the broker tries to create.
    #[cold]
    pub(crate) fn not_created_yet(&self, topic: &StrBytes, code: ErrorCode) -> Rejection {
        match self.failures.get(topic) {
            Some(failure) => Rejection::new(
                code,
                format!("the last automatic creation of topic {topic} failed with {failure}"),
            ),
            None => Rejection::new(
                code,
                format!("topic {topic} does not exist yet, and is being created automatically"),
            )
            .blocked_by(Blocker::Controller(ApiKey::CreateTopics)),
        }
    }

    /// Stops tracking the topics that `delta` creates.
    pub(crate) fn forget_created(&mut self, delta: &MetadataDelta) {
        for topic in delta.topics.values().filter(|topic| topic.created) {
            self.in_flight.remove(&topic.name);
            self.failures.remove(&topic.name);
        }
    }
}

/// Sends a CreateTopics request to the controller.
fn send(
    config: &BrokerConfig,
    channel: &mut ControllerChannel,
    ctx: &mut Ctx<'_>,
    requester: Option<Box<ClientIdentity>>,
    topics: Vec<CreatableTopic>,
) {
    let names = topics.iter().map(|topic| topic.name.0.clone()).collect();
    let timeout = config.hot.request_timeout_ms;
    let request = CreateTopicsRequest::default()
        .with_topics(topics)
        .with_timeout_ms(i32::try_from(timeout).unwrap_or(i32::MAX));
    let id = channel.send(ctx, requester, CREATE_TOPICS_VERSION, request.into(), timeout);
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
            .with_replication_factor(internal_replication_factor(config, image, internal.replication_factor))
            .with_configs(internal.configs.into_iter().map(set).collect());
    }
    // Use the values that were set explicitly on this broker, otherwise the controller's defaults.
    let set = config.layers().static_properties();
    let partitions =
        if set.contains_key(broker::NUM_PARTITIONS.name()) { config.hot.num_partitions } else { -1 };
    let replication_factor = if set.contains_key(broker::DEFAULT_REPLICATION_FACTOR.name()) {
        i16::try_from(config.hot.default_replication_factor).unwrap_or(-1)
    } else {
        -1
    };
    creatable.with_num_partitions(partitions).with_replication_factor(replication_factor)
}

/// Returns the key that sets an internal topic's replication factor, and the factor that is used.
pub(crate) fn replication_factor_of(
    config: &BrokerConfig,
    image: &MetadataImage,
    topic: &str,
) -> Option<(&'static str, i16)> {
    let key = internal(config, image, topic)?.replication_factor;
    Some((key.name(), internal_replication_factor(config, image, key)))
}

/// The creation settings of an internal topic.
struct InternalTopicSettings {
    partitions: Key<i32>,
    replication_factor: Key<i16>,
    configs: Vec<(&'static str, String)>,
}

/// Returns the creation settings of an internal topic, or `None` for any other topic.
fn internal(config: &BrokerConfig, image: &MetadataImage, topic: &str) -> Option<InternalTopicSettings> {
    Some(match topic {
        GROUP_METADATA_TOPIC => InternalTopicSettings {
            partitions: group::OFFSETS_TOPIC_NUM_PARTITIONS,
            replication_factor: group::OFFSETS_TOPIC_REPLICATION_FACTOR,
            configs: vec![
                ("cleanup.policy", "compact".to_owned()),
                ("compression.type", "producer".to_owned()),
                ("segment.bytes", config.get(group::OFFSETS_TOPIC_SEGMENT_BYTES).to_string()),
            ],
        },
        TRANSACTION_STATE_TOPIC => InternalTopicSettings {
            partitions: transaction::TRANSACTION_STATE_LOG_NUM_PARTITIONS,
            replication_factor: transaction::TRANSACTION_STATE_LOG_REPLICATION_FACTOR,
            configs: vec![
                ("unclean.leader.election.enable", "false".to_owned()),
                ("compression.type", "uncompressed".to_owned()),
                ("cleanup.policy", "compact".to_owned()),
                ("min.insync.replicas", transaction_state_min_isr(config, image).to_string()),
                ("segment.bytes", config.get(transaction::TRANSACTION_STATE_LOG_SEGMENT_BYTES).to_string()),
            ],
        },
        SHARE_GROUP_STATE_TOPIC => InternalTopicSettings {
            partitions: share::SHARE_COORDINATOR_STATE_TOPIC_NUM_PARTITIONS,
            replication_factor: share::SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR,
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
