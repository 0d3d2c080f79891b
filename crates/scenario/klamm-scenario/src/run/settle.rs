//! Waits until the replicas have caught up with their leaders.
//!
//! A follower learns the high watermark from its next fetch, so a partition that keeps receiving
//! records is never settled. Each wait therefore has a weaker condition for such a partition.

use std::time::Duration;

use klamm_common::{Timestamp, TopicPartition};
use klamm_metadata::MetadataImage;
use klamm_sorted::SortedMap;
use klamm_world::PartitionStatus;
use klamm_world::recipe;

use super::Runner;
use super::producer::Producer;
use crate::backend::Backend;

/// The time for which `settle` waits for the traffic to end, once all replicas are in sync. It is
/// twice the default of `replica.fetch.wait.max.ms`.
const TRAFFIC_GRACE: Duration = Duration::from_secs(1);

/// The leader's log end offset for each partition that has a leader.
type LogEnds = SortedMap<TopicPartition, i64>;

impl<T: Backend> Runner<T> {
    /// Runs the `settle` step. Returns `false` on timeout.
    pub(super) fn settle(&mut self, timeout: Duration) -> bool {
        let deadline = self.backend.now() + timeout;
        let has_endless_load = self.load_ends().any(|end| end > deadline);
        // Only a live cluster has clients that the steps do not know.
        if !has_endless_load && !self.is_live {
            return self.wait(timeout, Self::is_settled);
        }
        let is_steady = |runner: &Self| {
            runner.load_ends().all(|end| end > deadline)
                && runner.all_partitions(|partition| runner.in_sync_status(partition).is_some())
        };
        if !self.wait(timeout, |runner| runner.is_settled() || is_steady(runner)) {
            return false;
        }
        let earlier = self.log_ends();
        if self.wait(TRAFFIC_GRACE.min(self.time_until(deadline)), Self::is_settled) {
            return true;
        }
        self.wait(self.time_until(deadline), |runner| {
            runner.all_partitions(|partition| {
                runner.is_partition_settled(partition) || runner.keeps_up_with_traffic(partition, &earlier)
            })
        })
    }

    /// Waits until each partition has settled, unless it receives records or needs a stopped
    /// replica. Returns `false` on timeout.
    pub(super) fn settle_idle_partitions(&mut self, timeout: Duration) -> bool {
        let earlier = self.log_ends();
        self.wait(timeout, |runner| {
            runner.all_partitions(|partition| {
                runner.is_partition_settled(partition)
                    || runner.has_grown(partition, &earlier)
                    || runner.needs_stopped_replica(partition)
            })
        })
    }

    /// Returns `true` if every running replica is in sync and has caught up with its leader.
    fn is_settled(&self) -> bool {
        self.all_partitions(|partition| self.is_partition_settled(partition))
    }

    /// Returns `true` if every running broker is ready, and every partition meets a condition.
    fn all_partitions(&self, condition: impl Fn(&TopicPartition) -> bool) -> bool {
        self.partitions().iter().all(condition) && recipe::unready_brokers(&self.observed()).is_empty()
    }

    pub(super) fn is_partition_settled(&self, partition: &TopicPartition) -> bool {
        let Some(status) = self.in_sync_status(partition) else { return false };
        let Some(end) = status.log_end() else { return false };
        status.isr.iter().all(|replica| {
            status.logs.get(replica).is_some_and(|log| log.log_end == end && log.high_watermark == end)
        })
    }

    /// Returns `true` if a partition has received more records, and its replicas know that the
    /// earlier ones are committed.
    fn keeps_up_with_traffic(&self, partition: &TopicPartition, earlier: &LogEnds) -> bool {
        let (Some(status), Some(&end)) = (self.in_sync_status(partition), earlier.get(partition)) else {
            return false;
        };
        let has_caught_up = |replica| status.logs.get(replica).is_some_and(|log| log.high_watermark >= end);
        self.has_grown(partition, earlier) && status.isr.iter().all(has_caught_up)
    }

    /// Returns `true` if a partition has uncommitted records while one of its replicas is down.
    /// With too small an ISR, the high watermark cannot advance until that replica has started.
    fn needs_stopped_replica(&self, partition: &TopicPartition) -> bool {
        let Some(status) = self.in_sync_status(partition) else { return false };
        status.is_under_replicated() && status.high_watermark() < status.log_end()
    }

    fn has_grown(&self, partition: &TopicPartition, earlier: &LogEnds) -> bool {
        earlier.get(partition).is_some_and(|end| self.log_end(partition) > Some(*end))
    }

    /// Returns a partition's status if its ISR is full and it is not being reassigned.
    fn in_sync_status(&self, partition: &TopicPartition) -> Option<PartitionStatus> {
        let has_full_isr = |metadata: &MetadataImage| {
            let registration = metadata.topics.partition_by_name(&partition.topic, partition.partition);
            registration.is_some_and(|registration| recipe::has_full_isr(&self.observed(), registration))
        };
        if self.backend.metadata(has_full_isr) != Some(true) {
            return None;
        }
        let status = self.backend.partition(&partition.topic, partition.partition)?;
        (status.adding_replicas.is_empty() && status.removing_replicas.is_empty()).then_some(status)
    }

    fn log_end(&self, partition: &TopicPartition) -> Option<i64> {
        self.backend.partition(&partition.topic, partition.partition)?.log_end()
    }

    fn log_ends(&self) -> LogEnds {
        let mut ends = LogEnds::new();
        for partition in self.partitions() {
            if let Some(end) = self.log_end(&partition) {
                ends.insert(partition, end);
            }
        }
        ends
    }

    /// Returns the time at which each running load ends.
    fn load_ends(&self) -> impl Iterator<Item = Timestamp> {
        self.producers.active().values().filter_map(Producer::load_end)
    }

    fn time_until(&self, deadline: Timestamp) -> Duration {
        deadline.since(self.backend.now())
    }

    /// Describes the partitions that are not settled, the internal partitions whose ISR is not
    /// full if there is no other cause, and the brokers that are not ready.
    pub(super) fn describe_unsettled(&self) -> String {
        let mut unsettled = self.partitions();
        unsettled.retain(|partition| !self.is_partition_settled(partition));
        let unready = recipe::unready_brokers(&self.observed());
        if unsettled.is_empty() && unready.is_empty() {
            unsettled.extend(self.first_partition_out_of_sync());
        }
        let mut lines = Vec::new();
        for partition in unsettled {
            lines.push(match self.backend.partition(&partition.topic, partition.partition) {
                Some(status) => format!("{partition}: {status}"),
                None => format!("{partition} is unknown"),
            });
        }
        for broker in unready {
            let state = match (self.backend.is_paused(broker), self.backend.is_waiting(broker)) {
                (true, _) => "is paused",
                (false, true) => "is waiting to be admitted by the controller",
                (false, false) => "is running but fenced",
            };
            lines.push(format!("broker {broker} {state}"));
        }
        lines.join("\n")
    }

    /// Returns a partition whose ISR is not full. It can belong to an internal topic.
    fn first_partition_out_of_sync(&self) -> Option<TopicPartition> {
        for (topic, count) in self.backend.topics() {
            let mut partitions = (0..count).map(|index| TopicPartition::new(topic.clone(), index));
            if let Some(partition) = partitions.find(|partition| self.in_sync_status(partition).is_none()) {
                return Some(partition);
            }
        }
        None
    }
}
