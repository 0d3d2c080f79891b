//! The keywords for consumers that behave like Kafka's own, with positions, position validation and
//! groups.

use super::{DEFAULTS, Keyword, Kind, Scope, arg, optional, prop, some};

pub(super) const KEYWORDS: &[Keyword] = &[
    Keyword {
        name: "subscribe",
        args: &[arg("consumer", Kind::Name), some("topic", Kind::Name)],
        doc: "Subscribes a consumer to topics. The consumer must have a group, which it joins during `poll`.",
        example: "consumer m group=g reset=earliest\nsubscribe m t\npoll m within=10s",
        ..DEFAULTS
    },
    Keyword {
        name: "unsubscribe",
        args: &[arg("consumer", Kind::Name)],
        doc: "Unsubscribes a consumer, which leaves its group gracefully.",
        example: "consumer m group=g\nsubscribe m t\npoll m within=10s\nunsubscribe m",
        ..DEFAULTS
    },
    Keyword {
        name: "assign",
        args: &[arg("consumer", Kind::Name), some("partition", Kind::Partition)],
        doc: "Assigns partitions to a consumer manually, without group management.",
        example: "consumer m reset=earliest\nassign m t-0\nproduce p a\npoll m at-least=1",
        ..DEFAULTS
    },
    Keyword {
        name: "poll",
        args: &[arg("consumer", Kind::Name)],
        props: &[
            prop(
                "at-least",
                Kind::Count,
                "the minimum number of records; the poll returns as soon as it has read them, and fails \
                 if it ends with fewer and without an error",
            ),
            prop(
                "stop-after",
                Kind::Count,
                "return as soon as this many records are read, and accept fewer (default: `at-least`; \
                 without either, poll for the whole duration)",
            ),
            prop("within", Kind::Time, "the maximum time to poll (default: 5s)"),
            prop(
                "error",
                Kind::Text,
                "the expected error: a Kafka error name, LOG_TRUNCATION or NO_OFFSET_FOR_PARTITION \
                 (default: NONE)",
            ),
            prop("wait", Kind::Flag, "wait for the poll to finish before the next step (default: #true)"),
        ],
        doc: "Polls a consumer that has a subscription or an assignment. Like Kafka's consumer, it \
             joins its group, sends heartbeats, looks up its positions, validates them after a leader \
             change and resets them if necessary.",
        example: "consumer m reset=earliest\nassign m t-0\nproduce p a b\npoll m at-least=2\nexpect { consumed m a b; }",
        ..DEFAULTS
    },
    Keyword {
        name: "seek",
        args: &[arg("consumer", Kind::Name), optional("partition", Kind::Partition)],
        props: &[
            prop("to", Kind::Text, "seek to the beginning or the end"),
            prop("offset", Kind::Count, "seek to this offset"),
            prop(
                "epoch",
                Kind::Count,
                "with `offset`: the leader epoch of the previous record, used to validate the position",
            ),
        ],
        doc: "Sets a consumer's position in a partition.",
        example: "consumer m\nassign m t-0\nseek m t-0 offset=0",
        ..DEFAULTS
    },
    Keyword {
        name: "commit",
        args: &[arg("consumer", Kind::Name), optional("partition", Kind::Partition)],
        props: &[
            prop(
                "offset",
                Kind::Count,
                "the offset to commit for the partition (default: the consumer's current positions)",
            ),
            prop(
                "generation",
                Kind::Int,
                "send this generation or member epoch instead of the consumer's own",
            ),
            prop(
                "error",
                Kind::Text,
                "the expected error: a Kafka error name or COMMIT_FAILED (default: NONE)",
            ),
            prop("wait", Kind::Flag, "wait for the commit to finish before the next step (default: #true)"),
        ],
        doc: "Commits offsets for a consumer's group.",
        example: "consumer m group=g\nassign m t-0\ncommit m t-0 offset=3\nexpect { committed g t-0 3; }",
        ..DEFAULTS
    },
    Keyword {
        name: "heartbeat",
        args: &[arg("consumer", Kind::Name)],
        props: &[
            prop(
                "generation",
                Kind::Int,
                "the generation to send (default: the member's current generation)",
            ),
            prop("error", Kind::Error, "the expected error (default: NONE)"),
        ],
        doc: "Sends an extra classic-protocol heartbeat on behalf of a member, and checks the \
             coordinator's response.",
        example: "consumer m group=g\nsubscribe m t\npoll m within=10s\nheartbeat m\nheartbeat m generation=0 error=ILLEGAL_GENERATION",
        ..DEFAULTS
    },
    Keyword {
        name: "fetch-from",
        args: &[arg("consumer", Kind::Name), optional("broker", Kind::Node)],
        doc: "Makes a consumer fetch from the given broker, even if it is not the leader. Omit the \
             broker to fetch from the leader again.",
        example: "consumer m\nassign m t-0\nfetch-from m 2",
        ..DEFAULTS
    },
    Keyword {
        name: "kill-consumer",
        args: &[arg("consumer", Kind::Name)],
        doc: "Kills a consumer's process, so that it does not leave its group gracefully.",
        example: "consumer m group=g\nsubscribe m t\npoll m within=10s\nkill-consumer m",
        ..DEFAULTS
    },
    Keyword {
        name: "position",
        scope: Scope::Expect,
        args: &[arg("consumer", Kind::Name), arg("partition", Kind::Partition), arg("offset", Kind::Count)],
        doc: "Checks a consumer's position, which is the next offset that it reads.",
        example: "consumer m\nassign m t-0\nseek m t-0 offset=0\nexpect { position m t-0 0; }",
        ..DEFAULTS
    },
    Keyword {
        name: "member",
        scope: Scope::Expect,
        args: &[arg("consumer", Kind::Name)],
        props: &[
            prop("generation", Kind::Int, "the member's generation or member epoch; -1 if it has none"),
            prop("leads", Kind::Flag, "whether the member is the group leader"),
            prop("coordinator", Kind::NodeOrNone, "the coordinator known to the member"),
            prop("assigned", Kind::Text, "the assigned partitions, such as \"t-0 t-1\", or none"),
        ],
        doc: "Checks a consumer's own view of its group membership.",
        example: "consumer m group=g\nsubscribe m t\npoll m within=10s\nexpect { member m generation=1 leads=#true assigned=t-0; }",
        ..DEFAULTS
    },
];
