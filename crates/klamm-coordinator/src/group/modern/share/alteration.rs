//! Builds the AlterShareGroupOffsets response.

use klamm_node::{Ctx, ReplyTo};
use klamm_wire::messages::alter_share_group_offsets_response::AlterShareGroupOffsetsResponseTopic as AlteredTopic;
use klamm_wire::messages::{AlterShareGroupOffsetsResponse, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes};

use super::super::refusal::Refusal;
use crate::share_coordinator::ask::Answer;
use crate::share_coordinator::key::SharePartitionKey;

/// An AlterShareGroupOffsets request that is waiting for the share coordinator.
#[derive(Debug, Clone)]
pub(crate) struct OffsetsAlteration {
    pub(crate) group: StrBytes,
    pub(super) to: ReplyTo,
    /// The results to return if the share coordinator reports no error.
    pub(super) topics: Vec<AlteredTopic>,
}

impl OffsetsAlteration {
    /// Responds with a top-level error.
    pub(crate) fn refused(self, ctx: &mut Ctx<'_>, error: ErrorCode) {
        refuse(ctx, self.to, error.into());
    }

    /// Merges the share coordinator's errors into the results and responds.
    pub(crate) fn answered(mut self, ctx: &mut Ctx<'_>, answers: &[(SharePartitionKey, Answer)]) {
        for (key, answer) in answers.iter().filter(|(_, answer)| answer.error != ErrorCode::None) {
            let topic = self.topics.iter_mut().filter(|topic| topic.topic_id == key.topic_id);
            let partitions = topic.flat_map(|topic| &mut topic.partitions);
            for partition in partitions.filter(|partition| partition.partition_index == key.partition) {
                partition.error_code = answer.error.code();
                partition.error_message.clone_from(&answer.message);
            }
        }
        let response = AlterShareGroupOffsetsResponse::default().with_responses(self.topics);
        ctx.reply(self.to, ResponseKind::AlterShareGroupOffsets(response));
    }
}

/// Sends a response with a top-level error.
pub(super) fn refuse(ctx: &mut Ctx<'_>, to: ReplyTo, refusal: Refusal) {
    let response = AlterShareGroupOffsetsResponse::default()
        .with_error_code(refusal.error.code())
        .with_error_message(refusal.told());
    ctx.reply(to, ResponseKind::AlterShareGroupOffsets(response));
}
