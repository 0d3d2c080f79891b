//! The methods of `Cluster` and `Broker` that inject faults.

/// Adds the methods to the calling crate's types. They need the private methods
/// `Cluster::fault_target` and `Broker::node`, and the imports that the signatures use.
#[macro_export]
macro_rules! fault_methods {
    () => {
        /// # Request, network and node faults
        ///
        /// Dropping a fault's handle does not heal the fault. Call `heal()` on it.
        impl Cluster {
            /// Returns the entry point for injecting, listing and healing faults.
            pub fn faults(&self) -> Faults<'_> {
                self.fault_target().faults()
            }

            /// Returns the network, to inject faults between nodes or between nodes and clients.
            pub fn network(&self) -> Network<'_> {
                self.fault_target().network()
            }

            /// Returns a node, for a controller's faults and for those that [`Cluster::broker`]
            /// does not offer. The first controller's id is 100 by default.
            pub fn node(&self, id: impl Into<BrokerId>) -> Node<'_> {
                self.fault_target().node(id.into().node())
            }

            /// Starts configuring a breakpoint, which holds a node at a named point.
            /// `docs/reference/faults.md` lists the names.
            pub fn breakpoint(&self, name: &str) -> BreakpointBuilder<'_> {
                self.fault_target().breakpoint(name)
            }
        }

        /// # Common failures
        ///
        /// Each of these methods returns an error if its failure cannot apply.
        #[expect(clippy::missing_errors_doc, reason = "errors are documented on the block")]
        impl Cluster {
            /// Handles the next Produce request for a topic, then closes the connection instead of
            /// responding. The producer retries, which writes a duplicate unless it is idempotent.
            #[track_caller]
            pub fn lose_ack(&self, topic: &str) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::lose_ack(topic.to_owned()))
            }

            /// Responds to the next Produce request for a topic with an error, and writes none of
            /// its records. Clients do not retry after [`ErrorCode::InvalidRecord`], so that error
            /// reaches the application.
            #[track_caller]
            pub fn reject_produce(&self, topic: &str, error: ErrorCode) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::reject_produce(topic.to_owned(), error))
            }

            /// Crashes a partition's leader after it has handled the next Produce request and
            /// before any follower has the records. Records that were acknowledged with `acks=1`
            /// are lost. Another replica takes over immediately, and the crashed broker stays down
            /// until it is restarted.
            ///
            /// Fails if the partition does not exist or no running replica can take
            /// over.
            #[track_caller]
            pub fn lose_unreplicated_records(
                &self,
                topic: &str,
                partition: i32,
            ) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::lose_unreplicated_records(TopicPartition::new(
                    topic.to_owned(),
                    partition,
                )))
            }

            /// Evicts the member of a group that next commits a higher offset, just before that
            /// commit. The commit is rejected and the group rebalances, so the records since the
            /// previous commit are delivered again.
            #[track_caller]
            pub fn rebalance_mid_batch(&self, group: &str) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::rebalance_mid_batch(group.to_owned()))
            }

            /// Evicts the members of a group and rewinds each of its committed offsets by this many
            /// records. A running consumer notices at its next heartbeat or commit.
            ///
            /// Fails if the group does not exist or has not consumed a record.
            #[track_caller]
            pub fn redeliver(&self, group: &str, records: u32) -> Result<(), Error> {
                self.fault_target().apply(Fault::redeliver(group.to_owned(), records))
            }

            /// Aborts a producer's open transaction and bumps its epoch, as its coordinator does
            /// after `transaction.timeout.ms`.
            ///
            /// Fails if the producer has no open transaction.
            #[track_caller]
            pub fn time_out_transaction(&self, transactional_id: &str) -> Result<(), Error> {
                self.fault_target().apply(Fault::time_out_transaction(transactional_id.to_owned()))
            }

            /// Times out the next transaction that a producer commits, just before the commit.
            #[track_caller]
            pub fn time_out_next_transaction(
                &self,
                transactional_id: &str,
            ) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::time_out_next_transaction(transactional_id.to_owned()))
            }

            /// Appends a record with a null value. Without a `key`, it has the key of the
            /// partition's latest record.
            ///
            /// Fails if the partition does not exist, has no running leader or rejects
            /// the record.
            #[track_caller]
            pub fn insert_tombstone(
                &self,
                topic: &str,
                partition: i32,
                key: Option<&str>,
            ) -> Result<(), Error> {
                let key = key.map(|key| key.to_owned().into());
                self.fault_target()
                    .apply(Fault::insert_tombstone(TopicPartition::new(topic.to_owned(), partition), key))
            }

            /// Appends a record whose value is not valid UTF-8, JSON or Protobuf, and is not in a
            /// schema registry's format. Without a `key`, it has the key of the partition's latest
            /// record.
            ///
            /// Fails if the partition does not exist, has no running leader or rejects
            /// the record.
            #[track_caller]
            pub fn insert_poison_pill(
                &self,
                topic: &str,
                partition: i32,
                key: Option<&str>,
            ) -> Result<(), Error> {
                let key = key.map(|key| key.to_owned().into());
                self.fault_target()
                    .apply(Fault::insert_poison_pill(TopicPartition::new(topic.to_owned(), partition), key))
            }

            /// Crashes a broker if it is running, and starts it on a new port. The old port rejects
            /// connections.
            ///
            /// Fails if the broker does not exist or there is no active controller.
            #[track_caller]
            pub fn restart_at_new_address(&self, broker: impl Into<BrokerId>) -> Result<(), Error> {
                self.fault_target().apply(Fault::restart_at_new_address(broker.into().node()))
            }

            /// Starts a new broker with an empty disk. As in Kafka, no existing partition moves to
            /// it.
            ///
            /// Fails if the id is in use, or the cluster has a data directory, TLS or
            /// more than one listener.
            #[track_caller]
            pub fn add_broker(&self, id: i32) -> Result<(), Error> {
                self.fault_target().apply(Fault::add_broker(NodeId(id), None))
            }

            /// Crashes a broker if it is running, and replaces its disk with an empty one. The
            /// broker stays down until it is started.
            ///
            /// Fails if the broker does not exist or the cluster has a data directory.
            #[track_caller]
            pub fn replace_disk(&self, broker: impl Into<BrokerId>) -> Result<(), Error> {
                self.fault_target().apply(Fault::replace_disk(broker.into().node()))
            }

            /// Gives a partition's next record this offset. An empty log starts at the offset, and
            /// any other log gets a gap, as after compaction.
            ///
            /// Fails if the partition has no leader, or is already beyond the offset.
            #[track_caller]
            pub fn skip_offsets(&self, topic: &str, partition: i32, offset: i64) -> Result<(), Error> {
                self.fault_target()
                    .apply(Fault::skip_offsets(TopicPartition::new(topic.to_owned(), partition), offset))
            }

            /// Crashes every broker. Healing the fault starts them again.
            ///
            /// Fails if no broker is running.
            #[track_caller]
            pub fn brokers_down(&self) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::BrokersDown)
            }

            /// Holds every request of a client until the fault is healed.
            #[track_caller]
            pub fn brokers_unresponsive(&self) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::brokers_unresponsive())
            }

            /// Rejects a topic's writes with `acks=all` with `NOT_ENOUGH_REPLICAS` until it is
            /// healed.
            #[track_caller]
            pub fn not_enough_replicas(&self, topic: &str) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::not_enough_replicas(topic.to_owned()))
            }

            /// Closes the clients' connections, and rejects SASL authentication until the fault is
            /// healed.
            #[track_caller]
            pub fn expire_credentials(&self) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::ExpireCredentials)
            }

            /// Leaves a partition without a leader until the fault is healed. Its brokers keep
            /// running.
            ///
            /// Fails if the partition does not exist, or no controller is active.
            #[track_caller]
            pub fn remove_leader(&self, topic: &str, partition: i32) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::remove_leader(TopicPartition::new(topic.to_owned(), partition)))
            }

            /// Withholds all metadata changes from a broker until the fault is healed. The broker
            /// stays unfenced, and serves and acts on the metadata that it has.
            ///
            /// Fails if there is no such broker.
            #[track_caller]
            pub fn stale_metadata(&self, broker: impl Into<BrokerId>) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::stale_metadata(broker.into().node()))
            }

            /// Makes a broker support an API only up to a version, until the fault is healed. It
            /// closes its clients' connections, advertises the limit, and disconnects a client that
            /// exceeds it.
            ///
            /// Fails if there is no such broker, or unless it supports both this version
            /// and a higher one.
            #[track_caller]
            pub fn limit_api_version(
                &self,
                broker: impl Into<BrokerId>,
                api: ApiKey,
                version: i16,
            ) -> Result<FaultHandle<'_>, Error> {
                self.faults().inject(Fault::limit_api_version(broker.into().node(), api, version))
            }
        }

        #[expect(clippy::missing_errors_doc, reason = "errors are documented on Node")]
        impl<'a> Broker<'a> {
            /// Pauses the broker's process, like `SIGSTOP`. When it is resumed, it acts on stale
            /// state, as a zombie.
            #[track_caller]
            pub fn pause(&self) -> Result<FaultHandle<'a>, Error> {
                self.node().pause()
            }

            /// Resumes the broker's paused process.
            pub fn resume(&self) -> Result<(), Error> {
                self.node().resume()
            }

            /// Adds a delay to each of the broker's processing steps.
            #[track_caller]
            pub fn slow(&self, by: Duration) -> Result<FaultHandle<'a>, Error> {
                self.node().slow(by)
            }

            /// Offsets the broker's wall clock by `millis` milliseconds, which can be negative.
            #[track_caller]
            pub fn skew(&self, millis: i64) -> Result<FaultHandle<'a>, Error> {
                self.node().wall_clock(millis)
            }

            /// Makes the controller fence the broker until the fault is healed.
            #[track_caller]
            pub fn fence(&self) -> Result<FaultHandle<'a>, Error> {
                self.node().fence()
            }

            /// Makes the controller expire the broker's session, once.
            pub fn expire_session(&self) -> Result<(), Error> {
                self.node().expire_session()
            }

            /// Makes the broker present an invalid TLS certificate to clients until the fault is
            /// healed.
            ///
            /// The broker must use a certificate generated by klamm. See
            /// [`Builder::secure`](crate::Builder::secure).
            #[track_caller]
            pub fn wrong_certificate(&self, wrong: WrongCertificate) -> Result<FaultHandle<'a>, Error> {
                self.node().wrong_certificate(wrong)
            }

            /// Injects a fault into the broker's disk.
            #[track_caller]
            pub fn disk(&self, fault: DiskFault) -> Result<FaultHandle<'a>, Error> {
                self.node().disk(fault)
            }
        }
    };
}
