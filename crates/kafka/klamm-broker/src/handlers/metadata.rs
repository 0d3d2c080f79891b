//! Metadata (key 3), versions 0–13. Corresponds to `KafkaApis.handleTopicMetadataRequest` and
//! `KRaftMetadataCache`.
//!
//! * v1 all topics by null · v4 auto-creation by request · v5 offline replicas · v7 leader epochs ·
//!   v8 authorized operations
//! * v9 flexible · v10 topic ids in the response · v12 topic ids in the request (KIP-516) · v13
//!   top-level error
//!
//! Differences from Kafka: topics come in order of name (Kafka's order is that of a hash set).

use std::fmt;

use klamm_common::{Blocker, Ctx, LegacyBehavior, NodeId, Rejection, RequestContext, TopicPartition};
use klamm_metadata::{
    AclOperation, Authorizer, MetadataImage, PartitionRegistration, ResourceType, TopicImage,
};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use klamm_wire::messages::{BrokerId, MetadataRequest, MetadataResponse, ResponseKind, TopicName};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use crate::auth_helper::{can_describe_topic, cluster_operations};
use crate::components::BrokerComponents;
use crate::replication::rejections::{check_topic_name, unknown_topic_id};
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
            response.topics =
                topics.map(|topic| describe(broker.services.image(), ctx, &rc, topic)).collect();
        }
        Some(requested) => {
            if version < 12 && requested.iter().any(|topic| topic.name.is_none() || !topic.topic_id.is_nil())
            {
                let reason = format!("version {version} requires topic names, and topic ids need version 12");
                return reject(ctx, &rc, &requested, &Rejection::new(ErrorCode::InvalidRequest, reason));
            }
            if requested.iter().any(|topic| topic.name.is_none() && topic.topic_id.is_nil()) {
                // With neither a name nor an ID, Kafka fails with an unexpected exception.
                let reason = "a requested topic has neither a name nor an id";
                return reject(ctx, &rc, &requested, &Rejection::new(ErrorCode::UnknownServerError, reason));
            }
            let ids: SortedSet<Uuid> =
                requested.iter().map(|topic| topic.topic_id).filter(|id| !id.is_nil()).collect();
            if ids.is_empty() {
                let mut names =
                    requested.into_iter().filter_map(|topic| topic.name).map(|name| name.0).collect();
                let may_create = request.allow_auto_topic_creation;
                unauthorized =
                    split_unauthorized(&broker.services, ctx, &rc, &authorizer, &mut names, may_create);
                by_name(&mut broker.services, ctx, &rc, &names, may_create, &mut response);
            } else {
                let image = broker.services.image();
                for id in ids {
                    match image.topics.by_id(id) {
                        Some(topic) if !can_describe_topic(&authorizer, &topic.name) => {
                            let rejection = authorizer.rejection(
                                AclOperation::Describe,
                                ResourceType::Topic,
                                &topic.name,
                            );
                            unauthorized.push(missing(None, id, ctx.reject(rc.reply_to, &rejection)));
                        }
                        Some(topic) => response.topics.push(describe(image, ctx, &rc, topic)),
                        None => response.topics.push(missing(
                            None,
                            id,
                            ctx.reject(rc.reply_to, &unknown_topic_id(id)),
                        )),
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
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    authorizer: &Authorizer,
    names: &mut SortedSet<StrBytes>,
    may_create: bool,
) -> Vec<MetadataResponseTopic> {
    if !authorizer.is_enforced() {
        return Vec::new();
    }
    let creates = (may_create || rc.api_version < 4) && services.config.hot.auto_create_topics;
    let creates_any = !creates || authorizer.allows_cluster(AclOperation::Create);
    let (mut cannot_create, mut cannot_describe) = (Vec::new(), Vec::new());
    names.retain(|name| {
        if let Err(rejection) = authorizer.check(AclOperation::Describe, ResourceType::Topic, name) {
            let error = ctx.reject(rc.reply_to, &rejection);
            // Do not even reveal whether the topic is internal.
            cannot_describe.push(missing(Some(name), Uuid::nil(), error).with_is_internal(false));
            return false;
        }
        let needs_no_create_acl = creates_any || services.image().topics.by_name(name).is_some();
        if !needs_no_create_acl
            && let Err(rejection) = authorizer.check(AclOperation::Create, ResourceType::Topic, name)
        {
            let error =
                ctx.reject(rc.reply_to, &rejection.in_context(format_args!("topic {name} does not exist")));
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
        if let Some(topic) = image.topics.by_name(name) {
            response.topics.push(describe(image, ctx, rc, topic));
            continue;
        }
        let rejection = match check_topic_name(name) {
            Err(rejection) => rejection,
            Ok(()) if creates => {
                to_create.push(name.clone());
                services.controller_link.auto_topics.not_created_yet(name, error)
            }
            Ok(()) if !services.config.hot.auto_create_topics => {
                let reason = format!(
                    "the broker's metadata has no topic {name}, and auto.create.topics.enable is false"
                );
                Rejection::new(error, reason)
            }
            Ok(()) => {
                let reason = format!(
                    "the broker's metadata has no topic {name}, and the request does not allow its automatic creation"
                );
                Rejection::new(error, reason)
            }
        };
        response.topics.push(missing(Some(name), Uuid::nil(), ctx.reject(rc.reply_to, &rejection)));
    }
    if !to_create.is_empty() {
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
fn reject(ctx: &mut Ctx<'_>, rc: &RequestContext, requested: &[MetadataRequestTopic], rejection: &Rejection) {
    let error = ctx.reject(rc.reply_to, rejection);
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

fn describe(
    image: &MetadataImage,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    topic: &TopicImage,
) -> MetadataResponseTopic {
    let partitions = topic
        .iter()
        .map(|(index, partition)| describe_partition(image, ctx, rc, &topic.name, index, partition));
    MetadataResponseTopic::default()
        .with_name(Some(TopicName(topic.name.clone())))
        .with_topic_id(topic.id)
        .with_is_internal(is_internal(&topic.name))
        .with_partitions(partitions.collect())
}

fn describe_partition(
    image: &MetadataImage,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    topic: &StrBytes,
    index: i32,
    partition: &PartitionRegistration,
) -> MetadataResponsePartition {
    let version = rc.api_version;
    let mut reject = |code, state: fmt::Arguments<'_>| {
        let name = TopicPartition::new(topic.clone(), index);
        let rejection = Rejection::new(code, format!("{name} {state}"));
        ctx.reject(rc.reply_to, &rejection.blocked_by(Blocker::Partition(name)))
    };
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
        let error = match partition.leader {
            NodeId(..0) => {
                reject(error, format_args!("has no leader in leader epoch {}", partition.leader_epoch))
            }
            leader if known => reject(error, format_args!("is led by broker {leader}, which is fenced")),
            leader => reject(error, format_args!("is led by broker {leader}, which is not registered")),
        };
        (NodeId(-1), error)
    } else if replicas.len() < partition.replicas.len() || isr.len() < partition.isr.len() {
        let (live, all) = (replicas.len(), partition.replicas.len());
        let state = format_args!(
            "has {live} of its {all} replicas on live brokers, which version 0 reports as an error"
        );
        (partition.leader, reject(ErrorCode::ReplicaNotAvailable, state))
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
