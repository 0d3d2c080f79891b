//! Faults that lose or insert records.

use bytes::Bytes;
use klamm_broker::StoredRecord;
use klamm_common::trace::cause::StopCause;
use klamm_common::{Incoming, NodeId, TopicPartition};
use klamm_sim_client::rules::produce::{Produce, partition_response};
use klamm_wire::{ErrorCode, Request, StrBytes};

use super::cannot;
use crate::fault::matching::topic_scope;
use crate::fault::{Fault, FaultError, FaultId, RequestMatch};
use crate::input::Output;
use crate::world::World;

/// The oldest version of Produce that every emulated release supports.
const PRODUCE_VERSION: i16 = 3;

impl World {
    /// Returns `true` if `request` writes to a partition that `node` leads, and another replica
    /// could take over.
    pub(super) fn can_lose_records(
        &self,
        node: NodeId,
        partition: &TopicPartition,
        request: &Request,
    ) -> bool {
        let id_of = |topic: &StrBytes| self.metadata()?.topics.id(topic);
        matches!(request, Request::Produce(_))
            && topic_scope(&RequestMatch::any().topic_partition(partition), &id_of).matches_topics_of(request)
            && self.check_fail_over(partition) == Ok(node)
    }

    /// Makes a leader handle a Produce request without responding to its followers, then crashes
    /// and fences it.
    pub(super) fn lose_unreplicated_records(
        &mut self,
        id: FaultId,
        leader: NodeId,
        partition: &TopicPartition,
        incoming: Incoming,
        out: &mut Vec<Output>,
    ) {
        self.faults.unreplicated = Some(leader);
        self.step_with_request(leader, incoming, out);
        self.faults.unreplicated = None;
        self.fire_once(id, leader, || {
            format!("crashed the leader of {partition} before it replicated a Produce request")
        });
        self.end(leader, StopCause::Crash, out);
        self.expire_session(leader, out);
    }

    /// Returns the leader that would append a record, and the record's key.
    pub(super) fn plan_insert(
        &self,
        fault: &Fault,
        partition: &TopicPartition,
        key: Option<&Bytes>,
    ) -> Result<(NodeId, Option<Bytes>), FaultError> {
        self.check_partition(partition)?;
        let status = self.partition(&partition.topic, partition.partition);
        let leader = status.and_then(|status| status.leader).filter(|leader| self.is_responsive(*leader));
        let leader = leader.ok_or_else(|| {
            FaultError::Unavailable(format!(
                "cannot {fault}: it has no running leader; start or resume its brokers"
            ))
        })?;
        let key = key.cloned().or_else(|| self.records_before(partition, i64::MAX, 1).pop()?.key);
        if key.is_none() && self.broker(leader).is_some_and(|broker| broker.is_compacted(partition)) {
            return Err(cannot(
                fault,
                "the topic is compacted and has no record to take a key from; pass a key",
            ));
        }
        Ok((leader, key))
    }

    /// Appends a record through the partition's leader.
    pub(super) fn insert_record(
        &mut self,
        id: FaultId,
        fault: &Fault,
        partition: &TopicPartition,
        (key, value): (Option<&Bytes>, Option<&Bytes>),
        out: &mut Vec<Output>,
    ) -> Result<(), FaultError> {
        let (leader, key) = self.plan_insert(fault, partition, key)?;
        let status = self.partition(&partition.topic, partition.partition);
        let offset = status.and_then(|status| status.log_end()).unwrap_or_default();
        let kind = if value.is_some() { "poison pill" } else { "tombstone" };
        self.fire_once(id, leader, || format!("inserted a {kind} into {partition} at offset {offset}"));
        let timestamp = self.settings.wall_epoch.millis() + self.now().as_millis();
        let request = Produce::new(partition.clone(), -1)
            .request(|batch| batch.push(timestamp, key.as_deref(), value.map(|value| &value[..]), &[]));
        let response = self.send_own_request(leader, PRODUCE_VERSION, request, out);
        let code = response.as_ref().and_then(partition_response).map(|response| response.error_code);
        match code.and_then(ErrorCode::from_code) {
            None | Some(ErrorCode::None) => Ok(()),
            Some(error) => Err(cannot(fault, &format!("broker {leader} responded with {}", error.name()))),
        }
    }

    /// Returns up to `count` of the leader's last records below an offset, without transaction
    /// markers.
    pub(super) fn records_before(
        &self,
        partition: &TopicPartition,
        end: i64,
        count: u32,
    ) -> Vec<StoredRecord> {
        let TopicPartition { topic, partition } = partition;
        let status = self.partition(topic, *partition);
        let leader = status.and_then(|status| Some((status.leader?, *status.logs.get(&status.leader?)?)));
        let Some((leader, log)) = leader else { return Vec::new() };
        let end = end.min(log.log_end);
        // Markers and compaction leave gaps, so the range grows until it has enough records.
        let mut range = i64::from(count);
        loop {
            let first = end.saturating_sub(range);
            let mut records =
                self.stored_log_from(leader, topic, *partition, first).unwrap_or_default().records;
            records.retain(|record| !record.control && record.offset < end);
            if records.len() >= count as usize || first <= log.log_start {
                return records.split_off(records.len().saturating_sub(count as usize));
            }
            range = range.saturating_mul(2);
        }
    }
}
