//! The steps that ConsumerGroupDescribe, ShareGroupDescribe and StreamsGroupDescribe have in
//! common.

use klamm_common::Rejection;
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::messages::TopicName;

/// Kafka's error message for a consumer or share group with topics that the principal may not
/// describe.
pub(super) const UNAUTHORIZED_TOPICS_MESSAGE: &str =
    "The group has described topic(s) that the client is not authorized to describe.";

/// Checks that the principal may describe all topics of a group. `message` is the error message.
pub(super) fn check_topics<'t>(
    authorizer: &Authorizer,
    topics: impl Iterator<Item = &'t TopicName>,
    message: &'static str,
) -> Result<(), Rejection> {
    if !authorizer.is_enforced() {
        return Ok(());
    }
    for topic in topics {
        let authorized = authorizer.check(AclOperation::Describe, ResourceType::Topic, topic);
        authorized.map_err(|rejection| rejection.with_message(message))?;
    }
    Ok(())
}
