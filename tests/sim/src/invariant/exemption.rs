//! The cases in which the checker accepts a state that violates an invariant, because Kafka behaves
//! that way. `docs/internals/exemptions.md` is generated from this table.

#[cfg(test)]
mod page;

use std::fmt;

use klamm_common::config::{Key, repair};

/// The part of the cluster for which an exemption relaxes its invariants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variant names are self-explanatory")]
pub enum Scope {
    Request,
    Batch,
    Replica,
    Partition,
    Transaction,
    TransactionalId,
    Member,
    Group,
    Cluster,
}

/// How a strict checker treats an exemption. A loss is a violation in every case.
#[derive(Debug, Clone, Copy)]
pub enum InStrict {
    /// It applies and is counted.
    Counted,
    /// It is a violation, because the given key repairs the defect.
    Repaired(Key<bool>),
    /// It is a violation, because it needs settings or faults that a strict run does not have.
    Excluded,
}

/// The description of an exemption.
#[derive(Debug, Clone, Copy)]
pub struct ExemptionInfo {
    /// The name of the variant.
    pub name: &'static str,
    /// What happened, as a noun phrase.
    pub cause: &'static str,
    /// Kafka's behavior and its consequences.
    pub description: &'static str,
    pub scope: Scope,
    /// The ids of the relaxed invariants. A strict checker reports the first.
    pub relaxes: &'static [&'static str],
    pub in_strict: InStrict,
    /// The file in `scenarios/` that shows the behavior, without its extension.
    pub scenario: Option<&'static str>,
}

macro_rules! exemptions {
    ($($(#[doc = $doc:literal])+ $name:ident: $cause:literal,
        $scope:ident, [$($relaxes:literal),+], $strict:ident $(($repair:path))? $(, scenario $scenario:literal)?;)*) => {
        /// A behavior of Kafka for which the checker relaxes some invariants.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum Exemption {
            $($(#[doc = $doc])+ $name,)*
        }

        impl Exemption {
            /// All exemptions.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// Returns the description of this exemption.
            pub const fn info(self) -> ExemptionInfo {
                match self {
                    $(Self::$name => ExemptionInfo {
                        name: stringify!($name),
                        cause: $cause,
                        description: concat!($($doc),+),
                        scope: Scope::$scope,
                        relaxes: &[$($relaxes),+],
                        in_strict: InStrict::$strict$(($repair))?,
                        scenario: [$(Some($scenario),)? None][0],
                    },)*
                }
            }
        }
    };
}

exemptions! {
    // Losses that Kafka allows
    /// A leader is elected from outside the ISR and the ELR, and may lack committed records. The
    /// window closes when every replica is in sync again.
    UncleanElection: "an unclean leader election",
        Partition, ["S2", "S1", "S3", "S4", "S5", "S6", "S7", "S16", "S17", "P1", "P2", "P3"], Excluded,
        scenario "election/ELE-02-unclean-election";
    /// If the ISR and the ELR are empty, the controller elects the last known leader
    /// (`PartitionChangeBuilder.canElectLastKnownLeader`), even if it lost power and the other
    /// replicas were only killed.
    LastKnownLeaderLostData: "the election of a last known leader that lost power",
        Partition, ["S2", "S1", "S3", "S4", "S5", "S6", "S7", "S16", "S17", "P1", "P2", "P3"], Excluded,
        scenario "election/ELE-07-last-known-leader-lost-power";
    /// `min.insync.replicas` brokers lose power before any of them catches up again. After the
    /// setting is raised, the old value applies until enough replicas have the committed records.
    /// Without ELR, a power loss of the last ISR member is enough.
    PowerLosses: "power losses of min.insync.replicas brokers",
        Partition, ["S2", "S1", "S3", "S4", "S5", "S6", "S7", "S16", "S17", "P1", "P2", "P3"], Excluded,
        scenario "storage/STO-02-power-loss-on-all-replicas";
    /// `min.insync.replicas` followers lose power after they have sent a fetch, and one becomes the
    /// leader. The former leader then handles those fetches, and commits the lost records. It
    /// rejects an old broker epoch only if it knows a newer one
    /// (`Replica.updateFetchStateOrThrow`).
    FetchBeforePowerLoss: "a stale leader that handled a fetch from before a power loss",
        Partition, ["S7", "S1", "S2", "S3", "S4", "S5", "S6", "S16", "S17", "P1", "P2", "P3"], Excluded,
        scenario "storage/STO-12-fetch-from-before-a-power-loss";
    /// The lost records may include markers, decisions or offset commits. The transactions of that
    /// partition are no longer checked there, and their records are no longer counted. Their
    /// outcomes in other partitions still are, unless the loss is in `__transaction_state`. A
    /// coordinator that lost records reverts to an earlier producer epoch, and partitions reject
    /// its markers until the transaction is aborted manually
    /// (`TransactionMarkerRequestCompletionHandler`).
    TransactionsAfterLoss: "an earlier loss of transactional records",
        Transaction, ["T4", "T1", "T2", "T3", "T5", "T6", "T7", "T8", "T9", "T10", "T12", "S22", "L5", "L6", "L7"], Excluded,
        scenario "txn/TXN-25-coordinator-loses-its-states";
    /// No running replica is eligible, so producers retry and decided transactions wait for their
    /// markers, possibly forever (`TransactionMarkerChannelManager.addTxnMarkersToBrokerQueue`).
    NoLeaderCandidate: "a partition without a leader candidate",
        Partition, ["L1", "L5", "L6"], Excluded,
        scenario "election/ELE-03-no-eligible-leader";

    // ISR, ELR and the metadata quorum
    /// A leader receives metadata for a partition epoch that it already learned from an
    /// AlterPartition response, and discards its next proposal: `Partition.makeLeader` skips only
    /// older epochs. Until the next partition epoch, it does not wait for the proposed replica.
    /// Electing that replica loses the records that were committed without it.
    DiscardedIsrProposal: "a leader that discarded an ISR proposal which the controller accepted",
        Replica, ["S4", "S3", "S7", "S2"], Repaired(repair::ISR_PROPOSAL),
        scenario "isr/ISR-05-discarded-isr-proposal";
    /// The controller maintains the ELR with the new value
    /// (`PartitionChangeBuilder.maybePopulateTargetElr`), while the leader still commits records
    /// without the ELR members.
    LateMinIsrChange: "a leader that still used a lower min.insync.replicas than the controller",
        Partition, ["S4", "S3", "S2"], Excluded,
        scenario "isr/ISR-06-late-min-isr-change";
    /// A reassignment replaces an ongoing one and removes a replica that the first was adding. That
    /// replica stays in the adding set (`PartitionReassignmentReplicas`), so the reassignment has
    /// to be cancelled.
    StuckReassignment: "a reassignment that adds and removes the same replica",
        Partition, ["L9"], Counted;
    /// The record that completes a reassignment can leave a removed replica in the ELR, although it
    /// is never elected, or add a replica to the ISR and elect it (`PartitionChangeBuilder`).
    ReassignmentCompletion: "the completion of a reassignment",
        Partition, ["S15", "S17"], Counted;
    /// A controller that has not learned of its successor completes operations that write nothing,
    /// such as heartbeats (`QuorumController.ControllerWriteEvent`).
    StaleController: "a response from a deposed controller",
        Request, ["S18"], Counted;
    /// A heartbeat from before a controlled shutdown arrives after the broker was fenced, and
    /// unfences it (`BrokerHeartbeatManager.calculateNextBrokerState`). The controller then elects
    /// it for partitions without a leader (`ReplicationControlManager.handleBrokerUnfenced`).
    UnfencedDuringShutdown: "a broker that was unfenced after its controlled shutdown",
        Replica, ["S15"], Counted;
    /// The removal takes effect when it is appended
    /// (`RemoveVoterHandler.handleRemoveVoterRequest`). If the leader restarts before the other
    /// voter has the record, it never starts an election (`KafkaRaftClient.pollUnattached`), and
    /// does not vote for the shorter log. Only the liveness that needs no controller is still
    /// checked.
    QuorumDeadlock: "a leader that removed itself from a quorum of two",
        Cluster, ["L12", "L1", "L2", "L4", "L5", "L6", "L7", "L8", "L9"], Excluded,
        scenario "controller/CTL-08-leader-leaves-a-quorum-of-two";

    // Logs
    /// A broker that restarts before its session expires is the leader in its stale metadata, which
    /// `BrokerServer.startup` publishes before the registration. Its coordinators can then append
    /// records. The next leader's log has the same epoch at that offset, so the broker keeps its
    /// own batch. Electing it loses the committed one.
    UnregisteredLeaderWrite: "a broker that wrote before it was registered",
        Batch, ["S1", "S3", "S7", "S12", "S2"], Repaired(repair::UNREGISTERED_LEADER);
    /// After a power loss, such a broker caches its old leader epoch at its new log end offset
    /// (`Partition.makeLeader`). The next fetched batch removes that entry and the one of its own
    /// epoch (`LeaderEpochFileCache.maybeTruncateNonMonotonicEntries`), whose start offset is then
    /// too high.
    /// A truncation can remove that entry altogether.
    UnregisteredLeaderEpoch: "a leader epoch that a broker cached before it was registered",
        Replica, ["S12"], Repaired(repair::UNREGISTERED_LEADER),
        scenario "storage/STO-11-stale-leader-after-a-power-loss";
    /// Records were deleted up to an offset inside a batch, or a leader recorded its epoch there.
    /// The whole batch is removed, but the log ends at that offset (`LocalLog.truncateTo`), so the
    /// follower cannot append the batch again unless its log is empty
    /// (`Partition.appendRecordsToFollowerOrFutureReplica`). A crash can expose the gap, and
    /// followers then copy it.
    TruncationIntoBatch: "a follower that truncated into a batch",
        Replica, ["L2", "L3", "L9", "S12"], Excluded,
        scenario "log/LOG-15-gap-after-a-crash";
    /// The log start offset is checkpointed once a minute (`LogManager.checkpointLogStartOffsets`),
    /// but the leader epoch cache immediately. A follower truncates only to the start of its cache
    /// (`LeaderEpochFileCache.endOffsetFor`), so deleted records of a divergent history can remain.
    /// Offsets below a replica's highest log start offset are not compared. If such a follower is
    /// elected, it can lack a consumed or acknowledged record there (LOG-18). If it has an older
    /// epoch after a newer one, its own followers may never catch up.
    RestoredRecords: "deleted records that a crash restored",
        Replica, ["S12", "S1", "S2", "S3", "S6", "L2", "L3", "L9"], Excluded,
        scenario "log/LOG-17-follower-truncates-forever";
    /// A leader that deleted an epoch returns its log start offset as that epoch's end
    /// (`LeaderEpochFileCache.endOffsetFor`). The follower keeps its divergent records, and can
    /// join the ISR (`Partition.isFollowerInSync`) and be elected before it deletes them.
    DivergenceBelowLogStart: "a broker that kept uncommitted records below its leader's log start offset",
        Batch, ["S1", "S3", "S7", "S2"], Excluded,
        scenario "log/LOG-14-divergence-below-the-log-start";
    /// A leader that replicated a compacted log knows each epoch only from its first surviving
    /// batch (`UnifiedLog.appendAsFollower`), and assumes that the previous epoch lasted until
    /// there. A follower with a divergent record in that gap does not truncate. Electing it exposes
    /// the record, which counts as a loss.
    DivergenceInCompactedGap: "a broker that kept uncommitted records in a gap of its leader's compacted log",
        Batch, ["S1", "S3", "S7", "S2"], Repaired(repair::COMPACTED_EPOCH),
        scenario "log/LOG-16-divergence-in-a-compacted-gap";

    // Compaction and retention
    /// A replica compacts up to the last stable offset that it knows, even as a stale leader or
    /// without a leader (`LogCleanerManager.cleanableOffsets`), and a stale leader also deletes
    /// records. The checker accepts the sequence gap and a newer record of the key, and does not
    /// count the transaction's records.
    RemovedByStaleLeader: "records that were removed before a current leader exposed them",
        Batch, ["S22", "P2", "T4", "T10"], Counted;
    /// The newer record was below the replica's high watermark, but an unclean election loses it.
    /// After a loss, or a truncation below a high watermark, only records of the current leader
    /// epoch or later are required.
    CompactedForLostRecord: "a record that was compacted in favor of a lost one",
        Partition, ["S22"], Excluded,
        scenario "log/LOG-13-compaction-and-unclean-election";
    /// A segment's age depends on the records that survived compaction
    /// (`LogSegment.largestTimestamp`), which the checker does not know.
    CompactedSegmentAge: "the age of a compacted segment",
        Replica, ["S21"], Excluded;
    /// Recovery rebuilds a segment's transaction index from the surviving records
    /// (`LogSegment.recover`), so the transaction starts at the first of them.
    CompactedAbortedTransaction: "an aborted transaction whose first records were compacted",
        Transaction, ["T12"], Counted;

    // Producers and transactions
    /// A Produce request's timeout starts only after the leader has verified the transaction with
    /// its coordinator (`ReplicaManager.handleProduceAppend`). The checker allows two more request
    /// timeouts.
    SlowVerification: "the verification of a transaction",
        Request, ["S20"], Counted,
        scenario "txn/TXN-19-verification-delays-the-produce-timeout";
    /// Such a log accepts any sequence number and epoch (`ProducerAppendInfo.checkSequence`), so a
    /// producer's second batch can overtake its first, and a retry can be duplicated. A log loses
    /// the state if it is reloaded after the producer's records were deleted
    /// (`ProducerStateManager.truncateAndReload`), or compacted and then truncated.
    NoProducerState: "a log without state for a producer",
        Batch, ["P2", "P1", "P3", "T8", "T9", "T10"], Counted,
        scenario "idempotence/IDM-10-retry-without-producer-state";
    /// A producer snapshot has only ongoing transactions (`ProducerStateManager.loadFromSnapshot`).
    /// After a restart or a truncation, a transaction counts as stable although its marker is above
    /// the high watermark. So does one that was stable before the high watermark was lowered.
    CompletedBeforeSnapshot: "a transaction that was complete when a snapshot was taken",
        Transaction, ["T3", "T2"], Counted;
    /// The transaction stays open on a running leader
    /// (`UnifiedLog.maybeIncrementFirstUnstableOffset`), but a restarted one knows only its
    /// remaining records (`ProducerStateManager.truncateAndReload`).
    DeletedTransactionStart: "an open transaction whose first records were deleted",
        Transaction, ["T3"], Excluded;
    /// A replica that kept divergent records or a gap in place of a marker keeps the transaction
    /// open, even after it deletes those records.
    MarkerDeletedBeforeReplication: "a marker that was deleted before it was replicated",
        Partition, ["T3", "L7"], Excluded,
        scenario "txn/TXN-20-marker-deleted-before-replication";
    /// The coordinator continues from the previous state, although the record stays in its log
    /// (`TransactionStateManager.appendTransactionToLog`). A retry can add the record twice. If the
    /// record added a partition, another coordinator can confirm that partition, and a decision of
    /// the first leaves its transaction open. That is still reported as a violation.
    TimedOutStateWrite: "a transaction state that was committed after its write timed out",
        TransactionalId, ["T6", "T5", "T7"], Repaired(repair::TRANSACTION_WRITE),
        scenario "txn/TXN-23-partition-added-by-a-timed-out-write";
    /// A new coordinator acts on its whole log (`TransactionStateManager.loadTransactionMetadata`),
    /// and its successor can decide differently. An acknowledged commit then stays aborted, which
    /// counts as a loss. For a producer that uses the old protocol, the partition also rejects the
    /// second marker, which blocks the transactional ID.
    UncommittedDecision: "a coordinator that sent markers for an uncommitted decision",
        Transaction, ["T4", "T10", "L5", "L6", "L7"], Repaired(repair::TRANSACTION_LOAD),
        scenario "txn/TXN-15-marker-of-an-uncommitted-abort";
    /// AddPartitionsToTxn succeeds without a write if the loaded state has the partition
    /// (`TransactionCoordinator.handleAddPartitionsToTransaction`). If the next coordinator lacks
    /// that state, the partition gets no marker. This counts as a loss.
    UncommittedPartition: "a coordinator that loaded a state before it was committed",
        TransactionalId, ["T5", "T4", "T8", "T9", "T10", "L5", "L7"], Repaired(repair::TRANSACTION_LOAD),
        scenario "txn/TXN-16-partition-added-by-an-uncommitted-state";
    /// A retried EndTxn succeeds without a write if the loaded state is complete
    /// (`TransactionCoordinator.endTransaction`).
    UncommittedCompletion: "a coordinator that confirmed an uncommitted completion",
        Request, ["T7"], Repaired(repair::TRANSACTION_LOAD),
        scenario "txn/TXN-21-uncommitted-completion";
    /// It responds without a write if its ongoing transaction has the partition, even if its
    /// successor has ended that transaction. With the old protocol, the next transaction's records
    /// can then precede the marker and share its outcome. This counts as a loss.
    StaleCoordinatorAddsPartition: "a stale coordinator that accepted AddPartitionsToTxn",
        Batch, ["T10"], Excluded,
        scenario "txn/TXN-17-stale-coordinator-adds-a-partition";
    /// It leads on stale metadata, and a power loss removed the transaction's completion from its
    /// log (`TransactionStateManager.loadTransactionsForTxnTopicPartition`). With the old protocol,
    /// the markers end the producer's next transaction. This counts as a loss.
    RepeatedMarkers: "a restarted coordinator that repeated the previous transaction's markers",
        TransactionalId, ["T10", "T4"], Repaired(repair::UNREGISTERED_LEADER),
        scenario "txn/TXN-18-restarted-coordinator-repeats-markers";

    // Groups
    /// Its timeout is five minutes until then
    /// (`GroupCoordinatorConfig.CLASSIC_GROUP_NEW_MEMBER_JOIN_TIMEOUT_MS`).
    NewMemberJoinTimeout: "a new member that waits for its first JoinGroup response",
        Member, ["G8"], Counted;
    /// Its session starts only if the write is committed in time
    /// (`GroupMetadataManager.classicGroupJoinToConsumerGroup`). Unless the client retries, it
    /// keeps its partitions until the next coordinator loads the group.
    MemberWithoutSession: "a classic member whose join to a consumer group timed out",
        Member, ["G8", "L8"], Repaired(repair::MEMBER_SESSION),
        scenario "group/GRP-15-member-without-a-session";
    /// Its generation or epoch restarts (`GroupMetadataManager.maybeDeleteEmptyConsumerGroup`,
    /// `maybeDeleteEmptyClassicGroup`). The checker treats it as another group.
    EmptyGroupReplaced: "an empty group that a group of the other protocol replaced",
        Group, ["G2"], Counted;
}

impl Exemption {
    /// Whether the exemption switches checks off for the rest of the run, instead of accepting one
    /// state.
    pub const fn switches_checks_off(self) -> bool {
        matches!(
            self,
            Self::TransactionsAfterLoss
                | Self::QuorumDeadlock
                | Self::UncommittedPartition
                | Self::RepeatedMarkers
        )
    }
}

impl fmt::Display for Exemption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.info().name)
    }
}
