//! TxnOffsetCommit and transaction markers in `__consumer_offsets` (Kafka's
//! `OffsetMetadataManager`, KIP-98, KIP-447).

use klamm_common::{Ctx, Rejection, ReplyTo, RequestContext};
use klamm_log::{AppendOptions, AppendOrigin, VerificationGuard};
use klamm_sorted::SortedMap;
use klamm_wire::legacy_errors::error_for_version;
use klamm_wire::messages::txn_offset_commit_request::TxnOffsetCommitRequestPartition;
use klamm_wire::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use klamm_wire::messages::{ResponseKind, TxnOffsetCommitRequest, TxnOffsetCommitResponse};
use klamm_wire::record::control::EndTxnMarker;
use klamm_wire::{ApiKey, ErrorCode, RecordBatch, Uuid};

use super::commit::{MemberCommit, exceeds_length, validate_metadata};
use super::store::OffsetAndMetadata;
use crate::group::classic::group::ClassicGroup;
use crate::group::classic::state::ClassicState;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::groups::Group;
use crate::group::records::{Record, encode_transactional};
use crate::group::shard::Shard;
use crate::group::write::{WriteFailure, append_failed};
use crate::group::{GroupCoordinator, offsets_partition, rejections};
use crate::host::Host;
use crate::marker::{MarkerOutcome, MarkersId, TxnEnd};
use crate::owned::to_owned_str;

/// A TxnOffsetCommit request whose topics have been resolved.
#[derive(Debug, Clone)]
pub struct TxnCommit {
    /// The request without the rejected entries. Each topic has both its name and its id.
    pub request: TxnOffsetCommitRequest,
    /// The entries that the broker has already rejected.
    pub response: TxnOffsetCommitResponse,
    /// The verification guard that allows the append to start a transaction in the log.
    pub guard: Option<VerificationGuard>,
}

impl TxnCommit {
    /// Responds with `error` for all partitions that were not already rejected.
    pub fn reject(mut self, ctx: &mut Ctx<'_>, rc: &RequestContext, rejection: &Rejection) {
        let error = reject(ctx, rc.reply_to, rc.api_version, rejection);
        merge(&mut self.response, commit_error(&self.request, error));
        reply(ctx, rc.reply_to, self.response);
    }
}

impl GroupCoordinator {
    /// Handles a TxnOffsetCommit that the transaction coordinator has verified.
    pub fn commit_transactional(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        commit: TxnCommit,
    ) {
        match self.shard_of_valid_group(host, ctx, &commit.request.group_id) {
            Ok((shard, mut env)) => shard.commit_transactional(&mut env, rc, commit),
            Err(rejection) => commit.reject(ctx, rc, &rejection),
        }
    }

    /// Appends a transaction marker to a partition of `__consumer_offsets`, and applies or discards
    /// the transaction's pending offsets.
    pub fn complete_transaction(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        end: TxnEnd,
        id: MarkersId,
        to: ReplyTo,
    ) {
        let outcome = MarkerOutcome {
            producer_id: end.producer_id,
            partition: offsets_partition(partition),
            error: ErrorCode::None,
        };
        match self.serving(host, ctx, partition) {
            Ok((shard, mut env)) => shard.complete_transaction(&mut env, end, id, to, outcome),
            // The transaction coordinator expects the errors of a partition leader.
            Err(shard) => {
                let rejection = shard.rejection("the offsets of producer id", &end.producer_id.to_string());
                let error = ctx.reject(to, &rejection.with_code(ErrorCode::NotLeaderOrFollower));
                host.marker_written(ctx, id, MarkerOutcome { error, ..outcome });
            }
        }
    }
}

impl Shard {
    fn commit_transactional(&mut self, env: &mut Env<'_, '_>, rc: &RequestContext, commit: TxnCommit) {
        let TxnCommit { request, mut response, guard } = commit;
        let (to, version) = (rc.reply_to, rc.api_version);
        if let Err(rejection) = self.validate_txn_commit(env, version, &request) {
            let error = reject(env.ctx, to, version, &rejection);
            merge(&mut response, commit_error(&request, error));
            return self.complete_deferred(env, DeferredEvent::TxnCommit { to, version, response }, Ok(()));
        }
        let wall_ms = env.wall_ms();
        let group = match self.groups.group(&request.group_id.0) {
            Some(group) => group.id().clone(),
            None => to_owned_str(&request.group_id),
        };
        let mut records = Vec::new();
        let mut topics = Vec::with_capacity(request.topics.len());
        for topic in request.topics {
            let topic_id = topic.topic_id;
            let mut partitions = Vec::with_capacity(topic.partitions.len());
            for partition in topic.partitions {
                let metadata = partition.committed_metadata.as_ref();
                let valid = validate_metadata(env.config, &topic.name, partition.partition_index, metadata);
                let error = valid.err().map_or(ErrorCode::None, |rejection| env.ctx.reject(to, &rejection));
                partitions.push(partition_result(partition.partition_index, error));
                if error == ErrorCode::None {
                    records.push(Record::Offset {
                        group: group.clone(),
                        topic: topic.name.0.clone(),
                        partition: partition.partition_index,
                        value: Some(offset_and_metadata(
                            partition,
                            wall_ms,
                            env.config.stored_topic_id(topic_id),
                        )),
                    });
                }
            }
            let topic_result =
                TxnOffsetCommitResponseTopic::default().with_name(topic.name).with_topic_id(topic_id);
            topics.push(topic_result.with_partitions(partitions));
        }
        merge(&mut response, topics);
        let deferred = DeferredEvent::TxnCommit { to, version, response };
        if records.is_empty() {
            return self.after_writes(env, deferred);
        }
        let (producer_id, epoch) = (request.producer_id.0, request.producer_epoch);
        let append_as = AppendOptions { guard, ..AppendOrigin::Coordinator.into() };
        let appended = encode_transactional(&records, wall_ms, env.config, producer_id, epoch)
            .and_then(|batch| env.log.append_as(env.host, env.ctx, batch, append_as));
        match appended {
            Ok(append) => {
                for (offset, record) in (append.base_offset..).zip(records) {
                    self.replay_with_producer(producer_id, offset, record);
                }
                self.defer(env, deferred);
            }
            Err(rejection) => {
                let _ = self.fail_write(env, deferred, append_failed(&records, rejection));
            }
        }
    }

    fn validate_txn_commit(
        &self,
        env: &Env<'_, '_>,
        version: i16,
        request: &TxnOffsetCommitRequest,
    ) -> Result<(), Rejection> {
        // Producers from before KIP-1319 only know `ILLEGAL_GENERATION`.
        let to_legacy_error = |rejection: Rejection| {
            let code = error_for_version(rejection.code, ApiKey::TxnOffsetCommit, version);
            rejection.with_code(code)
        };
        let id = &request.group_id.0;
        let epoch = request.generation_id_or_member_epoch;
        let max = env.config.metadata_max_size;
        let partitions = request.topics.iter().flat_map(|topic| {
            let partitions = topic.partitions.iter();
            partitions
                .filter(|partition| !exceeds_length(partition.committed_metadata.as_ref(), max))
                .map(|partition| (&topic.name.0, topic.topic_id, partition.partition_index))
        });
        let commit = MemberCommit { member_id: &request.member_id, epoch, version: None, partitions };
        // Older request versions have no fields for the member.
        let has_no_member =
            epoch == -1 && request.member_id.is_empty() && request.group_instance_id.is_none();
        match self.groups.group(id) {
            Some(Group::Classic(group)) => group.validate_txn_offset_commit(request),
            Some(Group::Consumer(_) | Group::Streams(_)) if has_no_member => Ok(()),
            Some(Group::Consumer(group)) => {
                group.validate_offset_commit(commit, env.config.release).map_err(to_legacy_error)
            }
            Some(Group::Streams(group)) => group.validate_offset_commit(commit).map_err(to_legacy_error),
            Some(Group::Share(_)) => Err(rejections::share_group_has_no_commits(id)),
            None if epoch < 0 => Ok(()),
            None => Err(to_legacy_error(rejections::group_not_found(id))),
        }
    }

    fn complete_transaction(
        &mut self,
        env: &mut Env<'_, '_>,
        end: TxnEnd,
        id: MarkersId,
        to: ReplyTo,
        outcome: MarkerOutcome,
    ) {
        let (batch, append_as) = end.batch(env.wall_ms());
        match env.log.append_as(env.host, env.ctx, batch, append_as) {
            Ok(append) => {
                end.trace(env.ctx, &outcome.partition, append.base_offset);
                self.replay_marker(append.base_offset, end.producer_id, end.marker.committed);
                self.defer(env, DeferredEvent::Marker { id, to, outcome });
            }
            Err(rejection) => {
                let error = env.ctx.reject(to, &rejection);
                env.host.marker_written(env.ctx, id, MarkerOutcome { error, ..outcome });
            }
        }
    }

    /// Replays a record that `producer_id` wrote in a transaction, or a non-transactional record if
    /// `producer_id` is -1.
    pub(crate) fn replay_with_producer(&mut self, producer_id: i64, offset: i64, record: Record) {
        let Record::Offset { group, topic, partition, value: Some(value) } = record else {
            return self.replay(offset, record);
        };
        if producer_id < 0 {
            return self.replay(offset, Record::Offset { group, topic, partition, value: Some(value) });
        }
        self.ensure_group_exists(&group, value.commit_timestamp);
        self.pending.add(producer_id, (group, topic, partition), offset, value);
    }

    /// Replays the transaction markers in a control batch.
    pub(crate) fn replay_control(&mut self, batch: &RecordBatch) {
        let Ok(records) = batch.records(1 << 20) else { return };
        for record in records.iter().map_while(Result::ok) {
            let (Some(key), Some(value)) = (record.key, record.value) else { continue };
            if let Some(marker) = EndTxnMarker::read(key, value) {
                let offset = batch.header.base_offset + i64::from(record.offset_delta);
                self.replay_marker(offset, batch.header.producer_id, marker.committed);
            }
        }
    }

    fn replay_marker(&mut self, marker_offset: i64, producer_id: i64, committed: bool) {
        let ended = self.pending.take_transaction(producer_id);
        if !committed {
            return;
        }
        for ((group, topic, partition), pending) in ended {
            let at = (pending.record_offset, marker_offset);
            self.offsets.apply_transactional(at, &group, &topic, partition, pending.value);
        }
    }
}

impl ClassicGroup {
    /// Like [`ClassicGroup::validate_offset_commit`], for a transactional commit. It is also
    /// allowed during a rebalance, and without a member id in any state, because versions before
    /// KIP-447 have no such field.
    fn validate_txn_offset_commit(&self, request: &TxnOffsetCommitRequest) -> Result<(), Rejection> {
        if self.is(ClassicState::Dead) {
            return Err(rejections::dead_group(self.id()));
        }
        let (generation, instance) =
            (request.generation_id_or_member_epoch, request.group_instance_id.as_ref());
        if generation < 0 && self.is(ClassicState::Empty) {
            return Ok(());
        }
        if generation >= 0 || !request.member_id.is_empty() || instance.is_some() {
            self.validate_member(&request.member_id, instance)?;
            self.validate_generation(generation)?;
        }
        Ok(())
    }
}

fn offset_and_metadata(
    partition: TxnOffsetCommitRequestPartition,
    commit_timestamp: i64,
    topic_id: Uuid,
) -> OffsetAndMetadata {
    OffsetAndMetadata {
        offset: partition.committed_offset,
        leader_epoch: partition.committed_leader_epoch,
        metadata: partition.committed_metadata.as_ref().map(to_owned_str).unwrap_or_default(),
        commit_timestamp,
        expire_timestamp: None,
        topic_id,
    }
}

/// Maps a failed marker write to the partition leader error that the transaction coordinator
/// expects.
pub(crate) fn marker_error(failure: &WriteFailure) -> Rejection {
    let code = match failure.rejection.code {
        ErrorCode::CoordinatorNotAvailable if failure.in_log => ErrorCode::RequestTimedOut,
        ErrorCode::CoordinatorNotAvailable
        | ErrorCode::CoordinatorLoadInProgress
        | ErrorCode::NotCoordinator => ErrorCode::NotLeaderOrFollower,
        code => code,
    };
    failure.rejection.clone().with_code(code)
}

/// Builds the result for one partition.
pub fn partition_result(partition: i32, error: ErrorCode) -> TxnOffsetCommitResponsePartition {
    TxnOffsetCommitResponsePartition::default().with_partition_index(partition).with_error_code(error.code())
}

/// Returns results that fail every partition of a commit with `error`.
fn commit_error(request: &TxnOffsetCommitRequest, error: ErrorCode) -> Vec<TxnOffsetCommitResponseTopic> {
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|p| partition_result(p.partition_index, error));
        TxnOffsetCommitResponseTopic::default()
            .with_name(topic.name.clone())
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions.collect())
    });
    topics.collect()
}

/// Merges the coordinator's results into the rejected entries. A topic that is in both gets one
/// entry.
fn merge(response: &mut TxnOffsetCommitResponse, topics: Vec<TxnOffsetCommitResponseTopic>) {
    // A request identifies topics by id or by name, and a rejected topic has only the one that was
    // sent.
    let topic_key = |topic: &TxnOffsetCommitResponseTopic| (topic.topic_id, topic.name.clone());
    let known: SortedMap<_, usize> =
        response.topics.iter().enumerate().map(|(at, topic)| (topic_key(topic), at)).collect();
    for topic in topics {
        match known.get(&topic_key(&topic)) {
            Some(at) => response.topics[*at].partitions.extend(topic.partitions),
            None => response.topics.push(topic),
        }
    }
}

/// Sets `error` on every partition that reached the coordinator.
pub(crate) fn fail(response: &mut TxnOffsetCommitResponse, error: ErrorCode) {
    for partition in response.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
        if partition.error_code == 0 || partition.error_code == ErrorCode::OffsetMetadataTooLarge.code() {
            partition.error_code = error.code();
        }
    }
}

/// States a rejection, and returns the code for the response. Before version 2,
/// `COORDINATOR_LOAD_IN_PROGRESS` is replaced because producers do not handle it.
pub(crate) fn reject(ctx: &mut Ctx<'_>, to: ReplyTo, version: i16, rejection: &Rejection) -> ErrorCode {
    let code = match rejection.code {
        code @ ErrorCode::CoordinatorLoadInProgress => {
            error_for_version(code, ApiKey::TxnOffsetCommit, version)
        }
        code => code,
    };
    ctx.reject(to, &rejection.clone().with_code(code))
}

/// Sends the response.
pub fn reply(ctx: &mut Ctx<'_>, to: ReplyTo, response: TxnOffsetCommitResponse) {
    ctx.reply(to, ResponseKind::TxnOffsetCommit(response));
}
