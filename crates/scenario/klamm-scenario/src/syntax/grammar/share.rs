//! The keywords for share consumers.

use super::users::{MECHANISM, PASSWORD, RENEWS, USER};
use super::{DEFAULTS, Keyword, Kind, Scope, any, arg, optional, prop, some};

pub(super) const KEYWORDS: &[Keyword] = &[
    Keyword {
        name: "share-consumer",
        scope: Scope::Head,
        args: &[arg("name", Kind::Name)],
        props: &[prop("group", Kind::Text, "`group.id` (required)"), USER, PASSWORD, MECHANISM, RENEWS],
        doc: "Declares a share consumer (KIP-932), which acts only when a step requests it. Its name \
             is its member id. It sends a heartbeat with each of its steps, and none in between.",
        example: "share-consumer s group=work",
        ..DEFAULTS
    },
    Keyword {
        name: "share-join",
        args: &[arg("share-consumer", Kind::Name), some("topic", Kind::Name)],
        props: &[
            prop("error", Kind::Error, "the expected error (default: NONE)"),
            prop("within", Kind::Time, "the maximum time to wait (default: 60s)"),
        ],
        doc: "Joins the share group with a subscription to these topics, and waits until a partition \
             is assigned. A new group starts at the end of the log as of its first fetch.",
        example: "share-consumer s group=work\nshare-join s t",
        ..DEFAULTS
    },
    Keyword {
        name: "share-poll",
        args: &[arg("share-consumer", Kind::Name), optional("partition", Kind::Partition)],
        props: &[prop("error", Kind::Error, "the expected error (default: NONE)")],
        doc: "Acquires records from a partition's leader. They stay locked for this consumer until it \
             acknowledges them or the lock expires (`group.share.record.lock.duration.ms`). If the \
             share session is lost, as after a restart, the consumer opens a new one.",
        example: "share-consumer s group=work\nshare-join s t\nshare-poll s\nproduce p a b\nshare-poll s\nexpect { acquired s a b deliveries=1; }",
        ..DEFAULTS
    },
    Keyword {
        name: "acknowledge",
        args: &[arg("share-consumer", Kind::Name), arg("how", Kind::Text), any("record", Kind::Text)],
        props: &[prop("error", Kind::Error, "the expected error (default: NONE)")],
        doc: "Acknowledges the given acquired records, or all of them if none are given. The types are \
             `accept` (processed), `release` (available for redelivery), `reject` (never redelivered) \
             and `renew` (keep the records and extend their locks).",
        example: "share-consumer s group=work\nshare-join s t\nshare-poll s\nproduce p a b\nshare-poll s\nacknowledge s accept a\nacknowledge s release b",
        ..DEFAULTS
    },
    Keyword {
        name: "share-leave",
        args: &[arg("share-consumer", Kind::Name)],
        props: &[prop("error", Kind::Error, "the expected error (default: NONE)")],
        doc: "Leaves the share group gracefully.",
        example: "share-consumer s group=work\nshare-join s t\nshare-leave s",
        ..DEFAULTS
    },
    Keyword {
        name: "acquired",
        scope: Scope::Expect,
        args: &[arg("share-consumer", Kind::Name), any("record", Kind::Text)],
        props: &[
            prop("of", Kind::Partition, "the partition; optional if the scenario has only one"),
            prop("deliveries", Kind::Count, "the delivery count of each record, across all consumers"),
        ],
        doc: "Checks the records that a share consumer has acquired and not yet acknowledged, in \
             offset order.",
        example: "share-consumer s group=work\nshare-join s t\nshare-poll s\nproduce p a\nshare-poll s\nexpect { acquired s a deliveries=1; }",
        ..DEFAULTS
    },
];
