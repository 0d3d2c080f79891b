//! The keywords for client operations, admin operations and control flow.

use super::{DEFAULTS, Keyword, Kind, Prop, Scope, any, arg, optional, prop, some};

pub(super) const SIZE: Prop = prop(
    "size",
    Kind::Count,
    "pad each record with a header, so that its value and the padding have this many bytes",
);
pub(super) const WITHIN: Prop = prop(
    "within",
    Kind::Time,
    "the maximum time to wait for the results (default: the producer's delivery timeout)",
);
pub(super) const REPLICATION_FACTOR: Prop =
    prop("replication-factor", Kind::Count, "the number of replicas per partition, placed by the controller");
pub(super) const REPLICAS: Prop =
    prop("replicas", Kind::Nodes, "the replicas of every partition, starting with the preferred leader");
const BROKER: Prop = prop(
    "broker",
    Kind::Node,
    "send to this broker even if it is not the leader, to simulate stale metadata",
);
const KEY: Prop = prop(
    "key",
    Kind::Text,
    "the key of the records; without `to`, it selects the partition as in Kafka's producer",
);
const WAIT: Prop =
    prop("wait", Kind::Flag, "wait for the result; if #false, only send the request (default: #true)");

const SEND_PROPS: &[Prop] = &[
    prop("to", Kind::Partition, "the partition; optional if the scenario has only one"),
    prop("count", Kind::Count, "send this many generated records, named with `prefix` and numbered from 0"),
    prop("prefix", Kind::Name, "with `count`: the prefix of the record names (default: r)"),
    prop("acks", Kind::Acks, "override the producer's `acks`"),
    BROKER,
    prop("batch", Kind::Flag, "send all records in one batch (default: #false, one batch per record)"),
    KEY,
    prop("age", Kind::Time, "set the record timestamps this far in the past (default: 0s)"),
    prop("ahead", Kind::Time, "set the record timestamps this far in the future (default: 0s)"),
    prop("tombstone", Kind::Flag, "send null values, which delete the key (default: #false)"),
    prop(
        "sequence",
        Kind::Count,
        "use this sequence number for the first record, without changing the producer's own sequence",
    ),
    prop("producer-epoch", Kind::Count, "send this producer epoch instead of the producer's own"),
    SIZE,
];

pub(super) const KEYWORDS: &[Keyword] = &[
    Keyword {
        name: "send",
        args: &[arg("producer", Kind::Name), any("record", Kind::Text)],
        props: SEND_PROPS,
        doc: "Sends records without waiting for their results. Each record is given as its value, \
             which is also its name in `await` and in the `result` expectation. A record is sent as \
             soon as the previous one has been sent, without waiting for its response.",
        example: "send p a b",
        ..DEFAULTS
    },
    Keyword {
        name: "produce",
        args: &[arg("producer", Kind::Name), any("record", Kind::Text)],
        props: &[
            prop("to", Kind::Partition, "the partition; optional if the scenario has only one"),
            prop(
                "count",
                Kind::Count,
                "send this many generated records, named with `prefix` and numbered from 0",
            ),
            prop("prefix", Kind::Name, "with `count`: the prefix of the record names (default: r)"),
            prop("acks", Kind::Acks, "override the producer's `acks`"),
            BROKER,
            prop(
                "batch",
                Kind::Flag,
                "send all records in one batch (default: #false, one batch per record)",
            ),
            KEY,
            prop("age", Kind::Time, "set the record timestamps this far in the past (default: 0s)"),
            prop("ahead", Kind::Time, "set the record timestamps this far in the future (default: 0s)"),
            prop("tombstone", Kind::Flag, "send null values, which delete the key (default: #false)"),
            prop(
                "sequence",
                Kind::Count,
                "use this sequence number for the first record, without changing the producer's own \
                 sequence",
            ),
            prop("producer-epoch", Kind::Count, "send this producer epoch instead of the producer's own"),
            prop("error", Kind::Error, "the expected error for every record (default: NONE)"),
            prop("offset", Kind::Count, "the expected offset of the first record"),
            WITHIN,
            SIZE,
        ],
        doc: "Sends records, by default one per batch, and waits for their results. Every record must \
             succeed unless `error` is given.",
        example: "produce p a10 a11 offset=10\nproduce p count=10\nproduce p late error=NOT_ENOUGH_REPLICAS",
        ..DEFAULTS
    },
    Keyword {
        name: "resend",
        args: &[arg("producer", Kind::Name), some("record", Kind::Text)],
        doc: "Sends records again without waiting for their results, as an application does after an \
              error. They get new sequence numbers, so an idempotent producer writes them again too.",
        example: "lose-ack t\nproduce p a error=DISCONNECTED\nresend p a\nawait p a offset=1",
        ..DEFAULTS
    },
    Keyword {
        name: "await",
        args: &[arg("producer", Kind::Name), any("record", Kind::Text)],
        props: &[
            prop("error", Kind::Error, "the expected error for every record (default: NONE)"),
            prop("offset", Kind::Count, "the expected offset of the first record"),
            prop("within", Kind::Time, "the maximum time to wait (default: the producer's delivery timeout)"),
        ],
        doc: "Waits for the results of the given records, or of all pending records if none are given. \
              If none are pending either, it checks the results that no earlier step has checked.",
        example: "send p a b\nawait p a b",
        ..DEFAULTS
    },
    Keyword {
        name: "transaction",
        args: &[arg("producer", Kind::Name), arg("what", Kind::Text)],
        props: &[
            prop("error", Kind::Error, "the expected error (default: NONE)"),
            prop("retry", Kind::Flag, "retry after a retriable error (default: #true)"),
            WAIT,
            prop("within", Kind::Time, "the maximum time to wait (default: 60s)"),
            prop("producer-epoch", Kind::Count, "send this producer epoch instead of the producer's own"),
        ],
        doc: "Runs a transaction operation on a producer with a `transactional-id`. `init` gets a \
             producer id and epoch, and fences earlier producers with the same transactional id. \
             `begin` starts a transaction, which includes all records sent afterwards. `commit` and \
             `abort` wait for the pending records and end the transaction.",
        example: "producer tp transactional-id=T\ntransaction tp init\ntransaction tp begin\nproduce tp a\ntransaction tp commit",
        ..DEFAULTS
    },
    Keyword {
        name: "send-offset",
        args: &[arg("producer", Kind::Name), optional("partition", Kind::Partition)],
        props: &[
            prop("group", Kind::Text, "`group.id` (required)"),
            prop("offset", Kind::Count, "the offset to commit, which is the next offset to read (required)"),
            prop(
                "as",
                Kind::Name,
                "use the generation, member id and instance id of this consumer (`groupMetadata`)",
            ),
            prop(
                "generation",
                Kind::Int,
                "the generation or member epoch of the member that consumed the records (default: -1)",
            ),
            prop("member", Kind::Text, "the id of the member that consumed the records"),
            prop("error", Kind::Error, "the expected error (default: NONE)"),
            prop("retry", Kind::Flag, "retry after a retriable error (default: #true)"),
            prop("within", Kind::Time, "the maximum time to wait (default: 60s)"),
        ],
        doc: "Commits a group's offset as part of a producer's transaction.",
        example: "producer tp transactional-id=T\ntransaction tp init\ntransaction tp begin\nsend-offset tp t-0 group=g offset=5\ntransaction tp commit",
        ..DEFAULTS
    },
    Keyword {
        name: "write-epoch",
        args: &[arg("producer", Kind::Name), arg("epoch", Kind::Count)],
        props: &[prop("error", Kind::Error, "the expected error (default: NONE)")],
        doc: "Writes a record with this producer epoch for the producer's transactional id directly to \
             `__transaction_state`, as an admin client can. The coordinator picks it up the next time \
             that it loads its log. Use it to reach a high epoch without running that many \
             transactions.",
        example: "producer tp transactional-id=T\ntransaction tp init\nwrite-epoch tp 32765",
        ..DEFAULTS
    },
    Keyword {
        name: "consume",
        args: &[arg("consumer", Kind::Name), optional("partition", Kind::Partition)],
        props: &[
            prop(
                "from",
                Kind::Count,
                "the offset to fetch from (default: where the last `consume` stopped, initially 0)",
            ),
            prop("broker", Kind::Node, "fetch from this broker even if it is not the leader"),
            prop("epoch", Kind::Int, "the current leader epoch to send in the request"),
            prop(
                "last-epoch",
                Kind::Int,
                "the epoch of the last fetched record; if the log diverges, the result is \
                 DIVERGING_EPOCH with the end offset of that epoch",
            ),
            prop("max-wait", Kind::Time, "the maximum time that the broker waits for records (default: 0s)"),
            prop(
                "wait",
                Kind::Flag,
                "wait for the read to finish; if #false, check the result later with `consumed` \
                 (default: #true)",
            ),
            prop(
                "every",
                Kind::Time,
                "repeat the read in the background at this interval, at least 10ms, until the consumer's next `consume`",
            ),
            prop("error", Kind::Error, "the expected error (default: NONE)"),
        ],
        doc: "Reads a partition up to the last offset that is visible to the consumer. It stops in \
             front of a corrupt batch, with CORRUPT_MESSAGE.",
        example: "consume c t-0\nconsume c from=0\nconsume c from=0 max-wait=1s wait=#false",
        ..DEFAULTS
    },
    Keyword {
        name: "list-offsets",
        args: &[arg("consumer", Kind::Name), optional("partition", Kind::Partition)],
        props: &[
            prop(
                "time",
                Kind::Moment,
                "the offset to look up: the earliest, the latest, that of the record with the largest \
                 timestamp, or that of the first record no older than a duration (default: latest)",
            ),
            prop("offset", Kind::Int, "the expected offset; -1 if no record matches"),
            prop("broker", Kind::Node, "send to this broker even if it is not the leader"),
            prop("epoch", Kind::Int, "the current leader epoch to send in the request"),
            prop("error", Kind::Error, "the expected error (default: NONE)"),
        ],
        doc: "Looks up an offset at a partition's leader (ListOffsets), like `offsetsForTimes`, \
             `beginningOffsets`, `endOffsets` and `kafka-get-offsets.sh`. The latest offset is the \
             high watermark, or the last stable offset for a consumer with isolation=read_committed.",
        example: "produce p old age=2h\nproduce p young\nlist-offsets c t-0 offset=2\nlist-offsets c time=earliest offset=0\nlist-offsets c time=1h offset=1",
        ..DEFAULTS
    },
    Keyword {
        name: "advance",
        args: &[arg("time", Kind::Time)],
        doc: "Advances time. For ten minutes or more, it skips idle periods that contain only routine \
             activity, such as empty fetches, heartbeats and periodic checks.",
        example: "advance 30s",
        ..DEFAULTS
    },
    Keyword {
        name: "settle",
        props: &[prop("within", Kind::Time, "the maximum time to wait (default: 60s)")],
        doc: "Waits until every running replica is in sync and has the same log end offset and high \
             watermark as its leader.",
        example: "settle",
        ..DEFAULTS
    },
    Keyword {
        name: "at",
        args: &[arg("time", Kind::Time)],
        block: Some(Scope::Step),
        doc: "Advances time until this long after the first step, then runs the block.",
        example: "at 1234ms {\n    crash 1\n}",
        ..DEFAULTS
    },
    Keyword {
        name: "repeat",
        args: &[arg("times", Kind::Count)],
        block: Some(Scope::Step),
        doc: "Runs the block this many times. The records and faults that the block names get the \
             iteration's number, from 0: `a` becomes `a0`, `a1` and so on, and `r1` becomes `r1-0`. \
             Later lines of the block refer to them without the number. All `repeat` blocks together \
             can expand to 100,000 steps.",
        example: "repeat 3 {\n    send p a\n    await p a\n}\nexpect { log 1 a0..a2; }",
        ..DEFAULTS
    },
    Keyword {
        name: "create-topic",
        args: &[arg("name", Kind::Name)],
        props: &[
            prop("partitions", Kind::Count, "the number of partitions (default: 1)"),
            REPLICATION_FACTOR,
            REPLICAS,
            prop(
                "api-version",
                Kind::Count,
                "the CreateTopics version to use, to simulate an older client (default: 7)",
            ),
            prop("error", Kind::Error, "the expected error (default: NONE)"),
            WAIT,
        ],
        configs: true,
        block: Some(Scope::Topic),
        doc: "Creates a topic.",
        example: "create-topic late replicas=\"2,3\"",
        ..DEFAULTS
    },
    Keyword {
        name: "delete-topic",
        args: &[arg("name", Kind::Name)],
        props: &[prop("error", Kind::Error, "the expected error (default: NONE)")],
        doc: "Deletes a topic.",
        example: "delete-topic t",
        ..DEFAULTS
    },
    Keyword {
        name: "alter-config",
        args: &[optional("topic", Kind::Name)],
        props: &[
            prop("broker", Kind::Node, "alter the configuration of this broker, if no topic is given"),
            prop(
                "group",
                Kind::Text,
                "alter the configuration of this group, which does not have to exist yet",
            ),
            prop("error", Kind::Error, "the expected error (default: NONE)"),
        ],
        configs: true,
        doc: "Sets configuration keys of a topic, a group or one broker. If none of these is given, \
             sets them for all brokers. The topic can be an internal one, once it exists.",
        example: "alter-config t min.insync.replicas=1\nalter-config group=work share.delivery.count.limit=2\n\
                  alter-config unclean.leader.election.enable=#true",
        ..DEFAULTS
    },
    Keyword {
        name: "alter-quota",
        props: &[
            prop("user", Kind::Text, "the user, or <default> for every user without a specific quota"),
            prop(
                "client-id",
                Kind::Text,
                "the client id, which is the client's name in the scenario, or <default>",
            ),
            prop("producer_byte_rate", Kind::Count, "the produce limit in bytes per second, per broker"),
            prop("consumer_byte_rate", Kind::Count, "the fetch limit in bytes per second, per broker"),
            prop(
                "controller_mutation_rate",
                Kind::Count,
                "the limit on partitions created and deleted per second",
            ),
            prop("error", Kind::Error, "the expected error (default: NONE)"),
        ],
        doc: "Sets the quotas of a user, a client id, or a combination of both. A value of 0 removes \
             the quota. Unauthenticated clients are the user ANONYMOUS, and admin steps use the \
             `client.id` klamm.",
        example: "producer p\nalter-quota client-id=p producer_byte_rate=1000",
        ..DEFAULTS
    },
    Keyword {
        name: "add-partitions",
        args: &[arg("topic", Kind::Name), arg("count", Kind::Count)],
        props: &[prop("error", Kind::Error, "the expected error (default: NONE)")],
        doc: "Increases a topic's partition count to the given total.",
        example: "add-partitions t 3",
        ..DEFAULTS
    },
    Keyword {
        name: "metadata",
        args: &[arg("topic", Kind::Name)],
        props: &[
            prop("create", Kind::Flag, "auto-create the topic if it does not exist (default: #false)"),
            prop("broker", Kind::Node, "the broker to query (default: the first that responds)"),
            prop(
                "error",
                Kind::Error,
                "the expected error: the topic's error, or else the first partition error (default: \
                 NONE)",
            ),
        ],
        doc: "Requests a topic's metadata from a broker, as clients do to find the leaders before they \
             produce or fetch.",
        example: "metadata t\nmetadata late create=#true error=UNKNOWN_TOPIC_OR_PARTITION",
        ..DEFAULTS
    },
    Keyword {
        name: "delete-records",
        args: &[arg("partition", Kind::Partition)],
        props: &[
            prop("before", Kind::Count, "the first offset to keep (default: the high watermark)"),
            prop("error", Kind::Error, "the expected error (default: NONE)"),
        ],
        doc: "Deletes the records of a partition below an offset.",
        example: "produce p a b\ndelete-records t-0 before=1",
        ..DEFAULTS
    },
    Keyword {
        name: "abort-transaction",
        args: &[optional("partition", Kind::Partition)],
        props: &[
            prop(
                "start",
                Kind::Count,
                "the start offset of the transaction (default: the earliest open transaction)",
            ),
            prop(
                "error",
                Kind::Error,
                "the expected error, which is INVALID_TXN_STATE if no transaction is open (default: \
                 NONE)",
            ),
        ],
        doc: "Manually aborts a transaction in one partition, like `kafka-transactions.sh abort` \
             (KIP-664). It looks up the producer at the partition's leader and writes an abort marker \
             there, bypassing the transaction coordinator.",
        example: "producer tp transactional-id=T\ntransaction tp init\ntransaction tp begin\nproduce tp a offset=0\nabort-transaction t-0 start=0",
        ..DEFAULTS
    },
    Keyword {
        name: "elect",
        args: &[arg("how", Kind::Text), optional("partition", Kind::Partition)],
        props: &[prop("error", Kind::Error, "the expected error (default: NONE)")],
        doc: "Triggers a leader election of the given type: `preferred` or `unclean`.",
        example: "elect preferred t-0 error=ELECTION_NOT_NEEDED",
        ..DEFAULTS
    },
    Keyword {
        name: "reassign",
        args: &[optional("partition", Kind::Partition)],
        props: &[
            prop("to", Kind::Nodes, "the target replicas, starting with the preferred leader"),
            prop("cancel", Kind::Flag, "cancel the ongoing reassignment instead (default: #false)"),
            prop("error", Kind::Error, "the expected error (default: NONE)"),
        ],
        doc: "Starts or cancels a partition reassignment.",
        example: "cluster brokers=4\ntopic t replicas=\"1,2,3\"\nreassign t-0 to=\"1,2,4\"",
        ..DEFAULTS
    },
    Keyword {
        name: "unregister",
        args: &[arg("broker", Kind::Node)],
        props: &[prop("error", Kind::Error, "the expected error (default: NONE)")],
        doc: "Unregisters a broker from the cluster.",
        example: "crash 3\nunregister 3",
        ..DEFAULTS
    },
    Keyword {
        name: "upgrade-feature",
        args: &[arg("feature", Kind::Text), arg("level", Kind::Count)],
        props: &[prop("error", Kind::Error, "the expected error (default: NONE)")],
        doc: "Raises the level of a feature, as `kafka-features.sh upgrade` does.",
        example: "upgrade-feature kraft.version 1",
        ..DEFAULTS
    },
    Keyword {
        name: "remove-voter",
        args: &[arg("controller", Kind::Node)],
        props: &[prop("error", Kind::Error, "the expected error (default: NONE)")],
        doc: "Removes a controller from the voters of the metadata quorum (KIP-853). This requires \
             `kraft.version` 1.",
        example: "cluster controllers=3\nupgrade-feature kraft.version 1\nremove-voter 102",
        ..DEFAULTS
    },
    Keyword {
        name: "for-versions",
        args: &[some("release", Kind::Version)],
        block: Some(Scope::Step),
        doc: "Applies the block only to runs whose Kafka version matches one of the conditions, such \
             as \"3.6\", \">=3.7\" or \"<4.0\".",
        example: "for-versions \">=3.7\" {\n    expect { partition high-watermark=0; }\n}",
        ..DEFAULTS
    },
    Keyword {
        name: "when",
        args: &[some("variant", Kind::Name)],
        block: Some(Scope::Step),
        doc: "Applies the block only to runs of these variants.",
        example: "variants idempotent plain\nwhen plain {\n    producer p idempotence=#false\n}\nwhen idempotent {\n    producer p\n}",
        ..DEFAULTS
    },
    Keyword {
        name: "expect",
        block: Some(Scope::Expect),
        doc: "Checks that all expectations in the block pass now.",
        example: "expect {\n    partition t-0 leader=1 isr=\"1,2,3\"\n}",
        ..DEFAULTS
    },
    Keyword {
        name: "expect-eventually",
        props: &[
            prop("within", Kind::Time, "the maximum time to wait (default: 60s)"),
            prop("not-before", Kind::Time, "the minimum time before the expectations may pass"),
        ],
        block: Some(Scope::Expect),
        doc: "Waits until all expectations in the block pass at the same time.",
        example: "crash 1\nexpect-eventually within=11s not-before=9s {\n    partition t-0 leader=2\n}",
        ..DEFAULTS
    },
    Keyword {
        name: "expect-always",
        props: &[prop("during", Kind::Time, "the duration of the check (required)")],
        block: Some(Scope::Expect),
        doc: "Advances time, and checks that all expectations in the block pass at every moment.",
        example: "expect-always during=20s {\n    partition t-0 leader=1\n}",
        ..DEFAULTS
    },
];
