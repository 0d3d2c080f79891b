//! Completes deferred events once their records are committed or the write has failed.

use klamm_wire::ErrorCode;
use klamm_wire::messages::ResponseKind;

use super::deferred::DeferredEvent;
use super::env::Env;
use super::modern::share::pending::{PersisterCallback, PersisterOperation};
use super::modern::{consumer, share, streams};
use super::reply;
use super::shard::Shard;
use super::write::WriteFailure;

impl Shard {
    /// Runs a deferred event. `result` is `Ok` if its records were committed.
    pub(crate) fn complete_deferred(
        &mut self,
        env: &mut Env<'_, '_>,
        deferred: DeferredEvent,
        result: Result<(), &WriteFailure>,
    ) {
        let failure = result.err();
        let error = failure.map(|failure| &failure.rejection);
        match deferred {
            DeferredEvent::Noop => {}
            DeferredEvent::NewGroup { group } => {
                if let Some(WriteFailure { rejection, in_log: false }) = failure {
                    self.revert_new_group(env, &group, rejection);
                }
            }
            DeferredEvent::Sync { group, generation, assignments } => {
                self.complete_sync(env, &group, generation, &assignments, error);
            }
            DeferredEvent::StaticJoin(join) => self.complete_static_join(env, *join, failure),
            DeferredEvent::Heartbeat { to, rebalancing } => {
                reply::heartbeat(env.ctx, to, error.or(rebalancing.as_ref()));
            }
            DeferredEvent::ConsumerHeartbeat { to, response } => match error {
                None => env.ctx.reply(to, ResponseKind::ConsumerGroupHeartbeat(*response)),
                Some(error) => consumer::heartbeat::reply_error(env.ctx, to, error),
            },
            DeferredEvent::ShareHeartbeat { to, response, group, initialize } => {
                if let Some(error) = error {
                    return share::heartbeat::reply_error(env.ctx, to, error);
                }
                env.ctx.reply(to, ResponseKind::ShareGroupHeartbeat(*response));
                if let Some(requests) = initialize {
                    env.host.call_share_coordinator(
                        env.ctx,
                        requests,
                        PersisterCallback(PersisterOperation::Initialize(group)),
                    );
                }
            }
            DeferredEvent::StreamsHeartbeat { to, response, group, missing_topics } => match error {
                None => Self::complete_streams_heartbeat(env, to, *response, &group, missing_topics),
                Some(error) => streams::heartbeat::reply_error(env.ctx, to, error),
            },
            DeferredEvent::PersisterCall { callback, requests } => match error {
                None => env.host.call_share_coordinator(env.ctx, requests, callback),
                Some(error) => callback.0.fail(env.aggregator, env.ctx, error),
            },
            DeferredEvent::ShareOffsetsDeleted(deletion) => match error {
                None => deletion.reply(env.ctx),
                Some(error) => deletion.failed(env.ctx, error),
            },
            DeferredEvent::MemberJoin(join) => self.complete_member_join(env, *join, error),
            DeferredEvent::MemberSync { group, member, requester, response } => match error {
                None => self.complete_member_sync(env, &group, &member, requester, *response),
                Some(error) => reply::sync_error(env.ctx, requester, error),
            },
            DeferredEvent::Leave { requester, response } => match error {
                None => reply::leave(env.ctx, requester, response),
                Some(error) => reply::leave_error(env.ctx, requester, error),
            },
            DeferredEvent::Commit { to, rejected, mut topics } => {
                if let Some(error) = error {
                    let error = env.ctx.reject(to, error);
                    for partition in topics.iter_mut().flat_map(|t| &mut t.partitions) {
                        partition.error_code = error.code();
                    }
                }
                env.ctx.reply(to, ResponseKind::OffsetCommit(reply::commit(rejected, topics)));
            }
            DeferredEvent::TxnCommit { to, version, mut response } => {
                if let Some(error) = error {
                    let error = super::offsets::txn::reject(env.ctx, to, version, error);
                    super::offsets::txn::fail(&mut response, error);
                }
                super::offsets::txn::reply(env.ctx, to, response);
            }
            DeferredEvent::Marker { id, to, mut outcome } => {
                if let Some(failure) = failure {
                    outcome.error = env.ctx.reject(to, &super::offsets::txn::marker_error(failure));
                }
                env.host.marker_written(env.ctx, id, outcome);
            }
            DeferredEvent::OffsetDelete { to, response } => match error {
                None => env.ctx.reply(to, ResponseKind::OffsetDelete(response)),
                Some(error) => reply::offset_delete_error(env.ctx, to, error),
            },
            DeferredEvent::Fetch { response_id, slot, version, mut group } => {
                if let Some(error) = error {
                    // Consumers older than 3.9 do not retry COORDINATOR_NOT_AVAILABLE here.
                    let code = match error.code {
                        ErrorCode::CoordinatorNotAvailable => ErrorCode::NotCoordinator,
                        code => code,
                    };
                    let error = env.aggregator.reject(env.ctx, response_id, &error.clone().with_code(code));
                    reply::fail_fetch(&mut group, version, error);
                }
                env.aggregator.set_fetch_result(env.ctx, response_id, slot, group);
            }
            DeferredEvent::Delete { response_id, results } => {
                for (slot, mut result) in results {
                    if let Some(error) = error {
                        result.error_code = env.aggregator.reject(env.ctx, response_id, error).code();
                    }
                    env.aggregator.set_delete_result(env.ctx, response_id, slot, result);
                }
            }
        }
    }
}
