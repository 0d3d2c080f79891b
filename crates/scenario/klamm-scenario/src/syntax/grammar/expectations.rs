//! The keywords for expectations.

use super::{DEFAULTS, Keyword, Kind, Scope, any, arg, optional, prop, some};

pub(super) const KEYWORDS: &[Keyword] = &[
    Keyword {
        name: "partition",
        scope: Scope::Expect,
        args: &[optional("partition", Kind::Partition)],
        props: &[
            prop("leader", Kind::NodeOrNone, "the leader's node id"),
            prop("leader-epoch", Kind::Count, "the leader epoch"),
            prop("partition-epoch", Kind::Count, "the partition epoch"),
            prop("isr", Kind::Nodes, "the in-sync replicas, in any order"),
            prop("elr", Kind::Nodes, "the eligible leader replicas, in any order"),
            prop(
                "last-known-leader",
                Kind::NodeOrNone,
                "the last known leader, which is kept while the ISR and ELR are empty",
            ),
            prop(
                "replicas",
                Kind::Nodes,
                "the replicas in assignment order, starting with the preferred leader",
            ),
            prop("adding", Kind::Nodes, "the replicas that a reassignment is adding"),
            prop("removing", Kind::Nodes, "the replicas that a reassignment is removing"),
            prop("recovering", Kind::Flag, "whether the leader is recovering from an unclean election"),
            prop("log-end", Kind::Count, "the leader's log end offset"),
            prop("high-watermark", Kind::Count, "the leader's high watermark"),
            prop(
                "last-stable-offset",
                Kind::Count,
                "the leader's last stable offset: the start of the first open transaction, or else \
                 the high watermark",
            ),
        ],
        doc: "Checks a partition's state according to the controller. Offsets are read from the leader.",
        example: "expect { partition t-0 leader=1 leader-epoch=0 partition-epoch=0 isr=\"1,2,3\" elr=none; }",
        ..DEFAULTS
    },
    Keyword {
        name: "replica",
        scope: Scope::Expect,
        args: &[some("broker", Kind::Node)],
        props: &[
            prop("of", Kind::Partition, "the partition; optional if the scenario has only one"),
            prop("log-start", Kind::Count, "the log start offset"),
            prop("log-end", Kind::Count, "the log end offset"),
            prop("high-watermark", Kind::Count, "the replica's high watermark"),
            prop(
                "last-stable-offset",
                Kind::Count,
                "the replica's last stable offset: the start of the first open transaction, or else \
                 the high watermark",
            ),
            prop("leader-epoch", Kind::Count, "the leader epoch known to this broker"),
            prop(
                "epochs",
                Kind::Text,
                "the leader epoch cache as `epoch@offset` entries, such as \"0@0 1@10\"",
            ),
            prop("hosted", Kind::Flag, "whether the broker is running and hosts the replica"),
        ],
        doc: "Checks a partition's replica on each of the given brokers.",
        example: "expect { replica 2 3 log-end=0 high-watermark=0 log-start=0; }",
        ..DEFAULTS
    },
    Keyword {
        name: "log",
        scope: Scope::Expect,
        args: &[some("broker", Kind::Node), any("record", Kind::Text)],
        props: &[
            prop("of", Kind::Partition, "the partition; optional if the scenario has only one"),
            prop(
                "from",
                Kind::Count,
                "compare only the records from this offset on (default: the log start offset)",
            ),
        ],
        doc: "Checks the complete log of a replica on each of the given brokers. Write each record as \
             its value, optionally followed by `@` and the leader epoch of its batch. `r0..r9@0` is a \
             range of ten records, and `(marker)` is a transaction marker. `(commit)` and `(abort)` \
             match only a marker of that type. A record without `@` matches any epoch.",
        example: "produce p a b\nexpect { log 1 \"a@0\" \"b@0\"; }",
        ..DEFAULTS
    },
    Keyword {
        name: "same-logs",
        scope: Scope::Expect,
        args: &[some("broker", Kind::Node)],
        props: &[prop("of", Kind::Partition, "the partition; optional if the scenario has only one")],
        doc: "Checks that the replicas on these brokers contain the same records with the same leader \
             epochs.",
        example: "expect-eventually { same-logs 1 2 3; }",
        ..DEFAULTS
    },
    Keyword {
        name: "result",
        scope: Scope::Expect,
        args: &[arg("producer", Kind::Name), some("record", Kind::Text)],
        props: &[
            prop(
                "error",
                Kind::Error,
                "the expected error: NONE for success, or PENDING if there is no result yet",
            ),
            prop(
                "offset",
                Kind::Int,
                "the offset returned for the first record; the other records must follow consecutively",
            ),
            prop(
                "throttle",
                Kind::Time,
                "the throttle time in the response; 0s if the producer was not throttled",
            ),
        ],
        doc: "Checks the results of records that a producer has sent.",
        example: "send p a\nexpect { result p a error=NONE offset=0; }",
        ..DEFAULTS
    },
    Keyword {
        name: "disconnected",
        scope: Scope::Expect,
        args: &[arg("producer", Kind::Name), arg("times", Kind::Count)],
        doc: "Checks how many times a broker closed a producer's connection instead of responding, \
             including after requests with acks=0, which have no response.",
        example: "expect { disconnected p 0; }",
        ..DEFAULTS
    },
    Keyword {
        name: "consumed",
        scope: Scope::Expect,
        args: &[arg("consumer", Kind::Name), any("record", Kind::Text)],
        props: &[
            prop("of", Kind::Partition, "the partition; optional if the scenario has only one"),
            prop("error", Kind::Error, "the error that the last `consume` ended with"),
        ],
        doc: "Checks all records that a consumer has read from a partition, in order.",
        example: "produce p a b\nconsume c\nexpect { consumed c a b; }",
        ..DEFAULTS
    },
    Keyword {
        name: "lost",
        scope: Scope::Expect,
        args: &[any("record", Kind::Text)],
        props: &[prop("of", Kind::Partition, "the partition; optional if the scenario has only one")],
        doc: "Checks that records whose producer has reported success are missing from the leader's log. \
              Without records, it checks that there is at least one.",
        example: "producer q acks=1\nlose-unreplicated-records t-0\nproduce q a\n\
                  expect-eventually { lost a; }",
        ..DEFAULTS
    },
    Keyword {
        name: "duplicated",
        scope: Scope::Expect,
        args: &[any("record", Kind::Text)],
        props: &[prop("of", Kind::Partition, "the partition; optional if the scenario has only one")],
        doc: "Checks that records are in the leader's log more than once. \
              Without records, it checks that there is at least one.",
        example: "producer q idempotence=#false retries=1\nlose-ack t\nproduce q a\n\
                  expect { duplicated a; }",
        ..DEFAULTS
    },
    Keyword {
        name: "skipped",
        scope: Scope::Expect,
        args: &[arg("group", Kind::Text), any("record", Kind::Text)],
        props: &[prop("of", Kind::Partition, "the partition; optional if the scenario has only one")],
        doc: "Checks that a group has moved past records that none of its consumers has read with `poll`. \
              Without records, it checks that there is at least one.",
        example: "produce p a\nconsumer m group=g\nsubscribe m t\npoll m\n\
                  expect { skipped g a; }",
        ..DEFAULTS
    },
    Keyword {
        name: "redelivered",
        scope: Scope::Expect,
        args: &[arg("group", Kind::Text), any("record", Kind::Text)],
        props: &[prop("of", Kind::Partition, "the partition; optional if the scenario has only one")],
        doc: "Checks that the consumers of a group have read records more than once with `poll`. \
              Without records, it checks that there is at least one.",
        example: "produce p a\nconsumer m group=g reset=earliest\nsubscribe m t\npoll m at-least=1\n\
                  seek m offset=0\npoll m at-least=1\nexpect { redelivered g a; }",
        ..DEFAULTS
    },
    Keyword {
        name: "broker",
        scope: Scope::Expect,
        args: &[some("broker", Kind::Node)],
        props: &[
            prop("up", Kind::Flag, "whether the broker's process is running"),
            prop("fenced", Kind::Flag, "whether the controller has fenced the broker"),
            prop("registered", Kind::Flag, "whether the broker is registered with the controller"),
            prop("shutting-down", Kind::Flag, "whether the broker is in controlled shutdown"),
            prop(
                "leads",
                Kind::Count,
                "the number of partitions that the broker leads, without those of internal topics",
            ),
        ],
        doc: "Checks the state of each of the given brokers.",
        example: "expect { broker 1 2 3 up=#true fenced=#false; }",
        ..DEFAULTS
    },
    Keyword {
        name: "controller",
        scope: Scope::Expect,
        args: &[some("controller", Kind::Node)],
        props: &[
            prop("up", Kind::Flag, "whether the controller's process is running"),
            prop("active", Kind::Flag, "whether it is the active controller"),
            prop(
                "state",
                Kind::Text,
                "the Raft state: Unattached, Prospective, Candidate, Leader, Follower or Resigned",
            ),
            prop("epoch", Kind::Count, "the quorum epoch known to this controller"),
            prop("leader", Kind::NodeOrNone, "the quorum leader known to this controller"),
            prop("log-end", Kind::Count, "the end offset of its metadata log"),
            prop("high-watermark", Kind::Count, "the high watermark of its metadata log"),
        ],
        doc: "Checks each given controller's own view of its state and of the metadata quorum.",
        example: "expect { controller 100 up=#true active=#true state=Leader leader=100; }",
        ..DEFAULTS
    },
    Keyword {
        name: "topic",
        scope: Scope::Expect,
        args: &[arg("name", Kind::Name)],
        props: &[
            prop("exists", Kind::Flag, "whether the topic exists"),
            prop("partitions", Kind::Count, "the number of partitions"),
            prop("min-records", Kind::Count, "the minimum number of committed records in all partitions"),
        ],
        doc: "Checks a topic according to the controller.",
        example: "expect { topic t exists=#true partitions=1; }",
        ..DEFAULTS
    },
    Keyword {
        name: "group",
        scope: Scope::Expect,
        args: &[arg("group", Kind::Text)],
        props: &[
            prop(
                "state",
                Kind::Text,
                "the group state: Empty, PreparingRebalance, CompletingRebalance, Stable, Dead, \
                 Assigning, Reconciling or NotReady",
            ),
            prop("generation", Kind::Int, "the group's generation"),
            prop("members", Kind::Count, "the number of members"),
            prop("coordinator", Kind::Node, "the broker that coordinates the group"),
            prop("caught-up", Kind::Flag, "whether the group has committed every acknowledged record"),
        ],
        doc: "Checks a group according to its coordinator.",
        example: "expect-eventually { group g state=Stable; }",
        ..DEFAULTS
    },
    Keyword {
        name: "committed",
        scope: Scope::Expect,
        args: &[arg("group", Kind::Text), arg("partition", Kind::Partition), optional("offset", Kind::Count)],
        doc: "Checks a group's committed offset for a partition. Omit the offset to check that none is \
             committed.",
        example: "expect { committed g t-0 10; }",
        ..DEFAULTS
    },
    Keyword {
        name: "fired",
        scope: Scope::Expect,
        args: &[arg("fault", Kind::Name)],
        props: &[prop("times", Kind::Count, "the exact number of times (default: at least once)")],
        doc: "Checks that a named fault has fired.",
        example: "fault Produce nth=1 delay=10ms as=late\nproduce p a\nexpect { fired late times=1; }",
        ..DEFAULTS
    },
    Keyword {
        name: "happened",
        scope: Scope::Expect,
        args: &[arg("event", Kind::Text), optional("text", Kind::Text)],
        props: &[
            prop("of", Kind::Partition, "match only events about this partition"),
            prop("node", Kind::Node, "match only events on this node"),
            prop("times", Kind::Count, "the exact number of matching events (default: at least one)"),
        ],
        doc: "Checks that a trace event of this kind has occurred since the first step. If a text is \
             given, the event's description must contain it. Event kinds include LeaderElected, \
             IsrChanged and LogTruncated; `klamm trace --json` shows the kind of each event.",
        example: "produce p a\nexpect { happened HighWatermarkMoved \"0 -> 1\" of=t-0 node=1; }",
        ..DEFAULTS
    },
    Keyword {
        name: "happened-before",
        scope: Scope::Expect,
        args: &[some("event", Kind::Text)],
        doc: "Checks the order of two trace events. Give each as a kind, optionally followed by a text \
             that its description must contain. The first match of the first event must precede the \
             first match of the second.",
        example: "produce p a\nexpect { happened-before Appended \"0 -> 1\" HighWatermarkMoved \"0 -> 1\"; }",
        ..DEFAULTS
    },
    Keyword {
        name: "never",
        scope: Scope::Expect,
        args: &[arg("event", Kind::Text), optional("text", Kind::Text)],
        props: &[
            prop("of", Kind::Partition, "match only events about this partition"),
            prop("node", Kind::Node, "match only events on this node"),
        ],
        doc: "Checks that no trace event of this kind has occurred since the first step. If a text is \
             given, only events whose description contains it count.",
        example: "expect { never LogTruncated; }",
        ..DEFAULTS
    },
];
