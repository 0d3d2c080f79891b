//! A scripted consumer that follows the rules of `ClassicKafkaConsumer`. It runs one operation at a
//! time, in submission order.
//!
//! It fetches only during a poll. Fetched records that were not returned stay buffered for the next
//! poll. Unlike the Java consumer, it uses no fetch session, does not prefetch between polls, and
//! waits `retry.backoff.ms` after a failed fetch unless a new leader is known.

mod blocked;
mod fetch;
mod membership;
mod offsets;
mod records;
mod subscription_state;
mod validate;

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use self::blocked::Blocked;
use self::fetch::Fetch;
use self::offsets::OffsetQuery;
use self::subscription_state::{FetchState, Position, TopicPartitionState};
use super::base::ClientBase;
use super::error::ClientError;
use super::group::{Member, MemberStatus, OffsetsProgress, PendingCommit, PendingOffsetFetch};
use super::history::HistoryEvent;
use super::op::{ConsumedRecord, ConsumerOp, Offsets, OpId, OpResult, OpValue, SeekTo};
use super::settings::ScriptedConsumerSpec;
use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::offsets::{EARLIEST, LATEST};

/// `default.api.timeout.ms`.
const API_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, Clone)]
pub(super) struct Consumer {
    spec: ScriptedConsumerSpec,
    assigned: SortedMap<TopicPartition, TopicPartitionState>,
    /// In-flight requests, by correlation id.
    fetches: SortedMap<i32, Fetch>,
    resets: SortedMap<i32, (TopicPartition, i64)>,
    validations: SortedMap<i32, (TopicPartition, Position)>,
    blocked: Blocked,
    /// Overrides the broker to fetch from, regardless of the leader.
    fetch_from: Option<NodeId>,
    /// The group membership, if there is a group id.
    member: Option<Member>,
    /// The pending fetch of committed offsets that initializes the positions.
    refresh: Option<PendingOffsetFetch>,
    queue: VecDeque<(OpId, ConsumerOp)>,
    current: Option<(OpId, Job)>,
    /// An error to return from the current or next poll.
    error: Option<ClientError>,
}

/// An operation that does not complete immediately.
#[derive(Debug, Clone)]
enum Job {
    Poll(Poll),
    Query(OffsetQuery),
    Commit(PendingCommit),
    Committed(PendingOffsetFetch),
}

#[derive(Debug, Clone)]
struct Poll {
    at_least: u64,
    until: Timestamp,
    /// The records read so far, or `None` if they are only counted.
    records: Option<Vec<ConsumedRecord>>,
    count: u64,
}

impl Consumer {
    pub(super) fn new(spec: ScriptedConsumerSpec) -> Self {
        Self {
            member: spec.group.clone().map(|group| Member::new(*group)),
            refresh: None,
            spec,
            assigned: SortedMap::new(),
            fetches: SortedMap::new(),
            resets: SortedMap::new(),
            validations: SortedMap::new(),
            blocked: Blocked::No,
            fetch_from: None,
            queue: VecDeque::new(),
            current: None,
            error: None,
        }
    }

    /// Returns the position in each assigned partition, or `None` where it is not yet known.
    pub(super) fn positions(&self) -> impl Iterator<Item = (&TopicPartition, Option<i64>)> {
        let offset = |assigned: &TopicPartitionState| match assigned.state {
            FetchState::Initializing | FetchState::AwaitReset(_) => None,
            FetchState::AwaitValidation | FetchState::Fetching => {
                assigned.position.map(|position| position.offset)
            }
        };
        self.assigned.iter().map(move |(name, assigned)| (name, offset(assigned)))
    }

    /// Returns the status of the group membership.
    pub(super) fn member(&self) -> Option<MemberStatus> {
        self.member.as_ref().map(Member::status)
    }

    pub(super) fn group(&self) -> Option<&StrBytes> {
        self.spec.group.as_ref().map(|group| &group.group_id)
    }

    /// Returns the subscribed topics. Empty after a fatal error.
    pub(super) fn subscribed(&self) -> &[StrBytes] {
        self.member.as_ref().filter(|member| member.failure().is_none()).map_or(&[], Member::topics)
    }

    pub(super) fn submit(&mut self, id: OpId, op: ConsumerOp) {
        self.queue.push_back((id, op));
    }

    /// Returns the id of the current operation.
    fn op(&self) -> Option<OpId> {
        self.current.as_ref().map(|(id, _)| *id)
    }

    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        self.blocked.start_step();
        let polls = matches!(self.current, Some((_, Job::Poll(_))));
        if let Some(member) = &mut self.member {
            if polls {
                member.reset_poll_timer(ctx.now);
            }
            member.poll(ctx, base);
        }
        self.drop_lost_partitions(ctx);
        loop {
            if self.blocked == Blocked::No {
                self.check_leader_changes(base);
            }
            if let Some(result) = self.advance(ctx, base) {
                self.complete(ctx, result);
            }
            if self.current.is_some() {
                return;
            }
            let Some((id, op)) = self.queue.pop_front() else { return };
            self.start_op(ctx, base, id, op);
        }
    }

    /// Starts an operation. Operations that need no request complete immediately.
    fn start_op(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase, id: OpId, op: ConsumerOp) {
        let mut done = Ok(OpValue::Done);
        match op {
            ConsumerOp::Assign(partitions) => {
                if self.member.as_ref().is_some_and(Member::is_subscribed) {
                    done = Err(ClientError::Unsupported(
                        "cannot assign partitions to a consumer that is subscribed to topics".to_owned(),
                    ));
                } else {
                    self.assign(base, partitions);
                }
            }
            ConsumerOp::Subscribe(topics) => match &mut self.member {
                Some(member) if !topics.is_empty() => {
                    if !member.is_subscribed() {
                        self.assigned.clear();
                    }
                    member.subscribe(base, topics);
                }
                Some(_) => {
                    done = Err(ClientError::Unsupported(
                        "cannot subscribe to an empty list of topics".to_owned(),
                    ))
                }
                None => done = Err(missing_group_id()),
            },
            ConsumerOp::Unsubscribe => {
                self.assigned.clear();
                if let Some(member) = &mut self.member {
                    member.unsubscribe(ctx, base);
                }
            }
            ConsumerOp::Commit(offsets) => {
                if self.member.is_some() {
                    let offsets = offsets
                        .map_or_else(|| self.offsets_to_commit(), |offsets| offsets.into_iter().collect());
                    let commit = PendingCommit::new(offsets, Self::api_deadline(ctx));
                    self.current = Some((id, Job::Commit(commit)));
                    return;
                }
                done = Err(missing_group_id());
            }
            ConsumerOp::Committed(partitions) => {
                if self.member.is_some() {
                    let committed = PendingOffsetFetch::new(partitions, Self::api_deadline(ctx));
                    self.current = Some((id, Job::Committed(committed)));
                    return;
                }
                done = Err(missing_group_id());
            }
            ConsumerOp::Seek { partition, to } => done = self.seek(ctx, base, id, &partition, to),
            ConsumerOp::FetchFrom(broker) => self.fetch_from = broker,
            ConsumerOp::Poll { at_least, within } => {
                let poll = Poll {
                    at_least: at_least.max(1),
                    until: ctx.now + within,
                    records: Some(Vec::new()),
                    count: 0,
                };
                self.current = Some((id, Job::Poll(poll)));
                self.record_poll(ctx);
                return;
            }
            ConsumerOp::Consume { within } => {
                let poll = Poll { at_least: u64::MAX, until: ctx.now + within, records: None, count: 0 };
                self.current = Some((id, Job::Poll(poll)));
                self.record_poll(ctx);
                return;
            }
            ConsumerOp::ListOffsets { partition, timestamp } => {
                base.metadata.add_topic(&partition.topic);
                let deadline = ctx.now + API_TIMEOUT;
                let query = OffsetQuery {
                    partition,
                    timestamp,
                    deadline,
                    in_flight: None,
                    retry_at: Timestamp::ZERO,
                };
                self.current = Some((id, Job::Query(query)));
                return;
            }
        }
        ctx.complete(id, done);
    }

    fn record_poll(&mut self, ctx: &ClientCtx<'_>) {
        if let Some(member) = &mut self.member {
            member.reset_poll_timer(ctx.now);
        }
    }

    fn assign(&mut self, base: &mut ClientBase, partitions: Vec<TopicPartition>) {
        let kept: SortedSet<_> = partitions.iter().collect();
        self.assigned.retain(|name, _| kept.contains(name));
        for name in partitions {
            base.metadata.add_topic(&name.topic);
            self.assigned.entry(name).or_insert_with(TopicPartitionState::new);
        }
    }

    fn seek(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &ClientBase,
        id: OpId,
        name: &TopicPartition,
        to: SeekTo,
    ) -> OpResult {
        let Some(assigned) = self.assigned.get_mut(name) else {
            return Err(ClientError::Unsupported(format!("{name} is not assigned")));
        };
        match to {
            SeekTo::Beginning => assigned.reset(EARLIEST),
            SeekTo::End => assigned.reset(LATEST),
            SeekTo::Offset { offset, leader_epoch } => {
                let from = assigned.position.map(|position| position.offset);
                // If no leader is known yet, the position is validated against the first one that
                // appears.
                let position = Position { offset, epoch: leader_epoch, leader: None };
                assigned.seek(position, FetchState::Fetching);
                if let Some(leader) = base.metadata.leader(name) {
                    assigned.maybe_validate_position(leader);
                }
                let (partition, cause) = (name.clone(), "seek");
                ctx.record_event(Some(id), HistoryEvent::Positioned { partition, from, to: offset, cause });
            }
        }
        Ok(OpValue::Done)
    }

    /// Advances the current operation. Returns its result once it is complete.
    fn advance(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) -> Option<OpResult> {
        match &mut self.current {
            None => None,
            Some((_, Job::Query(query))) => {
                if query.deadline <= ctx.now {
                    return Some(Err(ClientError::RequestTimedOut));
                }
                query.poll(ctx, base, self.spec.read_committed);
                None
            }
            Some((_, Job::Commit(commit))) => {
                let member = self.member.as_mut()?;
                if commit.deadline <= ctx.now {
                    return Some(Err(ClientError::RequestTimedOut));
                }
                if commit.offsets.is_empty() {
                    return Some(Ok(OpValue::Done));
                }
                commit.poll(ctx, base, member).err().map(Err)
            }
            Some((_, Job::Committed(committed))) => {
                if committed.deadline <= ctx.now {
                    return Some(Err(ClientError::RequestTimedOut));
                }
                committed.poll(ctx, base, self.member.as_mut()?);
                None
            }
            Some((_, Job::Poll(_))) => self.advance_poll(ctx, base),
        }
    }

    fn advance_poll(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) -> Option<OpResult> {
        if self.blocked == Blocked::No {
            self.collect_fetch(ctx);
        }
        let Some((_, Job::Poll(poll))) = &mut self.current else { return None };
        let ended = poll.count >= poll.at_least || poll.until <= ctx.now;
        // Return an error only when there are no records to return (`Fetcher.collectFetch`).
        let error = if poll.count == 0 || poll.records.is_none() { self.error.take() } else { None };
        if let Some(error) = error {
            return Some(Err(error));
        }
        if ended || self.error.is_some() {
            return Some(Ok(match poll.records.take() {
                Some(records) => OpValue::Records(records),
                None => OpValue::Consumed(poll.count),
            }));
        }
        self.poll_group(ctx, base);
        if self.blocked != Blocked::No {
            return self.error.take().map(Err);
        }
        self.refresh_committed_offsets(ctx, base);
        self.reset_missing_positions();
        if let Some(error) = self.error.take() {
            return Some(Err(error));
        }
        self.send_reset_requests(ctx, base);
        self.send_validation_requests(ctx, base);
        self.fetch_all(ctx, base);
        self.check_if_blocked();
        None
    }

    /// Applies `auto.offset.reset` to the partitions without a position.
    fn reset_missing_positions(&mut self) {
        // A consumer with a group fetches the committed offsets first.
        if self.member.is_some() {
            return;
        }
        let mut missing = None;
        for (name, assigned) in &mut self.assigned {
            if assigned.state != FetchState::Initializing {
                continue;
            }
            match self.spec.auto_offset_reset.timestamp() {
                Some(timestamp) => assigned.reset(timestamp),
                None => missing = missing.or_else(|| Some(name.clone())),
            }
        }
        if let Some(partition) = missing {
            self.error = Some(ClientError::NoOffset { partition });
        }
    }

    /// Moves up to `max.poll.records` buffered records to the current poll.
    fn collect_fetch(&mut self, ctx: &mut ClientCtx<'_>) {
        let Some((id, Job::Poll(poll))) = &mut self.current else { return };
        let mut room = self.spec.max_poll_records;
        for assigned in self.assigned.values_mut() {
            // Discard records fetched under another leader while the position is not validated.
            if assigned.state != FetchState::Fetching {
                assigned.fetched.clear();
                assigned.position_after_fetched = None;
                continue;
            }
            while room > 0
                && let Some(record) = assigned.fetched.pop_front()
            {
                room -= 1;
                poll.count += 1;
                if let Some(position) = &mut assigned.position {
                    position.offset = record.offset + 1;
                    position.epoch = Some(record.leader_epoch).filter(|epoch| *epoch >= 0);
                }
                let (from, visible_end) = assigned.fetched_from;
                ctx.record_event(
                    Some(*id),
                    HistoryEvent::Read {
                        partition: record.partition.clone(),
                        offset: record.offset,
                        leader_epoch: record.leader_epoch,
                        key: record.key.clone(),
                        value: record.value.clone(),
                        from,
                        visible_end,
                        read_committed: self.spec.read_committed,
                    },
                );
                if let Some(records) = &mut poll.records {
                    records.push(record);
                }
            }
            if assigned.fetched.is_empty()
                && let Some(next_position) = assigned.position_after_fetched.take()
                && let Some(position) = &mut assigned.position
            {
                (position.offset, position.epoch) = (next_position.offset, next_position.epoch);
            }
        }
    }

    fn fail_poll(&mut self, error: ClientError) {
        self.error.get_or_insert(error);
    }

    pub(super) fn on_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        correlation_id: i32,
        response: ClientResponse,
    ) {
        if let Some(fetch) = self.fetches.remove(&correlation_id) {
            self.on_fetch_response(ctx, base, fetch, response);
        } else if let Some((name, timestamp)) = self.resets.remove(&correlation_id) {
            self.on_reset(ctx, base, &name, timestamp, &response);
            self.check_if_still_blocked(&name);
        } else if let Some((name, position)) = self.validations.remove(&correlation_id) {
            self.on_validated(ctx, base, &name, position, &response);
            self.check_if_still_blocked(&name);
        } else if let Some(result) = self.on_job_response(ctx, base, correlation_id, &response) {
            self.complete(ctx, result);
        }
    }

    /// Handles a response for the current operation or the group membership. Returns the
    /// operation's result if it is now complete.
    fn on_job_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        correlation_id: i32,
        response: &ClientResponse,
    ) -> Option<OpResult> {
        if let Some((_, Job::Query(query))) = &mut self.current
            && query.in_flight == Some(correlation_id)
        {
            query.in_flight = None;
            return match offsets::outcome(response) {
                Ok(found) => Some(Ok(OpValue::Offset(found))),
                Err(Some(error)) if !error.is_retriable() => Some(Err(ClientError::Broker(error))),
                Err(_) => {
                    query.retry_at = ctx.now + self.spec.client.retry_backoff;
                    base.metadata.request_update();
                    None
                }
            };
        }
        let member = self.member.as_mut()?;
        if member.on_response(ctx, base, correlation_id, response) {
            return None;
        }
        if let Some(refresh) = &mut self.refresh {
            match refresh.on_response(ctx, base, member, correlation_id, response) {
                OffsetsProgress::Unrelated => {}
                OffsetsProgress::Retry => return None,
                OffsetsProgress::Complete(result) => {
                    self.on_committed_offsets(ctx, base, result);
                    return None;
                }
            }
        }
        match &mut self.current {
            Some((id, Job::Commit(commit))) => {
                match commit.on_response(ctx, base, member, correlation_id, response) {
                    OffsetsProgress::Unrelated | OffsetsProgress::Retry => None,
                    OffsetsProgress::Complete(Err(error)) => Some(Err(error)),
                    OffsetsProgress::Complete(Ok(())) => {
                        let (generation, offsets) = (member.generation(), commit.offsets.clone());
                        ctx.record_event(Some(*id), HistoryEvent::Committed { generation, offsets });
                        Some(Ok(OpValue::Done))
                    }
                }
            }
            Some((_, Job::Committed(committed))) => {
                match committed.on_response(ctx, base, member, correlation_id, response) {
                    OffsetsProgress::Unrelated | OffsetsProgress::Retry => None,
                    OffsetsProgress::Complete(result) => Some(result.map(OpValue::Committed)),
                }
            }
            _ => None,
        }
    }

    /// Fails the current operation. Returns `false` if there is none.
    pub(super) fn fail_pending(&mut self, ctx: &mut ClientCtx<'_>, error: &ClientError) -> bool {
        let is_busy = self.current.is_some();
        self.complete(ctx, Err(error.clone()));
        is_busy
    }

    fn complete(&mut self, ctx: &mut ClientCtx<'_>, result: OpResult) {
        let Some((id, _)) = self.current.take() else { return };
        self.blocked = Blocked::No;
        let error = result.as_ref().err().cloned();
        ctx.record_event(Some(id), HistoryEvent::Ended { error });
        ctx.complete(id, result);
    }

    pub(super) fn next_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        let job = match &self.current {
            Some((_, Job::Poll(poll))) => vec![poll.until],
            Some((_, Job::Query(query))) => vec![query.deadline, query.retry_at],
            Some((_, Job::Commit(commit))) => vec![commit.deadline, commit.retry_at],
            Some((_, Job::Committed(committed))) => vec![committed.deadline, committed.retry_at],
            None => Vec::new(),
        };
        let refresh = self.refresh.as_ref().map(|refresh| refresh.retry_at);
        let member = self.member.iter().flat_map(Member::next_deadlines);
        let polling = matches!(self.current, Some((_, Job::Poll(_))));
        let retries = self.assigned.values().map(|assigned| assigned.retry_at).filter(move |_| polling);
        job.into_iter().chain(retries).chain(refresh).chain(member)
    }
}

fn missing_group_id() -> ClientError {
    ClientError::Unsupported("this operation requires a consumer with a group id".to_owned())
}
