//! Holds responses back until write-behind I/O has reached the files.
//!
//! With `--data-dir` the world does not wait for writes. A record that was acknowledged or fetched
//! must survive a kill of the process, so such responses wait for the pending writes.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use klamm_wire::ApiKey;
use parking_lot::Mutex;

use crate::net::outbox::{CloseReason, Outbox, Reply};

/// Maximum bytes of records waiting to be written. Beyond that, Produce requests are not accepted.
const MAX_UNWRITTEN_BYTES: u64 = 64 << 20;

/// The pending writes, and the connections that wait for them.
#[derive(Debug, Default)]
pub(crate) struct WriteBarrier {
    /// The bytes of records waiting to be written.
    unwritten: AtomicU64,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The number of submitted and of completed writes. Writes complete in order.
    submitted: u64,
    done: u64,
    /// Connections with held responses, each with the number of the write that it waits for.
    held: VecDeque<(u64, Arc<Outbox>)>,
    /// Connections whose Produce requests are blocked by backpressure.
    producers: Vec<Arc<Outbox>>,
}

/// Returns whether a response acknowledges or exposes data in the brokers' logs. The other APIs
/// concern cluster metadata, which is durable before it is visible, or nothing persistent.
const fn must_wait_for_writes(api_key: ApiKey) -> bool {
    !matches!(
        api_key,
        ApiKey::ApiVersions
            | ApiKey::Metadata
            | ApiKey::DescribeTopicPartitions
            | ApiKey::DescribeCluster
            | ApiKey::FindCoordinator
            | ApiKey::Heartbeat
            | ApiKey::SaslHandshake
            | ApiKey::SaslAuthenticate
            | ApiKey::GetTelemetrySubscriptions
            | ApiKey::PushTelemetry
            | ApiKey::CreateTopics
            | ApiKey::DeleteTopics
            | ApiKey::CreatePartitions
            | ApiKey::DescribeConfigs
            | ApiKey::AlterConfigs
            | ApiKey::IncrementalAlterConfigs
            | ApiKey::ElectLeaders
            | ApiKey::AlterPartitionReassignments
            | ApiKey::ListPartitionReassignments
            | ApiKey::DescribeClientQuotas
            | ApiKey::AlterClientQuotas
            | ApiKey::DescribeQuorum
            | ApiKey::UpdateFeatures
    )
}

impl WriteBarrier {
    /// Records that a write with `bytes` bytes of records was submitted.
    pub(crate) fn on_submitted(&self, bytes: u64) {
        self.unwritten.fetch_add(bytes, Ordering::Relaxed);
        self.state.lock().submitted += 1;
    }

    /// Records that the oldest write has completed, and releases what was waiting for it.
    pub(crate) fn on_completed(&self, bytes: u64) {
        let mut state = self.state.lock();
        state.done += 1;
        let done = state.done;
        let count = state.held.partition_point(|(until, _)| *until <= done);
        let ready: Vec<_> = state.held.drain(..count).collect();
        let remaining = self.unwritten.fetch_sub(bytes, Ordering::Relaxed) - bytes;
        let producers = match remaining <= MAX_UNWRITTEN_BYTES {
            true => std::mem::take(&mut state.producers),
            false => Vec::new(),
        };
        drop(state);
        for (_, outbox) in ready {
            if outbox.release(done) {
                outbox.wake();
            }
        }
        producers.iter().for_each(|outbox| outbox.wake());
    }

    /// Queues a reply for a connection, or holds it until all writes submitted so far have
    /// completed.
    pub(crate) fn send(&self, outbox: &Arc<Outbox>, reply: Reply) {
        let waits = match &reply {
            Reply::Response { api_key, .. } | Reply::Damaged { api_key, .. } => {
                must_wait_for_writes(*api_key)
            }
            Reply::NoResponse => false,
        };
        let mut state = self.state.lock();
        if waits && state.done < state.submitted {
            let until = state.submitted;
            outbox.hold(reply, until);
            state.held.push_back((until, outbox.clone()));
        } else {
            outbox.push(reply);
        }
    }

    /// Handles a failed write by closing every connection that has held responses, because any of
    /// them may refer to lost data. Returns the connections to wake.
    pub(crate) fn fail(&self) -> Vec<Arc<Outbox>> {
        let replies = std::mem::take(&mut self.state.lock().held);
        let outboxes = replies.into_iter().map(|(_, outbox)| outbox);
        outboxes
            .inspect(|outbox| {
                outbox.abort(CloseReason::Dropped("a write that its response depended on failed"))
            })
            .collect()
    }

    /// Returns whether more records are accepted. If not, the connection is woken once they are.
    pub(crate) fn accepts_records(&self, outbox: &Arc<Outbox>) -> bool {
        let has_room = || self.unwritten.load(Ordering::Relaxed) <= MAX_UNWRITTEN_BYTES;
        if has_room() {
            return true;
        }
        let mut state = self.state.lock();
        if has_room() {
            return true;
        }
        state.producers.push(outbox.clone());
        false
    }
}

#[cfg(test)]
mod tests {
    use klamm_wire::messages::{ApiVersionsResponse, ResponseKind};

    use super::*;

    fn reply(correlation_id: i32, api_key: ApiKey) -> Reply {
        // The response body is irrelevant.
        let response = ResponseKind::ApiVersions(ApiVersionsResponse::default()).into();
        Reply::Response { correlation_id, api_key, api_version: 0, response }
    }

    fn taken(outbox: &Outbox) -> Vec<i32> {
        let mut replies = Vec::new();
        outbox.take(&mut replies);
        let ids = replies.iter().map(|reply| match reply {
            Reply::Response { correlation_id, .. } => *correlation_id,
            _ => -1,
        });
        ids.collect()
    }

    #[test]
    fn produce_responses_wait_for_writes_and_keep_their_order() {
        let barrier = WriteBarrier::default();
        let (producer, other) = (Outbox::new(), Outbox::new());
        barrier.send(&producer, reply(1, ApiKey::Produce));
        assert_eq!(taken(&producer), [1], "no write is pending");

        barrier.on_submitted(10);
        barrier.send(&producer, reply(2, ApiKey::Produce));
        barrier.on_submitted(10);
        barrier.send(&producer, reply(3, ApiKey::ApiVersions));
        barrier.send(&producer, reply(4, ApiKey::Produce));
        barrier.send(&other, reply(5, ApiKey::ApiVersions));
        producer.close(CloseReason::Closed("closed by the broker"));
        assert_eq!((taken(&producer), taken(&other)), (vec![], vec![5]));
        assert!(
            producer.take(&mut Vec::new()).is_none(),
            "the connection stays open until its responses are sent"
        );

        barrier.on_completed(10);
        assert_eq!(taken(&producer), [2, 3]);
        barrier.on_completed(10);
        assert_eq!(taken(&producer), [4]);
        assert!(producer.take(&mut Vec::new()).is_some());
    }

    #[test]
    fn failed_write_discards_held_responses() {
        let (barrier, outbox) = (WriteBarrier::default(), Outbox::new());
        barrier.on_submitted(10);
        barrier.send(&outbox, reply(1, ApiKey::Produce));
        assert_eq!(barrier.fail().len(), 1);
        barrier.on_completed(10);
        let mut replies = Vec::new();
        assert!(outbox.take(&mut replies).is_some() && replies.is_empty());
    }

    #[test]
    fn produce_is_blocked_while_too_many_bytes_are_unwritten() {
        let (barrier, outbox) = (WriteBarrier::default(), Outbox::new());
        barrier.on_submitted(MAX_UNWRITTEN_BYTES);
        assert!(barrier.accepts_records(&outbox));
        barrier.on_submitted(1);
        assert!(!barrier.accepts_records(&outbox));
        barrier.on_completed(MAX_UNWRITTEN_BYTES);
        assert!(barrier.accepts_records(&outbox));
        assert!(barrier.state.lock().producers.is_empty(), "the producer was woken");
    }
}
