//! Completes deferred events once their records are committed or the write has failed.

use klamm_wire::ErrorCode;
use klamm_wire::messages::{LeaveGroupResponse, OffsetDeleteResponse, ResponseKind};

use super::done::Done;
use super::env::Env;
use super::modern::consumer::heartbeat::error_response;
use super::modern::share::asked::{AskedFor, ShareAsked};
use super::modern::share::heartbeat::error_response as share_error_response;
use super::modern::streams::heartbeat::error_response as streams_error_response;
use super::reply;
use super::shard::Shard;
use super::write::Failure;

impl Shard {
    /// Runs a deferred event. `result` is `Ok` if its records were committed.
    pub(crate) fn finish(&mut self, env: &mut Env<'_, '_>, done: Done, result: Result<(), Failure>) {
        let failure = result.err();
        let error = failure.map(|failure| failure.error);
        match done {
            Done::Nothing => {}
            Done::NewGroup { group } => {
                if let Some(Failure { error, in_log: false }) = failure {
                    self.forget_new_group(env, &group, error);
                }
            }
            Done::Sync { group, generation, assignments } => {
                self.finish_sync(env, &group, generation, &assignments, error);
            }
            Done::StaticJoin(join) => self.finish_static_join(env, *join, failure),
            Done::Heartbeat { to, error: answer } => {
                reply::heartbeat(env.ctx, to, error.unwrap_or(answer));
            }
            Done::ConsumerHeartbeat { to, response } => {
                let response = match error {
                    None => *response,
                    Some(error) => error_response(error.into()),
                };
                env.ctx.reply(to, ResponseKind::ConsumerGroupHeartbeat(response));
            }
            Done::ShareHeartbeat { to, response, group, initialize } => {
                let response = match error {
                    None => *response,
                    Some(error) => share_error_response(error.into()),
                };
                env.ctx.reply(to, ResponseKind::ShareGroupHeartbeat(response));
                if let Some(asks) = initialize.filter(|_| error.is_none()) {
                    env.host.ask_share_coordinator(env.ctx, asks, ShareAsked(AskedFor::Initialize(group)));
                }
            }
            Done::StreamsHeartbeat { to, response, group, missing } => match error {
                None => Self::finish_streams_heartbeat(env, to, *response, &group, missing),
                Some(error) => {
                    let response = streams_error_response(error.into());
                    env.ctx.reply(to, ResponseKind::StreamsGroupHeartbeat(response));
                }
            },
            Done::ShareAsk { asked, asks } => match error {
                None => env.host.ask_share_coordinator(env.ctx, asks, asked),
                Some(error) => asked.0.refused(env.gathers, env.ctx, error),
            },
            Done::ShareOffsetsDeleted(deletion) => match error {
                None => deletion.reply(env.ctx),
                Some(error) => deletion.refused(env.ctx, error),
            },
            Done::MemberJoin(join) => self.finish_member_join(env, *join, error),
            Done::MemberSync { group, member, asker, response } => match error {
                None => self.finish_member_sync(env, &group, &member, asker, *response),
                Some(error) => reply::sync_error(env.ctx, asker, error),
            },
            Done::Leave { asker, response } => {
                let response = match error {
                    None => response,
                    Some(error) => LeaveGroupResponse::default().with_error_code(error.code()),
                };
                reply::leave(env.ctx, asker, response);
            }
            Done::Commit { to, refused, mut topics } => {
                if let Some(error) = error {
                    for partition in topics.iter_mut().flat_map(|t| &mut t.partitions) {
                        partition.error_code = error.code();
                    }
                }
                env.ctx.reply(to, ResponseKind::OffsetCommit(reply::commit(refused, topics)));
            }
            Done::TxnCommit { to, version, mut response } => {
                if let Some(error) = error {
                    super::offsets::txn::fail(&mut response, error);
                }
                super::offsets::txn::reply(env.ctx, to, version, response);
            }
            Done::Marker { id, mut outcome } => {
                if let Some(failure) = failure {
                    outcome.error = super::offsets::txn::marker_error(failure);
                }
                env.host.marker_written(env.ctx, id, outcome);
            }
            Done::OffsetDelete { to, response } => {
                let response = match error {
                    None => response,
                    Some(error) => OffsetDeleteResponse::default().with_error_code(error.code()),
                };
                env.ctx.reply(to, ResponseKind::OffsetDelete(response));
            }
            Done::Fetch { gather, slot, version, mut group } => {
                if let Some(error) = error {
                    // Consumers older than 3.9 do not retry COORDINATOR_NOT_AVAILABLE here.
                    let error = match error {
                        ErrorCode::CoordinatorNotAvailable => ErrorCode::NotCoordinator,
                        error => error,
                    };
                    reply::fail_fetch(&mut group, version, error);
                }
                env.gathers.fetched(env.ctx, gather, slot, group);
            }
            Done::Delete { gather, results } => {
                for (slot, mut result) in results {
                    if let Some(error) = error {
                        result.error_code = error.code();
                    }
                    env.gathers.deleted(env.ctx, gather, slot, result);
                }
            }
        }
    }
}
