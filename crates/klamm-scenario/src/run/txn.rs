//! The producer side of transactions (`TransactionManager`): coordinator requests and their
//! responses.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use klamm_wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use klamm_wire::messages::{
    AddOffsetsToTxnRequest, AddPartitionsToTxnRequest, ApiVersionsRequest, EndTxnRequest,
    FindCoordinatorRequest, GroupId, InitProducerIdRequest, ProducerId, ResponseKind, TopicName,
    TransactionalId, TxnOffsetCommitRequest,
};
use klamm_wire::{Api, ApiKey, ErrorCode, KafkaVersion, Request, Response, StrBytes, Uuid};

use super::{Runner, requests};
use crate::backend::{Backend, RequestOutcome};
use crate::report::Failure;
use crate::step::{GroupMetadata, Transaction, TransactionStep, TransactionalSpec};

/// The backoff before a coordinator request is retried
/// (`TransactionManager.ADD_PARTITIONS_RETRY_BACKOFF_MS`).
pub(super) const BACKOFF: Duration = Duration::from_millis(20);

/// The APIs that a transactional producer uses.
const APIS: [ApiKey; 6] = [
    ApiKey::InitProducerId,
    ApiKey::AddPartitionsToTxn,
    ApiKey::Produce,
    ApiKey::AddOffsetsToTxn,
    ApiKey::TxnOffsetCommit,
    ApiKey::EndTxn,
];

/// A request with its API key and version.
pub(super) type VersionedRequest = (ApiKey, i16, Request);

fn text(text: &str) -> StrBytes {
    StrBytes::from(text.to_owned())
}

/// Returns the highest version of an API that a Kafka release supports, up to `max_version`.
fn version(key: ApiKey, release: KafkaVersion, max_version: i16) -> i16 {
    Api::of(key).versions_in(release).map_or(max_version, |(_, max)| max_version.min(max))
}

/// Returns the Produce version for a transactional batch. Since version 12, the leader adds its
/// partition to the transaction.
pub(super) fn produce_version(transactional: &TransactionalSpec) -> (ApiKey, i16) {
    let max_version = if transactional.v2 { 12 } else { 11 };
    (ApiKey::Produce, version(ApiKey::Produce, transactional.release, max_version))
}

/// Builds a FindCoordinator request for a transactional id or a group.
pub(super) fn find_coordinator(key: &str, transactions: bool) -> VersionedRequest {
    let request = FindCoordinatorRequest::default()
        .with_key_type(transactions.into())
        .with_coordinator_keys(vec![text(key)]);
    (ApiKey::FindCoordinator, 4, Request::FindCoordinator(request))
}

/// Returns the coordinator from a FindCoordinator response.
pub(super) fn coordinator(response: &Response) -> Result<NodeId, ErrorCode> {
    if let Some(error) = requests::authentication_error(response) {
        return Err(error);
    }
    let found = match kind(response) {
        Some(ResponseKind::FindCoordinator(response)) => response.coordinators.first(),
        _ => None,
    };
    let found = found.ok_or(ErrorCode::UnknownServerError)?;
    match code(found.error_code) {
        ErrorCode::None => Ok(NodeId(found.node_id.0)),
        error => Err(error),
    }
}

/// Builds an AddPartitionsToTxn request, as clients before KIP-890 send it.
pub(super) fn add_partition(id: &str, id_and_epoch: (i64, i16), to: &TopicPartition) -> VersionedRequest {
    let topic = AddPartitionsToTxnTopic::default()
        .with_name(TopicName(to.topic.clone()))
        .with_partitions(vec![to.partition]);
    let request = AddPartitionsToTxnRequest::default()
        .with_v3_and_below_transactional_id(TransactionalId(text(id)))
        .with_v3_and_below_producer_id(ProducerId(id_and_epoch.0))
        .with_v3_and_below_producer_epoch(id_and_epoch.1)
        .with_v3_and_below_topics(vec![topic]);
    (ApiKey::AddPartitionsToTxn, 3, Request::AddPartitionsToTxn(request))
}

fn kind(response: &Response) -> Option<&ResponseKind> {
    match response {
        Response::Other(kind) => Some(kind),
        Response::Fetch(_) => None,
    }
}

fn code(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError)
}

/// Returns the error of a response to a transaction request.
pub(super) fn error(response: &Response) -> ErrorCode {
    let found = match kind(response) {
        Some(ResponseKind::InitProducerId(response)) => Some(response.error_code),
        Some(ResponseKind::EndTxn(response)) => Some(response.error_code),
        Some(ResponseKind::AddOffsetsToTxn(response)) => Some(response.error_code),
        Some(ResponseKind::AddPartitionsToTxn(response)) => {
            let topic = response.results_by_topic_v3_and_below.first();
            topic.and_then(|topic| Some(topic.results_by_partition.first()?.partition_error_code))
        }
        Some(ResponseKind::TxnOffsetCommit(response)) => {
            response.topics.first().and_then(|topic| Some(topic.partitions.first()?.error_code))
        }
        _ => requests::authentication_error(response).map(ErrorCode::code),
    };
    code(found.unwrap_or(-1))
}

/// The kind of coordinator that a request goes to.
enum CoordinatorType {
    Transactions,
    Group(String),
}

impl<T: Backend> Runner<T> {
    pub(super) fn transaction(&mut self, step: &TransactionStep) -> Vec<Failure> {
        let actual = match &step.action {
            Transaction::WriteEpoch(epoch) => self.write_epoch(step, *epoch),
            Transaction::SendOffset { partition, group, offset, of } => {
                let (partition, group, of) = (partition.clone(), group.clone(), self.group_metadata(of));
                let action = Transaction::SendOffset { partition, group, offset: *offset, of };
                self.run_transaction_step(&TransactionStep { action, ..step.clone() })
            }
            _ => self.run_transaction_step(step),
        };
        let text = match &step.action {
            Transaction::Init => "init",
            Transaction::Begin => "begin",
            Transaction::End { commit: true } => "commit",
            Transaction::End { commit: false } => "abort",
            Transaction::SendOffset { .. } => "send-offset",
            Transaction::WriteEpoch(_) => "write-epoch",
        };
        if let Some(producer) = self.producers.get_mut(&step.client) {
            let id_and_epoch = producer.id_and_epoch();
            let producer_label = id_and_epoch.map(|(id, epoch)| format!(" (producer {id}, epoch {epoch})"));
            producer.report(format!("{text}: {actual}{}", producer_label.unwrap_or_default()));
        }
        if !step.wait || actual == step.error {
            return Vec::new();
        }
        vec![Failure::new(format!("{} by {}", text, step.client), step.error.clone(), actual)]
    }

    /// Runs a transaction step, with retries, and returns the error name.
    fn run_transaction_step(&mut self, step: &TransactionStep) -> String {
        let until = self.backend.now() + step.within;
        if let Transaction::End { .. } = step.action
            && step.wait
        {
            let sent = |runner: &Self| {
                runner.producers.get(&step.client).is_none_or(|producer| producer.pending().is_empty())
            };
            self.wait(step.within, sent);
        }
        let Some(producer) = self.producers.get_mut(&step.client) else { return String::new() };
        match &step.action {
            Transaction::Begin => {
                // The step that ended the previous transaction may not have waited for its result.
                producer.txn.reset();
                producer.txn.open = true;
                return "NONE".to_owned();
            }
            Transaction::End { .. } if !producer.txn.used => {
                // Kafka's producer ends an empty transaction without a request.
                self.on_transaction_end(step, None);
                return "NONE".to_owned();
            }
            _ => {}
        }
        loop {
            let error = self.attempt(step);
            let should_retry = step.retry && step.wait && error.name() != step.error && error.is_retriable();
            if !should_retry || self.backend.now() >= until {
                return error.name().to_owned();
            }
            self.run_for(BACKOFF);
        }
    }

    /// Makes one attempt at a transaction step.
    fn attempt(&mut self, step: &TransactionStep) -> ErrorCode {
        let Some(producer) = self.producers.get(&step.client) else { return ErrorCode::UnknownServerError };
        let Some(mut spec) = producer.spec().transactional.clone() else {
            return ErrorCode::UnknownServerError;
        };
        let id_and_epoch = producer.id_and_epoch().map(|(id, epoch)| (id, step.epoch.unwrap_or(epoch)));
        let producer_client = producer.client();
        match &step.action {
            Transaction::Begin | Transaction::WriteEpoch(_) => ErrorCode::None,
            Transaction::Init => {
                if let Err(error) = self.adapt_to_cluster(producer_client, &mut spec) {
                    return error;
                }
                if let Some(producer) = self.producers.get_mut(&step.client) {
                    producer.set_transactional(spec.clone());
                }
                let request = init(&spec, None);
                match self.send_to_coordinator(step, &spec, &CoordinatorType::Transactions, request) {
                    Ok(response) => self.on_init_producer_id_response(step, &response),
                    Err(error) => error,
                }
            }
            Transaction::End { commit } => {
                let Some(id_and_epoch) = id_and_epoch else { return ErrorCode::InvalidTxnState };
                let failed = producer.txn.failed;
                let request = end(&spec, id_and_epoch, *commit);
                match self.send_to_coordinator(step, &spec, &CoordinatorType::Transactions, request) {
                    Ok(response) => {
                        self.on_transaction_end(step, Some(&response));
                        if failed && !spec.v2 && step.wait {
                            // A sequence has a gap, which requires an epoch bump.
                            let request = init(&spec, Some(id_and_epoch));
                            return match self.send_to_coordinator(
                                step,
                                &spec,
                                &CoordinatorType::Transactions,
                                request,
                            ) {
                                Ok(response) => self.on_init_producer_id_response(step, &response),
                                Err(error) => error,
                            };
                        }
                        ErrorCode::None
                    }
                    Err(error) => error,
                }
            }
            Transaction::SendOffset { group, .. } => {
                let Some(id_and_epoch) = id_and_epoch else { return ErrorCode::InvalidTxnState };
                if !spec.v2 && !producer.txn.groups.contains(group) {
                    let request = add_offsets(&spec, id_and_epoch, group);
                    if let Err(error) =
                        self.send_to_coordinator(step, &spec, &CoordinatorType::Transactions, request)
                    {
                        return error;
                    }
                    self.record_group_added(step, group);
                }
                let request = match self.commit_offset(producer_client, &spec, id_and_epoch, &step.action) {
                    Ok(request) => request,
                    Err(error) => return error,
                };
                match self.send_to_coordinator(step, &spec, &CoordinatorType::Group(group.clone()), request) {
                    Ok(_) => {
                        self.record_group_added(step, group);
                        ErrorCode::None
                    }
                    Err(error) => error,
                }
            }
        }
    }

    /// Fills in the group metadata that the step omits from the named consumer, if any.
    fn group_metadata(&self, of: &GroupMetadata) -> GroupMetadata {
        let Some((client, spec)) = of.consumer.as_ref().and_then(|name| self.member_and_spec(name)) else {
            return of.clone();
        };
        let member = self.backend.client_member(client);
        GroupMetadata {
            consumer: of.consumer.clone(),
            generation: of.generation.or_else(|| member.as_ref().map(|member| member.generation)),
            member: of.member.clone().or_else(|| member.map(|member| member.member_id.to_string())),
            instance: spec
                .member
                .group
                .as_ref()
                .and_then(|group| group.instance_id.as_ref())
                .map(ToString::to_string),
        }
    }

    /// Builds a TxnOffsetCommit request. Since version 6, it identifies topics by id.
    fn commit_offset(
        &mut self,
        client: u32,
        spec: &TransactionalSpec,
        id_and_epoch: (i64, i16),
        action: &Transaction,
    ) -> Result<VersionedRequest, ErrorCode> {
        let (key, version, mut request) = commit_offset(spec, id_and_epoch, action);
        let version = self.negotiate_version(client, key, version)?;
        if version >= 6
            && let Request::TxnOffsetCommit(request) = &mut request
        {
            for topic in &mut request.topics {
                topic.topic_id = self.topic_id(client, &topic.name.0)?;
                topic.name = TopicName::default();
            }
        }
        Ok((key, version, request))
    }

    /// Returns `max_version`, or the cluster's highest version of the API if that is lower.
    pub(super) fn negotiate_version(
        &mut self,
        client: u32,
        key: ApiKey,
        max_version: i16,
    ) -> Result<i16, ErrorCode> {
        if let Some(release) = self.backend.with_world(|world| world.settings().kafka_version) {
            return Ok(version(key, release, max_version));
        }
        let api_versions = self.api_versions(client)?;
        api_versions.get(&(key as i16)).map(|max| max_version.min(*max)).ok_or(ErrorCode::UnsupportedVersion)
    }

    /// Returns the highest supported version of each API key, using ApiVersions.
    fn api_versions(&mut self, client: u32) -> Result<SortedMap<i16, i16>, ErrorCode> {
        for broker in self.backend.brokers() {
            let request = Request::ApiVersions(ApiVersionsRequest::default());
            let ticket = self.backend.send(client, broker, ApiKey::ApiVersions, 0, request);
            let Some(RequestOutcome::Response(response)) = self.await_response(ticket) else { continue };
            if let Some(ResponseKind::ApiVersions(response)) = kind(&response) {
                return Ok(response.api_keys.iter().map(|api| (api.api_key, api.max_version)).collect());
            }
        }
        Err(ErrorCode::NetworkException)
    }

    /// Adapts a producer to an external cluster: it uses the protocol of the latest Kafka release
    /// whose transaction APIs the cluster fully supports.
    fn adapt_to_cluster(&mut self, client: u32, spec: &mut TransactionalSpec) -> Result<(), ErrorCode> {
        if self.backend.with_world(|_| ()).is_some() {
            return Ok(());
        }
        let api_versions = self.api_versions(client)?;
        let supports = |release: KafkaVersion| {
            APIS.iter().all(|key| {
                let max_version = Api::of(*key).versions_in(release).map_or(0, |(_, max)| max);
                api_versions.get(&(*key as i16)).is_some_and(|max| *max >= max_version)
            })
        };
        let release = KafkaVersion::ALL.iter().rev().copied().find(|release| supports(*release));
        spec.release = release.or(KafkaVersion::ALL.first().copied()).unwrap_or(spec.release);
        spec.v2 &= spec.release >= KafkaVersion::V4_0;
        Ok(())
    }

    /// Returns a topic's id according to the first broker that responds.
    fn topic_id(&mut self, client: u32, topic: &StrBytes) -> Result<Uuid, ErrorCode> {
        let (key, version) = requests::METADATA;
        for broker in self.backend.brokers() {
            let ticket = self.backend.send(client, broker, key, version, requests::metadata(topic, false));
            let Some(RequestOutcome::Response(response)) = self.await_response(ticket) else { continue };
            if let Some(ResponseKind::Metadata(response)) = kind(&response) {
                return Ok(response.topics.first().map(|topic| topic.topic_id).unwrap_or_default());
            }
        }
        Err(ErrorCode::NetworkException)
    }

    fn record_group_added(&mut self, step: &TransactionStep, group: &str) {
        if let Some(producer) = self.producers.get_mut(&step.client) {
            producer.txn.used = true;
            producer.txn.groups.insert(group.to_owned());
        }
    }

    fn on_init_producer_id_response(&mut self, step: &TransactionStep, response: &Response) -> ErrorCode {
        let Some(producer) = self.producers.get_mut(&step.client) else { return ErrorCode::None };
        if let Some(ResponseKind::InitProducerId(response)) = kind(response) {
            producer.set_id_and_epoch((response.producer_id.0, response.producer_epoch));
            // Start with a clean state, regardless of the outcome of an earlier transaction.
            producer.txn.reset();
            producer.txn.failed = false;
        }
        ErrorCode::None
    }

    /// Handles the end of a transaction. With KIP-890, the response carries the epoch for the next
    /// one.
    fn on_transaction_end(&mut self, step: &TransactionStep, response: Option<&Response>) {
        let Some(producer) = self.producers.get_mut(&step.client) else { return };
        if let Some(ResponseKind::EndTxn(response)) = response.and_then(kind)
            && response.producer_epoch >= 0
        {
            producer.set_id_and_epoch((response.producer_id.0, response.producer_epoch));
            producer.txn.failed = false;
        }
        producer.txn.reset();
    }

    /// Sends a request to a coordinator, discovering it first if necessary.
    fn send_to_coordinator(
        &mut self,
        step: &TransactionStep,
        spec: &TransactionalSpec,
        of: &CoordinatorType,
        (key, version, request): VersionedRequest,
    ) -> Result<Response, ErrorCode> {
        let client = self.producers.get(&step.client).map_or(0, |producer| producer.client());
        let known = self.producers.get(&step.client).and_then(|producer| producer.txn.coordinator);
        let coordinator = match (of, known) {
            (CoordinatorType::Transactions, Some(known)) => known,
            (CoordinatorType::Transactions, None) => {
                let found = self.coordinator_of(client, find_coordinator(&spec.id, true))?;
                if let Some(producer) = self.producers.get_mut(&step.client) {
                    producer.txn.coordinator = Some(found);
                }
                found
            }
            (CoordinatorType::Group(group), _) => {
                self.coordinator_of(client, find_coordinator(group, false))?
            }
        };
        let ticket = self.backend.send(client, coordinator, key, version, request);
        if !step.wait {
            return Err(ErrorCode::None);
        }
        let response = match self.await_response(ticket) {
            Some(RequestOutcome::Response(response)) => *response,
            _ => return Err(self.on_coordinator_error(step, ErrorCode::NetworkException)),
        };
        match error(&response) {
            ErrorCode::None => Ok(response),
            error => Err(self.on_coordinator_error(step, error)),
        }
    }

    /// Marks the coordinator as unknown if it has moved or is unreachable.
    fn on_coordinator_error(&mut self, step: &TransactionStep, error: ErrorCode) -> ErrorCode {
        if matches!(
            error,
            ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable | ErrorCode::NetworkException
        ) && let Some(producer) = self.producers.get_mut(&step.client)
        {
            producer.txn.coordinator = None;
        }
        error
    }

    pub(super) fn coordinator_of(
        &mut self,
        client: u32,
        (key, version, request): VersionedRequest,
    ) -> Result<NodeId, ErrorCode> {
        for broker in self.backend.brokers() {
            let ticket = self.backend.send(client, broker, key, version, request.clone());
            if let Some(RequestOutcome::Response(response)) = self.await_response(ticket) {
                return coordinator(&response);
            }
        }
        Err(ErrorCode::NetworkException)
    }
}

fn init(spec: &TransactionalSpec, id_and_epoch: Option<(i64, i16)>) -> VersionedRequest {
    let (id, epoch) = id_and_epoch.unwrap_or((-1, -1));
    let request = InitProducerIdRequest::default()
        .with_transactional_id(Some(TransactionalId(text(&spec.id))))
        .with_transaction_timeout_ms(i32::try_from(spec.timeout.as_millis()).unwrap_or(i32::MAX))
        .with_producer_id(ProducerId(id))
        .with_producer_epoch(epoch);
    (
        ApiKey::InitProducerId,
        version(ApiKey::InitProducerId, spec.release, 5),
        Request::InitProducerId(request),
    )
}

/// Builds an EndTxn request. Since version 5, the response carries a new epoch.
fn end(spec: &TransactionalSpec, id_and_epoch: (i64, i16), commit: bool) -> VersionedRequest {
    let request = EndTxnRequest::default()
        .with_transactional_id(TransactionalId(text(&spec.id)))
        .with_producer_id(ProducerId(id_and_epoch.0))
        .with_producer_epoch(id_and_epoch.1)
        .with_committed(commit);
    let max_version = if spec.v2 { 5 } else { 4 };
    (ApiKey::EndTxn, version(ApiKey::EndTxn, spec.release, max_version), Request::EndTxn(request))
}

fn add_offsets(spec: &TransactionalSpec, id_and_epoch: (i64, i16), group: &str) -> VersionedRequest {
    let request = AddOffsetsToTxnRequest::default()
        .with_transactional_id(TransactionalId(text(&spec.id)))
        .with_producer_id(ProducerId(id_and_epoch.0))
        .with_producer_epoch(id_and_epoch.1)
        .with_group_id(GroupId(text(group)));
    let version = version(ApiKey::AddOffsetsToTxn, spec.release, 4);
    (ApiKey::AddOffsetsToTxn, version, Request::AddOffsetsToTxn(request))
}

/// Builds a TxnOffsetCommit request. Since version 5, the group's offsets partition is added to the
/// transaction implicitly. Version 6 carries the same information and has more specific error
/// codes.
fn commit_offset(
    spec: &TransactionalSpec,
    id_and_epoch: (i64, i16),
    action: &Transaction,
) -> VersionedRequest {
    let mut request = TxnOffsetCommitRequest::default()
        .with_transactional_id(TransactionalId(text(&spec.id)))
        .with_producer_id(ProducerId(id_and_epoch.0))
        .with_producer_epoch(id_and_epoch.1);
    if let Transaction::SendOffset { partition, group, offset, of } = action {
        let position = TxnOffsetCommitRequestPartition::default()
            .with_partition_index(partition.partition)
            .with_committed_offset(*offset)
            .with_committed_leader_epoch(-1)
            .with_committed_metadata(Some(StrBytes::default()));
        let topic = TxnOffsetCommitRequestTopic::default()
            .with_name(TopicName(partition.topic.clone()))
            .with_partitions(vec![position]);
        request = request
            .with_group_id(GroupId(text(group)))
            .with_generation_id_or_member_epoch(of.generation.unwrap_or(-1))
            .with_member_id(text(of.member.as_deref().unwrap_or_default()))
            .with_group_instance_id(of.instance.as_deref().map(text))
            .with_topics(vec![topic]);
    }
    let max_version = if spec.v2 { 6 } else { 4 };
    (
        ApiKey::TxnOffsetCommit,
        version(ApiKey::TxnOffsetCommit, spec.release, max_version),
        Request::TxnOffsetCommit(request),
    )
}
