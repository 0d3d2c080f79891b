//! Validates positions after a leader change. If the log was truncated below a position, the
//! consumer returns an error or seeks to the divergence offset (KIP-320,
//! `SubscriptionState.maybeCompleteValidation`).

use klamm_common::TopicPartition;
use klamm_wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use klamm_wire::messages::offset_for_leader_epoch_response::EpochEndOffset;
use klamm_wire::messages::{BrokerId, OffsetForLeaderEpochRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};

use super::Consumer;
use super::subscription_state::{FetchState, Position};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::scripted::base::ClientBase;
use crate::scripted::error::ClientError;
use crate::scripted::history::HistoryEvent;

const VERSION: i16 = 4;
/// `OffsetsForLeaderEpochResponse.UNDEFINED_EPOCH_OFFSET` and `UNDEFINED_EPOCH`.
const UNDEFINED: i64 = -1;

impl Consumer {
    /// Checks each partition's position against the leader in the current metadata.
    pub(super) fn check_leader_changes(&mut self, base: &ClientBase) {
        for (name, assigned) in &mut self.assigned {
            if let Some(leader) = base.metadata.leader(name) {
                assigned.maybe_validate_position(leader);
            }
        }
    }

    /// Sends OffsetForLeaderEpoch for the positions that await validation.
    pub(super) fn send_validation_requests(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        for (name, assigned) in &mut self.assigned {
            if assigned.state != FetchState::AwaitValidation
                || assigned.in_flight
                || assigned.retry_at > ctx.now
            {
                continue;
            }
            let Some(position) = assigned.position else { continue };
            let (Some(epoch), Some(known)) = (position.epoch, position.leader) else { continue };
            let Some(leader) = known.leader.filter(|leader| base.network.ready(ctx, *leader)) else {
                continue;
            };
            let partition = OffsetForLeaderPartition::default()
                .with_partition(name.partition)
                .with_current_leader_epoch(known.epoch)
                .with_leader_epoch(epoch);
            let topic = OffsetForLeaderTopic::default()
                .with_topic(TopicName(name.topic.clone()))
                .with_partitions(vec![partition]);
            let call = base.send_request(ctx, leader, ApiKey::OffsetForLeaderEpoch, VERSION, |version| {
                let request = OffsetForLeaderEpochRequest::default().with_topics(vec![topic]);
                let replica = BrokerId(if version >= 3 { -1 } else { -2 });
                Request::OffsetForLeaderEpoch(request.with_replica_id(replica))
            });
            assigned.in_flight = true;
            self.validations.insert(call, (name.clone(), position));
        }
    }

    /// Handles an OffsetForLeaderEpoch response.
    pub(super) fn on_validated(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        name: &TopicPartition,
        position: Position,
        client_response: &ClientResponse,
    ) {
        let Some(assigned) = self.assigned.get_mut(name) else { return };
        if assigned.state != FetchState::AwaitValidation || assigned.position != Some(position) {
            return;
        }
        assigned.in_flight = false;
        let Some(end) = outcome(client_response).filter(|end| end.error_code == ErrorCode::None.code())
        else {
            assigned.retry_at = ctx.now + self.spec.client.retry_backoff;
            base.metadata.request_update();
            return;
        };
        let reset = self.spec.auto_offset_reset.timestamp();
        if end.end_offset == UNDEFINED || end.leader_epoch == -1 {
            // The leader has neither this epoch nor an older one, so the divergence offset is
            // unknown.
            match reset {
                Some(timestamp) => assigned.reset(timestamp),
                None => self.report_truncation(ctx, name, position, None),
            }
        } else if end.end_offset < position.offset {
            if reset.is_none() {
                self.report_truncation(ctx, name, position, Some((end.end_offset, end.leader_epoch)));
                return;
            }
            let found =
                Position { offset: end.end_offset, epoch: Some(end.leader_epoch), leader: position.leader };
            assigned.seek(found, FetchState::Fetching);
            ctx.record_event(
                self.op(),
                HistoryEvent::Positioned {
                    partition: name.clone(),
                    from: Some(position.offset),
                    to: end.end_offset,
                    cause: "the log was truncated",
                },
            );
        } else {
            assigned.state = FetchState::Fetching;
        }
    }

    /// Reports a truncation (`LogTruncationException`). The partition then needs a seek.
    fn report_truncation(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        name: &TopicPartition,
        position: Position,
        divergent: Option<(i64, i32)>,
    ) {
        if let Some(assigned) = self.assigned.get_mut(name) {
            assigned.retry_at = ctx.now + self.spec.client.retry_backoff;
        }
        let (partition, offset) = (name.clone(), position.offset);
        self.fail_poll(ClientError::LogTruncation { partition, offset, divergent });
    }
}

fn outcome(client_response: &ClientResponse) -> Option<&EpochEndOffset> {
    let ClientResponse::Response(Response::Other(response)) = client_response else { return None };
    let ResponseKind::OffsetForLeaderEpoch(response) = &**response else { return None };
    response.topics.first()?.partitions.first()
}
