//! Methods that inspect a cluster.

use crate::api::path_segment;
use crate::cluster::Cluster;
use crate::error::Error;
use crate::json::Json as _;
use crate::or_panic;
use crate::status::{PartitionStatus, StoredRecord, World};

/// The number of records to fetch per request.
const PAGE_SIZE: usize = 1_000;

impl Cluster {
    /// Returns a partition's state: the leader, epochs and ISR according to the controller, and the
    /// log of each replica.
    ///
    /// # Errors
    ///
    /// Returns [`Error::NoPartition`] if the partition does not exist.
    pub fn partition(&self, topic: &str, partition: i32) -> Result<PartitionStatus, Error> {
        let found = self.handle().api.get(&partition_path(topic, partition));
        Ok(PartitionStatus::read(&found.map_err(|error| no_partition(error, topic, partition))?))
    }

    /// Returns the records in the log of a partition's leader, including those above the high
    /// watermark.
    ///
    /// # Errors
    ///
    /// Returns [`Error::NoPartition`] if the partition does not exist, or [`Error::Refused`] if it
    /// has no leader.
    pub fn records(&self, topic: &str, partition: i32) -> Result<Vec<StoredRecord>, Error> {
        let (path, mut all) = (partition_path(topic, partition), Vec::<StoredRecord>::new());
        loop {
            let from = all.last().map_or(0, |last| last.offset + 1);
            let page = self.handle().api.get(&format!("{path}/records?from={from}&limit={PAGE_SIZE}"));
            let page = page.map_err(|error| no_partition(error, topic, partition))?;
            let page = page.elements();
            all.extend(page.iter().map(StoredRecord::read));
            if page.len() < PAGE_SIZE {
                return Ok(all);
            }
        }
    }

    /// Returns the value of a metric by its Kafka name, such as `UnderReplicatedPartitions`,
    /// optionally with tags, such as `MessagesInPerSec,topic=orders`.
    ///
    /// The value is the sum over all nodes, or the average for ratios and times.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the name or a tag is unknown. The message suggests a similar
    /// name or lists the valid tags.
    pub fn metric(&self, name: &str) -> Result<f64, Error> {
        let metric = self.handle().api.get(&format!("/v1/metrics/{}", path_segment(name)))?;
        Ok(metric.at("value").get().copied().unwrap_or_default())
    }

    /// Calls `f` with a snapshot of the cluster.
    #[track_caller]
    pub fn inspect<T>(&self, f: impl FnOnce(&World) -> T) -> T {
        f(&self.snapshot())
    }

    /// The old name of [`Self::inspect`].
    #[doc(hidden)]
    #[track_caller]
    pub fn look<T>(&self, f: impl FnOnce(&World) -> T) -> T {
        self.inspect(f)
    }

    /// Returns a snapshot of the cluster.
    #[track_caller]
    pub fn snapshot(&self) -> World {
        or_panic(self.handle().api.world())
    }
}

pub(crate) fn partition_path(topic: &str, partition: i32) -> String {
    format!("/v1/topics/{}/partitions/{partition}", path_segment(topic))
}

pub(crate) fn no_partition(error: Error, topic: &str, partition: i32) -> Error {
    match error {
        Error::Refused { name, message } if name == "UNKNOWN_TOPIC_OR_PARTITION" => {
            Error::NoPartition { topic: topic.to_owned(), partition, hint: message }
        }
        other => other,
    }
}
