//! Metadata (key 3), versions 0–13. Corresponds to `KafkaApis.handleTopicMetadataRequest` and
//! `KRaftMetadataCache`.
//!
//! * v1 all topics by null · v4 auto-creation by request · v5 offline replicas · v7 leader epochs ·
//!   v8 authorized operations
//! * v9 flexible · v10 topic ids in the response · v12 topic ids in the request (KIP-516) · v13
//!   top-level error
//!
//! Differences from Kafka: topics come in order of name (Kafka's order is that of a hash set).

use klamm_common::{Ctx, LegacyBehavior, NodeId, RequestContext};
use klamm_metadata::{
    AclOperation, Authorizer, MetadataImage, PartitionRegistration, ResourceType, TopicImage, topic_name,
};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use klamm_wire::messages::{BrokerId, MetadataRequest, MetadataResponse, ResponseKind, TopicName};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use crate::auth_helper::{allows_topic, can_describe_topic, cluster_operations};
use crate::components::BrokerComponents;
use crate::services::BrokerServices;
use klamm_coordinator::host::is_internal;

/// Responds with this broker's view of the cluster, and auto-creates requested topics that do not
/// exist.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: MetadataRequest,
) {
    let version = rc.api_version;
    let authorizer = broker.services.authorizer(&rc);
    let mut response =
        MetadataResponse::default().with_cluster_id(Some(broker.services.config.settings.cluster_id.clone()));
    response.brokers = brokers(&broker.services);
    response.controller_id = random_alive_broker(&broker.services, ctx);
    if (8..=10).contains(&version) && request.include_cluster_authorized_operations {
        response.cluster_authorized_operations = cluster_operations(&authorizer);
    }

    // Topics that the principal may not describe or create. They are listed last, without details.
    let mut unauthorized = Vec::new();
    // In version 0 an empty list means every topic.
    let requested = request.topics.filter(|topics| version > 0 || !topics.is_empty());
    match requested {
        None => {
            let topics = broker
                .services
                .image()
                .topics
                .iter()
                .filter(|topic| can_describe_topic(&authorizer, &topic.name));
            response.topics = topics.map(|topic| describe(broker.services.image(), topic, version)).collect();
        }
        Some(requested) => {
            if version < 12 && requested.iter().any(|topic| topic.name.is_none() || !topic.topic_id.is_nil())
            {
                return reject(ctx, &rc, &requested, ErrorCode::InvalidRequest);
            }
            if requested.iter().any(|topic| topic.name.is_none() && topic.topic_id.is_nil()) {
                // With neither a name nor an ID, Kafka fails with an unexpected exception.
                return reject(ctx, &rc, &requested, ErrorCode::UnknownServerError);
            }
            let ids: SortedSet<Uuid> =
                requested.iter().map(|topic| topic.topic_id).filter(|id| !id.is_nil()).collect();
            if ids.is_empty() {
                let mut names =
                    requested.into_iter().filter_map(|topic| topic.name).map(|name| name.0).collect();
                let may_create = request.allow_auto_topic_creation;
                unauthorized =
                    split_unauthorized(&broker.services, version, &authorizer, &mut names, may_create);
                by_name(&mut broker.services, ctx, &rc, &names, may_create, &mut response);
            } else {
                let image = broker.services.image();
                for id in ids {
                    match image.topics.by_id(id) {
                        Some(topic) if !can_describe_topic(&authorizer, &topic.name) => {
                            unauthorized.push(missing(None, id, ErrorCode::TopicAuthorizationFailed));
                        }
                        Some(topic) => response.topics.push(describe(image, topic, version)),
                        None => response.topics.push(missing(None, id, ErrorCode::UnknownTopicId)),
                    }
                }
            }
        }
    }
    if version >= 8 && request.include_topic_authorized_operations {
        for topic in &mut response.topics {
            if let Some(name) = &topic.name {
                topic.topic_authorized_operations =
                    authorizer.authorized_operations(ResourceType::Topic, name);
            }
        }
    }
    response.topics.extend(unauthorized);
    ctx.reply(rc.reply_to, ResponseKind::Metadata(response));
}

/// Removes from `names` the topics that the principal may not describe, and those that would be
/// auto-created but that it may not create. Returns their error results.
fn split_unauthorized(
    services: &BrokerServices,
    version: i16,
    authorizer: &Authorizer,
    names: &mut SortedSet<StrBytes>,
    may_create: bool,
) -> Vec<MetadataResponseTopic> {
    if !authorizer.is_enforced() {
        return Vec::new();
    }
    let creates = (may_create || version < 4) && services.config.hot.auto_create_topics;
    let creates_any = !creates || authorizer.allows_cluster(AclOperation::Create);
    let (mut cannot_create, mut cannot_describe) = (Vec::new(), Vec::new());
    names.retain(|name| {
        let error = ErrorCode::TopicAuthorizationFailed;
        if !can_describe_topic(authorizer, name) {
            // Do not even reveal whether the topic is internal.
            cannot_describe.push(missing(Some(name), Uuid::nil(), error).with_is_internal(false));
            return false;
        }
        let needs_no_create_acl = creates_any || services.image().topics.by_name(name).is_some();
        if !needs_no_create_acl && !allows_topic(authorizer, AclOperation::Create, name) {
            cannot_create.push(missing(Some(name), Uuid::nil(), error));
            return false;
        }
        true
    });
    cannot_create.append(&mut cannot_describe);
    cannot_create
}

fn by_name(
    services: &mut BrokerServices,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    names: &SortedSet<StrBytes>,
    may_create: bool,
    response: &mut MetadataResponse,
) {
    let version = rc.api_version;
    // Versions before 4 cannot opt out of auto-creation, and Kafka treats that as allowing it.
    let creates = (may_create || version < 4) && services.config.hot.auto_create_topics;
    let error = if creates && services.config.settings.legacy.on(LegacyBehavior::ZookeeperAutoCreate) {
        ErrorCode::LeaderNotAvailable
    } else {
        ErrorCode::UnknownTopicOrPartition
    };
    let mut to_create = Vec::new();
    let image = services.image();
    for name in names {
        match image.topics.by_name(name) {
            Some(topic) => response.topics.push(describe(image, topic, version)),
            None if topic_name::validate(name).is_err() => {
                response.topics.push(missing(Some(name), Uuid::nil(), ErrorCode::InvalidTopicException));
            }
            None => {
                to_create.push(name.clone());
                response.topics.push(missing(Some(name), Uuid::nil(), error));
            }
        }
    }
    if creates && !to_create.is_empty() {
        services.controller_link.create_topics(&services.config, ctx, rc.client_identity(), &to_create);
    }
}

fn missing(name: Option<&StrBytes>, id: Uuid, error: ErrorCode) -> MetadataResponseTopic {
    MetadataResponseTopic::default()
        .with_error_code(error.code())
        .with_name(name.cloned().map(TopicName))
        .with_topic_id(id)
        .with_is_internal(name.is_some_and(|name| is_internal(name)))
}

/// Responds with the same error for every requested topic (`MetadataRequest.getErrorResponse`).
fn reject(ctx: &mut Ctx<'_>, rc: &RequestContext, requested: &[MetadataRequestTopic], error: ErrorCode) {
    let topics = requested.iter().map(|topic| {
        let id = if rc.api_version >= 10 { topic.topic_id } else { Uuid::nil() };
        MetadataResponseTopic::default()
            // Older versions cannot encode a null name.
            .with_name(Some(topic.name.clone().unwrap_or_default()))
            .with_topic_id(id)
            .with_error_code(error.code())
    });
    let mut response = MetadataResponse::default()
        .with_cluster_id(None)
        .with_controller_id(BrokerId(-1))
        .with_topics(topics.collect());
    if rc.api_version >= 13 {
        response.error_code = error.code();
    }
    ctx.reply(rc.reply_to, ResponseKind::Metadata(response));
}

/// Returns the live brokers and their addresses.
fn brokers(services: &BrokerServices) -> Vec<MetadataResponseBroker> {
    let alive = services.image().cluster.brokers().filter_map(|broker| {
        let address = services.metadata().address(broker.id)?;
        Some(
            MetadataResponseBroker::default()
                .with_node_id(BrokerId(broker.id.0))
                .with_host(address.host)
                .with_port(address.port)
                .with_rack(address.rack),
        )
    });
    alive.collect()
}

/// Returns a random live broker to advertise as the controller. Any broker will do, because all of
/// them forward controller requests.
pub(crate) fn random_alive_broker(services: &BrokerServices, ctx: &mut Ctx<'_>) -> BrokerId {
    let alive: Vec<NodeId> = services.image().cluster.brokers().filter(|b| !b.fenced).map(|b| b.id).collect();
    if alive.is_empty() {
        return BrokerId(-1);
    }
    BrokerId(alive[ctx.rng.below(alive.len() as u64) as usize].0)
}

fn describe(image: &MetadataImage, topic: &TopicImage, version: i16) -> MetadataResponseTopic {
    let partitions =
        topic.iter().map(|(index, partition)| describe_partition(image, index, partition, version));
    MetadataResponseTopic::default()
        .with_name(Some(TopicName(topic.name.clone())))
        .with_topic_id(topic.id)
        .with_is_internal(is_internal(&topic.name))
        .with_partitions(partitions.collect())
}

fn describe_partition(
    image: &MetadataImage,
    index: i32,
    partition: &PartitionRegistration,
    version: i16,
) -> MetadataResponsePartition {
    // Version 0 omits offline replicas and reports an error instead.
    let visible = |ids: &[NodeId]| -> Vec<BrokerId> {
        let seen = ids.iter().filter(|id| version > 0 || image.cluster.is_unfenced(**id));
        seen.map(|id| BrokerId(id.0)).collect()
    };
    let (replicas, isr) = (visible(&partition.replicas), visible(&partition.isr));
    let (leader, error) = if !image.cluster.is_unfenced(partition.leader) {
        let known = image.cluster.broker(partition.leader).is_some();
        let error =
            if known && version >= 6 { ErrorCode::ListenerNotFound } else { ErrorCode::LeaderNotAvailable };
        (NodeId(-1), error)
    } else if replicas.len() < partition.replicas.len() || isr.len() < partition.isr.len() {
        (partition.leader, ErrorCode::ReplicaNotAvailable)
    } else {
        (partition.leader, ErrorCode::None)
    };
    MetadataResponsePartition::default()
        .with_error_code(error.code())
        .with_partition_index(index)
        .with_leader_id(BrokerId(leader.0))
        .with_leader_epoch(partition.leader_epoch)
        .with_replica_nodes(replicas)
        .with_isr_nodes(isr)
        .with_offline_replicas(offline_replicas(image, partition))
}

/// Returns the offline replicas: those whose broker is down or whose log directory has failed
/// (`KRaftMetadataCache.getOfflineReplicas`).
pub(crate) fn offline_replicas(image: &MetadataImage, partition: &PartitionRegistration) -> Vec<BrokerId> {
    let is_online = |id: NodeId| {
        let broker = image.cluster.broker(id).filter(|broker| !broker.fenced);
        broker
            .zip(partition.directory(id))
            .is_some_and(|(broker, directory)| broker.has_online_dir(directory))
    };
    let offline = partition.replicas.iter().filter(|id| !is_online(**id));
    offline.map(|id| BrokerId(id.0)).collect()
}

/// Returns the topics from `first` onwards, sorted by name, for paginated requests.
pub(crate) fn topics_from<'a>(
    image: &'a MetadataImage,
    first: &'a str,
) -> SortedMap<StrBytes, &'a std::sync::Arc<TopicImage>> {
    let topics = image.topics.iter().filter(|topic| &*topic.name >= first);
    topics.map(|topic| (topic.name.clone(), topic)).collect()
}
