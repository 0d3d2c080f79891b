//! The header keywords, which define the cluster and its clients.

use super::steps::{REPLICAS, REPLICATION_FACTOR};
use super::users::{MECHANISM, PASSWORD, RENEWS, USER};
use super::{DEFAULTS, Keyword, Kind, Scope, any, arg, prop, some};

pub(super) const KEYWORDS: &[Keyword] = &[
    Keyword {
        name: "scenario",
        scope: Scope::Head,
        args: &[arg("id", Kind::Text)],
        props: &[prop("title", Kind::Text, "a one-line description")],
        doc: "Names the scenario. This must be the first line of the file.",
        example: "scenario \"ACK-02\" title=\"acks=1: an acknowledged record is lost on failover\"",
        ..DEFAULTS
    },
    Keyword {
        name: "versions",
        scope: Scope::Head,
        args: &[some("release", Kind::Version)],
        doc: "Runs the scenario once for each of these Kafka versions, emulating that version's \
             behavior. Defaults to the latest version.",
        example: "versions \"3.6\" \"4.4\"",
        ..DEFAULTS
    },
    Keyword {
        name: "variants",
        scope: Scope::Head,
        args: &[some("name", Kind::Name)],
        doc: "Runs the scenario once for each variant name. Use `when` for the lines that apply only \
             to some variants.",
        example: "variants idempotent plain",
        ..DEFAULTS
    },
    Keyword {
        name: "cluster",
        scope: Scope::Head,
        props: &[
            prop("brokers", Kind::Count, "the number of brokers, with node ids 1, 2, 3 … (default: 3)"),
            prop(
                "first-broker",
                Kind::Count,
                "number the brokers from this id, such as 0 or 1001 (default: 1)",
            ),
            prop(
                "controllers",
                Kind::Count,
                "the number of controllers, 1 or 3, with node ids from 100, or after the brokers' ids if a \
                 broker has one of those (default: 1)",
            ),
            prop("seed", Kind::Count, "the seed for all randomness (default: 0)"),
            prop("latency", Kind::Time, "the latency of each message between nodes (default: 0s)"),
            prop("jitter", Kind::Time, "the maximum extra latency, uniformly distributed (default: 0s)"),
            prop("broker-ids", Kind::Nodes, "the brokers' ids, such as \"11,25,27\", instead of `brokers`"),
            prop(
                "combined",
                Kind::Flag,
                "run the controllers in the processes of the first brokers: as many as `controllers`, or else up to five (default: #false)",
            ),
        ],
        block: Some(Scope::Cluster),
        doc: "Defines the cluster. The default is three brokers and one controller.",
        example: "cluster brokers=3 latency=1ms",
        ..DEFAULTS
    },
    Keyword {
        name: "broker",
        scope: Scope::Cluster,
        args: &[arg("broker", Kind::Node)],
        props: &[prop("rack", Kind::Text, "the broker's `broker.rack`")],
        doc: "Configures one broker. If `cluster` neither counts nor lists its brokers, and an id is not 1, 2 \
             or 3, these lines are the list of brokers.",
        example: "cluster brokers=2 {\n    broker 1 rack=a\n    broker 2 rack=b\n}",
        ..DEFAULTS
    },
    Keyword {
        name: "legacy-behavior",
        scope: Scope::Head,
        args: &[some("switch", Kind::Text)],
        doc: "Turns individual legacy behaviors of older Kafka releases on or off. Write `NAME`, or \
             `NAME=on` or `NAME=off` in quotes. The behaviors are listed in [Kafka \
             versions](kafka-versions.md).",
        example: "legacy-behavior truncate_to_hw \"elr=off\"",
        ..DEFAULTS
    },
    Keyword {
        name: "config",
        scope: Scope::Head,
        configs: true,
        doc: "Sets server properties on every node, using Kafka's configuration keys.",
        example: "config min.insync.replicas=2 unclean.leader.election.enable=#true",
        ..DEFAULTS
    },
    Keyword {
        name: "topic",
        scope: Scope::Head,
        args: &[arg("name", Kind::Name)],
        props: &[
            prop("partitions", Kind::Count, "the number of partitions (default: 1)"),
            REPLICATION_FACTOR,
            REPLICAS,
        ],
        configs: true,
        block: Some(Scope::Topic),
        doc: "Creates a topic before the first step. By default, each partition has a replica on every \
             broker, in node id order. Properties with a dot in their name set the topic's \
             configuration.",
        example: "topic t replicas=\"1,2,3\" min.insync.replicas=2",
    },
    Keyword {
        name: "partition",
        scope: Scope::Topic,
        args: &[arg("index", Kind::Count)],
        props: &[prop("replicas", Kind::Nodes, "the replicas, starting with the preferred leader")],
        doc: "Assigns the replicas of one partition.",
        example: "topic t {\n    partition 0 replicas=\"1,2\"\n    partition 1 replicas=\"2,3\"\n}",
        ..DEFAULTS
    },
    Keyword {
        name: "producer",
        scope: Scope::Head,
        args: &[arg("name", Kind::Name)],
        props: &[
            prop("acks", Kind::Acks, "`acks` (default: all)"),
            prop(
                "idempotence",
                Kind::Flag,
                "`enable.idempotence` (default: #true with acks=all, otherwise #false)",
            ),
            prop(
                "retries",
                Kind::Count,
                "the number of retries after a retriable error (default: 0); if it is set, it also limits \
                 the retries of a transaction step after request timeouts",
            ),
            prop("retry-backoff", Kind::Time, "`retry.backoff.ms` (default: 100ms)"),
            prop("request-timeout", Kind::Time, "`request.timeout.ms` (default: 30s)"),
            prop("delivery-timeout", Kind::Time, "`delivery.timeout.ms` (default: 2m)"),
            prop(
                "transactional-id",
                Kind::Text,
                "`transactional.id`, which makes the producer transactional",
            ),
            prop("transaction-timeout", Kind::Time, "`transaction.timeout.ms` (default: 1m)"),
            prop(
                "transaction-version",
                Kind::Count,
                "the transaction protocol: 2 (KIP-890), or 1 as in clients before 4.0 (default: 2 for \
                 Kafka 4.0 and later, otherwise 1)",
            ),
            USER,
            PASSWORD,
            MECHANISM,
            RENEWS,
            prop(
                "java-defaults",
                Kind::Flag,
                "behave like the Java producer: retry until the delivery timeout, double the backoff up to 1s, \
                 cache leaders for 5m or until a request fails, and keep at most 5 requests per partition in \
                 flight (default: #false)",
            ),
        ],
        doc: "Declares a producer, which sends records only when a step requests it. By default it \
             does not retry, so that every error is visible.",
        example: "producer p acks=1",
        ..DEFAULTS
    },
    Keyword {
        name: "consumer",
        scope: Scope::Head,
        args: &[arg("name", Kind::Name)],
        props: &[
            prop(
                "isolation",
                Kind::Text,
                "`isolation.level`: read_uncommitted or read_committed (default: read_uncommitted)",
            ),
            prop("rack", Kind::Text, "`client.rack`"),
            prop("reset", Kind::Text, "`auto.offset.reset`: latest, earliest or none (default: latest)"),
            prop("group", Kind::Text, "`group.id`"),
            prop("instance", Kind::Text, "`group.instance.id`"),
            prop("protocol", Kind::Text, "`group.protocol`: classic or consumer (default: classic)"),
            prop(
                "session-timeout",
                Kind::Time,
                "`session.timeout.ms` (default: 45s); with protocol=consumer, the broker sets it",
            ),
            prop(
                "heartbeat",
                Kind::Time,
                "`heartbeat.interval.ms` (default: 3s); with protocol=consumer, the broker sets it",
            ),
            prop("max-poll-interval", Kind::Time, "`max.poll.interval.ms` (default: 5m)"),
            prop(
                "assignor",
                Kind::Text,
                "the assignor: range (default) or cooperative-sticky; with protocol=consumer, \
                 `group.remote.assignor`: uniform (default) or range",
            ),
            prop("request-timeout", Kind::Time, "`request.timeout.ms` (default: 30s)"),
            USER,
            PASSWORD,
            MECHANISM,
            RENEWS,
            prop("metadata-max-age", Kind::Time, "`metadata.max.age.ms` (default: 5m)"),
        ],
        doc: "Declares a consumer, which acts only when a step requests it. With `consume`, it sends \
             plain fetches, so that every error is visible. With `assign`, `subscribe` and `poll`, it \
             behaves like Kafka's consumer.",
        example: "consumer c",
        ..DEFAULTS
    },
    Keyword {
        name: "application",
        scope: Scope::Head,
        props: &[
            prop("consumes", Kind::Name, "a topic that the application consumes; requires `group`"),
            prop("group", Kind::Text, "the `group.id` of its consumers"),
            prop("produces", Kind::Name, "a topic to which it keeps writing"),
        ],
        doc: "Describes the application that the scenario tests with `klamm run --scenario`. If the \
             scenario runs alone, simulated clients replace it: a consumer that commits every record, and \
             a producer that sends one record per second.",
        example: "topic orders\napplication consumes=orders group=billing",
        ..DEFAULTS
    },
    Keyword {
        name: "note",
        args: &[any("prose", Kind::Text)],
        doc: "Adds a note to the report. A line that consists only of a quoted string is also a note.",
        example: "note \"No follower has fetched the two records yet.\"\n\"The leader is about to crash.\"",
        ..DEFAULTS
    },
];
