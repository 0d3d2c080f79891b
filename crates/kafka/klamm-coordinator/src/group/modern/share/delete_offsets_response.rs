//! Builds the DeleteShareGroupOffsets response.

use klamm_common::{Ctx, Rejection, ReplyTo};
use klamm_sorted::SortedMap;
use klamm_wire::messages::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic as DeletedTopic;
use klamm_wire::messages::{DeleteShareGroupOffsetsResponse, ResponseKind, TopicName};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::pending::message_or_default;
use crate::share_coordinator::key::SharePartitionKey;
use crate::share_coordinator::request::ShareStateResult;

/// A DeleteShareGroupOffsets request that is waiting for the share coordinator.
#[derive(Debug, Clone)]
pub(crate) struct PendingDeleteOffsets {
    pub(crate) group: StrBytes,
    pub(super) to: ReplyTo,
    /// The topics whose state is being deleted.
    pub(super) topics: SortedMap<Uuid, StrBytes>,
    /// The results for topics that were rejected or could not be deleted.
    pub(super) failed: Vec<DeletedTopic>,
}

impl PendingDeleteOffsets {
    /// Responds with a top-level error.
    pub(crate) fn failed(self, ctx: &mut Ctx<'_>, rejection: &Rejection) {
        reply_error(ctx, self.to, rejection);
    }

    /// Adds the result of a topic that has no state to delete.
    pub(super) fn reject_topic(&mut self, ctx: &mut Ctx<'_>, name: StrBytes, rejection: &Rejection) {
        self.failed.push(topic(name, Uuid::nil(), ctx.reject(self.to, rejection), rejection.message()));
    }

    /// Moves the topics that the share coordinator failed to delete to the error results.
    pub(super) fn record_errors(
        &mut self,
        ctx: &mut Ctx<'_>,
        results: &[(SharePartitionKey, ShareStateResult)],
    ) {
        for (key, result) in results.iter().filter(|(_, result)| result.error != ErrorCode::None) {
            if let Some(name) = self.topics.remove(&key.topic_id) {
                ctx.reject(self.to, &result.rejection(key));
                let message = result.error.message().map(StrBytes::from_static_str);
                self.failed.push(topic(name, key.topic_id, result.error, message));
            }
        }
    }

    /// Builds the response, with the deleted topics first.
    fn into_response(self) -> (ReplyTo, DeleteShareGroupOffsetsResponse) {
        let deleted = self.topics.into_iter().map(|(id, name)| topic(name, id, ErrorCode::None, None));
        let topics = deleted.chain(self.failed).collect();
        (self.to, DeleteShareGroupOffsetsResponse::default().with_responses(topics))
    }

    /// Handles the share coordinator's results when this broker is no longer the group's
    /// coordinator.
    pub(crate) fn complete_after_resignation(
        mut self,
        ctx: &mut Ctx<'_>,
        results: &[(SharePartitionKey, ShareStateResult)],
        not_serving: Rejection,
    ) {
        self.record_errors(ctx, results);
        if self.topics.is_empty() {
            self.reply(ctx)
        } else {
            self.failed(ctx, &not_serving.with_code(ErrorCode::NotCoordinator))
        }
    }

    /// Sends the response.
    pub(crate) fn reply(self, ctx: &mut Ctx<'_>) {
        let (to, response) = self.into_response();
        ctx.reply(to, ResponseKind::DeleteShareGroupOffsets(response));
    }
}

/// Builds the result for a topic.
fn topic(name: StrBytes, id: Uuid, error: ErrorCode, message: Option<StrBytes>) -> DeletedTopic {
    DeletedTopic::default()
        .with_topic_name(TopicName(name))
        .with_topic_id(id)
        .with_error_code(error.code())
        .with_error_message(message)
}

/// Sends a response with a top-level error.
pub(super) fn reply_error(ctx: &mut Ctx<'_>, to: ReplyTo, rejection: &Rejection) {
    let response = DeleteShareGroupOffsetsResponse::default()
        .with_error_code(ctx.reject(to, rejection).code())
        .with_error_message(message_or_default(rejection));
    ctx.reply(to, ResponseKind::DeleteShareGroupOffsets(response));
}
