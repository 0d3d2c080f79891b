//! Explains why a consumer does not see a record.

use klamm_broker::LeaderReasons;
use klamm_common::{EventKind, NodeId, TopicPartition};
use klamm_wire::ApiKey;

use super::clients::ClientRequests;
use super::{Explainer, Fact};

/// The requests that a consumer sends to a partition's leader.
const CONSUME_APIS: [ApiKey; 2] = [ApiKey::Fetch, ApiKey::ListOffsets];

impl Explainer<'_> {
    pub(super) fn consume(
        &mut self,
        at: &TopicPartition,
        offset: Option<i64>,
        read_committed: bool,
    ) -> Option<()> {
        let requests = ClientRequests::for_partition(&CONSUME_APIS, at);
        let prefix = format!("Consumers cannot read {at}");
        if let Some((leader, facts)) = self.leader_state(at, &prefix)? {
            self.explain_client_route(leader, "its leader", requests, &prefix);
            if !self.states(&Fact::Blocked) {
                self.explain_visibility(at, offset, read_committed, (leader, &facts))?;
            }
            self.explain_client_delays(leader, "its leader", requests);
        }
        self.explain_detours(at)
    }

    /// Explains why consumers cannot fetch from a partition at all. Adds nothing if they can.
    pub(super) fn explain_fetch_block(&mut self, at: &TopicPartition, prefix: &str) -> Option<()> {
        let requests = ClientRequests::for_partition(&CONSUME_APIS, at);
        if let Some((leader, _)) = self.leader_state(at, prefix)? {
            self.explain_client_route(leader, "its leader", requests, prefix);
            self.explain_client_delays(leader, &format!("the leader of {at}"), requests);
        }
        Some(())
    }

    /// Explains how far a leader lets consumers read.
    pub(super) fn explain_visibility(
        &mut self,
        at: &TopicPartition,
        offset: Option<i64>,
        read_committed: bool,
        (leader, facts): (NodeId, &LeaderReasons),
    ) -> Option<()> {
        let LeaderReasons { log_start, log_end, high_watermark, last_stable_offset, .. } = *facts;
        let is_beyond = |end: i64| offset.is_none_or(|offset| offset >= end);
        let predicate = match offset {
            Some(offset) => format!("does not see offset {offset} of {at} yet, because it reads only"),
            None => format!("reads {at} only"),
        };
        match offset {
            Some(offset) if offset < log_start => {
                let deleted = self.last_of(EventKind::SegmentsDeleted, at);
                self.add_with_event(
                    format!("Offset {offset} of {at} has been deleted: the log start offset is {log_start}."),
                    deleted,
                );
            }
            Some(offset) if offset >= log_end => {
                self.add(format!(
                    "Offset {offset} of {at} does not exist yet: the log end offset is {log_end}."
                ));
            }
            Some(offset)
                if self.world.corrupt_batches(leader, at).iter().any(|batch| batch.contains(&offset)) =>
            {
                self.explain_corruption(at, leader, offset);
            }
            _ if read_committed && last_stable_offset < high_watermark && is_beyond(last_stable_offset) => {
                self.add_block(
                    format!(
                        "A consumer with isolation.level=read_committed {predicate} below the last stable offset, which is {last_stable_offset}."
                    ),
                    self.last_of(EventKind::LastStableOffsetMoved, at),
                );
                self.open_transaction(at, facts);
            }
            _ if is_beyond(high_watermark) => {
                self.add_with_event(
                    format!("A consumer {predicate} below the high watermark, which is {high_watermark}."),
                    self.last_of(EventKind::HighWatermarkMoved, at),
                );
                self.high_watermark(at)?;
            }
            _ => {
                let unless = if read_committed { ", unless its transaction was aborted" } else { "" };
                let offset = offset.unwrap_or(high_watermark);
                self.add(format!("Offset {offset} of {at} is visible to consumers{unless}."));
            }
        }
        Some(())
    }
}
