//! The keywords that inject a common failure in one step.

use super::faults::{AS, MAY_NOT_FIRE};
use super::{DEFAULTS, Keyword, Kind, Prop, arg, prop};

const CLIENT: Prop = prop("client", Kind::Name, "count only requests with this client.id");
const NTH: Prop = prop("nth", Kind::Count, "fire on the nth such request (default: 1)");
const KEY: Prop =
    prop("key", Kind::Text, "the record's key (default: the key of the partition's latest record)");

/// The recipes. Each is also a method of the cluster in every language package.
pub const KEYWORDS: &[Keyword] = &[
    Keyword {
        name: "lose-ack",
        args: &[arg("topic", Kind::Name)],
        props: &[CLIENT, NTH, AS, MAY_NOT_FIRE],
        doc: "Handles the next Produce request for a topic, then closes the connection instead of \
             responding. The producer retries, which writes a duplicate unless it is idempotent.",
        example: "producer q retries=1\nlose-ack t\nproduce q a",
        ..DEFAULTS
    },
    Keyword {
        name: "reject-produce",
        args: &[arg("topic", Kind::Name)],
        props: &[
            prop("error", Kind::Error, "the error (default: INVALID_RECORD, which is not retriable)"),
            CLIENT,
            NTH,
            AS,
            MAY_NOT_FIRE,
        ],
        doc: "Responds to the next Produce request for a topic with an error, and writes none of its records.",
        example: "reject-produce t\nproduce p a error=INVALID_RECORD",
        ..DEFAULTS
    },
    Keyword {
        name: "lose-unreplicated-records",
        args: &[arg("partition", Kind::Partition)],
        props: &[CLIENT, NTH, AS, MAY_NOT_FIRE],
        doc: "Crashes a partition's leader after it has handled the next Produce request and before any \
             follower has the records, and makes the controller fence it immediately. Records that were \
             acknowledged with acks=1 are lost. Fails if no running replica can take over.",
        example: "lose-unreplicated-records t-0\nproducer q acks=1\nproduce q a",
        ..DEFAULTS
    },
    Keyword {
        name: "rebalance-mid-batch",
        args: &[arg("group", Kind::Text)],
        props: &[CLIENT, NTH, AS, MAY_NOT_FIRE],
        doc: "Evicts the member of a group that next commits a higher offset, just before the coordinator \
             handles that commit. The commit is rejected and the group rebalances, so the records since \
             the previous commit are delivered again.",
        example: "produce p a\nconsumer m group=g reset=earliest\nsubscribe m t\npoll m at-least=1\nrebalance-mid-batch g\ncommit m error=UNKNOWN_MEMBER_ID",
        ..DEFAULTS
    },
    Keyword {
        name: "redeliver",
        args: &[arg("group", Kind::Text)],
        props: &[prop("records", Kind::Count, "the number of records in each partition (default: 1)")],
        doc: "Evicts the members of a group and rewinds each of its committed offsets, so that it receives \
             its last records again. A member notices at its next heartbeat or commit.",
        example: "produce p a\nconsumer m group=g reset=earliest\nsubscribe m t\npoll m at-least=1\ncommit m\nredeliver g",
        ..DEFAULTS
    },
    Keyword {
        name: "time-out-transaction",
        args: &[arg("transactional-id", Kind::Text)],
        doc: "Aborts a producer's open transaction and bumps its epoch, as its coordinator does after \
             transaction.timeout.ms. Fails if the producer has no open transaction.",
        example: "producer tp transactional-id=x\ntransaction tp init\ntransaction tp begin\nproduce tp a\ntime-out-transaction x",
        ..DEFAULTS
    },
    Keyword {
        name: "time-out-next-transaction",
        args: &[arg("transactional-id", Kind::Text)],
        props: &[CLIENT, NTH, AS, MAY_NOT_FIRE],
        doc: "Times out the next transaction that a producer commits, just before the coordinator handles \
             the commit.",
        example: "producer tp transactional-id=x\ntransaction tp init\ntransaction tp begin\nproduce tp a\ntime-out-next-transaction x\ntransaction tp commit error=INVALID_TXN_STATE",
        ..DEFAULTS
    },
    Keyword {
        name: "move-group-coordinator",
        args: &[arg("group", Kind::Text)],
        doc: "Moves a group's coordinator to another broker that has an in-sync replica of its state. To \
             choose the broker, use `move-coordinator`.",
        example: "consumer m group=g\nsubscribe m t\npoll m within=10s\nmove-group-coordinator g",
        ..DEFAULTS
    },
    Keyword {
        name: "move-transaction-coordinator",
        args: &[arg("transactional-id", Kind::Text)],
        doc: "Moves a transactional id's coordinator to another broker that has an in-sync replica of its state.",
        example: "producer tp transactional-id=x\ntransaction tp init\ntransaction tp begin\nproduce tp a\nmove-transaction-coordinator x",
        ..DEFAULTS
    },
    Keyword {
        name: "insert-tombstone",
        args: &[arg("partition", Kind::Partition)],
        props: &[KEY],
        doc: "Appends a record with a null value to a partition.",
        example: "insert-tombstone t-0 key=k",
        ..DEFAULTS
    },
    Keyword {
        name: "insert-poison-pill",
        args: &[arg("partition", Kind::Partition)],
        props: &[KEY],
        doc: "Appends an undecodable record to a partition. Its value is not valid UTF-8, JSON or Protobuf, \
             and is not in a schema registry's format.",
        example: "insert-poison-pill t-0",
        ..DEFAULTS
    },
    Keyword {
        name: "restart-at-new-address",
        args: &[arg("broker", Kind::Node)],
        doc: "Crashes a broker if it is running, makes the controller fence it immediately, and starts it \
             with its first listener on a new port. The old port rejects connections.",
        example: "restart-at-new-address 1\nproduce p a",
        ..DEFAULTS
    },
    Keyword {
        name: "add-broker",
        args: &[arg("broker", Kind::Node)],
        props: &[prop("rack", Kind::Text, "the broker's rack (default: none)")],
        doc: "Starts a new broker with an empty disk. As in Kafka, no existing partition moves to it.",
        example: "add-broker 4\nreassign t-0 to=\"4,1,2\"",
        ..DEFAULTS
    },
    Keyword {
        name: "replace-disk",
        args: &[arg("broker", Kind::Node)],
        doc: "Crashes a broker if it is running, and replaces its disk with an empty one. The broker stays \
             down until it is started.",
        example: "produce p a\nreplace-disk 3\nstart 3\nsettle\nexpect { log 3 a; }",
        ..DEFAULTS
    },
    Keyword {
        name: "skip-offsets",
        args: &[arg("partition", Kind::Partition), arg("offset", Kind::Count)],
        doc: "Gives a partition's next record this offset. An empty log starts at the offset, and any other \
             log gets a gap, as after compaction.",
        example: "skip-offsets t-0 3000000000\nproduce p a offset=3000000000",
        ..DEFAULTS
    },
    Keyword {
        name: "brokers-down",
        props: &[AS],
        doc: "Crashes every broker. Healing the fault starts them again.",
        example: "brokers-down\nadvance 15s\nheal\nsettle\nproduce p a",
        ..DEFAULTS
    },
    Keyword {
        name: "brokers-unresponsive",
        props: &[AS, MAY_NOT_FIRE],
        doc: "Holds every request of a client until the fault is healed. The brokers still accept \
             connections, and keep replicating.",
        example: "brokers-unresponsive\nsend p a\nadvance 1s\nheal\nawait p a",
        ..DEFAULTS
    },
    Keyword {
        name: "not-enough-replicas",
        args: &[arg("topic", Kind::Name)],
        props: &[AS, MAY_NOT_FIRE],
        doc: "Rejects the Produce requests with acks=all for a topic with NOT_ENOUGH_REPLICAS until the \
             fault is healed, as a leader does whose ISR is smaller than min.insync.replicas.",
        example: "not-enough-replicas t\nproduce p a error=NOT_ENOUGH_REPLICAS\nheal\nproduce p b",
        ..DEFAULTS
    },
    Keyword {
        name: "expire-credentials",
        props: &[AS, MAY_NOT_FIRE],
        doc: "Closes the clients' connections, and rejects their SASL authentication with \
             SASL_AUTHENTICATION_FAILED until the fault is healed. It fires at each authentication.",
        example: "expire-credentials may-not-fire=#true\nheal",
        ..DEFAULTS
    },
    Keyword {
        name: "remove-leader",
        args: &[arg("partition", Kind::Partition)],
        props: &[AS],
        doc: "Leaves a partition without a leader until the fault is healed, although its brokers keep \
             running. The controller then elects one from the ISR.",
        example: "remove-leader t-0\nproduce p a error=LEADER_NOT_AVAILABLE\nheal\nsettle\nproduce p b",
        ..DEFAULTS
    },
    Keyword {
        name: "stale-metadata",
        args: &[arg("broker", Kind::Node)],
        props: &[AS, MAY_NOT_FIRE],
        doc: "Withholds all metadata changes from a broker until the fault is healed. The broker stays \
             unfenced, and serves and acts on the metadata that it has. The fault fires at the next \
             change.",
        example: "stale-metadata 1\nmove-leader t-0 2\nadvance 1s\nexpect { replica 1 leader-epoch=0; }\nheal",
        ..DEFAULTS
    },
    Keyword {
        name: "limit-api-version",
        args: &[arg("broker", Kind::Node), arg("api", Kind::Text), arg("version", Kind::Count)],
        props: &[AS, MAY_NOT_FIRE],
        doc: "Makes a broker support an API only up to a version, until the fault is healed. It closes \
             its clients' connections, advertises the limit, and disconnects a client that exceeds it. \
             The clients of a scenario use fixed versions.",
        example: "limit-api-version 1 Produce 7\nproduce p a error=DISCONNECTED\nheal\nproduce p b",
        ..DEFAULTS
    },
    Keyword {
        name: "rolling-restart",
        doc: "Restarts each broker gracefully, and waits until all replicas are in sync before the next.",
        example: "rolling-restart\nproduce p a",
        ..DEFAULTS
    },
    Keyword {
        name: "recreate-topic",
        args: &[arg("topic", Kind::Name)],
        doc: "Deletes a topic, and creates it again with the same replicas and configuration. It has a new \
             topic id, no records and no committed offsets.",
        example: "produce p a\nrecreate-topic t",
        ..DEFAULTS
    },
];
