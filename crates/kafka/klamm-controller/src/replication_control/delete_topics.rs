//! Deletes topics, by name or by id (`ControllerApis.deleteTopics`).

use klamm_common::config::broker;
use klamm_metadata::record::RemoveTopicRecord;
use klamm_metadata::{AclOperation, Authorizer, MetadataRecord, ResourceType};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::delete_topics_response::DeletableTopicResult;
use klamm_wire::messages::{DeleteTopicsRequest, DeleteTopicsResponse};
use klamm_wire::{ApiError, ErrorCode, StrBytes, Uuid};

use crate::mutation_quota::MutationQuota;
use crate::state::ClusterState;

/// Adds the records for the deletions, and returns the response. An error fails the whole request.
pub(crate) fn delete_topics(
    state: &ClusterState,
    authorizer: &Authorizer,
    version: i16,
    request: &DeleteTopicsRequest,
    quota: &mut MutationQuota<'_>,
    records: &mut Vec<MetadataRecord>,
) -> Result<DeleteTopicsResponse, ApiError> {
    if !state.config.get(broker::DELETE_TOPIC_ENABLE) {
        return Err(if version < 3 {
            ApiError::new(ErrorCode::InvalidRequest, "This version does not support topic deletion.")
        } else {
            ErrorCode::TopicDeletionDisabled.into()
        });
    }
    let mut responses = Vec::new();
    let mut reject = |name: Option<&StrBytes>, id: Uuid, error: &ApiError| {
        responses.push(result(name, id, Some(error)));
    };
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
                &ApiError::new(ErrorCode::InvalidRequest, "Neither topic name nor id were specified."),
            ),
            (Some(name), false) => reject(
                Some(&name.0),
                topic.topic_id,
                &ApiError::new(
                    ErrorCode::InvalidRequest,
                    "You may not specify both topic name and topic id.",
                ),
            ),
        }
    }
    let duplicate_error = |what| ApiError::new(ErrorCode::InvalidRequest, format!("Duplicate topic {what}."));
    for name in &names.repeated {
        reject(Some(name), Uuid::nil(), &duplicate_error("name"));
    }
    for id in &ids.repeated {
        reject(None, *id, &duplicate_error("id"));
    }
    let all = authorizer.allows_cluster(AclOperation::Delete);
    let is_allowed = |operation, name: &str| all || authorizer.allows(operation, ResourceType::Topic, name);
    let unauthorized = ApiError::with_default_message(ErrorCode::TopicAuthorizationFailed);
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
                reject(name, *id, &unauthorized);
            }
            None => reject(None, *id, &ApiError::with_default_message(ErrorCode::UnknownTopicId)),
        }
    }
    for name in &names.single {
        if !is_allowed(AclOperation::Describe, name) {
            reject(Some(name), Uuid::nil(), &unauthorized);
            continue;
        }
        let Some(id) = topics.id(name) else {
            reject(
                Some(name),
                Uuid::nil(),
                &ApiError::with_default_message(ErrorCode::UnknownTopicOrPartition),
            );
            continue;
        };
        if !is_allowed(AclOperation::Delete, name) {
            reject(Some(name), Uuid::nil(), &unauthorized);
            continue;
        }
        if ids.repeated.contains(&id) || chosen.insert(id, name.clone()).is_some() {
            chosen.remove(&id);
            let message = "The provided topic name maps to an ID that was already supplied.";
            reject(Some(name), id, &ApiError::new(ErrorCode::InvalidRequest, message));
        }
    }
    for (id, name) in chosen {
        let partitions = topics.by_id(id).map_or(0, |topic| topic.partitions.len());
        let quota_error = quota.record(partitions).err();
        if quota_error.is_none() {
            records.push(MetadataRecord::RemoveTopic(RemoveTopicRecord { topic_id: id }));
        }
        responses.push(result(Some(&name), id, quota_error.as_ref()));
    }
    Ok(DeleteTopicsResponse::default().with_responses(responses))
}

fn result(name: Option<&StrBytes>, id: Uuid, error: Option<&ApiError>) -> DeletableTopicResult {
    DeletableTopicResult::default()
        .with_name(name.cloned().map(Into::into))
        .with_topic_id(id)
        .with_error_code(error.map_or(0, |error| error.code.code()))
        .with_error_message(error.and_then(ApiError::text))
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
