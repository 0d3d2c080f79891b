//! Reads and writes share-partition state in the share coordinator (`DefaultStatePersister`,
//! `PersisterStateManager`).
//!
//! Requests for one share-partition are sent one at a time, in order. They are retried with backoff
//! if the coordinator has moved, is loading, or is unreachable.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::{CallId, Ctx, SendError, TimerTable};
use klamm_sorted::SortedMap;
use klamm_wire::api::api_of;
use klamm_wire::messages::read_share_group_state_request::ReadStateData;
use klamm_wire::messages::read_share_group_state_summary_request::ReadStateSummaryData;
use klamm_wire::messages::write_share_group_state_request::{StateBatch as WireBatch, WriteStateData};
use klamm_wire::messages::{
    DeleteShareGroupStateRequest, InitializeShareGroupStateRequest, ReadShareGroupStateRequest,
    ReadShareGroupStateSummaryRequest, ResponseKind, WriteShareGroupStateRequest,
    delete_share_group_state_request, initialize_share_group_state_request, read_share_group_state_request,
    read_share_group_state_summary_request, write_share_group_state_request,
};
use klamm_wire::{ErrorCode, Request, Response, StrBytes};
use rustc_hash::FxHashMap;

use super::purgatory::PendingId;
use crate::services::BrokerServices;
use klamm_coordinator::group::{PersisterCallback, PersisterRequests, PersisterResults};
use klamm_coordinator::host::SHARE_GROUP_STATE_TOPIC;
use klamm_coordinator::share_coordinator::key::SharePartitionKey;
use klamm_coordinator::share_coordinator::request::{ShareStateRequest, ShareStateResult};
use klamm_coordinator::share_coordinator::state::StateBatch;

/// The base of the exponential backoff. The first retry waits twice this long
/// (`REQUEST_BACKOFF_MS`).
const BACKOFF_MS: u64 = 1_000;
/// The maximum retry backoff (`REQUEST_BACKOFF_MAX_MS`).
const BACKOFF_MAX_MS: u64 = 30_000;
/// The maximum number of attempts (`MAX_FIND_COORD_ATTEMPTS`).
const MAX_ATTEMPTS: u32 = 5;

/// The action to take when the share coordinator responds.
#[derive(Debug, Clone)]
pub(crate) enum Callback {
    /// Load a share-partition's state.
    Load(SharePartitionKey, u64),
    /// Complete the transitions from acknowledging or releasing records. Includes the result's
    /// position in the client's response, if any.
    Changes(SharePartitionKey, u64, Vec<StateBatch>, Option<(PendingId, usize)>),
    /// Follow up on lock expiry or dead-letter archiving. These changes apply whether or not they
    /// are persisted.
    Applied(SharePartitionKey, u64, Vec<StateBatch>),
    /// Add the result to a batch of requests for a group.
    Group(u64),
}

/// A pending request.
#[derive(Debug, Clone)]
struct PendingRequest {
    key: SharePartitionKey,
    operation: ShareStateRequest,
    attempts: u32,
    callback: Callback,
}

/// The pending requests to share coordinators.
#[derive(Debug, Clone, Default)]
pub(crate) struct Persister {
    next: u64,
    ops: SortedMap<u64, PendingRequest>,
    /// The queue of requests for each share-partition. The first is in flight.
    queues: SortedMap<SharePartitionKey, VecDeque<u64>>,
    /// Requests that are waiting for `__share_group_state` to be created.
    awaiting_topic: Vec<u64>,
    /// Results that have not been processed yet.
    pub(crate) completed: VecDeque<(Callback, ShareStateResult)>,
    /// Batches of requests from the group coordinator that are not complete yet.
    batches: SortedMap<u64, Batch>,
    /// Completed batches that have not been delivered to the group coordinator yet.
    pub(crate) completed_batches: VecDeque<(PersisterCallback, PersisterResults)>,
    /// Retry timers.
    pub(crate) timers: TimerTable<u64>,
    /// The in-flight requests.
    pub(crate) calls: FxHashMap<CallId, u64>,
}

/// A batch of requests for one group.
#[derive(Debug, Clone)]
struct Batch {
    missing: usize,
    results: PersisterResults,
    requested: PersisterCallback,
}

impl Persister {
    /// Returns the number of pending requests.
    pub(crate) fn len(&self) -> usize {
        self.ops.len()
    }

    fn add_batch_result(&mut self, id: u64, key: SharePartitionKey, state_result: ShareStateResult) {
        let Some(batch) = self.batches.get_mut(&id) else { return };
        batch.results.push((key, state_result));
        batch.missing -= 1;
        if batch.missing == 0
            && let Some(Batch { results, requested, .. }) = self.batches.remove(&id)
        {
            self.completed_batches.push_back((requested, results));
        }
    }

    /// Queues a request for a share-partition. The result is queued with `callback` in
    /// [`Persister::completed`].
    pub(super) fn enqueue(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        key: SharePartitionKey,
        operation: ShareStateRequest,
        callback: Callback,
    ) {
        let id = self.next;
        self.next += 1;
        let queue = self.queues.entry(key.clone()).or_default();
        queue.push_back(id);
        let is_first = queue.len() == 1;
        self.ops.insert(id, PendingRequest { key, operation, attempts: 0, callback });
        if is_first {
            self.send(services, ctx, id);
        }
    }

    /// Queues requests for several share-partitions of a group. Their results are queued together
    /// in [`Persister::completed_batches`].
    pub(crate) fn enqueue_batch(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        operations: PersisterRequests,
        requested: PersisterCallback,
    ) {
        let id = self.next;
        self.next += 1;
        if operations.is_empty() {
            return self.completed_batches.push_back((requested, PersisterResults::new()));
        }
        self.batches
            .insert(id, Batch { missing: operations.len(), results: PersisterResults::new(), requested });
        for (key, operation) in operations {
            self.enqueue(services, ctx, key, operation, Callback::Group(id));
        }
    }

    /// Retries a request after its backoff.
    pub(crate) fn retry(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>, id: u64) {
        self.awaiting_topic.retain(|waiting| *waiting != id);
        self.send(services, ctx, id);
    }

    /// Sends the requests that were waiting for `__share_group_state`, if it now exists. Returns
    /// `true` if there were any.
    pub(super) fn send_awaiting_topic(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>) -> bool {
        if self.awaiting_topic.is_empty()
            || services.metadata().partition_count(SHARE_GROUP_STATE_TOPIC).is_none()
            || services.metadata().leader_endpoint(SHARE_GROUP_STATE_TOPIC, 0).is_none()
        {
            return false;
        }
        for id in std::mem::take(&mut self.awaiting_topic) {
            self.timers.cancel(&id);
            self.send(services, ctx, id);
        }
        true
    }

    fn send(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>, id: u64) {
        let Some(op) = self.ops.get(&id) else { return };
        let Some(partitions) = services.metadata().partition_count(SHARE_GROUP_STATE_TOPIC) else {
            services.controller_link.ensure_internal_topic(&services.config, ctx, SHARE_GROUP_STATE_TOPIC);
            self.awaiting_topic.push(id);
            return self.back_off(services, ctx, id, ErrorCode::CoordinatorNotAvailable);
        };
        let state_partition = op.key.coordinator_partition(partitions);
        let Some((node, ..)) = services.metadata().leader_endpoint(SHARE_GROUP_STATE_TOPIC, state_partition)
        else {
            return self.back_off(services, ctx, id, ErrorCode::CoordinatorNotAvailable);
        };
        let request = request(&op.key, &op.operation);
        let versions = api_of(&request).versions_in(services.config.settings.kafka_version);
        let version = versions.map_or(0, |(_, max)| max);
        let call = ctx.send(node, version, request, services.config.hot.request_timeout_ms);
        self.calls.insert(call, id);
    }

    /// Handles a share coordinator's response, or the failure of the request.
    pub(crate) fn on_response(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        id: u64,
        result: Result<Response, SendError>,
    ) {
        let state_result = match result {
            Ok(Response::Other(kind)) => state_result(*kind),
            Ok(Response::Fetch(_)) => None,
            Err(SendError::Disconnected) => {
                return self.back_off(services, ctx, id, ErrorCode::NetworkException);
            }
            Err(SendError::TimedOut) => return self.back_off(services, ctx, id, ErrorCode::RequestTimedOut),
        };
        let Some(state_result) = state_result else {
            let partition = self.ops.get(&id).map_or(0, |op| op.key.partition);
            let message = "The share coordinator sent an unexpected response.";
            return self.finish(
                services,
                ctx,
                id,
                ShareStateResult::error(partition, ErrorCode::UnknownServerError, message),
            );
        };
        match state_result.error {
            error @ (ErrorCode::CoordinatorNotAvailable
            | ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::NotCoordinator
            | ErrorCode::UnknownTopicOrPartition) => self.back_off(services, ctx, id, error),
            _ => self.finish(services, ctx, id, state_result),
        }
    }

    /// Schedules a retry, or fails the request after the last attempt.
    fn back_off(&mut self, services: &mut BrokerServices, ctx: &mut Ctx<'_>, id: u64, error: ErrorCode) {
        let Some(op) = self.ops.get_mut(&id) else { return };
        op.attempts += 1;
        if op.attempts >= MAX_ATTEMPTS {
            let message =
                format!("Exhausted max retries to complete {} RPC without success.", name(&op.operation));
            let message = Some(StrBytes::from_string(message));
            let state_result = ShareStateResult { error, message, ..ShareStateResult::ok(op.key.partition) };
            self.awaiting_topic.retain(|waiting| *waiting != id);
            return self.finish(services, ctx, id, state_result);
        }
        let wait = (BACKOFF_MS << op.attempts).min(BACKOFF_MAX_MS);
        self.timers.set(id, ctx.now + Duration::from_millis(wait));
    }

    fn finish(
        &mut self,
        services: &mut BrokerServices,
        ctx: &mut Ctx<'_>,
        id: u64,
        mut state_result: ShareStateResult,
    ) {
        let Some(op) = self.ops.remove(&id) else { return };
        if state_result.error != ErrorCode::None {
            let reason =
                state_result.message.as_deref().or_else(|| state_result.error.message()).unwrap_or_default();
            let message = format!("Error in {} RPC. {reason}", name(&op.operation));
            state_result.message = Some(StrBytes::from_string(message));
        }
        match op.callback {
            Callback::Group(batch) => self.add_batch_result(batch, op.key.clone(), state_result),
            callback => self.completed.push_back((callback, state_result)),
        }
        let Some(queue) = self.queues.get_mut(&op.key) else { return };
        queue.retain(|queued| *queued != id);
        match queue.front().copied() {
            Some(next) => self.send(services, ctx, next),
            None => drop(self.queues.remove(&op.key)),
        }
    }
}

/// Returns the name of an operation in Kafka's error messages.
const fn name(operation: &ShareStateRequest) -> &'static str {
    match operation {
        ShareStateRequest::Initialize { .. } => "initialize state",
        ShareStateRequest::Read { .. } => "read state",
        ShareStateRequest::Write { .. } => "write state",
        ShareStateRequest::Delete => "delete state",
        ShareStateRequest::Summary => "read state summary",
    }
}

fn request(key: &SharePartitionKey, operation: &ShareStateRequest) -> Request {
    let (group, topic, partition): (StrBytes, _, _) = (key.group.clone(), key.topic_id, key.partition);
    match operation {
        ShareStateRequest::Initialize { state_epoch, start_offset } => {
            use initialize_share_group_state_request::{InitializeStateData, PartitionData};
            let requested = PartitionData::default()
                .with_partition(partition)
                .with_state_epoch(*state_epoch)
                .with_start_offset(*start_offset);
            let topic = InitializeStateData::default().with_topic_id(topic).with_partitions(vec![requested]);
            InitializeShareGroupStateRequest::default().with_group_id(group).with_topics(vec![topic]).into()
        }
        ShareStateRequest::Read { leader_epoch } => {
            use read_share_group_state_request::PartitionData;
            let requested =
                PartitionData::default().with_partition(partition).with_leader_epoch(*leader_epoch);
            let topic = ReadStateData::default().with_topic_id(topic).with_partitions(vec![requested]);
            ReadShareGroupStateRequest::default().with_group_id(group).with_topics(vec![topic]).into()
        }
        ShareStateRequest::Write {
            state_epoch,
            leader_epoch,
            start_offset,
            delivery_complete_count,
            batches,
        } => {
            use write_share_group_state_request::PartitionData;
            let batches = batches.iter().map(|batch| {
                WireBatch::default()
                    .with_first_offset(batch.first)
                    .with_last_offset(batch.last)
                    .with_delivery_state(batch.state)
                    .with_delivery_count(batch.count)
            });
            let requested = PartitionData::default()
                .with_partition(partition)
                .with_state_epoch(*state_epoch)
                .with_leader_epoch(*leader_epoch)
                .with_start_offset(*start_offset)
                .with_delivery_complete_count(*delivery_complete_count)
                .with_state_batches(batches.collect());
            let topic = WriteStateData::default().with_topic_id(topic).with_partitions(vec![requested]);
            WriteShareGroupStateRequest::default().with_group_id(group).with_topics(vec![topic]).into()
        }
        ShareStateRequest::Delete => {
            use delete_share_group_state_request::{DeleteStateData, PartitionData};
            let requested = PartitionData::default().with_partition(partition);
            let topic = DeleteStateData::default().with_topic_id(topic).with_partitions(vec![requested]);
            DeleteShareGroupStateRequest::default().with_group_id(group).with_topics(vec![topic]).into()
        }
        ShareStateRequest::Summary => {
            use read_share_group_state_summary_request::PartitionData;
            let requested = PartitionData::default().with_partition(partition);
            let topic = ReadStateSummaryData::default().with_topic_id(topic).with_partitions(vec![requested]);
            ReadShareGroupStateSummaryRequest::default().with_group_id(group).with_topics(vec![topic]).into()
        }
    }
}

fn basic_result(partition: i32, error: i16, message: Option<StrBytes>) -> ShareStateResult {
    let error = ErrorCode::from_code(error).unwrap_or(ErrorCode::UnknownServerError);
    ShareStateResult { error, message, ..ShareStateResult::ok(partition) }
}

/// Extracts the result for a single share-partition from a response.
fn state_result(kind: ResponseKind) -> Option<ShareStateResult> {
    match kind {
        ResponseKind::InitializeShareGroupState(response) => {
            let found = response.results.into_iter().next()?.partitions.into_iter().next()?;
            Some(basic_result(found.partition, found.error_code, found.error_message))
        }
        ResponseKind::ReadShareGroupState(response) => {
            let found = response.results.into_iter().next()?.partitions.into_iter().next()?;
            let batches = found.state_batches.iter().map(|batch| StateBatch {
                first: batch.first_offset,
                last: batch.last_offset,
                state: batch.delivery_state,
                count: batch.delivery_count,
            });
            Some(ShareStateResult {
                state_epoch: found.state_epoch,
                start_offset: found.start_offset,
                batches: batches.collect(),
                ..basic_result(found.partition, found.error_code, found.error_message)
            })
        }
        ResponseKind::WriteShareGroupState(response) => {
            let found = response.results.into_iter().next()?.partitions.into_iter().next()?;
            Some(basic_result(found.partition, found.error_code, found.error_message))
        }
        ResponseKind::DeleteShareGroupState(response) => {
            let found = response.results.into_iter().next()?.partitions.into_iter().next()?;
            Some(basic_result(found.partition, found.error_code, found.error_message))
        }
        ResponseKind::ReadShareGroupStateSummary(response) => {
            let found = response.results.into_iter().next()?.partitions.into_iter().next()?;
            Some(ShareStateResult {
                state_epoch: found.state_epoch,
                leader_epoch: found.leader_epoch,
                start_offset: found.start_offset,
                delivery_complete_count: found.delivery_complete_count,
                ..basic_result(found.partition, found.error_code, found.error_message)
            })
        }
        _ => None,
    }
}
