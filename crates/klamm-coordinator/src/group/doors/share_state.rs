//! Share group operations that call the share coordinator, and the handling of its results.

use klamm_node::{Ctx, RequestContext};
use klamm_wire::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup as ShareOffsetsRequest;
use klamm_wire::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup as ShareOffsets;
use klamm_wire::{ErrorCode, StrBytes};

use crate::group::modern::share::asked::{Answers, AskedFor, OffsetsAsked, ShareAsked};
use crate::group::modern::share::offsets as share_offsets;
use crate::group::{GroupCoordinator, parked};
use crate::host::Ends;
use crate::host::Host;

impl GroupCoordinator {
    /// Resumes an operation with the share coordinator's results.
    pub fn on_share_answers(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        ShareAsked(asked): ShareAsked,
        answers: Answers,
    ) {
        let partition = self.partition_for(asked.group());
        match (asked, self.serving(host, ctx, partition).ok()) {
            (AskedFor::Offsets(asked), _) => {
                let partitions = share_offsets::with_lag(host, &answers);
                host.ask_for_ends(ctx, partitions, asked, answers);
            }
            (AskedFor::Initialize(group), Some((shard, mut env))) => {
                shard.on_share_state_initialized(&mut env, &group, &answers);
            }
            (AskedFor::Delete(deletion), Some((shard, mut env))) => {
                shard.on_share_state_deleted(&mut env, deletion, &answers);
            }
            (AskedFor::Alter(alteration), Some((shard, mut env))) => {
                shard.on_share_offsets_altered(&mut env, alteration, &answers);
            }
            // The start offsets have changed, even though this broker is no longer the coordinator.
            (AskedFor::Alter(alteration), None) => alteration.answered(ctx, &answers),
            (AskedFor::DeleteOffsets(deletion), Some((shard, mut env))) => {
                shard.on_share_offsets_deleted(&mut env, deletion, &answers);
            }
            (AskedFor::DeleteOffsets(deletion), None) => deletion.abandoned(ctx, &answers),
            (asked @ (AskedFor::Initialize(_) | AskedFor::Delete(_)), None) => {
                asked.refused(&mut self.gathers, ctx, ErrorCode::NotCoordinator);
            }
        }
    }

    /// Completes one group of a DescribeShareGroupOffsets request, given the end offsets needed to
    /// compute the lag.
    pub fn share_offsets_known(
        &mut self,
        host: &dyn Host,
        ctx: &mut Ctx<'_>,
        asked: OffsetsAsked,
        answers: &Answers,
        ends: &Ends,
    ) {
        let (gather, slot) = (asked.gather, asked.slot);
        let group = asked.answer(host, answers, ends);
        self.gathers.share_offsets_described(ctx, gather, slot, group);
    }

    /// Handles DescribeShareGroupOffsets for any number of groups.
    pub fn describe_share_offsets(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        groups: Vec<ShareOffsetsRequest>,
    ) {
        let gather = self.gathers.describe_share_offsets(ctx, parked(rc), groups.len());
        for (slot, ShareOffsetsRequest { group_id, topics, .. }) in groups.into_iter().enumerate() {
            let planned = match topics {
                Some(topics) => Ok(share_offsets::ask_about_topics(host, &group_id, topics)),
                None => {
                    let led = self.shards.serving(self.partition_for(&group_id));
                    led.map(|led| (led.state.ask_about_share_offsets(host, &group_id), Vec::new()))
                }
            };
            match planned {
                // If `requests` is empty, the callback runs at the end of the step.
                Ok((asks, unknown)) => {
                    let asked = OffsetsAsked { group: group_id.0, gather, slot, unknown };
                    host.ask_share_coordinator(ctx, asks, ShareAsked(AskedFor::Offsets(asked)));
                }
                Err(error) => {
                    let group = ShareOffsets::default()
                        .with_group_id(group_id)
                        .with_error_code(error.code())
                        .with_error_message(error.message().map(StrBytes::from_static_str));
                    self.gathers.share_offsets_described(ctx, gather, slot, group);
                }
            }
        }
    }
}
