//! Tracks the requests that nodes receive from clients, brokers and controllers, and checks their
//! responses.

use std::time::Duration;

use bytes::Bytes;
use klamm_common::state::QuorumState;
use klamm_common::{ConnectionId, NodeId, ReplyTo};
use klamm_wire::messages::{
    DeleteRecordsRequest, FetchRequest, ListOffsetsRequest, ListOffsetsResponse, ProduceRequest, ResponseKind,
};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::{ErrorCode, FetchResponse, RecordBatch, Request, Response, StrBytes, Uuid};

use super::Checker;
use super::in_flight::{InFlightRequest, InFlightTransactionRequest};
use crate::invariant::exemption::Exemption;
use crate::invariant::model::{Ack, Entry, OFFSETS_TOPIC, STATE_TOPIC};
use crate::invariant::rules::s11_ack_justified::ProduceResult;
use crate::invariant::rules::s19_fencing::FollowerFetch;
use crate::invariant::rules::{
    k09_metadata, s06_consistent_read, s09_high_watermark, s11_ack_justified, s18_broker_identity,
    s19_fencing, s20_purgatory,
};
use klamm_world::World;
use klamm_world::{Tapped, Traffic};

impl Checker {
    /// Returns the index in `partitions` of a partition named in a request or response.
    pub(super) fn locate(&self, topic: &str, id: Uuid, partition: i32) -> Option<usize> {
        let id = if id.is_nil() { self.metadata.image().topics.id(topic)? } else { id };
        self.index.get(&(id, partition)).copied()
    }

    /// Records the requests of this step. This runs before the node's new state is read.
    pub(super) fn record_requests(&mut self, tapped: &[Tapped]) {
        self.in_flight.new.clear();
        self.in_flight.fetched.clear();
        for Tapped { at, node, peer, traffic } in tapped {
            let Traffic::Request { request, .. } = traffic else { continue };
            let is_client = matches!(peer, ReplyTo::Client { .. });
            let requested = match request {
                Request::Produce(request) => {
                    self.waiting.on_request(*node, *peer, *at, timeout(request.timeout_ms));
                    if request.transactional_id.is_some() {
                        self.waiting.needs_verification(*node, *peer);
                    }
                    let batches = self.produced(request);
                    InFlightRequest::Produce { acks: request.acks, batches }
                }
                Request::Fetch(request)
                    if is_client && request.replica_id.0 < 0 && request.replica_state.replica_id.0 < 0 =>
                {
                    self.waiting.on_request(*node, *peer, *at, timeout(request.max_wait_ms));
                    InFlightRequest::Fetch { committed: request.isolation_level == 1 }
                }
                Request::ListOffsets(request) if requests_latest_offsets(request) => {
                    InFlightRequest::LatestOffsets
                }
                Request::Fetch(request) => {
                    self.follower_fetches(*node, request);
                    InFlightRequest::Raft
                }
                Request::DeleteRecords(request) => {
                    self.waiting.on_request(*node, *peer, *at, timeout(request.timeout_ms));
                    self.on_delete_records(*node, request);
                    InFlightRequest::DeleteRecords
                }
                Request::BrokerHeartbeat(request) => {
                    let id = NodeId(request.broker_id.0);
                    self.in_flight.heartbeat_offset.insert(id, request.current_metadata_offset);
                    let epoch = request.broker_epoch;
                    InFlightRequest::Broker {
                        id,
                        newer: self.broker_epochs.newer(id, epoch),
                        epoch,
                        api_name: "a BrokerHeartbeat request",
                    }
                }
                Request::AlterPartition(request) => {
                    let (id, epoch) = (NodeId(request.broker_id.0), request.broker_epoch);
                    let newer = self.broker_epochs.newer(id, epoch);
                    InFlightRequest::Broker { id, newer, epoch, api_name: "an AlterPartition request" }
                }
                Request::Vote(_)
                | Request::BeginQuorumEpoch(_)
                | Request::EndQuorumEpoch(_)
                | Request::FetchSnapshot(_) => InFlightRequest::Raft,
                request => match InFlightTransactionRequest::of(request, &self.transactions) {
                    Some(requested) => {
                        let current = requested.key().is_none_or(|(key, is_transactional_id)| {
                            self.is_current_coordinator(*node, key, is_transactional_id)
                        });
                        InFlightRequest::Transaction { request: requested.into(), current }
                    }
                    None => InFlightRequest::Other,
                },
            };
            self.in_flight.new.push((*node, *peer));
            self.in_flight.requests.insert((*node, *peer), requested);
        }
    }

    /// Records a DeleteRecords request. An offset of -1 means the high watermark.
    fn on_delete_records(&mut self, node: NodeId, request: &DeleteRecordsRequest) {
        for topic in &request.topics {
            for requested in &topic.partitions {
                let index = self.locate(&topic.name.0, Uuid::nil(), requested.partition_index);
                let Some(partition) = index.map(|index| &mut self.partitions[index]) else { continue };
                let end = partition.replicas.get(&node).map_or(0, |replica| replica.view.log_end);
                let below = if requested.offset < 0 { end } else { requested.offset };
                partition.delete_requested = partition.delete_requested.max(below);
            }
        }
    }

    /// Returns `true` if `node` is the current (not stale) coordinator of a group or transactional
    /// id.
    pub(super) fn is_current_coordinator(
        &self,
        node: NodeId,
        key: &StrBytes,
        is_transactional_id: bool,
    ) -> bool {
        let topic = if is_transactional_id { STATE_TOPIC } else { OFFSETS_TOPIC };
        let index = self.partition_of(topic, key).map(|(index, _)| index);
        let leader = index.and_then(|index| self.partitions[index].current_leader());
        leader.is_some_and(|(id, _)| id == node)
    }

    fn produced(&mut self, request: &ProduceRequest) -> Vec<(usize, Entry)> {
        let mut batches = Vec::new();
        for topic in &request.topic_data {
            for data in &topic.partition_data {
                let Some(index) = self.locate(&topic.name.0, topic.topic_id, data.index) else { continue };
                let batch =
                    data.records.as_ref().and_then(|records| RecordBatch::read(records).ok().flatten());
                if let Some(batch) = batch {
                    let entry = Entry::from(&batch.header);
                    self.sends.sent(index, &entry);
                    batches.push((index, entry));
                }
            }
        }
        batches
    }

    fn follower_fetches(&mut self, node: NodeId, request: &FetchRequest) {
        let follower = NodeId(request.replica_state.replica_id.0.max(request.replica_id.0));
        for topic in &request.topics {
            for requested in &topic.partitions {
                let Some(index) = self.locate(&topic.topic.0, topic.topic_id, requested.partition) else {
                    continue;
                };
                let fetch = FollowerFetch {
                    follower,
                    leader_epoch: requested.current_leader_epoch,
                    offset: requested.fetch_offset,
                    last_fetched_epoch: requested.last_fetched_epoch,
                };
                self.in_flight.fetched.push((index, node, fetch));
            }
        }
    }

    /// Checks the responses of this step. This runs after the node's new state has been read.
    pub(super) fn check_responses(&mut self, world: &World, tapped: &[Tapped]) {
        for (index, node, fetch) in &self.in_flight.fetched {
            let before = self.previous.get((*index, *node));
            s19_fencing::check(&self.partitions[*index], *node, *fetch, before, &mut self.report);
        }
        let quorum = world.stepped().and_then(|node| Some((node, world.controller(node)?.quorum_view())));
        if let Some((node, view)) = quorum
            && let [(requested, peer)] = self.in_flight.new[..]
            && requested == node
            && !matches!(self.in_flight.requests.get(&(requested, peer)), Some(InFlightRequest::Raft))
            && view.log_end > self.previous_log_end(node)
        {
            self.writes.wrote(node, peer, view.log_end);
        }
        if let Some((node, view)) = quorum {
            self.nodes.entry(node).or_default().seen_log_end = view.log_end;
        }
        for Tapped { at, node, peer, traffic } in tapped {
            let requested = match traffic {
                Traffic::Request { .. } => continue,
                _ => self.in_flight.requests.remove(&(*node, *peer)),
            };
            // Skip the lookup for requests that have no deadline.
            let waited = matches!(
                requested,
                None | Some(
                    InFlightRequest::Produce { .. }
                        | InFlightRequest::Fetch { .. }
                        | InFlightRequest::DeleteRecords
                )
            );
            let has_deadline = waited && self.waiting.on_response(*node, *peer, *at, &mut self.report);
            let Some(requested) = requested else {
                // If a process responds in the step in which it exits, its requests have already
                // been discarded.
                if !self.nodes.get(node).is_some_and(|model| model.up) {
                    continue;
                }
                if matches!(peer, ReplyTo::Client { connection, .. } if !world.is_connected(*connection)) {
                    continue;
                }
                self.report.violation(
                    s20_purgatory::S20,
                    &format!("node {node}"),
                    format!("sent two responses to the request {peer:?}"),
                );
                continue;
            };
            let Traffic::Response(response) = traffic else { continue };
            if let Some((_, view)) = quorum.filter(|(id, _)| id == node) {
                let is_leader = QuorumState::from_name(view.state) == Some(QuorumState::Leader);
                let is_ok = is_ok(response).unwrap_or(is_leader);
                self.writes.on_response(*node, *peer, is_ok, view.high_watermark, &mut self.report);
            }
            // A deposed controller that has not learned of its successor may respond from stale
            // state, as long as it writes nothing.
            let is_deposed = quorum.is_some_and(|(_, view)| self.quorum.has_later_leader(view.epoch));
            let requested = match requested {
                InFlightRequest::Broker { newer, .. } if is_deposed => {
                    if newer.is_some() {
                        self.report.exempt(Exemption::StaleController, node);
                    }
                    InFlightRequest::Other
                }
                requested => requested,
            };
            let immediate = self.in_flight.new.contains(&(*node, *peer));
            self.check_response(world, *node, requested, response, (immediate, has_deadline));
        }
    }

    fn previous_log_end(&self, node: NodeId) -> i64 {
        self.nodes.get(&node).map_or(0, |model| model.seen_log_end)
    }

    /// Discards the requests of closed connections.
    pub(super) fn discard_closed_connections(&mut self, world: &World) {
        let closed: Vec<ConnectionId> = self
            .in_flight
            .requests
            .keys()
            .filter_map(|(_, peer)| match peer {
                ReplyTo::Client { connection, .. } if !world.is_connected(*connection) => Some(*connection),
                _ => None,
            })
            .collect();
        for connection in closed {
            self.waiting.remove_connection(connection);
            self.in_flight.requests.retain(
                |(_, peer), _| !matches!(peer, ReplyTo::Client { connection: of, .. } if *of == connection),
            );
        }
    }

    /// Checks a response. `immediate` is set if the request arrived in the same event, and
    /// `has_deadline` if the response deadline applied to it.
    fn check_response(
        &mut self,
        world: &World,
        node: NodeId,
        requested: InFlightRequest,
        response: &Response,
        (immediate, has_deadline): (bool, bool),
    ) {
        match (requested, response) {
            (InFlightRequest::Fetch { committed }, Response::Fetch(response)) => {
                self.check_fetched_records(node, response);
                if committed {
                    self.check_read_committed_fetch(node, response);
                }
            }
            (requested, Response::Other(response)) => match (requested, &**response) {
                (InFlightRequest::Produce { acks, batches }, ResponseKind::Produce(response)) => {
                    for topic in &response.responses {
                        for partition_response in &topic.partition_responses {
                            let Some(index) =
                                self.locate(&topic.name.0, topic.topic_id, partition_response.index)
                            else {
                                continue;
                            };
                            let Some((_, sent)) = batches.iter().find(|(of, _)| *of == index) else {
                                continue;
                            };
                            let error = ErrorCode::from_code(partition_response.error_code)
                                .unwrap_or(ErrorCode::UnknownServerError);
                            let produce_result = ProduceResult {
                                by: node,
                                level: acks,
                                error,
                                base_offset: partition_response.base_offset,
                                sent: *sent,
                                immediate,
                            };
                            self.check_produce_response(index, produce_result, has_deadline);
                        }
                    }
                }
                (InFlightRequest::Transaction { request: requested, current }, response) => {
                    let still_current = requested.key().is_none_or(|(key, is_transactional_id)| {
                        self.is_current_coordinator(node, key, is_transactional_id)
                    });
                    requested.on_response(
                        response,
                        current && still_current,
                        immediate,
                        &mut self.transactions,
                        &mut self.report,
                    );
                }
                (InFlightRequest::LatestOffsets, ResponseKind::ListOffsets(response)) => {
                    self.check_latest_offsets(node, response)
                }
                (
                    InFlightRequest::Broker { id, newer, epoch, api_name },
                    ResponseKind::BrokerHeartbeat(response),
                ) if response.error_code == 0 => {
                    s18_broker_identity::accepted(id, newer, epoch, api_name, &mut self.report);
                    if response.should_shut_down {
                        k09_metadata::shutdown_granted(id, self.metadata.image(), &mut self.report);
                    }
                }
                (
                    InFlightRequest::Broker { id, newer, epoch, api_name },
                    ResponseKind::AlterPartition(response),
                ) if response.error_code == 0 => {
                    s18_broker_identity::accepted(id, newer, epoch, api_name, &mut self.report);
                }
                (requested, response) => self.check_group_response(world, node, requested, response),
            },
            _ => {}
        }
    }

    fn check_produce_response(&mut self, index: usize, produce_result: ProduceResult, has_deadline: bool) {
        let ProduceResult { by, level, error, base_offset, sent, .. } = produce_result;
        self.sends.on_response(index, &sent, error);
        let partition = &mut self.partitions[index];
        let before = self.previous.get((index, by));
        s11_ack_justified::check(partition, &produce_result, before, &mut self.report);
        if error != ErrorCode::None || base_offset < 0 {
            return;
        }
        let last = base_offset + (sent.last - sent.base);
        // Another attempt can be committed while this one waits for its transaction's verification.
        let may_be_duplicate = sent.transactional && self.sends.is_retried(index, &sent);
        if level == -1 && has_deadline && !produce_result.immediate && !may_be_duplicate {
            s20_purgatory::check_prompt_ack(partition, by, last, before, &mut self.report);
        }
        partition.acked.push(Ack { entry: Entry { base: base_offset, last, ..sent }, level, by });
    }

    /// Checks the latest offsets that a broker returned to a client.
    fn check_latest_offsets(&mut self, node: NodeId, response: &ListOffsetsResponse) {
        for topic in &response.topics {
            for partition_response in topic.partitions.iter().filter(|partition_response| {
                partition_response.error_code == 0 && partition_response.leader_epoch >= 0
            }) {
                if let Some(index) =
                    self.locate(&topic.name.0, Uuid::nil(), partition_response.partition_index)
                {
                    let partition = &mut self.partitions[index];
                    s09_high_watermark::latest_offset(
                        partition,
                        node,
                        partition_response.leader_epoch,
                        partition_response.offset,
                        &mut self.report,
                    );
                }
            }
        }
    }

    /// Checks the records that a broker returned to a client.
    fn check_fetched_records(&mut self, node: NodeId, response: &FetchResponse) {
        for topic in &response.topics {
            for fetched in topic.partitions.iter().filter(|partition| !partition.records.is_empty()) {
                let Some(index) = self.locate(&topic.topic, topic.topic_id, fetched.partition) else {
                    continue;
                };
                let records: Bytes = fetched.records.concat().into();
                for batch in BatchIter::new(records).flatten() {
                    let entry = Entry::from(&batch.header);
                    let partition = &mut self.partitions[index];
                    s06_consistent_read::fetched(
                        partition,
                        node,
                        entry,
                        fetched.high_watermark,
                        &mut self.report,
                    );
                }
            }
        }
    }
}

/// Converts a request's timeout. A negative one expires immediately.
fn timeout(millis: i32) -> Duration {
    Duration::from_millis(u64::try_from(millis).unwrap_or(0))
}

/// Returns `true` for a client's `read_uncommitted` ListOffsets request that asks only for the
/// latest offsets.
fn requests_latest_offsets(request: &ListOffsetsRequest) -> bool {
    const LATEST: i64 = -1;
    request.replica_id.0 == -1
        && request.isolation_level == 0
        && request
            .topics
            .iter()
            .flat_map(|topic| &topic.partitions)
            .all(|requested| requested.timestamp == LATEST)
}

/// Returns whether a controller's response reports success, or `None` if the response has only
/// per-entry error codes.
fn is_ok(response: &Response) -> Option<bool> {
    let Response::Other(kind) = response else { return None };
    let code = match &**kind {
        ResponseKind::BrokerHeartbeat(response) => response.error_code,
        ResponseKind::BrokerRegistration(response) => response.error_code,
        ResponseKind::AlterPartition(response) => response.error_code,
        ResponseKind::AllocateProducerIds(response) => response.error_code,
        ResponseKind::AddRaftVoter(response) => response.error_code,
        ResponseKind::RemoveRaftVoter(response) => response.error_code,
        ResponseKind::UnregisterController(response) => response.error_code,
        _ => return None,
    };
    Some(code == 0)
}
