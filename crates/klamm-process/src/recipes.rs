//! Common failures, each injected with one call.

use crate::cluster::Cluster;
use crate::error::Error;
use crate::ids::BrokerId;
use crate::line::{Line, named, quoted};
use crate::{ErrorCode, FaultHandle};

impl Cluster {
    /// Handles the next Produce request for a topic, then closes the connection instead of
    /// responding. The producer retries, which writes a duplicate unless it is idempotent.
    ///
    /// # Errors
    ///
    /// Returns an error if the control API cannot be reached.
    #[track_caller]
    pub fn lose_ack(&self, topic: &str) -> Result<FaultHandle<'_>, Error> {
        self.faults().inject(Line::new("lose-ack").arg(&quoted(topic)).text())
    }

    /// Responds to the next Produce request for a topic with an error, and writes none of its
    /// records. Clients do not retry after [`ErrorCode::InvalidRecord`], so that error reaches the
    /// application.
    ///
    /// # Errors
    ///
    /// Returns an error if the control API cannot be reached.
    #[track_caller]
    pub fn reject_produce(&self, topic: &str, error: ErrorCode) -> Result<FaultHandle<'_>, Error> {
        self.faults()
            .inject(Line::new("reject-produce").arg(&quoted(topic)).prop("error", &error.name()).text())
    }

    /// Crashes a partition's leader after it has handled the next Produce request and before any
    /// follower has the records. Records that were acknowledged with `acks=1` are lost. Another
    /// replica takes over immediately, and the crashed broker stays down until it is restarted.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the partition does not exist or no running replica can take
    /// over.
    #[track_caller]
    pub fn lose_unreplicated_records(&self, topic: &str, partition: i32) -> Result<FaultHandle<'_>, Error> {
        self.faults().inject(Line::new("lose-unreplicated-records").arg(&named(topic, partition)).text())
    }

    /// Evicts the member of a group that next commits a higher offset, just before that commit. The
    /// commit is rejected and the group rebalances, so the records since the previous commit are
    /// delivered again.
    ///
    /// # Errors
    ///
    /// Returns an error if the control API cannot be reached.
    #[track_caller]
    pub fn rebalance_mid_batch(&self, group: &str) -> Result<FaultHandle<'_>, Error> {
        self.faults().inject(Line::new("rebalance-mid-batch").arg(&quoted(group)).text())
    }

    /// Evicts the members of a group and rewinds each of its committed offsets by this many
    /// records. A running consumer notices at its next heartbeat or commit.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the group does not exist or has not consumed a record.
    pub fn redeliver(&self, group: &str, records: u32) -> Result<(), Error> {
        self.faults()
            .inject(Line::new("redeliver").arg(&quoted(group)).prop("records", &records).text())
            .map(drop)
    }

    /// Aborts a producer's open transaction and bumps its epoch, as its coordinator does after
    /// `transaction.timeout.ms`.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the producer has no open transaction.
    pub fn time_out_transaction(&self, transactional_id: &str) -> Result<(), Error> {
        self.faults()
            .inject(Line::new("time-out-transaction").arg(&quoted(transactional_id)).text())
            .map(drop)
    }

    /// Times out the next transaction that a producer commits, just before the commit.
    ///
    /// # Errors
    ///
    /// Returns an error if the control API cannot be reached.
    #[track_caller]
    pub fn time_out_next_transaction(&self, transactional_id: &str) -> Result<FaultHandle<'_>, Error> {
        self.faults().inject(Line::new("time-out-next-transaction").arg(&quoted(transactional_id)).text())
    }

    /// Moves a group's coordinator to another broker.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the group does not exist, or no other broker has an in-sync
    /// replica of its state.
    pub fn move_group_coordinator(&self, group: &str) -> Result<(), Error> {
        self.faults().inject(Line::new("move-group-coordinator").arg(&quoted(group)).text()).map(drop)
    }

    /// Moves a transactional id's coordinator to another broker.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if no producer has initialized the id, or no other broker has an
    /// in-sync replica of its state.
    pub fn move_transaction_coordinator(&self, transactional_id: &str) -> Result<(), Error> {
        self.faults()
            .inject(Line::new("move-transaction-coordinator").arg(&quoted(transactional_id)).text())
            .map(drop)
    }

    /// Appends a record with a null value. Without a `key`, it has the key of the partition's
    /// latest record.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the partition does not exist, has no running leader or rejects
    /// the record.
    pub fn insert_tombstone(&self, topic: &str, partition: i32, key: Option<&str>) -> Result<(), Error> {
        self.faults()
            .inject(insert_step(Line::new("insert-tombstone"), topic, partition, key).text())
            .map(drop)
    }

    /// Appends a record whose value is not valid UTF-8, JSON or Protobuf, and is not in a schema
    /// registry's format. Without a `key`, it has the key of the partition's latest record.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the partition does not exist, has no running leader or rejects
    /// the record.
    pub fn insert_poison_pill(&self, topic: &str, partition: i32, key: Option<&str>) -> Result<(), Error> {
        self.faults()
            .inject(insert_step(Line::new("insert-poison-pill"), topic, partition, key).text())
            .map(drop)
    }

    /// Crashes a broker if it is running, and starts it on a new port. The old port rejects
    /// connections.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the broker does not exist or there is no active controller.
    pub fn restart_at_new_address(&self, broker: impl Into<BrokerId>) -> Result<(), Error> {
        self.faults().inject(Line::new("restart-at-new-address").arg(&broker.into().0).text()).map(drop)
    }

    /// Starts a new broker with an empty disk. As in Kafka, no existing partition moves to it.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the id is in use, or the cluster has a data directory, TLS or
    /// more than one listener.
    pub fn add_broker(&self, id: i32) -> Result<(), Error> {
        self.faults().inject(Line::new("add-broker").arg(&id).text()).map(drop)
    }

    /// Crashes every broker. Healing the fault starts them again.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the fault cannot apply.
    #[track_caller]
    pub fn brokers_down(&self) -> Result<FaultHandle<'_>, Error> {
        self.faults().inject(Line::new("brokers-down").text())
    }

    /// Holds every request of a client until the fault is healed.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the fault cannot apply.
    #[track_caller]
    pub fn brokers_unresponsive(&self) -> Result<FaultHandle<'_>, Error> {
        self.faults().inject(Line::new("brokers-unresponsive").text())
    }

    /// Rejects a topic's writes with `acks=all` with `NOT_ENOUGH_REPLICAS` until it is healed.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the fault cannot apply.
    #[track_caller]
    pub fn not_enough_replicas(&self, topic: &str) -> Result<FaultHandle<'_>, Error> {
        self.faults().inject(Line::new("not-enough-replicas").arg(&quoted(topic)).text())
    }

    /// Closes the clients' connections, and rejects SASL authentication until the fault is healed.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the fault cannot apply.
    #[track_caller]
    pub fn expire_credentials(&self) -> Result<FaultHandle<'_>, Error> {
        self.faults().inject(Line::new("expire-credentials").text())
    }

    /// Restarts each broker gracefully, and waits until all replicas are in sync after each.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the fault cannot apply.
    pub fn rolling_restart(&self) -> Result<(), Error> {
        self.faults().inject(Line::new("rolling-restart").text()).map(drop)
    }

    /// Deletes a topic, and creates it again with the same replicas and configuration.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Refused`] if the fault cannot apply.
    pub fn recreate_topic(&self, topic: &str) -> Result<(), Error> {
        self.faults().inject(Line::new("recreate-topic").arg(&quoted(topic)).text()).map(drop)
    }
}

/// Adds the arguments of a step that inserts a record.
fn insert_step(line: Line, topic: &str, partition: i32, key: Option<&str>) -> Line {
    let line = line.arg(&named(topic, partition));
    match key {
        Some(key) => line.prop("key", &quoted(key)),
        None => line,
    }
}
