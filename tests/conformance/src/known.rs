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

const NO_GROUP: &str = "a fully rejected commit creates no group; in Kafka it does";

const NAMED_TWICE: &str = "a group that is requested twice is returned once";

const NEGATIVE_SIZE: &str = "klamm treats a negative size as 0; Kafka throws an exception";

const NO_SHARD: &str = "no shard of Kafka's cache covers this session id, so it throws an exception";

const REGEX: &str = "the error message comes from a different regular expression library";

/// All known differences. An entry that no longer differs fails the comparison, which keeps the
/// list current.
pub const KNOWN: &[KnownDifference] = &[
    known("cluster", "the log directory's partitions", NO_SIZE),
    known("cluster", "partitions of an unknown topic", NO_SIZE),
    known("cluster", "no partitions", NO_SIZE),
    known("cluster", "every partition", NO_SIZE),
    known(
        "metadata",
        "partitions: an invalid name",
        "klamm returns a specific error; Kafka throws an exception",
    ),
    known("configs", "broker loggers", "klamm's brokers have no loggers of their own"),
    known(
        "configs",
        "validate: an unknown operation",
        "klamm returns a specific error; Kafka throws an exception",
    ),
    known(
        "configs",
        "validate brokers: a per-broker key, cluster-wide",
        "listeners are derived from the cluster's topology and cannot be set",
    ),
    known("produce", "no records (null)", "Kafka never responds"),
    known("consumer_groups", "join: an invalid regular expression", REGEX),
    known("consumer_groups", "heartbeat: an invalid regular expression", REGEX),
    known("consumer_groups", "described twice", NAMED_TWICE),
    known("share_groups", "described twice", NAMED_TWICE),
    known("share_records", "fetch: a negative number of bytes", NEGATIVE_SIZE),
    known("extremes", "fetch: at most -1 bytes", NEGATIVE_SIZE),
    known("extremes", "fetch: at most -2147483648 bytes", NEGATIVE_SIZE),
    known("extremes", "fetch: epoch 1 of session -2147483648", NO_SHARD),
    known("extremes", "fetch: epoch 2147483647 of session 2147483647", NO_SHARD),
    known("transaction_offsets", "commit: an unknown member", NO_GROUP),
    known("transaction_offsets", "commit: an unknown instance id", NO_GROUP),
    known("transaction_offsets", "commit: a generation without a member", NO_GROUP),
    known("offsets", "fetch: several groups", NAMED_TWICE),
    known(
        "streams_groups",
        "described with a member",
        "Kafka reports an internal topic's partition count only after the group's next change",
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
