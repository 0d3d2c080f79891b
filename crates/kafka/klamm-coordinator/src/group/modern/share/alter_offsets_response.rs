//! Builds the AlterShareGroupOffsets response.

use klamm_common::{Ctx, Rejection, ReplyTo};
use klamm_wire::messages::alter_share_group_offsets_response::AlterShareGroupOffsetsResponseTopic as AlteredTopic;
use klamm_wire::messages::{AlterShareGroupOffsetsResponse, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};

use super::pending::message_or_default;
use crate::share_coordinator::key::SharePartitionKey;
use crate::share_coordinator::request::ShareStateResult;

/// An AlterShareGroupOffsets request that is waiting for the share coordinator.
#[derive(Debug, Clone)]
pub(crate) struct PendingAlterOffsets {
    pub(crate) group: StrBytes,
    pub(super) to: ReplyTo,
    /// The results to return if the share coordinator reports no error.
    pub(super) topics: Vec<AlteredTopic>,
}

impl PendingAlterOffsets {
    /// Responds with a top-level error.
    pub(crate) fn fail(self, ctx: &mut Ctx<'_>, rejection: &Rejection) {
        reply_error(ctx, self.to, rejection);
    }

    /// Merges the share coordinator's errors into the results and responds.
    pub(crate) fn complete(mut self, ctx: &mut Ctx<'_>, results: &[(SharePartitionKey, ShareStateResult)]) {
        for (key, result) in results.iter().filter(|(_, result)| result.error != ErrorCode::None) {
            ctx.reject(self.to, &result.rejection(key));
            let topic = self.topics.iter_mut().filter(|topic| topic.topic_id == key.topic_id);
            let partitions = topic.flat_map(|topic| &mut topic.partitions);
            for partition in partitions.filter(|partition| partition.partition_index == key.partition) {
                partition.error_code = result.error.code();
                partition.error_message.clone_from(&result.message);
            }
        }
        let response = AlterShareGroupOffsetsResponse::default().with_responses(self.topics);
        ctx.reply(self.to, ResponseKind::AlterShareGroupOffsets(response));
    }
}

/// Sends a response with a top-level error.
pub(super) fn reply_error(ctx: &mut Ctx<'_>, to: ReplyTo, rejection: &Rejection) {
    let response = AlterShareGroupOffsetsResponse::default()
        .with_error_code(ctx.reject(to, rejection).code())
        .with_error_message(message_or_default(rejection));
    ctx.reply(to, ResponseKind::AlterShareGroupOffsets(response));
}
