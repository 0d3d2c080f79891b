//! Builds the DeleteShareGroupOffsets response.

use klamm_node::{Ctx, ReplyTo};
use klamm_sorted::SortedMap;
use klamm_wire::messages::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic as DeletedTopic;
use klamm_wire::messages::{DeleteShareGroupOffsetsResponse, ResponseKind, TopicName};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::super::refusal::Refusal;
use crate::share_coordinator::ask::Answer;
use crate::share_coordinator::key::SharePartitionKey;

/// A DeleteShareGroupOffsets request that is waiting for the share coordinator.
#[derive(Debug, Clone)]
pub(crate) struct OffsetsDeletion {
    pub(crate) group: StrBytes,
    pub(super) to: ReplyTo,
    /// The topics whose state is being deleted.
    pub(super) topics: SortedMap<Uuid, StrBytes>,
    /// The results for topics that were rejected or could not be deleted.
    pub(super) refused: Vec<DeletedTopic>,
}

impl OffsetsDeletion {
    /// Responds with a top-level error.
    pub(crate) fn refused(self, ctx: &mut Ctx<'_>, error: ErrorCode) {
        refuse(ctx, self.to, error.into());
    }

    /// Moves the topics that the share coordinator failed to delete to the error results.
    pub(super) fn note(&mut self, answers: &[(SharePartitionKey, Answer)]) {
        for (key, answer) in answers.iter().filter(|(_, answer)| answer.error != ErrorCode::None) {
            if let Some(name) = self.topics.remove(&key.topic_id) {
                let message = answer.error.message().map(StrBytes::from_static_str);
                self.refused.push(topic(name, key.topic_id, answer.error, message));
            }
        }
    }

    /// Builds the response, with the deleted topics first.
    fn answer(self) -> (ReplyTo, DeleteShareGroupOffsetsResponse) {
        let forgotten = self.topics.into_iter().map(|(id, name)| topic(name, id, ErrorCode::None, None));
        let topics = forgotten.chain(self.refused).collect();
        (self.to, DeleteShareGroupOffsetsResponse::default().with_responses(topics))
    }

    /// Handles the share coordinator's results when this broker is no longer the group's
    /// coordinator.
    pub(crate) fn abandoned(mut self, ctx: &mut Ctx<'_>, answers: &[(SharePartitionKey, Answer)]) {
        self.note(answers);
        if self.topics.is_empty() { self.reply(ctx) } else { self.refused(ctx, ErrorCode::NotCoordinator) }
    }

    /// Sends the response.
    pub(crate) fn reply(self, ctx: &mut Ctx<'_>) {
        let (to, response) = self.answer();
        ctx.reply(to, ResponseKind::DeleteShareGroupOffsets(response));
    }
}

/// Builds the result for a topic.
pub(super) fn topic(name: StrBytes, id: Uuid, error: ErrorCode, message: Option<StrBytes>) -> DeletedTopic {
    DeletedTopic::default()
        .with_topic_name(TopicName(name))
        .with_topic_id(id)
        .with_error_code(error.code())
        .with_error_message(message)
}

/// Sends a response with a top-level error.
pub(super) fn refuse(ctx: &mut Ctx<'_>, to: ReplyTo, refusal: Refusal) {
    let response = DeleteShareGroupOffsetsResponse::default()
        .with_error_code(refusal.error.code())
        .with_error_message(refusal.told());
    ctx.reply(to, ResponseKind::DeleteShareGroupOffsets(response));
}
