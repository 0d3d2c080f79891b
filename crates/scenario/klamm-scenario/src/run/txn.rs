//! The producer side of transactions (`TransactionManager`): coordinator requests and their
//! responses.

use std::time::Duration;

use klamm_common::{NodeId, Timestamp};
use klamm_sim_client::rules::metadata::{self, CoordinatorType};
use klamm_sim_client::rules::transaction::{self, TransactionIdentity};
use klamm_sim_client::rules::{ProducerIdAndEpoch, errors, response_kind};
use klamm_sorted::SortedMap;
use klamm_wire::messages::{ApiVersionsRequest, ResponseKind, TopicName, TxnOffsetCommitRequest};
use klamm_wire::{Api, ApiKey, ErrorCode, KafkaVersion, Request, Response, StrBytes, Uuid};

use super::step_error::StepError;
use super::wait::Timeouts;
use super::{Runner, requests, result_lines, time};
use crate::backend::{Backend, RequestOutcome};
use crate::report::{ClientOutcome, ClientResult, Failure, Operation};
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

/// Returns the Produce version for a transactional batch.
pub(super) fn produce_version(spec: &TransactionalSpec) -> (ApiKey, i16) {
    (ApiKey::Produce, version(ApiKey::Produce, spec.release, transaction::version(ApiKey::Produce, spec.v2)))
}

/// Adds the version that the producer's transaction protocol and Kafka release call for.
pub(super) fn versioned(spec: &TransactionalSpec, key: ApiKey, request: Request) -> VersionedRequest {
    (key, version(key, spec.release, transaction::version(key, spec.v2)), request)
}

pub(super) fn identity(spec: &TransactionalSpec, producer: ProducerIdAndEpoch) -> TransactionIdentity {
    TransactionIdentity { transactional_id: text(&spec.id), producer }
}

/// Applies the epoch that a step overrides, if any.
pub(super) fn with_epoch(producer: ProducerIdAndEpoch, epoch: Option<i16>) -> ProducerIdAndEpoch {
    ProducerIdAndEpoch { epoch: epoch.unwrap_or(producer.epoch), ..producer }
}

/// The number of coordinator lookups that one step sends to a broker before it tries the next one.
const LOOKUPS_PER_BROKER: usize = 10;

/// Builds a FindCoordinator request for a transactional id or a group.
pub(super) fn find_coordinator(kind: CoordinatorType, key: &str) -> VersionedRequest {
    let version = metadata::BATCHED_FIND_COORDINATOR_VERSION;
    (ApiKey::FindCoordinator, version, metadata::find_coordinator(kind, text(key), version))
}

/// The coordinator that a request goes to.
enum Coordinator {
    Transactions,
    Group(String),
}

impl<T: Backend> Runner<T> {
    pub(super) fn transaction(&mut self, step: &TransactionStep) -> Vec<Failure> {
        let Some(producer) = self.producers.get(&step.client) else { return Vec::new() };
        let timeouts = Timeouts {
            request: producer.spec().request_timeout,
            deadline: Some(self.backend.now() + step.within),
        };
        let actual = match &step.action {
            Transaction::WriteEpoch(epoch) => self.write_epoch(step, *epoch, timeouts),
            Transaction::SendOffset { partition, group, offset, of } => {
                let (partition, group, of) = (partition.clone(), group.clone(), self.group_metadata(of));
                let action = Transaction::SendOffset { partition, group, offset: *offset, of };
                self.run_transaction_step(&TransactionStep { action, ..step.clone() }, timeouts)
            }
            _ => self.run_transaction_step(step, timeouts),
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
            let producer_label = id_and_epoch
                .map(|ProducerIdAndEpoch { id, epoch }| format!(" (producer {id}, epoch {epoch})"));
            let (client, label) = (&step.client, producer_label.unwrap_or_default());
            let is_in_flight = !step.wait && actual.is_none();
            if step.action == (Transaction::End { commit: true }) && step.wait && actual.is_none() {
                producer.on_transaction_committed();
            }
            let outcome = if is_in_flight { "sent".to_owned() } else { result_lines::outcome(&actual) };
            let data =
                ClientOutcome::new(client, Operation::Transaction(id_and_epoch), format!("{text} {outcome}"));
            producer.report(ClientResult {
                outcome: Some(if is_in_flight { data } else { data.with_error(&actual) }),
                text: format!("{client}: {text} {outcome}{label}"),
            });
        }
        if !step.wait || actual.is_named(&step.error) {
            return Vec::new();
        }
        vec![Failure::of_result(format!("{text} by {}", step.client), &step.error, &actual)]
    }

    /// Runs a transaction step, with retries.
    fn run_transaction_step(&mut self, step: &TransactionStep, timeouts: Timeouts) -> StepError {
        if let Transaction::End { .. } = step.action
            && step.wait
        {
            let sent = |runner: &Self| {
                runner.producers.get(&step.client).is_none_or(|producer| producer.pending().is_empty())
            };
            self.wait(step.within, sent);
        }
        let Some(producer) = self.producers.get_mut(&step.client) else {
            return ErrorCode::UnknownServerError.into();
        };
        match &step.action {
            Transaction::Begin => {
                // The step that ended the previous transaction may not have waited for its result.
                producer.txn.reset();
                producer.txn.open = true;
                producer.on_transaction_begun();
                return StepError::NONE;
            }
            Transaction::End { .. } if !producer.txn.used => {
                // Kafka's producer ends an empty transaction without a request.
                self.on_transaction_end(step, None);
                return StepError::NONE;
            }
            _ => {}
        }
        producer.txn.timeouts = 0;
        let mut earlier_error: Option<ErrorCode> = None;
        loop {
            let mut error: ErrorCode = self.attempt(step, timeouts).err().unwrap_or(ErrorCode::None);
            let is_expired: bool = timeouts.is_expired(self.backend.now());
            if is_expired && error == ErrorCode::NetworkException {
                // An attempt that `within` has cut short shows less than the previous one.
                error = earlier_error.unwrap_or(error);
            }
            let has_retries: bool = self
                .producers
                .get(&step.client)
                .is_some_and(|producer| producer.txn.timeouts <= producer.spec().transaction_retries);
            let should_retry = step.retry && step.wait && error.name() != step.error && error.is_retriable();
            if !should_retry || !has_retries || is_expired {
                return error.into();
            }
            earlier_error = Some(error);
            self.run_for(BACKOFF);
        }
    }

    /// Makes one attempt at a transaction step.
    fn attempt(&mut self, step: &TransactionStep, timeouts: Timeouts) -> Result<(), ErrorCode> {
        let producer = self.producers.get(&step.client).ok_or(ErrorCode::UnknownServerError)?;
        let mut spec = producer.spec().transactional.clone().ok_or(ErrorCode::UnknownServerError)?;
        let id_and_epoch = producer.id_and_epoch().map(|current| with_epoch(current, step.epoch));
        let producer_client = producer.client();
        match &step.action {
            Transaction::Begin | Transaction::WriteEpoch(_) => {}
            Transaction::Init => {
                self.adapt_to_cluster(producer_client, &mut spec, timeouts)?;
                if let Some(producer) = self.producers.get_mut(&step.client) {
                    producer.set_transactional(spec.clone());
                }
                self.init_producer_id(step, &spec, None, timeouts)?;
            }
            Transaction::End { commit } => {
                let id_and_epoch = id_and_epoch.ok_or(ErrorCode::InvalidTxnState)?;
                let failed = producer.txn.failed;
                let request = versioned(&spec, ApiKey::EndTxn, identity(&spec, id_and_epoch).end(*commit));
                let response =
                    self.send_to_coordinator(step, &spec, &Coordinator::Transactions, request, timeouts)?;
                self.on_transaction_end(step, Some(&response));
                if failed && !spec.v2 && step.wait {
                    // A sequence has a gap, which requires an epoch bump.
                    self.init_producer_id(step, &spec, Some(id_and_epoch), timeouts)?;
                }
            }
            Transaction::SendOffset { partition, group, offset, of } => {
                let id_and_epoch = id_and_epoch.ok_or(ErrorCode::InvalidTxnState)?;
                if !spec.v2 && !producer.txn.groups.contains(group) {
                    let request = identity(&spec, id_and_epoch).add_offsets(text(group));
                    let request = versioned(&spec, ApiKey::AddOffsetsToTxn, request);
                    self.send_to_coordinator(step, &spec, &Coordinator::Transactions, request, timeouts)?;
                    self.record_group_added(step, group);
                }
                let request = identity(&spec, id_and_epoch)
                    .offset_commit(text(group), partition, *offset)
                    .with_generation_id_or_member_epoch(of.generation.unwrap_or(-1))
                    .with_member_id(text(of.member.as_deref().unwrap_or_default()))
                    .with_group_instance_id(of.instance.as_deref().map(text));
                let request = self.versioned_offset_commit(producer_client, &spec, request, timeouts)?;
                self.send_to_coordinator(step, &spec, &Coordinator::Group(group.clone()), request, timeouts)?;
                self.record_group_added(step, group);
            }
        }
        Ok(())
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

    /// Selects the version of a TxnOffsetCommit request. Version 6 identifies topics by id, and has
    /// more specific error codes than version 5.
    fn versioned_offset_commit(
        &mut self,
        client: u32,
        spec: &TransactionalSpec,
        mut request: TxnOffsetCommitRequest,
        timeouts: Timeouts,
    ) -> Result<VersionedRequest, ErrorCode> {
        let key = ApiKey::TxnOffsetCommit;
        let max_version = if spec.v2 { 6 } else { transaction::version(key, false) };
        let version =
            self.negotiate_version(client, key, version(key, spec.release, max_version), timeouts)?;
        if version >= 6 {
            for topic in &mut request.topics {
                topic.topic_id = self.topic_id(client, &topic.name.0, timeouts)?;
                topic.name = TopicName::default();
            }
        }
        Ok((key, version, Request::TxnOffsetCommit(request)))
    }

    /// Returns `max_version`, or the cluster's highest version of the API if that is lower.
    pub(super) fn negotiate_version(
        &mut self,
        client: u32,
        key: ApiKey,
        max_version: i16,
        timeouts: Timeouts,
    ) -> Result<i16, ErrorCode> {
        if let Some(release) = self.backend.with_world(|world| world.settings().kafka_version) {
            return Ok(version(key, release, max_version));
        }
        let api_versions = self.api_versions(client, timeouts)?;
        api_versions.get(&(key as i16)).map(|max| max_version.min(*max)).ok_or(ErrorCode::UnsupportedVersion)
    }

    /// Returns the highest supported version of each API key, using ApiVersions.
    fn api_versions(&mut self, client: u32, timeouts: Timeouts) -> Result<SortedMap<i16, i16>, ErrorCode> {
        for broker in self.backend.brokers() {
            let request = Request::ApiVersions(ApiVersionsRequest::default());
            let ticket = self.backend.send(client, broker, ApiKey::ApiVersions, 0, request);
            let Some(RequestOutcome::Response(response)) = self.await_response_within(ticket, timeouts)
            else {
                continue;
            };
            if let Some(ResponseKind::ApiVersions(response)) = response_kind(&response) {
                return Ok(response.api_keys.iter().map(|api| (api.api_key, api.max_version)).collect());
            }
        }
        Err(ErrorCode::NetworkException)
    }

    /// Adapts a producer to an external cluster: it uses the protocol of the latest Kafka release
    /// whose transaction APIs the cluster fully supports.
    fn adapt_to_cluster(
        &mut self,
        client: u32,
        spec: &mut TransactionalSpec,
        timeouts: Timeouts,
    ) -> Result<(), ErrorCode> {
        if self.backend.with_world(|_| ()).is_some() {
            return Ok(());
        }
        let api_versions = self.api_versions(client, timeouts)?;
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
    fn topic_id(&mut self, client: u32, topic: &StrBytes, timeouts: Timeouts) -> Result<Uuid, ErrorCode> {
        let (key, version) = requests::METADATA;
        for broker in self.backend.brokers() {
            let ticket = self.backend.send(client, broker, key, version, requests::metadata(topic, false));
            let Some(RequestOutcome::Response(response)) = self.await_response_within(ticket, timeouts)
            else {
                continue;
            };
            if let Some(ResponseKind::Metadata(response)) = response_kind(&response) {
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

    /// Sends InitProducerId. With `current`, it bumps that producer's epoch.
    fn init_producer_id(
        &mut self,
        step: &TransactionStep,
        spec: &TransactionalSpec,
        current: Option<ProducerIdAndEpoch>,
        timeouts: Timeouts,
    ) -> Result<(), ErrorCode> {
        let request = transaction::init_producer_id(Some(text(&spec.id)), spec.timeout, current);
        let request = (ApiKey::InitProducerId, version(ApiKey::InitProducerId, spec.release, 5), request);
        let response = self.send_to_coordinator(step, spec, &Coordinator::Transactions, request, timeouts)?;
        if let Some(producer) = self.producers.get_mut(&step.client)
            && let Some(assigned) = transaction::assigned_producer(&response)
        {
            producer.set_id_and_epoch(assigned);
            // Start with a clean state, regardless of the outcome of an earlier transaction.
            producer.txn.reset();
            producer.txn.failed = false;
        }
        Ok(())
    }

    /// Handles the end of a transaction. With KIP-890, the response carries the epoch for the next
    /// one.
    fn on_transaction_end(&mut self, step: &TransactionStep, response: Option<&Response>) {
        let Some(producer) = self.producers.get_mut(&step.client) else { return };
        if let Some(assigned) = response.and_then(transaction::assigned_producer) {
            producer.set_id_and_epoch(assigned);
            producer.txn.failed = false;
        }
        producer.txn.reset();
    }

    /// Sends a request to a coordinator, discovering it first if necessary.
    fn send_to_coordinator(
        &mut self,
        step: &TransactionStep,
        spec: &TransactionalSpec,
        of: &Coordinator,
        (key, version, request): VersionedRequest,
        timeouts: Timeouts,
    ) -> Result<Response, ErrorCode> {
        let client = self.producers.get(&step.client).map_or(0, |producer| producer.client());
        let known = self.producers.get(&step.client).and_then(|producer| producer.txn.coordinator);
        let coordinator = match (of, known) {
            (Coordinator::Transactions, Some(known)) => known,
            (Coordinator::Transactions, None) => {
                let found = self.coordinator_of(
                    client,
                    find_coordinator(CoordinatorType::Transaction, &spec.id),
                    timeouts,
                )?;
                if let Some(producer) = self.producers.get_mut(&step.client) {
                    producer.txn.coordinator = Some(found);
                }
                found
            }
            (Coordinator::Group(group), _) => {
                self.coordinator_of(client, find_coordinator(CoordinatorType::Group, group), timeouts)?
            }
        };
        let sent_at: Timestamp = self.backend.now();
        let ticket = self.backend.send(client, coordinator, key, version, request);
        if !step.wait {
            return Err(ErrorCode::None);
        }
        let response = match self.await_response_within(ticket, timeouts) {
            Some(RequestOutcome::Response(response)) => *response,
            Some(_) => return Err(self.on_coordinator_error(step, ErrorCode::NetworkException)),
            None => {
                if let Some(producer) = self.producers.get_mut(&step.client) {
                    producer.txn.timeouts += 1;
                    let waited: String = time(self.backend.now().since(sent_at));
                    let line = format!(
                        "{}: no {key:?} response from broker {coordinator} after {waited}",
                        step.client
                    );
                    producer.report(line.into());
                }
                return Err(self.on_coordinator_error(step, ErrorCode::NetworkException));
            }
        };
        match errors::first_error(&response) {
            ErrorCode::None => Ok(response),
            error => Err(self.on_coordinator_error(step, error)),
        }
    }

    /// Marks the coordinator as unknown if it has moved or is unreachable.
    fn on_coordinator_error(&mut self, step: &TransactionStep, error: ErrorCode) -> ErrorCode {
        if (errors::is_invalid_coordinator(error) || error == ErrorCode::NetworkException)
            && let Some(producer) = self.producers.get_mut(&step.client)
        {
            producer.txn.coordinator = None;
        }
        error
    }

    pub(super) fn coordinator_of(
        &mut self,
        client: u32,
        (key, version, request): VersionedRequest,
        timeouts: Timeouts,
    ) -> Result<NodeId, ErrorCode> {
        let mut brokers = self.backend.brokers();
        // A broker with stale metadata keeps giving the same useless response.
        let moves = self.failed_lookups + self.lookups_in_step / LOOKUPS_PER_BROKER;
        self.lookups_in_step += 1;
        let first = moves.checked_rem(brokers.len()).unwrap_or(0);
        brokers.rotate_left(first);
        for broker in brokers {
            let ticket = self.backend.send(client, broker, key, version, request.clone());
            if let Some(RequestOutcome::Response(response)) = self.await_response_within(ticket, timeouts) {
                let coordinator = metadata::coordinator(&response);
                // `COORDINATOR_NOT_AVAILABLE` is normal while the coordinator's topic is created.
                self.failed_lookups +=
                    usize::from(coordinator.is_err_and(|error| error != ErrorCode::CoordinatorNotAvailable));
                return coordinator;
            }
        }
        Err(ErrorCode::NetworkException)
    }
}
