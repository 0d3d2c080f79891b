//! The keywords for background loads.

use super::steps::{SIZE, WITHIN};
use super::{DEFAULTS, Keyword, Kind, Scope, arg, prop};

pub(super) const KEYWORDS: &[Keyword] = &[
    Keyword {
        name: "load",
        args: &[arg("producer", Kind::Name)],
        props: &[
            prop("to", Kind::Partition, "the partition; optional if the scenario has only one"),
            prop("topic", Kind::Name, "send to each partition of this topic in turn, instead of `to`"),
            prop("every", Kind::Time, "the interval between records, at least 1ms (default: 100ms)"),
            prop(
                "during",
                Kind::Time,
                "the duration of the load (default: until `end-load` or the end of the scenario)",
            ),
            prop("prefix", Kind::Name, "the prefix of the record values, which are numbered (default: load)"),
            prop(
                "first",
                Kind::Count,
                "the number of the first record, unless the producer's earlier loads have passed it (default: 0)",
            ),
            SIZE,
        ],
        doc: "Starts producing at a fixed rate in the background while the following steps run. Each \
             record is sent in its own batch, outside any transaction. The load pauses while 100 \
             records are pending. The report summarizes its results in one line per step. Repeat the \
             step to change the rate.",
        example: "producer steady retries=1000\nload steady every=50ms\nadvance 10s\nend-load steady\nexpect { load steady at-least=190 failed=0 lost=0; }",
        ..DEFAULTS
    },
    Keyword {
        name: "end-load",
        args: &[arg("producer", Kind::Name)],
        props: &[
            WITHIN,
            prop("wait", Kind::Flag, "wait for the results before the next step (default: #true)"),
        ],
        doc: "Stops a producer's background load, and waits until each of its records has succeeded or \
             failed.",
        example: "load p\nadvance 1s\nend-load p",
        ..DEFAULTS
    },
    Keyword {
        name: "load",
        scope: Scope::Expect,
        args: &[arg("producer", Kind::Name)],
        props: &[
            prop("at-least", Kind::Count, "the minimum number of acknowledged records"),
            prop("failed", Kind::Count, "the number of failed records"),
            prop(
                "lost",
                Kind::Count,
                "the number of acknowledged records that are missing from the leader's log",
            ),
        ],
        doc: "Checks the combined results of all background loads of a producer.",
        example: "load p\nadvance 1s\nend-load p\nexpect { load p at-least=9 failed=0; }",
        ..DEFAULTS
    },
];
