//! States the reasons that brokers have given for delaying a client's requests, and follows them to
//! their blockers.

use std::time::Duration;

use klamm_common::trace::phrases::{count, seconds};
use klamm_common::{ConnectionId, NodeId, TopicPartition, WaitReason};
use klamm_wire::StrBytes;

use super::client::Client;
use super::requests::MIN_LATENESS;
use super::{Explainer, Fact, ago, as_ms};
use klamm_history::{Connection, SentRequest, Setback, Wait};

/// The number of requests in a row that must have waited for each other to count as a queue.
const MIN_QUEUE_RUN: usize = 8;

impl Explainer<'_> {
    /// Returns the reason for which a broker holds a connection's current request.
    fn current_wait<'b>(&self, id: ConnectionId, connection: &'b Connection) -> Option<&'b Wait> {
        if self.world.is_waiting_for_admission(id) {
            return connection.wait.as_ref();
        }
        let request = self.world.request_in_flight(id)?;
        let wait = connection.wait.as_ref().filter(|wait| wait.reason != WaitReason::ConnectionLimit);
        wait.filter(|wait| wait.since >= request.timing.arrived)
    }

    /// Explains what a broker waits for before it responds.
    pub(super) fn explain_wait(&mut self, client: &Client<'_>, id: ConnectionId, connection: &Connection) {
        if let Some(wait) = self.current_wait(id, connection) {
            self.follow(client, connection.broker, &wait.reason);
        }
    }

    /// Explains that a connection's requests wait for each other, if each of the latest ones has.
    pub(super) fn explain_queue(&mut self, client: &Client<'_>, connection: &Connection) -> Option<()> {
        let pending = connection.pending().count();
        let finished = Vec::from_iter(connection.finished().rev().take(MIN_QUEUE_RUN));
        let (last, first) = (finished.first()?.responded?, finished.last()?.responded?);
        let has_waited =
            |pair: &[&SentRequest]| Some(pair[0].sent.time) < pair[1].responded && !pair[0].is_behind_wait;
        let is_moving = connection.closed.is_none() && self.world.now().since(last) < MIN_LATENESS;
        if pending < 2 || finished.len() < MIN_QUEUE_RUN || !is_moving || !finished.windows(2).all(has_waited)
        {
            return None;
        }
        let each = last.since(first) / u32::try_from(MIN_QUEUE_RUN - 1).ok()?;
        if each < Duration::from_millis(1) {
            return None;
        }
        let wait = connection.wait.as_ref().filter(|wait| wait.since >= first).map(|wait| &wait.reason);
        let cause = match wait {
            Some(WaitReason::Replication { .. }) => ", in which it waits for replication to the ISR",
            Some(WaitReason::Verification { .. }) => ", in which it waits for the transaction coordinator",
            Some(WaitReason::Controller(_)) => ", in which it waits for the controller",
            _ => "",
        };
        let sentence = format!(
            "Client {} has {pending} requests queued on its connection to broker {}. A broker handles one \
             request of a connection at a time, and each has recently taken {}{cause}.",
            client.id,
            connection.broker,
            seconds(each)
        );
        self.add_new_fact(Fact::Queued { client_id: client.id.to_string() }, sentence);
        self.name_faults_of(client, connection.broker, finished[0].api, None);
        if let Some(WaitReason::Replication { partition, .. }) = wait {
            let facts = self.leader_reasons(partition, connection.broker)?;
            self.explain_next_write(
                partition,
                connection.broker,
                &facts,
                &format!("Each write to {partition}"),
            );
        }
        Some(())
    }

    /// States a reason, and explains its blocker. Adds nothing if the wait is over.
    fn follow(&mut self, client: &Client<'_>, broker: NodeId, reason: &WaitReason) -> Option<()> {
        let fact = Fact::Waits { client_id: client.id.to_string(), reason: reason.name() };
        let (condition, blockers) = match reason {
            WaitReason::Replication { partition, offset } => {
                if self.leader_reasons(partition, broker)?.high_watermark >= *offset {
                    return None;
                }
                let blockers = self.draft(|draft| _ = draft.explain_replication(partition, broker));
                (format!("its high watermark of {partition} to reach {offset}"), blockers)
            }
            WaitReason::LogStart(partition) => (
                format!("the followers of {partition} to delete the records too"),
                self.draft(|draft| _ = draft.isr(partition, None)),
            ),
            WaitReason::Verification { transactional_id: id } => (
                format!("the coordinator of transaction {id} to confirm the request's partitions"),
                self.draft(|draft| _ = draft.explain_transaction_coordinator(id, None)),
            ),
            WaitReason::Controller(api) => (
                format!("a response to its {api:?} request from the active controller"),
                self.draft(|draft| draft.explain_controller_route(broker, *api, None)),
            ),
            WaitReason::ConnectionLimit => {
                ("another client to close a connection (max.connections)".to_owned(), Vec::new())
            }
            WaitReason::ShareState => ("a response from the share coordinator".to_owned(), Vec::new()),
            // The client expects these waits, so they make no response late.
            WaitReason::Records { .. } | WaitReason::Rebalance { .. } | WaitReason::ShareSessions => {
                return None;
            }
            // The table keeps these as setbacks, or not at all.
            WaitReason::Quota(_)
            | WaitReason::ShareLocks { .. }
            | WaitReason::Rejected { .. }
            | WaitReason::Unknown => {
                return None;
            }
        };
        // The controller may have responded, and rejected the request.
        if matches!(reason, WaitReason::Controller(_)) && blockers.is_empty() {
            return None;
        }
        if !self
            .add_new_fact(fact, format!("Broker {broker} delays the response, because it needs {condition}."))
        {
            return None;
        }
        self.reasons.extend(blockers);
        Some(())
    }

    fn explain_replication(&mut self, at: &TopicPartition, broker: NodeId) -> Option<()> {
        if self.serving_leader(at) == Some(broker) {
            return self.high_watermark(at);
        }
        self.explain_stale_leaders(at, &self.world.last_known_partition(at)?);
        Some(())
    }

    /// Explains a Fetch request that a broker delays although it has records for it.
    pub(super) fn explain_min_bytes(
        &mut self,
        client: &Client<'_>,
        id: ConnectionId,
        connection: &Connection,
    ) -> Option<()> {
        let WaitReason::Records { min_bytes } = self.current_wait(id, connection)?.reason else {
            return None;
        };
        let (broker, max_wait) = (connection.broker, connection.pending().next()?.max_wait);
        if min_bytes <= 1 || max_wait < MIN_LATENESS {
            return None;
        }
        for (at, fetch) in self.fetches_of(client).into_iter().filter(|(_, fetch)| fetch.connection == id) {
            let Some(facts) = self.leader_reasons(&at, broker) else { continue };
            let end =
                if connection.reads_committed { facts.last_stable_offset } else { facts.high_watermark };
            if fetch.next < end {
                let sentence = format!(
                    "Broker {broker} has offset {} of {at} for client {}, but delays its Fetch request for up to {} \
                     (fetch.max.wait.ms), because less than {min_bytes} bytes (fetch.min.bytes) are available.",
                    fetch.next,
                    client.id,
                    seconds(max_wait)
                );
                self.add_new_fact(
                    Fact::BelowMinBytes { client_id: client.id.to_string(), min_bytes },
                    sentence,
                );
            }
        }
        Some(())
    }

    pub(super) fn explain_quota(
        &mut self,
        client: &Client<'_>,
        broker: NodeId,
        quota: &'static str,
        setback: &Setback,
    ) {
        let sentence = format!(
            "Client {} exceeds its quota {quota}. Broker {broker} has throttled {} for {} in total, starting {}.",
            client.id,
            count(setback.requests, "request"),
            seconds(setback.delay),
            ago(self.world.now().since(setback.first))
        );
        self.add_new_fact(Fact::QuotaExceeded { client_id: client.id.to_string(), quota }, sentence);
    }

    pub(super) fn explain_share_locks(
        &mut self,
        client: &Client<'_>,
        broker: NodeId,
        group: &StrBytes,
        at: &TopicPartition,
    ) -> Option<()> {
        let locks = self.world.broker(broker)?.share_locks(group, at)?;
        if locks.next_offset >= self.leader_reasons(at, broker)?.high_watermark {
            return None;
        }
        let sentence = format!(
            "Client {} cannot acquire offset {} of {at}, because group {group} has reached \
             group.share.partition.max.record.locks ({}), which counts from its oldest unfinished record at offset {}.",
            client.id, locks.next_offset, locks.limit, locks.start_offset
        );
        self.add_new_fact(Fact::ShareLocksExhausted { partition: at.to_string() }, sentence).then_some(())?;
        for (member, records) in &locks.holders {
            let records = count(usize::try_from(*records).unwrap_or(0), "record");
            self.add(format!("Member {member} has acquired {records} without acknowledging any of them."));
        }
        let expiry = self.world.time_until(broker, locks.first_expiry?);
        self.add_fact(
            Fact::LockExpires { in_ms: as_ms(expiry) },
            format!("The first acquisition lock expires in {}, unless it is renewed.", seconds(expiry)),
        );
        Some(())
    }
}
