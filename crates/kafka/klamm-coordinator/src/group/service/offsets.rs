//! Requests that commit, fetch and delete offsets.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::messages::offset_commit_response::OffsetCommitResponseTopic;
use klamm_wire::messages::{OffsetCommitRequest, OffsetDeleteRequest, OffsetDeleteResponse, ResponseKind};

use crate::group::offsets::commit;
use crate::group::{GroupCoordinator, GroupFetch, parked, reply};
use crate::host::Host;

impl GroupCoordinator {
    /// Handles OffsetCommit. `rejected` holds the results for topics that do not exist.
    pub fn commit(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: OffsetCommitRequest,
        rejected: Vec<OffsetCommitResponseTopic>,
    ) {
        match self.shard_of(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.commit(&mut env, rc, request, rejected),
            Err(rejection) => {
                let error = ctx.reject(rc.reply_to, &rejection);
                let response = reply::commit(rejected, commit::commit_error(&request, error));
                ctx.reply(rc.reply_to, ResponseKind::OffsetCommit(response));
            }
        }
    }

    /// Handles OffsetFetch for any number of groups.
    pub fn fetch(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        require_stable: bool,
        groups: Vec<GroupFetch>,
    ) {
        let response_id = self.aggregator.start_fetch(ctx, parked(rc), groups.len());
        for (slot, fetch) in groups.into_iter().enumerate() {
            match self.shard_of(host, ctx, &fetch.group) {
                Ok((shard, mut env)) => {
                    shard.fetch_offsets(&mut env, response_id, slot, rc.api_version, require_stable, fetch)
                }
                Err(rejection) => {
                    let error = ctx.reject(rc.reply_to, &rejection);
                    self.aggregator.set_fetch_result(
                        ctx,
                        response_id,
                        slot,
                        fetch.error(rc.api_version, error),
                    );
                }
            }
        }
    }

    /// Handles OffsetDelete. `response` holds the entries that the broker has already rejected.
    pub fn delete_offsets(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: OffsetDeleteRequest,
        response: OffsetDeleteResponse,
    ) {
        match self.shard_of_valid_group(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.delete_offsets(&mut env, rc, request, response),
            Err(rejection) => reply::offset_delete_error(ctx, rc.reply_to, &rejection),
        }
    }
}
