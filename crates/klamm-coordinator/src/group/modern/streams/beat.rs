//! The coordinator's internal form of a StreamsGroupHeartbeat request.

use klamm_node::{ReplyTo, RequestContext};
use klamm_sorted::SortedMap;
use klamm_wire::internal::offsets::StreamsGroupTopologyValue;
use klamm_wire::messages::StreamsGroupHeartbeatRequest;
use klamm_wire::messages::streams_group_heartbeat_request::{TaskIds, TaskOffset};
use klamm_wire::{ErrorCode, StrBytes};

use super::super::refusal::Refusal;
use super::super::{LEAVE_GROUP_MEMBER_EPOCH, LEAVE_GROUP_STATIC_MEMBER_EPOCH};
use super::records::read_tasks;
use super::tasks::{Owned, Task, Tasks};
use super::topology;
use crate::copies::own;

/// A StreamsGroupHeartbeat request. Fields that may be stored are copied.
#[derive(Debug, Clone)]
pub(crate) struct Beat {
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
    pub(super) owned: Option<Owned>,
    pub(super) read: Option<SortedMap<Task, i64>>,
    pub(super) ends: Option<SortedMap<Task, i64>>,
    pub(super) shutdown: bool,
    pub(super) client_id: StrBytes,
    pub(super) client_host: StrBytes,
}

impl Beat {
    /// Converts a request.
    ///
    /// # Errors
    ///
    /// Returns `INVALID_REQUEST` if the request reports two offsets for one task.
    pub(super) fn new(rc: &RequestContext, request: StreamsGroupHeartbeatRequest) -> Result<Self, Refusal> {
        let owned = match (request.active_tasks, request.standby_tasks, request.warmup_tasks) {
            (Some(active), Some(standby), Some(warmup)) => {
                Some(Owned { active: tasks(active), standby: tasks(standby), warmup: tasks(warmup) })
            }
            _ => None,
        };
        let tags = request.client_tags;
        Ok(Self {
            to: rc.reply_to,
            version: rc.api_version,
            group: own(&request.group_id),
            member: own(&request.member_id),
            epoch: request.member_epoch,
            endpoint_epoch: request.endpoint_information_epoch,
            instance_id: request.instance_id.as_ref().map(own),
            rack_id: request.rack_id.as_ref().map(own),
            rebalance_timeout_ms: (request.rebalance_timeout_ms != -1)
                .then_some(request.rebalance_timeout_ms),
            topology: request.topology.as_ref().map(topology::value),
            process_id: request.process_id.as_ref().map(own),
            endpoint: request.user_endpoint.map(|endpoint| (own(&endpoint.host), endpoint.port)),
            tags: tags.map(|tags| tags.iter().map(|tag| (own(&tag.key), own(&tag.value))).collect()),
            owned,
            read: request.task_offsets.map(offsets).transpose()?,
            ends: request.task_end_offsets.map(offsets).transpose()?,
            shutdown: request.shutdown_application,
            client_id: own(&rc.client_id()),
            client_host: rc.client_host(),
        })
    }

    /// Whether the member is joining or rejoining.
    pub(super) const fn joins(&self) -> bool {
        self.epoch == 0
    }

    pub(super) const fn leaves(&self) -> bool {
        matches!(self.epoch, LEAVE_GROUP_MEMBER_EPOCH | LEAVE_GROUP_STATIC_MEMBER_EPOCH)
    }
}

fn tasks(ids: Vec<TaskIds>) -> Tasks {
    ids.into_iter().flat_map(|ids| read_tasks(&ids.subtopology_id, ids.partitions)).collect()
}

fn offsets(told: Vec<TaskOffset>) -> Result<SortedMap<Task, i64>, Refusal> {
    let mut offsets = SortedMap::new();
    for TaskOffset { subtopology_id, partition, offset } in told {
        if offsets.insert((own(&subtopology_id), partition), offset).is_some() {
            let text = format!(
                "Task offsets contain a duplicate entry for subtopology {subtopology_id} and partition {partition}."
            );
            return Err(Refusal::new(ErrorCode::InvalidRequest, text));
        }
    }
    Ok(offsets)
}
