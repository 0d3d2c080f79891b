//! Share consumers (KIP-932) that acquire and acknowledge records when a step requests it.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition};
use klamm_sim_client::rules::metadata::CoordinatorType;
use klamm_sim_client::rules::response_kind;
use klamm_sorted::SortedMap;
use klamm_wire::messages::share_acknowledge_request::{
    AcknowledgePartition, AcknowledgeTopic, AcknowledgementBatch,
};
use klamm_wire::messages::share_fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::share_fetch_response::PartitionData;
use klamm_wire::messages::{
    GroupId, ResponseKind, ShareAcknowledgeRequest, ShareFetchRequest, ShareFetchResponse,
    ShareGroupHeartbeatRequest, TopicName,
};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes, Uuid};

use super::step_error::StepError;
use super::wait::{DEFAULT_REQUEST_TIMEOUT, Timeouts};
use super::{Runner, requests, txn};
use crate::SuppliedRecords;
use crate::backend::{Backend, RequestOutcome};
use crate::report::{ClientOutcome, ClientResult, Failure, Operation, ReadRecord};
use crate::step::{RENEW, ShareAction, ShareStep};

const HEARTBEAT: (ApiKey, i16) = (ApiKey::ShareGroupHeartbeat, 1);
const FETCH: (ApiKey, i16) = (ApiKey::ShareFetch, 1);
const ACKNOWLEDGE: (ApiKey, i16) = (ApiKey::ShareAcknowledge, 1);
/// The ShareAcknowledge version that can renew acquisition locks.
const RENEW_ACKNOWLEDGE: (ApiKey, i16) = (ApiKey::ShareAcknowledge, 2);
/// The member epochs for joining and leaving.
const JOIN: i32 = 0;
const LEAVE: i32 = -1;
/// The share session epoch that opens a session.
const NEW_SESSION: i32 = 0;
/// The interval between heartbeats while waiting for an assignment.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// The maximum time to wait for a coordinator.
const COORDINATOR_TIMEOUT: Duration = Duration::from_secs(60);

/// The timeouts of the steps that have no `within`.
const TIMEOUTS: Timeouts = Timeouts::per_request(DEFAULT_REQUEST_TIMEOUT);

/// A member of a share group. Its name is its member id.
#[derive(Debug, Clone)]
pub(super) struct ShareMember {
    pub(super) group: String,
    client: u32,
    /// The member epoch, or 0 before joining.
    epoch: i32,
    topics: Vec<String>,
    /// The next epoch of each open share session, by broker.
    sessions: SortedMap<NodeId, i32>,
    /// The acquired records that are not acknowledged yet.
    acquired: SortedMap<(TopicPartition, i64), AcquiredRecord>,
}

#[derive(Debug, Clone)]
struct AcquiredRecord {
    value: String,
    deliveries: i16,
    /// The broker that the record was acquired from.
    broker: NodeId,
}

type StepResult<T> = Result<T, StepError>;

/// The transient errors of a coordinator that is new or has moved.
const COORDINATOR_NOT_READY: [ErrorCode; 3] =
    [ErrorCode::CoordinatorLoadInProgress, ErrorCode::CoordinatorNotAvailable, ErrorCode::NotCoordinator];

impl<T: Backend> Runner<T> {
    pub(super) fn declare_share(&mut self, name: &str, group: &str) {
        let member = ShareMember {
            group: group.to_owned(),
            client: self.next_client,
            epoch: JOIN,
            topics: Vec::new(),
            sessions: SortedMap::new(),
            acquired: SortedMap::new(),
        };
        self.share.insert(name.to_owned(), member);
        self.next_client += 1;
    }

    pub(super) fn share(&mut self, step: &ShareStep) -> Vec<Failure> {
        let name = &step.client;
        let result = match &step.action {
            ShareAction::Join(topics) => self.share_join(name, topics, step.within),
            ShareAction::Leave => self.share_leave(name),
            ShareAction::Poll(partition) => self.share_poll(name, partition, &step.error),
            ShareAction::Acknowledge { kind, records } => {
                self.share_acknowledge(name, *kind, records, &step.error)
            }
        };
        let actual = result.err().unwrap_or(StepError::NONE);
        self.final_errors.add(name, &actual.to_string());
        if actual.is_named(&step.error) {
            return Vec::new();
        }
        vec![Failure::of_result(format!("the result for {name}"), &step.error, &actual)]
    }

    /// Joins the group and sends heartbeats until partitions are assigned.
    fn share_join(&mut self, name: &str, topics: &[String], within: Duration) -> StepResult<()> {
        let until = self.backend.now() + within;
        if let Some(member) = self.share.get_mut(name) {
            member.topics = topics.to_vec();
            member.epoch = JOIN;
        }
        loop {
            let result = self.share_heartbeat(name, Timeouts { deadline: Some(until), ..TIMEOUTS });
            match result {
                Ok(true) => return Ok(()),
                _ if self.backend.now() >= until => {
                    return Err(result.err().unwrap_or(StepError::Pending));
                }
                Ok(false) => self.run_for(RETRY_INTERVAL),
                Err(error) if error.is_one_of(&COORDINATOR_NOT_READY) => self.run_for(RETRY_INTERVAL),
                Err(error) => return Err(error),
            }
        }
    }

    fn share_leave(&mut self, name: &str) -> StepResult<()> {
        if let Some(member) = self.share.get_mut(name) {
            member.epoch = LEAVE;
            member.sessions.clear();
            member.acquired.clear();
        }
        self.share_heartbeat(name, TIMEOUTS).map(drop)
    }

    /// Makes every member leave its group. Waits for the responses only as long as a healthy
    /// coordinator needs.
    pub(super) fn end_shares(&mut self) {
        let coordinators = self.backend.groups();
        let mut tickets = Vec::new();
        for (name, member) in std::mem::take(&mut self.share).into_iter().filter(|(_, of)| of.epoch > JOIN) {
            let Some(group) = coordinators.get(member.group.as_bytes()) else { continue };
            let request = ShareGroupHeartbeatRequest::default()
                .with_group_id(GroupId(text(&member.group)))
                .with_member_id(text(&name))
                .with_member_epoch(LEAVE);
            let (key, version) = HEARTBEAT;
            let request = Request::ShareGroupHeartbeat(request);
            tickets.push(self.backend.send(member.client, group.coordinator, key, version, request));
        }
        let until = self.backend.now() + self.backend.tolerance();
        for ticket in tickets {
            while self.backend.poll_response(ticket).is_none() && self.tick(until) {}
        }
    }

    /// Sends a heartbeat. Returns `true` if the response assigns partitions.
    fn share_heartbeat(&mut self, name: &str, timeouts: Timeouts) -> StepResult<bool> {
        let Some(member) = self.share.get(name) else { return Ok(false) };
        let (client, epoch) = (member.client, member.epoch);
        let request = ShareGroupHeartbeatRequest::default()
            .with_group_id(GroupId(text(&member.group)))
            .with_member_id(text(name))
            .with_member_epoch(epoch)
            .with_subscribed_topic_names(
                (epoch == JOIN).then(|| member.topics.iter().map(|topic| TopicName(text(topic))).collect()),
            );
        let group = member.group.clone();
        let coordinator = self.share_coordinator(client, &group, timeouts)?;
        let response = self.share_request(
            client,
            coordinator,
            HEARTBEAT,
            Request::ShareGroupHeartbeat(request),
            timeouts,
        )?;
        let Some(ResponseKind::ShareGroupHeartbeat(response)) = response_kind(&response) else {
            return Err(StepError::Disconnected);
        };
        StepError::check(response.error_code)?;
        let assigned =
            response.assignment.as_ref().is_some_and(|assignment| !assignment.topic_partitions.is_empty());
        if let Some(member) = self.share.get_mut(name) {
            member.epoch = response.member_epoch.max(JOIN);
        }
        Ok(assigned)
    }

    /// Sends heartbeats until the coordinator is ready, as Java's consumer does after a restart,
    /// unless the step expects its error.
    fn share_heartbeat_with_retries(&mut self, name: &str, expected: &str) -> StepResult<()> {
        let until = self.backend.now() + COORDINATOR_TIMEOUT;
        loop {
            let Err(error) = self.share_heartbeat(name, TIMEOUTS) else { return Ok(()) };
            let is_retriable = error.is_one_of(&COORDINATOR_NOT_READY);
            if !is_retriable || error.is_named(expected) || self.backend.now() >= until {
                return Err(error);
            }
            self.run_for(RETRY_INTERVAL);
        }
    }

    fn share_coordinator(&mut self, client: u32, group: &str, timeouts: Timeouts) -> StepResult<NodeId> {
        let until = timeouts.deadline.unwrap_or_else(|| self.backend.now() + COORDINATOR_TIMEOUT);
        loop {
            match self.coordinator_of(client, txn::find_coordinator(CoordinatorType::Group, group), timeouts)
            {
                Ok(coordinator) => return Ok(coordinator),
                Err(error) if !error.is_retriable() || self.backend.now() >= until => {
                    return Err(error.into());
                }
                Err(_) => self.run_for(RETRY_INTERVAL),
            }
        }
    }

    fn share_request(
        &mut self,
        client: u32,
        broker: NodeId,
        (key, version): (ApiKey, i16),
        request: Request,
        timeouts: Timeouts,
    ) -> StepResult<Box<Response>> {
        let ticket = self.backend.send(client, broker, key, version, request);
        match self.await_response_within(ticket, timeouts) {
            Some(RequestOutcome::Response(response)) => match requests::authentication_error(&response) {
                Some(error) => Err(error.into()),
                None => Ok(response),
            },
            _ => Err(StepError::Disconnected),
        }
    }

    /// Returns the topic id and the partition's leader.
    fn share_leader(&mut self, client: u32, partition: &TopicPartition) -> StepResult<(Uuid, NodeId)> {
        let (key, version) = requests::METADATA;
        for broker in self.backend.brokers() {
            let request = requests::metadata(&partition.topic, false);
            let Ok(response) = self.share_request(client, broker, (key, version), request, TIMEOUTS) else {
                continue;
            };
            let leader = requests::leader(&response, partition.partition)?;
            let Some(ResponseKind::Metadata(response)) = response_kind(&response) else { continue };
            return Ok((response.topics.first().map(|topic| topic.topic_id).unwrap_or_default(), leader));
        }
        Err(StepError::Disconnected)
    }

    /// Acquires records from a partition's leader. They stay locked until they are acknowledged or
    /// the lock expires. The consumer does not recover from the `expected` error.
    fn share_poll(&mut self, name: &str, partition: &TopicPartition, expected: &str) -> StepResult<()> {
        self.share_heartbeat_with_retries(name, expected)?;
        let Some(client) = self.share.get(name).map(|member| member.client) else { return Ok(()) };
        let (topic_id, leader) = self.share_leader(client, partition)?;
        let Some(member) = self.share.get_mut(name) else { return Ok(()) };
        let topic = FetchTopic::default()
            .with_topic_id(topic_id)
            .with_partitions(vec![FetchPartition::default().with_partition_index(partition.partition)]);
        let request = ShareFetchRequest::default()
            .with_group_id(Some(GroupId(text(&member.group))))
            .with_member_id(Some(text(name)))
            .with_max_wait_ms(500)
            .with_min_bytes(1)
            .with_max_bytes(50 << 20)
            .with_max_records(500)
            .with_batch_size(500)
            .with_topics(vec![topic]);
        let is_new_session = !member.sessions.contains_key(&leader);
        let response = match self.share_fetch(name, leader, request.clone()) {
            // Java's consumer does not report the loss of its session, and fetches again.
            Err(error) if !is_new_session && ends_session(&error) && !error.is_named(expected) => {
                self.share_fetch(name, leader, request)
            }
            result => result,
        }?;
        let (mut values, mut records) = (Vec::new(), Vec::new());
        for data in response.responses.iter().flat_map(|topic| &topic.partitions) {
            StepError::check(data.error_code)?;
            let Some(member) = self.share.get_mut(name) else { continue };
            for (offset, value, deliveries) in acquired(data, &self.supplied) {
                values.push(value.clone());
                records.push(ReadRecord { partition: partition.clone(), offset, epoch: None });
                member.acquired.insert(
                    (partition.clone(), offset),
                    AcquiredRecord { value, deliveries, broker: leader },
                );
            }
        }
        let values = if values.is_empty() { "nothing".to_owned() } else { values.join(" ") };
        let outcome =
            ClientOutcome::new(name, Operation::read(records.into_iter()), format!("acquires {values}"));
        self.client_results.push(ClientResult::new(format!("{name} acquires {values}"), outcome.succeeded()));
        Ok(())
    }

    /// Sends a ShareFetch request in the member's session with a broker, or in a new one.
    fn share_fetch(
        &mut self,
        name: &str,
        broker: NodeId,
        request: ShareFetchRequest,
    ) -> StepResult<ShareFetchResponse> {
        let Some(member) = self.share.get(name) else { return Err(StepError::Disconnected) };
        let epoch = member.sessions.get(&broker).copied().unwrap_or(NEW_SESSION);
        let request = Request::ShareFetch(request.with_share_session_epoch(epoch));
        let result =
            self.share_request(member.client, broker, FETCH, request, TIMEOUTS).and_then(|response| {
                let Some(ResponseKind::ShareFetch(response)) = response_kind(&response) else {
                    return Err(StepError::Disconnected);
                };
                StepError::check(response.error_code).map(|()| response.clone())
            });
        self.update_share_session(name, broker, result.as_ref().err());
        result
    }

    /// Advances a session's epoch after a request, or forgets the session if the request's error
    /// has ended it (`ShareSessionHandler.handleResponse` and `handleError`).
    fn update_share_session(&mut self, name: &str, broker: NodeId, error: Option<&StepError>) {
        let Some(member) = self.share.get_mut(name) else { return };
        if error.is_some_and(ends_session) {
            member.sessions.remove(&broker);
        } else {
            *member.sessions.entry(broker).or_insert(NEW_SESSION) += 1;
        }
    }

    /// Acknowledges the named records, or all acquired records if none are named.
    fn share_acknowledge(
        &mut self,
        name: &str,
        ack_type: i8,
        records: &[String],
        expected: &str,
    ) -> StepResult<()> {
        self.share_heartbeat_with_retries(name, expected)?;
        let Some(member) = self.share.get_mut(name) else { return Ok(()) };
        let client = member.client;
        let is_selected = |locked: &AcquiredRecord| records.is_empty() || records.contains(&locked.value);
        let acknowledged: Vec<_> = if ack_type == RENEW {
            let renewed = member.acquired.iter().filter(|(_, locked)| is_selected(locked));
            renewed.map(|(position, locked)| (position.clone(), locked.clone())).collect()
        } else {
            member.acquired.take_if(|_, locked| is_selected(locked)).collect()
        };
        let is_unknown = |record: &&String| !acknowledged.iter().any(|(_, locked)| locked.value == **record);
        if let Some(unknown) = records.iter().find(is_unknown) {
            return Err(StepError::NotAcquired { client: name.to_owned(), record: unknown.clone() });
        }
        let mut by_partition: SortedMap<(NodeId, TopicPartition), Vec<AcknowledgementBatch>> =
            SortedMap::new();
        for ((partition, offset), locked) in acknowledged {
            let batch = AcknowledgementBatch::default()
                .with_first_offset(offset)
                .with_last_offset(offset)
                .with_acknowledge_types(vec![ack_type]);
            by_partition.entry((locked.broker, partition)).or_default().push(batch);
        }
        for ((broker, partition), batches) in by_partition {
            let (topic_id, leader) = self.share_leader(client, &partition)?;
            let Some(member) = self.share.get_mut(name) else { continue };
            // A ShareAcknowledge request cannot open a session, so Java's consumer does not send it
            // (`ShareConsumeRequestManager.acknowledgementsCannotBeSentError`).
            let Some(&epoch) = member.sessions.get(&broker) else {
                let error = if leader == broker {
                    ErrorCode::NetworkException
                } else {
                    ErrorCode::NotLeaderOrFollower
                };
                return Err(error.into());
            };
            let acknowledged = AcknowledgePartition::default()
                .with_partition_index(partition.partition)
                .with_acknowledgement_batches(batches);
            let topic =
                AcknowledgeTopic::default().with_topic_id(topic_id).with_partitions(vec![acknowledged]);
            let request = ShareAcknowledgeRequest::default()
                .with_group_id(Some(GroupId(text(&member.group))))
                .with_member_id(Some(text(name)))
                .with_share_session_epoch(epoch)
                .with_is_renew_ack(ack_type == RENEW)
                .with_topics(vec![topic]);
            let api = if ack_type == RENEW { RENEW_ACKNOWLEDGE } else { ACKNOWLEDGE };
            let result =
                self.share_request(client, broker, api, Request::ShareAcknowledge(request), TIMEOUTS);
            let result = result.and_then(|response| {
                let Some(ResponseKind::ShareAcknowledge(response)) = response_kind(&response) else {
                    return Err(StepError::Disconnected);
                };
                StepError::check(response.error_code).map(|()| response.clone())
            });
            self.update_share_session(name, broker, result.as_ref().err());
            for data in result?.responses.iter().flat_map(|topic| &topic.partitions) {
                StepError::check(data.error_code)?;
            }
        }
        Ok(())
    }

    /// Returns a member's acquired records of a partition in offset order, each with its delivery
    /// count.
    pub(super) fn share_acquired(&self, name: &str, partition: &TopicPartition) -> Vec<(String, i16)> {
        let locked = self.share.get(name).map(|member| &member.acquired);
        let of = locked.into_iter().flatten().filter(|((at, _), _)| at == partition);
        of.map(|(_, locked)| (locked.value.clone(), locked.deliveries)).collect()
    }
}

/// Returns the offset, value and delivery count of the acquired records in a response.
fn acquired(data: &PartitionData, supplied: &SuppliedRecords) -> Vec<(i64, String, i16)> {
    let mut found = Vec::new();
    let bytes = data.records.clone().unwrap_or_default();
    for batch in BatchIter::new(bytes).map_while(Result::ok).filter(|batch| !batch.header.is_control()) {
        for record in batch.records(DECOMPRESSED_LIMIT).iter().flatten().map_while(Result::ok) {
            let offset = batch.header.base_offset + i64::from(record.offset_delta);
            let range = data
                .acquired_records
                .iter()
                .find(|range| (range.first_offset..=range.last_offset).contains(&offset));
            if let Some(range) = range {
                let value = supplied.name_of(record.value.unwrap_or_default()).into_owned();
                found.push((offset, value, range.delivery_count));
            }
        }
    }
    found
}

/// Returns `true` if a request's error means that the next ShareFetch must open a new session.
fn ends_session(error: &StepError) -> bool {
    let errors = [
        ErrorCode::ShareSessionNotFound,
        ErrorCode::InvalidShareSessionEpoch,
        ErrorCode::ShareSessionLimitReached,
    ];
    *error == StepError::Disconnected || error.is_one_of(&errors)
}

fn text(text: &str) -> StrBytes {
    StrBytes::from(text.to_owned())
}
