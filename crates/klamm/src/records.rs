//! Reads the records of a partition.

use klamm_world::{FaultError, LogRecord};

use crate::cluster::Cluster;
use crate::error::Error;

impl Cluster {
    /// Returns the records in the log of a partition's leader, including those above the high
    /// watermark.
    ///
    /// # Errors
    ///
    /// Returns [`Error::NoPartition`] if the partition does not exist, or [`Error::Fault`] if it
    /// has no running leader.
    pub fn records(&self, topic: &str, partition: i32) -> Result<Vec<LogRecord>, Error> {
        let leader = self.partition(topic, partition)?.leader;
        let records = self.inspect(|world| world.records(leader?, topic, partition, i64::MIN, usize::MAX));
        records.ok_or_else(|| {
            let message = format!("{topic}-{partition} has no running leader; start one of its replicas");
            FaultError::Senseless(message).into()
        })
    }
}
