//! Share group operations that call the share coordinator, and the handling of its results.

use klamm_common::{Blocker, Ctx, Rejection, RequestContext};
use klamm_wire::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup as ShareOffsetsRequest;
use klamm_wire::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup as ShareOffsets;
use klamm_wire::{ErrorCode, StrBytes};

use crate::group::modern::share::offsets as share_offsets;
use crate::group::modern::share::pending::{
    PendingDescribeOffsets, PersisterCallback, PersisterOperation, PersisterResults,
};
use crate::group::{GroupCoordinator, parked};
use crate::host::EndOffsets;
use crate::host::Host;

impl GroupCoordinator {
    /// Resumes an operation with the share coordinator's results.
    pub fn on_persister_results(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        PersisterCallback(pending): PersisterCallback,
        results: PersisterResults,
    ) {
        let partition = self.partition_for(pending.group());
        match (pending, self.serving(host, ctx, partition)) {
            (PersisterOperation::DescribeOffsets(pending), _) => {
                let partitions = share_offsets::partitions_with_computable_lag(host, &results);
                host.fetch_end_offsets(ctx, partitions, pending, results);
            }
            (PersisterOperation::Initialize(group), Ok((shard, mut env))) => {
                shard.on_share_state_initialized(&mut env, &group, &results);
            }
            (PersisterOperation::Delete(deletion), Ok((shard, mut env))) => {
                shard.on_share_state_deleted(&mut env, deletion, &results);
            }
            (PersisterOperation::AlterOffsets(alteration), Ok((shard, mut env))) => {
                shard.on_share_offsets_altered(&mut env, alteration, &results);
            }
            // The start offsets have changed, even though this broker is no longer the coordinator.
            (PersisterOperation::AlterOffsets(alteration), Err(_)) => alteration.complete(ctx, &results),
            (PersisterOperation::DeleteOffsets(deletion), Ok((shard, mut env))) => {
                shard.on_share_offsets_deleted(&mut env, deletion, &results);
            }
            (PersisterOperation::DeleteOffsets(deletion), Err(shard)) => {
                let rejection = shard.rejection("group", &deletion.group);
                deletion.complete_after_resignation(ctx, &results, rejection);
            }
            (pending @ (PersisterOperation::Initialize(_) | PersisterOperation::Delete(_)), Err(shard)) => {
                let rejection = shard.rejection("group", pending.group());
                pending.fail(&mut self.aggregator, ctx, &rejection.with_code(ErrorCode::NotCoordinator));
            }
        }
    }

    /// Completes one group of a DescribeShareGroupOffsets request, given the end offsets needed to
    /// compute the lag.
    pub fn on_share_end_offsets(
        &mut self,
        host: &dyn Host,
        ctx: &mut Ctx<'_>,
        pending: PendingDescribeOffsets,
        results: &PersisterResults,
        end_offsets: &EndOffsets,
    ) {
        let (response_id, slot) = (pending.response_id, pending.slot);
        let failed = end_offsets.iter().filter_map(|(partition, end)| Some((partition, end.err()?)));
        for (partition, error) in failed {
            let reason =
                format!("the request for the end offset of {partition} failed with {}", error.name());
            let rejection = Rejection::new(error, reason).blocked_by(Blocker::Partition(partition.clone()));
            self.aggregator.reject(ctx, response_id, &rejection);
        }
        let group = pending.into_result(host, results, end_offsets);
        self.aggregator.set_share_offsets_result(ctx, response_id, slot, group);
    }

    /// Handles DescribeShareGroupOffsets for any number of groups.
    pub fn describe_share_offsets(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        groups: Vec<ShareOffsetsRequest>,
    ) {
        let response_id = self.aggregator.start_describe_share_offsets(ctx, parked(rc), groups.len());
        for (slot, ShareOffsetsRequest { group_id, topics, .. }) in groups.into_iter().enumerate() {
            let planned = match topics {
                Some(topics) => Ok(share_offsets::summary_requests_for_topics(host, &group_id, topics)),
                None => {
                    let shard = self.read_shard_of(&group_id);
                    shard.map(|shard| (shard.summary_requests_for_group(host, &group_id), Vec::new()))
                }
            };
            match planned {
                // If `requests` is empty, the callback runs at the end of the step.
                Ok((requests, unknown)) => {
                    let pending = PendingDescribeOffsets { group: group_id.0, response_id, slot, unknown };
                    host.call_share_coordinator(
                        ctx,
                        requests,
                        PersisterCallback(PersisterOperation::DescribeOffsets(pending)),
                    );
                }
                Err(rejection) => {
                    let error = ctx.reject(rc.reply_to, &rejection);
                    let group = ShareOffsets::default()
                        .with_group_id(group_id)
                        .with_error_code(error.code())
                        .with_error_message(error.message().map(StrBytes::from_static_str));
                    self.aggregator.set_share_offsets_result(ctx, response_id, slot, group);
                }
            }
        }
    }
}
