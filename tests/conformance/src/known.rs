//! Intentional differences from Kafka. Each is documented in `docs/reference/differences.md`.

use crate::transcript::Difference;

/// A step in which klamm intentionally responds differently.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KnownDifference {
    /// The suite's name.
    pub suite: &'static str,
    /// The step's label.
    pub label: &'static str,
    /// The reason for the difference.
    pub reason: &'static str,
}

const fn known(suite: &'static str, label: &'static str, reason: &'static str) -> KnownDifference {
    KnownDifference { suite, label, reason }
}

const NO_SIZE: &str = "a log directory in memory has no size";

const NO_GROUP: &str = "a commit of which nothing is accepted leaves no group behind; in Kafka it does";

const NAMED_TWICE: &str = "a group that is named twice is answered once";

const NEGATIVE_SIZE: &str = "klamm takes a negative size for none; in Kafka an exception escapes";

const NO_SHARD: &str = "no part of Kafka's cache holds such a session id, and an exception escapes";

const REGEX: &str = "what is wrong with a regular expression is told in the words of another library";

/// All known differences. An entry that no longer differs fails the comparison, which keeps the
/// list current.
pub const KNOWN: &[KnownDifference] = &[
    known("cluster", "the log directory's partitions", NO_SIZE),
    known("cluster", "partitions of no topic", NO_SIZE),
    known("cluster", "no partitions", NO_SIZE),
    known("cluster", "every partition", NO_SIZE),
    known(
        "metadata",
        "partitions: an invalid name",
        "klamm says what is wrong; in Kafka an exception escapes",
    ),
    known("configs", "broker loggers", "klamm's brokers have no loggers of their own"),
    known(
        "configs",
        "validate: an unknown operation",
        "klamm says what is wrong; in Kafka an exception escapes",
    ),
    known(
        "configs",
        "validate brokers: a key of one broker only, everywhere",
        "listeners follow from the cluster's shape and cannot be set",
    ),
    known("produce", "no records (null)", "Kafka never answers"),
    known("consumer_groups", "enter: a regular expression that is none", REGEX),
    known("consumer_groups", "beat: a regular expression that is none", REGEX),
    known("consumer_groups", "described twice", NAMED_TWICE),
    known("share_groups", "described twice", NAMED_TWICE),
    known("share_records", "fetch: a negative number of bytes", NEGATIVE_SIZE),
    known("extremes", "fetch: at most -1 bytes", NEGATIVE_SIZE),
    known("extremes", "fetch: at most -2147483648 bytes", NEGATIVE_SIZE),
    known("extremes", "fetch: epoch 1 of session -2147483648", NO_SHARD),
    known("extremes", "fetch: epoch 2147483647 of session 2147483647", NO_SHARD),
    known("transaction_offsets", "commit: an unknown member", NO_GROUP),
    known("transaction_offsets", "commit: an instance id that is unknown", NO_GROUP),
    known("transaction_offsets", "commit: a generation without a member", NO_GROUP),
    known("offsets", "fetch: several groups", NAMED_TWICE),
    known(
        "streams_groups",
        "described with a member",
        "Kafka tells how many partitions an internal topic has only after the group's next change",
    ),
];

/// Returns the differences that are not in the known list, and the labels of known entries that no
/// longer differ.
pub fn unexpected(suite: &str, differences: Vec<Difference>) -> (Vec<Difference>, Vec<&'static str>) {
    let known = || KNOWN.iter().filter(|known| known.suite == suite);
    let stale = known()
        .map(|known| known.label)
        .filter(|label| differences.iter().all(|difference| difference.label != *label))
        .collect();
    let unknown = differences
        .into_iter()
        .filter(|difference| known().all(|known| known.label != difference.label))
        .collect();
    (unknown, stale)
}
