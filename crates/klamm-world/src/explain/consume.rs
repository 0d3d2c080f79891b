//! Explains why a consumer does not see a record.

use std::time::Duration;

use klamm_broker::LeaderReasons;
use klamm_common::trace::phrases::seconds;
use klamm_common::{EventKind, TopicPartition, TraceKind, TransactionEvent, WallTime};

use super::{Explainer, ago};

impl Explainer<'_> {
    pub(super) fn consume(
        &mut self,
        at: &TopicPartition,
        offset: Option<i64>,
        read_committed: bool,
    ) -> Option<()> {
        let Some((leader, facts)) = self.leader_state(at, &format!("Consumers cannot read {at}"))? else {
            return Some(());
        };
        let LeaderReasons { log_start, log_end, high_watermark, last_stable_offset, .. } = facts;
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
                self.add_with_event(
                    format!(
                        "A consumer with isolation.level=read_committed {predicate} below the last stable offset, which is {last_stable_offset}."
                    ),
                    self.last_of(EventKind::LastStableOffsetMoved, at),
                );
                self.open_transaction(&facts);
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

    /// Explains which transaction holds back the last stable offset.
    fn open_transaction(&mut self, facts: &LeaderReasons) {
        let first = facts.last_stable_offset;
        let Some(producer) = facts.open_transaction else {
            return self.add(format!(
                "The transaction that started at offset {first} has ended, but its marker is not \
                 below the high watermark yet."
            ));
        };
        let coordinated = self.world.brokers().find_map(|(node, broker)| {
            let mut ids = broker.transactions().into_iter();
            let (id, view) = ids.find(|(_, view)| view.producer_id == producer)?;
            Some((node, id, view))
        });
        let Some((node, id, view)) = coordinated else {
            return self.add(format!(
                "Producer {producer} started a transaction at offset {first} that no running \
                 coordinator knows about. Unless its coordinator is unavailable, it is a hanging transaction."
            ));
        };
        let now = self.world.wall_clock(node).map_or(0, WallTime::millis);
        let open = Duration::from_millis((now - view.start_ms).max(0).unsigned_abs());
        let limit = Duration::from_millis(view.timeout_ms.max(0).unsigned_abs().into());
        self.add_with_event(
            format!(
                "The last stable offset is held back by transaction {id}, which started {} and is in \
                 state {}.",
                ago(open),
                view.state
            ),
            self.last(EventKind::TransactionState, |event| {
                matches!(&event.kind, TraceKind::Transaction(TransactionEvent::TransactionState { transactional_id, .. }) if *transactional_id == id)
            }),
        );
        if view.state == "Ongoing" {
            self.add(format!(
                "Unless the producer commits or aborts it, the coordinator (broker {node}) will abort \
                 it once it has been open for longer than transaction.timeout.ms ({}).",
                seconds(limit)
            ));
        }
    }
}
