//! Pending share consumer requests and their responses, which combine fetched records with
//! acknowledgement results (`KafkaApis.handleShareFetchRequest`, `handleShareAcknowledgeRequest`).

use klamm_common::trace::cause::ShareRecordCause;
use klamm_common::{Blocker, Ctx, Rejection, ReplyTo};
use klamm_wire::messages::share_acknowledge_response::{
    self as acknowledge_response, ShareAcknowledgeTopicResponse,
};
use klamm_wire::messages::share_fetch_response::{
    self as fetch_response, PartitionData, ShareFetchableTopicResponse,
};
use klamm_wire::messages::{BrokerId, ResponseKind, ShareAcknowledgeResponse, ShareFetchResponse};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::manager::{SharePartitionManager, trace_changes, trace_name, trace_renewed};
use super::persister::Callback;
use super::purgatory::{Acknowledged, Fetched, PartitionAcknowledgements, Pending, PendingId, RequestKind};
use super::reasons::failed_acknowledgement;
use super::session::{SessionKey, TopicPartitionId, session_not_found};
use crate::replication::fetch_session::{FINAL_EPOCH, next_epoch};
use crate::services::BrokerServices;
use klamm_coordinator::UNKNOWN_PARTITION;
use klamm_coordinator::share_coordinator::key::SharePartitionKey;

impl SharePartitionManager {
    /// Registers a pending request.
    pub(crate) fn register_request(
        &mut self,
        to: ReplyTo,
        session: SessionKey,
        epoch: i32,
        kind: RequestKind,
    ) -> PendingId {
        let id = PendingId(self.next_id);
        self.next_id += 1;
        self.pending.insert(id, Pending { to, session, epoch, kind, acknowledged: Vec::new() });
        id
    }

    /// States why the response to a pending request will have an error, and returns its code.
    #[cold]
    pub(super) fn reject(&self, ctx: &mut Ctx<'_>, id: PendingId, rejection: &Rejection) -> ErrorCode {
        self.pending.get(&id).map_or(rejection.code, |pending| ctx.reject(pending.to, rejection))
    }

    /// Applies a member's acknowledgements and persists them in the share coordinator. The caller
    /// must then call [`SharePartitionManager::maybe_respond`].
    pub(crate) fn acknowledge(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        pending: PendingId,
        acks: Vec<PartitionAcknowledgements>,
    ) {
        let Some((group, member)) = self.pending.get(&pending).map(|p| p.session.clone()) else { return };
        let limits = self.config.limits(services.image(), &group);
        for (slot, (id, acks)) in acks.into_iter().enumerate() {
            let key = SharePartitionKey { group: group.clone(), topic_id: id.0, partition: id.1 };
            let mut result = None;
            let cached = self.partitions.get_mut(&key);
            match (acks, cached) {
                (Err(error), _) => result = Some((error, None)),
                (Ok(acks), _) if acks.is_empty() => result = Some((ErrorCode::None, None)),
                (Ok(_), None) => {
                    let name = trace_name(services, &key);
                    let reason = format!("the broker has not loaded the state of group {group} for {name}");
                    let rejection = Rejection::new(ErrorCode::UnknownTopicOrPartition, reason)
                        .with_message(UNKNOWN_PARTITION)
                        .blocked_by(Blocker::Partition(name));
                    result = Some((self.reject(ctx, pending, &rejection), rejection.message()));
                }
                (Ok(acks), Some(cached)) => {
                    let instance = cached.instance;
                    let (renewed, changes) = cached.partition.acknowledge(&member, &acks, limits, ctx.now);
                    if !renewed.is_empty() {
                        self.schedule_lock_expiry(&key);
                        trace_renewed(services, ctx, &key, &member, &renewed);
                    }
                    match changes {
                        Err(rejection) => {
                            let rejection = failed_acknowledgement(services, &key, &member, rejection);
                            result = Some((self.reject(ctx, pending, &rejection), rejection.message()));
                        }
                        Ok(changes) if changes.is_empty() => result = Some((ErrorCode::None, None)),
                        Ok(changes) => {
                            trace_changes(services, ctx, &key, &changes, ShareRecordCause::Acknowledged);
                            let position = Some((pending, slot));
                            let callback =
                                |changes| Callback::Changes(key.clone(), instance, changes, position);
                            self.persist(services, ctx, &key, changes, callback);
                        }
                    }
                    self.wake(&key);
                }
            }
            if let Some(pending) = self.pending.get_mut(&pending) {
                pending.acknowledged.push(Acknowledged { id, result });
            }
        }
    }

    /// Records the result of persisting one partition's acknowledgements.
    pub(super) fn on_acknowledgements_persisted(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        id: PendingId,
        slot: usize,
        error: ErrorCode,
        message: Option<StrBytes>,
    ) {
        let Some(pending) = self.pending.get_mut(&id) else { return };
        if let Some(position) = pending.acknowledged.get_mut(slot) {
            position.result = Some((error, message));
        }
        self.maybe_respond(services, ctx, id);
    }

    /// Records the result of a request's fetch.
    pub(crate) fn on_fetch_complete(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        id: PendingId,
        fetched: Vec<Fetched>,
    ) {
        if let Some(Pending { kind: RequestKind::Fetch(position), .. }) = self.pending.get_mut(&id) {
            position.get_or_insert_default().extend(fetched);
        }
        self.maybe_respond(services, ctx, id);
    }

    /// Responds with a top-level error. The request's acknowledgements are still processed.
    pub(crate) fn fail(&mut self, ctx: &mut Ctx<'_>, id: PendingId, rejection: &Rejection) {
        if let Some(Pending { to, kind: RequestKind::Fetch(_), .. }) = self.pending.remove(&id) {
            let response = ShareFetchResponse::default().with_error_code(ctx.reject(to, rejection).code());
            ctx.reply(to, ResponseKind::ShareFetch(response));
        }
    }

    /// Responds to a request if all of its parts are complete.
    pub(crate) fn maybe_respond(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>, id: PendingId) {
        let is_done = self.pending.get(&id).is_some_and(|pending| {
            pending.acknowledged.iter().all(|acknowledged| acknowledged.result.is_some())
                && !matches!(pending.kind, RequestKind::Fetch(None))
        });
        if !is_done {
            return;
        }
        let Some(Pending { to, session, epoch, kind, acknowledged }) = self.pending.remove(&id) else {
            return;
        };
        let lock_ms =
            i32::try_from(self.config.limits(services.image(), &session.0).lock_ms).unwrap_or(i32::MAX);
        let response = match kind {
            RequestKind::Acknowledge => {
                let data = build_acknowledge_response(services, acknowledged);
                ResponseKind::ShareAcknowledge(data.with_acquisition_lock_timeout_ms(lock_ms))
            }
            RequestKind::Fetch(fetched) => {
                let fetched = self.filter(&session, epoch, fetched.unwrap_or_default());
                let data = match fetched {
                    Ok(fetched) => build_fetch_response(services, fetched, acknowledged),
                    Err(rejection) => {
                        ShareFetchResponse::default().with_error_code(ctx.reject(to, &rejection).code())
                    }
                };
                ResponseKind::ShareFetch(data.with_acquisition_lock_timeout_ms(lock_ms))
            }
        };
        if epoch == FINAL_EPOCH {
            self.release_session(services, ctx, &session, "share session closed".into());
        }
        ctx.reply(to, response);
    }

    /// Filters an incremental fetch's results to the partitions with something new
    /// (`ShareSessionContext`).
    fn filter(
        &mut self,
        key: &SessionKey,
        epoch: i32,
        mut fetched: Vec<Fetched>,
    ) -> Result<Vec<Fetched>, Rejection> {
        if epoch <= 0 {
            return Ok(fetched);
        }
        let code = ErrorCode::InvalidShareSessionEpoch;
        let session = self.sessions.get_mut(key).ok_or_else(|| session_not_found(key).with_code(code))?;
        if session.epoch != next_epoch(epoch) {
            let (group, member) = key;
            let reason = format!(
                "the share session of member {member} in group {group} received a newer request while this one was waiting"
            );
            return Err(Rejection::new(code, reason));
        }
        fetched.retain(|(topic, data)| {
            let has_records = data.records.as_ref().is_some_and(|records| !records.is_empty());
            session.must_respond((*topic, data.partition_index), has_records, data.error_code != 0)
        });
        Ok(fetched)
    }
}

/// A partition leader's ID, epoch and endpoint.
struct Leader {
    id: i32,
    epoch: i32,
    endpoint: Option<(StrBytes, i32, Option<StrBytes>)>,
}

/// Returns the current leader if the error means that leadership has moved.
fn leader_hint(services: &BrokerServices, error: i16, id: TopicPartitionId) -> Option<Leader> {
    let moved = [ErrorCode::NotLeaderOrFollower, ErrorCode::FencedLeaderEpoch];
    if !moved.iter().any(|moved| moved.code() == error) {
        return None;
    }
    let hint = services.metadata().current_leader(services.image().topics.partition(id.0, id.1));
    let endpoint = hint.endpoint.map(|node| (node.host, node.port, node.rack));
    Some(Leader { id: hint.leader, epoch: hint.epoch, endpoint })
}

fn build_fetch_response(
    services: &BrokerServices,
    fetched: Vec<Fetched>,
    acknowledged: Vec<Acknowledged>,
) -> ShareFetchResponse {
    let mut response = ShareFetchResponse::default();
    for (topic, mut data) in fetched {
        if let Some(leader) = leader_hint(services, data.error_code, (topic, data.partition_index)) {
            data.current_leader = fetch_response::LeaderIdAndEpoch::default()
                .with_leader_id(leader.id)
                .with_leader_epoch(leader.epoch);
            if let Some((host, port, rack)) = leader.endpoint
                && !response.node_endpoints.iter().any(|known| known.node_id == BrokerId(leader.id))
            {
                response.node_endpoints.push(
                    fetch_response::NodeEndpoint::default()
                        .with_node_id(BrokerId(leader.id))
                        .with_host(host)
                        .with_port(port)
                        .with_rack(rack),
                );
            }
        }
        partitions_of(&mut response, topic).push(data);
    }
    for Acknowledged { id: (topic, index), result } in acknowledged {
        let (error, message) = result.unwrap_or((ErrorCode::None, None));
        let partitions = partitions_of(&mut response, topic);
        let position = match partitions.iter().position(|known| known.partition_index == index) {
            Some(position) => position,
            None => {
                let empty = PartitionData::default().with_partition_index(index);
                partitions.push(empty.with_records(Some(bytes::Bytes::new())));
                partitions.len() - 1
            }
        };
        partitions[position].acknowledge_error_code = error.code();
        partitions[position].acknowledge_error_message = message;
    }
    response
}

fn partitions_of(response: &mut ShareFetchResponse, topic: Uuid) -> &mut Vec<PartitionData> {
    let position = match response.responses.iter().position(|known| known.topic_id == topic) {
        Some(position) => position,
        None => {
            response.responses.push(ShareFetchableTopicResponse::default().with_topic_id(topic));
            response.responses.len() - 1
        }
    };
    &mut response.responses[position].partitions
}

fn build_acknowledge_response(
    services: &BrokerServices,
    acknowledged: Vec<Acknowledged>,
) -> ShareAcknowledgeResponse {
    let mut response = ShareAcknowledgeResponse::default();
    for Acknowledged { id: (topic, index), result } in acknowledged {
        let (error, message) = result.unwrap_or((ErrorCode::None, None));
        let mut data = acknowledge_response::PartitionData::default()
            .with_partition_index(index)
            .with_error_code(error.code())
            .with_error_message(message);
        if let Some(leader) = leader_hint(services, error.code(), (topic, index)) {
            data.current_leader = acknowledge_response::LeaderIdAndEpoch::default()
                .with_leader_id(leader.id)
                .with_leader_epoch(leader.epoch);
            if let Some((host, port, rack)) = leader.endpoint
                && !response.node_endpoints.iter().any(|known| known.node_id == BrokerId(leader.id))
            {
                response.node_endpoints.push(
                    acknowledge_response::NodeEndpoint::default()
                        .with_node_id(BrokerId(leader.id))
                        .with_host(host)
                        .with_port(port)
                        .with_rack(rack),
                );
            }
        }
        match response.responses.iter_mut().find(|known| known.topic_id == topic) {
            Some(known) => known.partitions.push(data),
            None => response.responses.push(
                ShareAcknowledgeTopicResponse::default().with_topic_id(topic).with_partitions(vec![data]),
            ),
        }
    }
    response
}
