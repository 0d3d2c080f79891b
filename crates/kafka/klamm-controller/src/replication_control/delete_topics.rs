//! Deletes topics, by name or by id (`ControllerApis.deleteTopics`).

use klamm_common::config::broker;
use klamm_common::{Rejection, uuid_text};
use klamm_metadata::record::RemoveTopicRecord;
use klamm_metadata::{AclOperation, Authorizer, MetadataRecord, ResourceType};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::delete_topics_response::DeletableTopicResult;
use klamm_wire::messages::{DeleteTopicsRequest, DeleteTopicsResponse};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use crate::mutation_quota::MutationQuota;
use crate::state::ClusterState;

/// Adds the records for the deletions and the rejections of topics, and returns the response. An
/// error fails the whole request.
pub(crate) fn delete_topics(
    state: &ClusterState,
    authorizer: &Authorizer,
    version: i16,
    request: &DeleteTopicsRequest,
    quota: &mut MutationQuota<'_>,
    records: &mut Vec<MetadataRecord>,
    rejections: &mut Vec<Rejection>,
) -> Result<DeleteTopicsResponse, Rejection> {
    if !state.config.get(broker::DELETE_TOPIC_ENABLE) {
        let disabled = Rejection::new(ErrorCode::TopicDeletionDisabled, "delete.topic.enable is false");
        return Err(match version {
            ..3 => disabled
                .with_code(ErrorCode::InvalidRequest)
                .with_message("This version does not support topic deletion."),
            _ => disabled,
        });
    }
    let mut responses = Vec::new();
    let mut add_result = |name: Option<&StrBytes>, id: Uuid, error: Option<Rejection>| {
        responses.push(result(name, id, error.as_ref()));
        rejections.extend(error.map(|error| error.in_context(cannot_delete(name, id))));
    };
    let mut reject = |name: Option<&StrBytes>, id: Uuid, error: Rejection| add_result(name, id, Some(error));
    let mut names = DuplicateTracker::default();
    let mut ids = DuplicateTracker::default();
    for name in &request.topic_names {
        names.add(name.0.clone());
    }
    for topic in &request.topics {
        match (&topic.name, topic.topic_id.is_nil()) {
            (Some(name), true) => names.add(name.0.clone()),
            (None, false) => ids.add(topic.topic_id),
            (None, true) => reject(
                None,
                Uuid::nil(),
                Rejection::from_message(
                    ErrorCode::InvalidRequest,
                    "Neither topic name nor id were specified.",
                ),
            ),
            (Some(name), false) => reject(
                Some(&name.0),
                topic.topic_id,
                Rejection::from_message(
                    ErrorCode::InvalidRequest,
                    "You may not specify both topic name and topic id.",
                ),
            ),
        }
    }
    let duplicate_error =
        |what| Rejection::from_message(ErrorCode::InvalidRequest, format!("Duplicate topic {what}."));
    for name in &names.repeated {
        reject(Some(name), Uuid::nil(), duplicate_error("name"));
    }
    for id in &ids.repeated {
        reject(None, *id, duplicate_error("id"));
    }
    let all = authorizer.allows_cluster(AclOperation::Delete);
    let is_allowed = |operation, name: &str| all || authorizer.allows(operation, ResourceType::Topic, name);
    let unauthorized = |operation, name: &str| {
        authorizer.rejection(operation, ResourceType::Topic, name).with_default_message()
    };
    let unknown = |code| Rejection::new(code, "the topic does not exist").with_default_message();
    let topics = &state.image.topics;
    let mut chosen: SortedMap<Uuid, StrBytes> = SortedMap::new();
    for id in &ids.single {
        match topics.by_id(*id) {
            Some(topic) if is_allowed(AclOperation::Delete, &topic.name) => {
                chosen.insert(*id, topic.name.clone());
            }
            // Reveal the topic's name only to a principal that may describe it.
            Some(topic) => {
                let name = is_allowed(AclOperation::Describe, &topic.name).then_some(&topic.name);
                reject(name, *id, unauthorized(AclOperation::Delete, &topic.name));
            }
            None => reject(None, *id, unknown(ErrorCode::UnknownTopicId)),
        }
    }
    for name in &names.single {
        if !is_allowed(AclOperation::Describe, name) {
            reject(Some(name), Uuid::nil(), unauthorized(AclOperation::Describe, name));
            continue;
        }
        let Some(id) = topics.id(name) else {
            reject(Some(name), Uuid::nil(), unknown(ErrorCode::UnknownTopicOrPartition));
            continue;
        };
        if !is_allowed(AclOperation::Delete, name) {
            reject(Some(name), Uuid::nil(), unauthorized(AclOperation::Delete, name));
            continue;
        }
        if ids.repeated.contains(&id) || chosen.insert(id, name.clone()).is_some() {
            chosen.remove(&id);
            let message = "The provided topic name maps to an ID that was already supplied.";
            reject(Some(name), id, Rejection::from_message(ErrorCode::InvalidRequest, message));
        }
    }
    for (id, name) in chosen {
        let partitions = topics.by_id(id).map_or(0, |topic| topic.partitions.len());
        let quota_error = quota.record(partitions).err();
        if quota_error.is_none() {
            records.push(MetadataRecord::RemoveTopic(RemoveTopicRecord { topic_id: id }));
        }
        add_result(Some(&name), id, quota_error);
    }
    Ok(DeleteTopicsResponse::default().with_responses(responses))
}

/// Returns the start of the reason for a topic's error.
fn cannot_delete(name: Option<&StrBytes>, id: Uuid) -> String {
    match name {
        Some(name) => format!("topic {name} cannot be deleted"),
        None => format!("the topic with id {} cannot be deleted", uuid_text(id)),
    }
}

fn result(name: Option<&StrBytes>, id: Uuid, error: Option<&Rejection>) -> DeletableTopicResult {
    DeletableTopicResult::default()
        .with_name(name.cloned().map(Into::into))
        .with_topic_id(id)
        .with_error_code(error.map_or(0, |error| error.code.code()))
        .with_error_message(error.and_then(Rejection::message))
}

/// Separates the values that appear once from those that appear more often.
struct DuplicateTracker<T> {
    single: SortedSet<T>,
    repeated: SortedSet<T>,
}

impl<T> Default for DuplicateTracker<T> {
    fn default() -> Self {
        Self { single: SortedSet::new(), repeated: SortedSet::new() }
    }
}

impl<T: Ord> DuplicateTracker<T> {
    fn add(&mut self, value: T) {
        if self.repeated.contains(&value) {
            return;
        }
        if let Some(value) = self.single.take(&value) {
            self.repeated.insert(value);
        } else {
            self.single.insert(value);
        }
    }
}
