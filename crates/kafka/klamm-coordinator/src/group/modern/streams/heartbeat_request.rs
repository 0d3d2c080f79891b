//! The coordinator's internal form of a StreamsGroupHeartbeat request.

use klamm_common::{Rejection, ReplyTo, RequestContext};
use klamm_sorted::SortedMap;
use klamm_wire::internal::offsets::StreamsGroupTopologyValue;
use klamm_wire::messages::StreamsGroupHeartbeatRequest;
use klamm_wire::messages::streams_group_heartbeat_request::{TaskIds, TaskOffset};
use klamm_wire::{ErrorCode, StrBytes};

use super::super::{LEAVE_GROUP_MEMBER_EPOCH, LEAVE_GROUP_STATIC_MEMBER_EPOCH};
use super::records::read_tasks;
use super::tasks::{OwnedTasks, Task, Tasks};
use super::topology;
use crate::owned::to_owned_str;

/// A StreamsGroupHeartbeat request. Fields that may be stored are copied.
#[derive(Debug, Clone)]
pub(crate) struct StreamsHeartbeat {
    pub(super) to: ReplyTo,
    pub(super) version: i16,
    pub(super) group: StrBytes,
    pub(super) member: StrBytes,
    pub(super) epoch: i32,
    pub(super) endpoint_epoch: i32,
    pub(super) instance_id: Option<StrBytes>,
    pub(super) rack_id: Option<StrBytes>,
    /// `None` means unchanged, here and in the following fields.
    pub(super) rebalance_timeout_ms: Option<i32>,
    pub(super) topology: Option<StreamsGroupTopologyValue>,
    pub(super) process_id: Option<StrBytes>,
    pub(super) endpoint: Option<(StrBytes, u16)>,
    pub(super) tags: Option<SortedMap<StrBytes, StrBytes>>,
    pub(super) owned: Option<OwnedTasks>,
    pub(super) task_offsets: Option<SortedMap<Task, i64>>,
    pub(super) task_end_offsets: Option<SortedMap<Task, i64>>,
    pub(super) shutdown: bool,
    pub(super) client_id: StrBytes,
    pub(super) client_host: StrBytes,
}

impl StreamsHeartbeat {
    /// Converts a request.
    ///
    /// # Errors
    ///
    /// Returns `INVALID_REQUEST` if the request reports two offsets for one task.
    pub(super) fn new(rc: &RequestContext, request: StreamsGroupHeartbeatRequest) -> Result<Self, Rejection> {
        let owned = match (request.active_tasks, request.standby_tasks, request.warmup_tasks) {
            (Some(active), Some(standby), Some(warmup)) => {
                Some(OwnedTasks { active: tasks(active), standby: tasks(standby), warmup: tasks(warmup) })
            }
            _ => None,
        };
        let tags = request.client_tags;
        Ok(Self {
            to: rc.reply_to,
            version: rc.api_version,
            group: to_owned_str(&request.group_id),
            member: to_owned_str(&request.member_id),
            epoch: request.member_epoch,
            endpoint_epoch: request.endpoint_information_epoch,
            instance_id: request.instance_id.as_ref().map(to_owned_str),
            rack_id: request.rack_id.as_ref().map(to_owned_str),
            rebalance_timeout_ms: (request.rebalance_timeout_ms != -1)
                .then_some(request.rebalance_timeout_ms),
            topology: request.topology.as_ref().map(topology::value),
            process_id: request.process_id.as_ref().map(to_owned_str),
            endpoint: request.user_endpoint.map(|endpoint| (to_owned_str(&endpoint.host), endpoint.port)),
            tags: tags.map(|tags| {
                tags.iter().map(|tag| (to_owned_str(&tag.key), to_owned_str(&tag.value))).collect()
            }),
            owned,
            task_offsets: request.task_offsets.map(offsets).transpose()?,
            task_end_offsets: request.task_end_offsets.map(offsets).transpose()?,
            shutdown: request.shutdown_application,
            client_id: to_owned_str(&rc.client_id()),
            client_host: rc.client_host(),
        })
    }

    /// Whether the member is joining or rejoining.
    pub(super) const fn is_joining(&self) -> bool {
        self.epoch == 0
    }

    pub(super) const fn is_leaving(&self) -> bool {
        matches!(self.epoch, LEAVE_GROUP_MEMBER_EPOCH | LEAVE_GROUP_STATIC_MEMBER_EPOCH)
    }
}

fn tasks(ids: Vec<TaskIds>) -> Tasks {
    ids.into_iter().flat_map(|ids| read_tasks(&ids.subtopology_id, ids.partitions)).collect()
}

fn offsets(reported: Vec<TaskOffset>) -> Result<SortedMap<Task, i64>, Rejection> {
    let mut offsets = SortedMap::new();
    for TaskOffset { subtopology_id, partition, offset, .. } in reported {
        if offsets.insert((to_owned_str(&subtopology_id), partition), offset).is_some() {
            let text = format!(
                "Task offsets contain a duplicate entry for subtopology {subtopology_id} and partition {partition}."
            );
            return Err(Rejection::from_message(ErrorCode::InvalidRequest, text));
        }
    }
    Ok(offsets)
}
