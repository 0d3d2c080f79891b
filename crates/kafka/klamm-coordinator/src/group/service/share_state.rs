//! Share group operations that call the share coordinator, and the handling of its results.

use klamm_common::{Ctx, RequestContext};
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
        match (pending, self.serving(host, ctx, partition).ok()) {
            (PersisterOperation::DescribeOffsets(pending), _) => {
                let partitions = share_offsets::partitions_with_computable_lag(host, &results);
                host.fetch_end_offsets(ctx, partitions, pending, results);
            }
            (PersisterOperation::Initialize(group), Some((shard, mut env))) => {
                shard.on_share_state_initialized(&mut env, &group, &results);
            }
            (PersisterOperation::Delete(deletion), Some((shard, mut env))) => {
                shard.on_share_state_deleted(&mut env, deletion, &results);
            }
            (PersisterOperation::AlterOffsets(alteration), Some((shard, mut env))) => {
                shard.on_share_offsets_altered(&mut env, alteration, &results);
            }
            // The start offsets have changed, even though this broker is no longer the coordinator.
            (PersisterOperation::AlterOffsets(alteration), None) => alteration.complete(ctx, &results),
            (PersisterOperation::DeleteOffsets(deletion), Some((shard, mut env))) => {
                shard.on_share_offsets_deleted(&mut env, deletion, &results);
            }
            (PersisterOperation::DeleteOffsets(deletion), None) => {
                deletion.complete_after_resignation(ctx, &results)
            }
            (pending @ (PersisterOperation::Initialize(_) | PersisterOperation::Delete(_)), None) => {
                pending.fail(&mut self.aggregator, ctx, ErrorCode::NotCoordinator);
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
                    let owned = self.shards.serving(self.partition_for(&group_id));
                    owned.map(|owned| (owned.state.summary_requests_for_group(host, &group_id), Vec::new()))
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
                Err(error) => {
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
