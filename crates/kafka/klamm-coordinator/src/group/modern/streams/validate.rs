//! Validates the fields of a StreamsGroupHeartbeat, independently of any group state (Kafka's
//! `GroupCoordinatorService.throwIfStreamsGroupHeartbeatRequestIsInvalid`).

use klamm_common::Rejection;
use klamm_wire::messages::StreamsGroupHeartbeatRequest;
use klamm_wire::messages::streams_group_heartbeat_request::Topology;
use klamm_wire::{ErrorCode, StrBytes};

use super::super::LEAVE_GROUP_STATIC_MEMBER_EPOCH;

/// Validates a request.
///
/// # Errors
///
/// Returns Kafka's error and message for the first invalid field.
pub(crate) fn validate(request: &StreamsGroupHeartbeatRequest) -> Result<(), Rejection> {
    let reject_if = |is_invalid: bool, text: &str| match is_invalid {
        true => Err(Rejection::from_message(ErrorCode::InvalidRequest, text.to_owned())),
        false => Ok(()),
    };
    let blank = |text: Option<&StrBytes>| text.is_some_and(|text| text.trim().is_empty());
    let mut subtopologies = request.topology.iter().flat_map(|topology| &topology.subtopologies);
    reject_if(
        subtopologies.any(|subtopology| !subtopology.source_topic_regex.is_empty()),
        "Regular expressions for source topics are not supported yet.",
    )?;
    reject_if(blank(Some(&request.member_id)), "MemberId can't be empty.")?;
    reject_if(blank(Some(&request.group_id)), "GroupId can't be empty.")?;
    reject_if(blank(request.instance_id.as_ref()), "InstanceId can't be empty.")?;
    reject_if(blank(request.rack_id.as_ref()), "RackId can't be empty.")?;
    let epoch = request.member_epoch;
    let kinds = [
        (&request.active_tasks, "ActiveTasks"),
        (&request.standby_tasks, "StandbyTasks"),
        (&request.warmup_tasks, "WarmupTasks"),
    ];
    if epoch == 0 {
        reject_if(
            request.rebalance_timeout_ms == -1,
            "RebalanceTimeoutMs must be provided in first request.",
        )?;
        for (tasks, name) in &kinds {
            let invalid = tasks.as_ref().is_none_or(|tasks| !tasks.is_empty());
            reject_if(invalid, &format!("{name} must be empty when (re-)joining."))?;
        }
        match &request.topology {
            Some(topology) => validate_topology(topology)?,
            None => reject_if(true, "Topology must be non-null when (re-)joining.")?,
        }
    } else if epoch == LEAVE_GROUP_STATIC_MEMBER_EPOCH {
        reject_if(request.instance_id.is_none(), "InstanceId can't be null.")?;
    } else if epoch < LEAVE_GROUP_STATIC_MEMBER_EPOCH {
        reject_if(true, &format!("MemberEpoch is {epoch}, but must be greater than or equal to -2."))?;
    }
    let non_null = kinds.iter().filter(|(tasks, _)| tasks.is_some()).count();
    reject_if(
        non_null != 0 && non_null != kinds.len(),
        "If one task-type is non-null, all must be non-null.",
    )?;
    reject_if(epoch != 0 && request.topology.is_some(), "Topology can only be provided when (re-)joining.")
}

/// Rejects changelog topics with a fixed partition count, because it is derived from the number of
/// tasks.
fn validate_topology(topology: &Topology) -> Result<(), Rejection> {
    let mut changelogs = topology.subtopologies.iter().flat_map(|s| &s.state_changelog_topics);
    match changelogs.find(|topic| topic.partitions != 0) {
        None => Ok(()),
        Some(topic) => {
            let text = format!(
                "Changelog topic {} must have an undefined partition count, but it is set to {}.",
                topic.name.0, topic.partitions
            );
            Err(Rejection::from_message(ErrorCode::StreamsInvalidTopology, text))
        }
    }
}
