//! The advice that findings give.
//!
//! Each fix has a case in `tests/clients`, in which a real client fails with the finding, applies
//! the fix, and passes. Alternatives are joined with ", or ", and each has its own case. A finding
//! has no fix if its evidence does not show that one applies.

/// Defines [`Fix`] from the text of each variant.
macro_rules! fixes {
    ($($variant:ident $text:literal,)*) => {
        /// A change that resolves a finding.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub(crate) enum Fix {
            $($variant,)*
        }

        impl Fix {
            pub(crate) const fn text(self) -> &'static str {
                match self {
                    $(Self::$variant => $text,)*
                }
            }
        }

        /// The text of every fix, for the test that each has a case.
        pub const FIXES: &[&str] = &[$($text,)*];
    };
}

fixes! {
    // Topics
    CreateBeforeConsumer "create the topic and its partitions before the consumer starts",
    ExistingPartition "use a partition that exists",
    Replicate "give the topic 3 replicas",
    CleanElections "set unclean.leader.election.enable=false",
    Retention "increase the topic's retention",

    // Producers
    AcksAll "set acks=all and enable.idempotence=true",
    Idempotence "set enable.idempotence=true",
    IdempotenceKafkaJs "create the producer with idempotent: true, and send with acks: -1",
    IdempotenceFranz "remove kgo.DisableIdempotentWrite, and keep the default of kgo.RequiredAcks",
    IdempotenceSarama "set Producer.Idempotent = true, Producer.RequiredAcks = sarama.WaitForAll and Net.MaxOpenRequests = 1",
    IdempotencePython "create the producer with enable_idempotence=True and acks='all'",
    OneRequestInFlight "set max.in.flight.requests.per.connection=1",
    CheckSends "wait for the result of every send, and send a failed record again",
    HandleRejection "wait for the result of every send, and handle a record that the broker rejects",
    ResendInOrder "send a failed record again before you send later ones",
    CurrentTimestamps "set each record's timestamp to the current time in milliseconds",
    RegistrySerializer "write the values with the serializer for the topic's schema",
    ReplaceProducer "close the producer, and create a new one",

    // Transactions
    EndTransaction "commit or abort the transaction before the producer exits",
    TransactionTimeout "increase transaction.timeout.ms",
    OwnTransactionalId "give each producer that runs at the same time its own transactional.id",
    CommitTransactionFirst "commit the transaction before you wait for its records",
    ReadCommitted "set isolation.level=read_committed",

    // Commits
    CommitAfterSends "commit an offset only after the sends for its record have succeeded",
    // A request does not show whether a commit is automatic.
    CommitAfterSendsLibrdkafka "commit an offset only after the sends for its record have succeeded; if commits are automatic, set enable.auto.offset.store=false and store the offsets yourself",
    CommitAfterSendsJava "commit an offset only after the sends for its record have succeeded; if commits are automatic, set enable.auto.commit=false",
    CommitAfterSendsPython "commit an offset only after the sends for its record have succeeded; if commits are automatic, set enable_auto_commit=False",
    CommitAfterSendsFranz "commit an offset only after the sends for its record have succeeded; if commits are automatic, use kgo.DisableAutoCommit",
    CommitNextOffset "commit the offset of the last processed record plus one",
    RetryCommit "retry a commit that fails",
    IdempotentProcessing "make processing idempotent, so that a repeated record has no effect",

    // Consumers
    Earliest "set auto.offset.reset=earliest",
    EarliestKafkaJs "subscribe with fromBeginning: true",
    KeepPolling "continue to poll after an error",
    SkipFailingRecord "skip a record that keeps failing",
    CodecOrSkipFailingRecord "install the consumer's library for this codec, or skip a record that keeps failing",
    FetchMinBytes "reduce fetch.min.bytes",

    // Groups
    InitialRebalanceDelay "wait longer for the records, or set group.initial.rebalance.delay.ms=0",
    CloseConsumer "close every consumer that you no longer poll",
    GroupPerSubscription "give consumers of different topics their own group.id",
    GroupPerTest "give each test its own group",
    PollInterval "take less time between polls, or increase max.poll.interval.ms",
    SessionTimeout "increase session.timeout.ms",

    // Share groups
    ShareEarliest "set the group's share.auto.offset.reset to earliest before it starts",
    ShareLockDuration "increase the group's share.record.lock.duration.ms",
}
