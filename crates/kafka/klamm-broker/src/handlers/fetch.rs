//! Fetch (key 1), versions 4–18. Corresponds to `KafkaApis.handleFetchRequest` and
//! `FetchManager.newContext`.
//!
//! * v4 isolation level · v5 log start offset · v7 sessions (KIP-227) · v9 leader epochs (KIP-320)
//!   · v11 racks (KIP-392)
//! * v12 diverging epochs (KIP-595) · v13 topic IDs (KIP-516) · v15 broker epochs (KIP-903) · v16
//!   node endpoints (KIP-951)
//!
//! From version 11 a follower also serves consumers, up to its own high watermark, and the leader
//! may redirect them to a preferred read replica (KIP-392).

use indexmap::IndexMap;
use klamm_common::{Ctx, NodeId, Rejection, RequestContext};
use klamm_log::FetchIsolation;
use klamm_metadata::AclOperation;
use klamm_wire::messages::{FetchRequest, TopicName};
use klamm_wire::{ErrorCode, FetchResponse, Request, Uuid};

use crate::components::BrokerComponents;
use crate::quota::has_fetch_quota;
use crate::replication::fetch_session::{FINAL_EPOCH, INITIAL_EPOCH, next_epoch};
use crate::replication::partition::fetch::{FetchParams, PartitionFetch, PartitionRef, TopicRef};
use crate::replication::purgatory::fetch::{DelayedFetch, FetchItem, FetchRequester, FetchScope, ReadAccess};
use crate::services::BrokerServices;

/// The replica id of a consumer.
const CONSUMER: i32 = -1;

/// Responds with records, or delays the fetch until enough are available.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: FetchRequest,
) {
    if !matches!(request.isolation_level, 0 | 1) {
        let reason =
            format!("the isolation level is {}, and only 0 and 1 are valid", request.isolation_level);
        let rejection = Rejection::new(ErrorCode::UnknownServerError, reason);
        return ctx.reply_with_error(&rc, &Request::Fetch(request), &rejection);
    }
    let params = params(&broker.services, &rc, &request);
    let scope = match scope(broker, ctx, rc.api_version, &request) {
        Ok(scope) => scope,
        Err(rejection) => {
            let error_code = ctx.reject(rc.reply_to, &rejection);
            return ctx.reply(rc.reply_to, FetchResponse { error_code, ..FetchResponse::default() });
        }
    };
    let selects_replica =
        broker.services.config.hot.rack_aware && rc.api_version >= 11 && !params.is_from_follower();
    let rack = selects_replica.then(|| request.rack_id.clone()).filter(|rack| !rack.is_empty());
    let mut read_access = read_access(&broker.services, &rc, &params);
    if !broker.services.denied_reads.is_empty() {
        read_access = Some(ReadAccess::Except(Box::new((broker.services.denied_reads.clone(), read_access))));
    }
    let user = rc.principal().name;
    let RequestContext { reply_to, api_version, client_id, .. } = rc;
    let op = DelayedFetch {
        requester: FetchRequester { reply_to, api_version, params, user, client_id, rack, read_access },
        scope,
    };
    broker.replica_manager.start_fetch(&mut broker.services, ctx, op, request.max_wait_ms);
}

/// Returns the restriction on the topics that the fetcher may read, or `None` if there is none.
/// Followers need `ClusterAction` instead of topic permissions.
fn read_access(services: &BrokerServices, rc: &RequestContext, params: &FetchParams) -> Option<ReadAccess> {
    let authorizer = services.authorizer(rc);
    match params.is_from_follower() {
        true => authorizer.check_cluster(AclOperation::ClusterAction).err().map(ReadAccess::Denied),
        false => authorizer.is_enforced().then(|| ReadAccess::Allowed(Box::new(authorizer))),
    }
}

fn params(services: &BrokerServices, rc: &RequestContext, request: &FetchRequest) -> FetchParams {
    let api_version = rc.api_version;
    let (replica, replica_epoch) = if api_version >= 15 {
        (request.replica_state.replica_id.0, request.replica_state.replica_epoch)
    } else {
        (request.replica_id.0, -1)
    };
    let isolation = if replica != CONSUMER {
        FetchIsolation::LogEnd
    } else if request.isolation_level == 1 {
        FetchIsolation::TxnCommitted
    } else {
        FetchIsolation::HighWatermark
    };
    let mut max_bytes = request.max_bytes.min(services.config.hot.fetch_max_bytes);
    if replica < 0 && has_fetch_quota(&services.image().client_quotas) {
        let (image, user) = (&services.image().client_quotas, rc.principal().name);
        max_bytes = max_bytes.min(services.quotas.clients.max_fetch_bytes(image, &user, &rc.client_id()));
    }
    FetchParams {
        replica: NodeId(replica),
        replica_epoch,
        only_leader: replica >= 0 || (replica == CONSUMER && api_version < 11),
        isolation,
        min_bytes: request.min_bytes.min(max_bytes),
        max_bytes,
    }
}

fn scope(
    broker: &mut BrokerComponents,
    ctx: &Ctx<'_>,
    api_version: i16,
    request: &FetchRequest,
) -> Result<FetchScope, Rejection> {
    let (id, epoch) =
        if api_version >= 7 { (request.session_id, request.session_epoch) } else { (0, FINAL_EPOCH) };
    if epoch == INITIAL_EPOCH || epoch == FINAL_EPOCH {
        if id != 0
            && let Some(session) = broker.replica_manager.sessions.remove(id)
        {
            broker.replica_manager.unsubscribe_all(&session);
        }
        let items = items(request, api_version);
        return Ok(FetchScope::Full { items, wants_session: epoch == INITIAL_EPOCH });
    }
    let session = broker.replica_manager.sessions.check(id, epoch, api_version >= 13)?;
    let forgotten: Vec<_> = request
        .forgotten_topics_data
        .iter()
        .flat_map(|topic| {
            topic.partitions.iter().map(|p| partition_ref(api_version, &topic.topic, topic.topic_id, *p))
        })
        .collect();
    for (target, fetch) in requested_partitions(request, api_version) {
        session.upsert(target, fetch);
    }
    let mut removed = Vec::new();
    for target in &forgotten {
        let fetches = session.index_of(target).map_or(0, |index| session.take_uncounted(index));
        removed.extend(session.forget(target).map(|(index, slot)| (index, slot, fetches)));
    }
    session.fetches += 1;
    session.epoch = next_epoch(epoch);
    session.last_fetch_ms = ctx.wall.millis();
    // The fetcher has abandoned any fetch that is still delayed. That fetch completes with an epoch
    // that no longer matches the session's.
    session.parked = None;
    let next = session.epoch;
    let empty = session.len() == 0;
    for (index, slot, fetches) in removed {
        if let Some(slot) = slot {
            broker.replica_manager.unsubscribe(slot, id, index, fetches);
        }
    }
    if empty {
        broker.replica_manager.sessions.remove(id);
        // The requested partitions are still read, even though the request also forgets them.
        return Ok(FetchScope::Full { items: items(request, api_version), wants_session: false });
    }
    broker.replica_manager.sessions.touch(id, ctx.now.as_millis());
    Ok(FetchScope::Session { id, epoch: next })
}

fn partition_ref(api_version: i16, topic: &TopicName, topic_id: Uuid, partition: i32) -> PartitionRef {
    let topic = if api_version < 13 { TopicRef::Name(topic.0.clone()) } else { TopicRef::Id(topic_id) };
    PartitionRef { topic, partition }
}

/// Returns the partitions to read. For a duplicate partition, the last entry is used at the
/// position of the first.
fn items(request: &FetchRequest, api_version: i16) -> Vec<FetchItem> {
    let distinct: IndexMap<PartitionRef, PartitionFetch> =
        requested_partitions(request, api_version).collect();
    distinct.into_iter().map(|(target, fetch)| FetchItem::new(target, fetch)).collect()
}

/// Returns the requested partitions, in request order.
fn requested_partitions(
    request: &FetchRequest,
    api_version: i16,
) -> impl Iterator<Item = (PartitionRef, PartitionFetch)> {
    request.topics.iter().flat_map(move |topic| {
        topic.partitions.iter().map(move |partition| {
            let fetch = PartitionFetch {
                fetch_offset: partition.fetch_offset,
                log_start_offset: partition.log_start_offset,
                max_bytes: partition.partition_max_bytes,
                current_leader_epoch: Some(partition.current_leader_epoch).filter(|epoch| *epoch >= 0),
                last_fetched_epoch: Some(partition.last_fetched_epoch).filter(|epoch| *epoch >= 0),
            };
            (partition_ref(api_version, &topic.topic, topic.topic_id, partition.partition), fetch)
        })
    })
}
