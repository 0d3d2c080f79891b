//! Tracks the latest result of each step that a consumer takes to get records: finding its
//! coordinator, joining, resolving its position and fetching.

use std::time::Duration;

use klamm_common::{ConnectionId, TopicPartition};
use klamm_history::{MemberKey, PartitionId, Sequence};
use klamm_sorted::SortedMap;
use klamm_wire::api::api_of;
use klamm_wire::messages::{OffsetFetchResponse, ResponseKind};
use klamm_wire::{ErrorCode, FetchResponse, Request, Response, StrBytes};
use klamm_world::World;

use super::between;
use super::reads::FETCH_TIME;
use crate::logs::LogId;
use crate::observer::{Model, error_of, partition_of};
use klamm_history::FaultRef;
use klamm_history::Moment;
use klamm_history::Sent;

/// `FindCoordinatorRequest.CoordinatorType.GROUP`.
const GROUP_KEY_TYPE: i8 = 0;

/// The result of a request, as far as it concerns one step.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Outcome {
    #[default]
    NoResponse,
    Succeeded,
    Failed(ErrorCode),
    /// A fetch returned no records.
    Empty,
    Redirected(i32),
    Throttled(Duration),
}

impl Outcome {
    fn of(code: i16) -> Self {
        error_of(code).map_or(Self::Succeeded, Self::Failed)
    }
}

/// The consecutive requests of one step.
#[derive(Debug, Default)]
pub(super) struct Attempt {
    pub(super) api: &'static str,
    /// The time of the first request.
    pub(super) since: Moment,
    pub(super) count: usize,
    /// The time of the latest request, and of its end.
    pub(super) sent: Moment,
    ended: Option<Moment>,
    /// The result of the latest request that has ended, and the fault that affected it.
    outcome: Outcome,
    pub(super) fault: Option<FaultRef>,
}

impl Attempt {
    fn on_request(&mut self, sent: &Sent) {
        if !self.is_active_at(sent.at) {
            *self = Self { since: sent.at, ..Self::default() };
        }
        (self.api, self.sent, self.ended) = (api_of(&sent.request).name, sent.at, None);
        self.count += 1;
    }

    fn on_outcome(&mut self, sent: &Sent, now: Moment, outcome: Outcome) {
        if self.sent == sent.at {
            (self.ended, self.outcome, self.fault) = (Some(now), outcome, sent.fault);
        }
    }

    /// Returns `true` if the consumer was waiting for a response, or backing off before a retry.
    pub(super) fn is_active_at(&self, time: Moment) -> bool {
        let throttle =
            if let Outcome::Throttled(throttle) = self.outcome { throttle } else { Duration::ZERO };
        self.count > 0 && self.ended.is_none_or(|ended| between(ended, time) < FETCH_TIME + throttle)
    }

    /// Returns the latest result. While a retry is recent, that is its predecessor's result.
    pub(super) fn outcome_at(&self, time: Moment) -> Outcome {
        let is_overdue = between(self.sent, time) >= FETCH_TIME;
        if self.ended.is_none() && is_overdue { Outcome::NoResponse } else { self.outcome }
    }
}

/// A step that concerns a whole group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum GroupStep {
    FindCoordinator,
    Join,
    FetchOffsets,
}

/// Returns the step that a request is, and the groups that it is for.
fn group_step(request: &Request) -> Option<(GroupStep, Vec<&StrBytes>)> {
    Some(match request {
        Request::FindCoordinator(find) if find.key_type == GROUP_KEY_TYPE => {
            (GroupStep::FindCoordinator, find.coordinator_keys.iter().chain([&find.key]).collect())
        }
        Request::JoinGroup(join) => (GroupStep::Join, vec![&join.group_id.0]),
        Request::SyncGroup(sync) => (GroupStep::Join, vec![&sync.group_id.0]),
        Request::ConsumerGroupHeartbeat(heartbeat) if heartbeat.member_epoch == 0 => {
            (GroupStep::Join, vec![&heartbeat.group_id.0])
        }
        Request::OffsetFetch(fetch) => {
            let groups = fetch.groups.iter().map(|group| &group.group_id.0);
            (GroupStep::FetchOffsets, groups.chain([&fetch.group_id.0]).collect())
        }
        _ => return None,
    })
}

/// Returns the first error code for a group in an OffsetFetch response, or 0.
fn offset_fetch_code(response: &OffsetFetchResponse, group: &StrBytes) -> i16 {
    let mut codes = vec![response.error_code];
    codes.extend(response.topics.iter().flat_map(|topic| &topic.partitions).map(|data| data.error_code));
    for own in response.groups.iter().filter(|responded| responded.group_id.0 == *group) {
        codes.push(own.error_code);
        codes.extend(own.topics.iter().flat_map(|topic| &topic.partitions).map(|data| data.error_code));
    }
    codes.into_iter().find(|code| *code != 0).unwrap_or(0)
}

fn group_outcome(response: Option<&ResponseKind>, group: &StrBytes) -> Outcome {
    Outcome::of(match response {
        Some(ResponseKind::FindCoordinator(response)) => {
            let own = response.coordinators.iter().find(|coordinator| coordinator.key == *group);
            own.map_or(response.error_code, |coordinator| coordinator.error_code)
        }
        Some(ResponseKind::JoinGroup(response)) => response.error_code,
        Some(ResponseKind::SyncGroup(response)) => response.error_code,
        Some(ResponseKind::ConsumerGroupHeartbeat(response)) => response.error_code,
        Some(ResponseKind::OffsetFetch(response)) => offset_fetch_code(response, group),
        _ => return Outcome::NoResponse,
    })
}

/// Returns the partitions in which a request resolves or validates a position.
fn positioned(request: &Request) -> Vec<TopicPartition> {
    let mut partitions = Vec::new();
    match request {
        Request::ListOffsets(request) => {
            for topic in &request.topics {
                let indexes = topic.partitions.iter().map(|data| data.partition_index);
                partitions.extend(indexes.map(|index| TopicPartition::new(topic.name.0.clone(), index)));
            }
        }
        Request::OffsetForLeaderEpoch(request) => {
            for topic in &request.topics {
                let indexes = topic.partitions.iter().map(|data| data.partition);
                partitions.extend(indexes.map(|index| TopicPartition::new(topic.topic.0.clone(), index)));
            }
        }
        _ => {}
    }
    partitions
}

/// Returns a partition's error code in the response to a request for a position.
fn position_code(response: &ResponseKind, partition: &TopicPartition) -> Option<i16> {
    match response {
        ResponseKind::ListOffsets(response) => {
            let topic = response.topics.iter().find(|topic| topic.name.0 == partition.topic)?;
            Some(topic.partitions.iter().find(|data| data.partition_index == partition.partition)?.error_code)
        }
        ResponseKind::OffsetForLeaderEpoch(response) => {
            let topic = response.topics.iter().find(|topic| topic.topic.0 == partition.topic)?;
            Some(topic.partitions.iter().find(|data| data.partition == partition.partition)?.error_code)
        }
        _ => None,
    }
}

/// Returns the result of a fetch for the partitions that its response omits.
fn general_outcome(response: &FetchResponse) -> Outcome {
    match u64::try_from(response.throttle_time_ms) {
        _ if response.error_code != ErrorCode::None => Outcome::Failed(response.error_code),
        Ok(millis @ 1..) => Outcome::Throttled(Duration::from_millis(millis)),
        _ => Outcome::Empty,
    }
}

/// The fetches of one partition on one connection.
#[derive(Debug)]
struct Fetches {
    partition: PartitionId,
    /// The latest request, as the history numbers it.
    last: Sequence,
    attempt: Attempt,
}

/// The attempts of all consumers.
#[derive(Debug, Default)]
pub(super) struct Attempts {
    /// By `client.id` and group.
    groups: SortedMap<(StrBytes, StrBytes, GroupStep), Attempt>,
    /// By `client.id`.
    positions: SortedMap<(StrBytes, LogId), Attempt>,
    fetches: SortedMap<ConnectionId, SortedMap<LogId, Fetches>>,
}

impl Attempts {
    pub(super) fn of_group(&self, client: &StrBytes, group: &StrBytes, step: GroupStep) -> Option<&Attempt> {
        self.groups.get(&(client.clone(), group.clone(), step))
    }

    pub(super) fn of_position(&self, client: &StrBytes, log: LogId) -> Option<&Attempt> {
        self.positions.get(&(client.clone(), log))
    }

    pub(super) fn of_fetch(&self, connection: ConnectionId, log: LogId) -> Option<&Attempt> {
        Some(&self.fetches.get(&connection)?.get(&log)?.attempt)
    }

    pub(super) fn on_request(&mut self, model: &Model, world: &World, sent: &Sent) {
        if matches!(sent.request, Request::Fetch(_)) {
            return self.on_fetch(model, world, sent);
        }
        if let Some(member) = MemberKey::of(&sent.request) {
            self.groups.remove(&(sent.client.clone(), member.group, GroupStep::FindCoordinator));
        }
        if let Some((step, groups)) = group_step(&sent.request) {
            for group in groups.into_iter().filter(|group| !group.is_empty()) {
                self.groups.entry((sent.client.clone(), group.clone(), step)).or_default().on_request(sent);
            }
        }
        for log in positioned(&sent.request).iter().filter_map(|partition| model.logs.find(partition)) {
            self.positions.entry((sent.client.clone(), log)).or_default().on_request(sent);
        }
    }

    /// Observes a fetch. The history knows the partitions that an incremental one omits.
    fn on_fetch(&mut self, model: &Model, world: &World, sent: &Sent) {
        let (history, known) = (&model.history, self.fetches.entry(sent.connection).or_default());
        for start in &sent.fetch_starts {
            if let Some(log) = start.partition.name(world).and_then(|partition| model.logs.find(&partition)) {
                known.entry(log).or_insert_with(|| Fetches {
                    partition: start.partition,
                    last: 0,
                    attempt: Attempt::default(),
                });
            }
        }
        for fetches in known.values_mut() {
            if let Some(own) = history.fetch(sent.connection, fetches.partition)
                && own.last > fetches.last
            {
                fetches.last = own.last;
                fetches.attempt.on_request(sent);
            }
        }
    }

    pub(super) fn on_outcome(
        &mut self,
        model: &Model,
        world: &World,
        sent: &Sent,
        response: Option<&Response>,
    ) {
        let response = match response {
            Some(Response::Fetch(response)) => return self.on_fetched(model, world, sent, Some(response)),
            None if matches!(sent.request, Request::Fetch(_)) => {
                return self.on_fetched(model, world, sent, None);
            }
            Some(Response::Other(response)) => Some(&**response),
            None => None,
        };
        if let Some((step, groups)) = group_step(&sent.request) {
            for group in groups {
                if let Some(attempt) = self.groups.get_mut(&(sent.client.clone(), group.clone(), step)) {
                    attempt.on_outcome(sent, model.now(), group_outcome(response, group));
                }
            }
        }
        for partition in positioned(&sent.request) {
            let Some(log) = model.logs.find(&partition) else { continue };
            let Some(attempt) = self.positions.get_mut(&(sent.client.clone(), log)) else { continue };
            let code = response.and_then(|response| position_code(response, &partition));
            attempt.on_outcome(sent, model.now(), code.map_or(Outcome::NoResponse, Outcome::of));
        }
    }

    fn on_fetched(&mut self, model: &Model, world: &World, sent: &Sent, response: Option<&FetchResponse>) {
        let Some(known) = self.fetches.get_mut(&sent.connection) else { return };
        let general = response.map_or(Outcome::NoResponse, general_outcome);
        for fetches in known.values_mut() {
            fetches.attempt.on_outcome(sent, model.now(), general);
        }
        for topic in response.into_iter().flat_map(|response| &response.topics) {
            for data in &topic.partitions {
                let outcome = if data.error_code != ErrorCode::None {
                    Outcome::Failed(data.error_code)
                } else if data.preferred_read_replica.0 >= 0 {
                    Outcome::Redirected(data.preferred_read_replica.0)
                } else if general == Outcome::Empty && data.records.iter().any(|slice| !slice.is_empty()) {
                    Outcome::Succeeded
                } else {
                    continue;
                };
                let partition = partition_of(world, &topic.topic, topic.topic_id, data.partition);
                if let Some(fetches) = model.logs.find(&partition).and_then(|log| known.get_mut(&log)) {
                    fetches.attempt.on_outcome(sent, model.now(), outcome);
                }
            }
        }
    }
}
