//! Holds responses back until write-behind I/O has reached the files.
//!
//! With `--data-dir` the world does not wait for writes. A record that was acknowledged or fetched
//! must survive a kill of the process, so such responses wait for the pending writes.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use klamm_wire::ApiKey;
use parking_lot::Mutex;

use crate::outbox::{Answer, End, Outbox};

/// Maximum bytes of records waiting to be written. Beyond that, Produce requests are not accepted.
const MOST_UNWRITTEN: u64 = 64 << 20;

/// The pending writes, and the connections that wait for them.
#[derive(Debug, Default)]
pub(crate) struct Written {
    /// The bytes of records waiting to be written.
    unwritten: AtomicU64,
    waiting: Mutex<Waiting>,
}

#[derive(Debug, Default)]
struct Waiting {
    /// The number of submitted and of completed writes. Writes complete in order.
    begun: u64,
    done: u64,
    /// Connections with held responses, each with the number of the write that it waits for.
    answers: VecDeque<(u64, Arc<Outbox>)>,
    /// Connections whose Produce requests are blocked by backpressure.
    producers: Vec<Arc<Outbox>>,
}

/// Returns whether a response acknowledges or exposes data in the brokers' logs. The other APIs
/// concern cluster metadata, which is durable before it is visible, or nothing persistent.
const fn tells_of_logs(api_key: ApiKey) -> bool {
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

impl Written {
    /// Records that a write with `bytes` bytes of records was submitted.
    pub(crate) fn begin(&self, bytes: u64) {
        self.unwritten.fetch_add(bytes, Ordering::Relaxed);
        self.waiting.lock().begun += 1;
    }

    /// Records that the oldest write has completed, and releases what was waiting for it.
    pub(crate) fn finish(&self, bytes: u64) {
        let mut waiting = self.waiting.lock();
        waiting.done += 1;
        let done = waiting.done;
        let count = waiting.answers.partition_point(|(until, _)| *until <= done);
        let ready: Vec<_> = waiting.answers.drain(..count).collect();
        let left = self.unwritten.fetch_sub(bytes, Ordering::Relaxed) - bytes;
        let producers = match left <= MOST_UNWRITTEN {
            true => std::mem::take(&mut waiting.producers),
            false => Vec::new(),
        };
        drop(waiting);
        for (_, outbox) in ready {
            if outbox.release(done) {
                outbox.wake();
            }
        }
        producers.iter().for_each(|outbox| outbox.wake());
    }

    /// Queues a reply for a connection, or holds it until all writes submitted so far have
    /// completed.
    pub(crate) fn answer(&self, outbox: &Arc<Outbox>, answer: Answer) {
        let waits = match &answer {
            Answer::Response { api_key, .. } | Answer::Damaged { api_key, .. } => tells_of_logs(*api_key),
            Answer::Nothing => false,
        };
        let mut waiting = self.waiting.lock();
        if waits && waiting.done < waiting.begun {
            let until = waiting.begun;
            outbox.hold(answer, until);
            waiting.answers.push_back((until, outbox.clone()));
        } else {
            outbox.push(answer);
        }
    }

    /// Handles a failed write by closing every connection that has held responses, because any of
    /// them may refer to lost data. Returns the connections to wake.
    pub(crate) fn fail(&self) -> Vec<Arc<Outbox>> {
        let answers = std::mem::take(&mut self.waiting.lock().answers);
        let cut = answers.into_iter().map(|(_, outbox)| outbox);
        cut.inspect(|outbox| outbox.cut(End::Dropped("a write that its response depended on failed")))
            .collect()
    }

    /// Returns whether more records are accepted. If not, the connection is woken once they are.
    pub(crate) fn takes_records(&self, outbox: &Arc<Outbox>) -> bool {
        let has_room = || self.unwritten.load(Ordering::Relaxed) <= MOST_UNWRITTEN;
        if has_room() {
            return true;
        }
        let mut waiting = self.waiting.lock();
        if has_room() {
            return true;
        }
        waiting.producers.push(outbox.clone());
        false
    }
}

#[cfg(test)]
mod tests {
    use klamm_wire::messages::{ApiVersionsResponse, ResponseKind};

    use super::*;

    fn answer(correlation_id: i32, api_key: ApiKey) -> Answer {
        // The response body is irrelevant.
        let response = ResponseKind::ApiVersions(ApiVersionsResponse::default()).into();
        Answer::Response { correlation_id, api_key, api_version: 0, response }
    }

    fn taken(outbox: &Outbox) -> Vec<i32> {
        let mut answers = Vec::new();
        outbox.take(&mut answers);
        let ids = answers.iter().map(|answer| match answer {
            Answer::Response { correlation_id, .. } => *correlation_id,
            _ => -1,
        });
        ids.collect()
    }

    #[test]
    fn what_speaks_of_records_waits_for_them_and_keeps_its_place() {
        let written = Written::default();
        let (producer, other) = (Outbox::new(), Outbox::new());
        written.answer(&producer, answer(1, ApiKey::Produce));
        assert_eq!(taken(&producer), [1], "no write is pending");

        written.begin(10);
        written.answer(&producer, answer(2, ApiKey::Produce));
        written.begin(10);
        written.answer(&producer, answer(3, ApiKey::ApiVersions));
        written.answer(&producer, answer(4, ApiKey::Produce));
        written.answer(&other, answer(5, ApiKey::ApiVersions));
        producer.close(End::Closed("closed by the broker"));
        assert_eq!((taken(&producer), taken(&other)), (vec![], vec![5]));
        assert!(
            producer.take(&mut Vec::new()).is_none(),
            "the connection stays open until its responses are sent"
        );

        written.finish(10);
        assert_eq!(taken(&producer), [2, 3]);
        written.finish(10);
        assert_eq!(taken(&producer), [4]);
        assert!(producer.take(&mut Vec::new()).is_some());
    }

    #[test]
    fn nobody_is_told_what_could_not_be_written() {
        let (written, outbox) = (Written::default(), Outbox::new());
        written.begin(10);
        written.answer(&outbox, answer(1, ApiKey::Produce));
        assert_eq!(written.fail().len(), 1);
        written.finish(10);
        let mut answers = Vec::new();
        assert!(outbox.take(&mut answers).is_some() && answers.is_empty());
    }

    #[test]
    fn records_wait_outside_while_too_many_are_on_their_way() {
        let (written, outbox) = (Written::default(), Outbox::new());
        written.begin(MOST_UNWRITTEN);
        assert!(written.takes_records(&outbox));
        written.begin(1);
        assert!(!written.takes_records(&outbox));
        written.finish(MOST_UNWRITTEN);
        assert!(written.takes_records(&outbox));
        assert!(written.waiting.lock().producers.is_empty(), "the producer was woken");
    }
}
