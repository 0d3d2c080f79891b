//! Recognizes intentional differences in random walks.

use std::collections::{BTreeMap, BTreeSet};

use super::plan::Step;
use crate::transcript::{Difference, Transcript};

/// A difference between klamm and Kafka that is documented in `docs/reference/differences.md`.
#[derive(Debug, Clone, Copy)]
pub struct KnownWalkDifference {
    /// The name to report when a walk encounters it.
    pub name: &'static str,
    /// A phrase from its entry in `docs/reference/differences.md`.
    pub doc_phrase: &'static str,
    /// Returns whether a difference is an instance of this one.
    is: fn(&Difference) -> bool,
}

/// The difference caused by the order in which assignors iterate over members.
const SHARES: &str = "an assignor gives more to one member and less to another";

/// The difference in which a member is assigned partitions that it did not subscribe to.
const UNSUBSCRIBED: &str = "a member without a subscription is to read what the others subscribe to";

/// The difference in which Kafka drops a group.
const FORGOTTEN: &str = "an unknown member joined a consumer group without members";

/// All known differences that a walk can encounter.
pub const KNOWN_WALK_DIFFERENCES: &[KnownWalkDifference] = &[
    KnownWalkDifference {
        name: "a member that was assigned its id joins with an instance id that it did not have",
        doc_phrase: "joins with its assigned member ID and an instance ID that it did not send before",
        is: |difference| {
            is_step(difference, "join")
                && difference.kafka.contains("error_code: UNKNOWN_SERVER_ERROR")
                && difference.klamm.contains("error_code: UNKNOWN_MEMBER_ID")
        },
    },
    KnownWalkDifference {
        name: "a group becomes a consumer group while a member joins that does not have its protocol",
        doc_phrase: "A classic group cannot be upgraded to a consumer group while a joining member lacks",
        is: |difference| {
            is_step(difference, "consumer-heartbeat")
                && difference.kafka.contains("error_code: UNKNOWN_SERVER_ERROR")
                && difference.klamm.contains("the embedded consumer protocol is malformed")
        },
    },
    KnownWalkDifference {
        name: "a group whose first members are still joining is described",
        doc_phrase: "a group whose first members are still joining is visible in klamm",
        is: |difference| {
            is_step(difference, "describe-group")
                && difference.kafka.contains("group_state: \"Dead\"")
                && NEW.iter().any(|state| difference.klamm.contains(state))
        },
    },
    KnownWalkDifference {
        name: "a group whose first members are still joining is described as a consumer group",
        doc_phrase: "a group whose first members are still joining is visible in klamm",
        is: |difference| {
            is_step(difference, "describe-consumers")
                && difference.kafka.contains(" not found.")
                && difference.klamm.contains(" is not a consumer group.")
        },
    },
    KnownWalkDifference {
        name: "a group whose first members are still joining is listed",
        doc_phrase: "a group whose first members are still joining is visible in klamm",
        is: |difference| {
            is_step(difference, "list-groups")
                && difference.kafka.contains("groups: []")
                && NEW.iter().any(|state| difference.klamm.contains(state))
        },
    },
    KnownWalkDifference {
        name: FORGOTTEN,
        doc_phrase: "An unknown member cannot join an empty consumer group, and the group is kept",
        is: |difference| {
            is_step(difference, "delete-group")
                && difference.kafka.contains("error_code: GROUP_ID_NOT_FOUND")
                && difference.klamm.contains("error_code: NONE")
        },
    },
    KnownWalkDifference {
        name: UNSUBSCRIBED,
        doc_phrase: "A member that joins a consumer group with no subscription at all gets no partitions",
        is: |difference| {
            let others = |side: &str| -> Vec<String> {
                let lines = side.lines().map(str::trim);
                let others = lines.filter(|line| !line.contains("assignment: {topic_partitions: "));
                others.map(str::to_owned).collect()
            };
            is_step(difference, "describe-consumers")
                && difference.kafka.contains("subscribed_topic_names: []")
                && others(&difference.kafka) == others(&difference.klamm)
        },
    },
    KnownWalkDifference {
        name: "a transaction is open where records were deleted",
        doc_phrase: "The last stable offset is never below the log start offset",
        is: |difference| {
            let stable = "last_stable_offset: ";
            let others = |side: &str| {
                side.lines().filter(|line| !line.contains(stable)).map(str::to_owned).collect::<Vec<_>>()
            };
            is_step(difference, "fetch") && others(&difference.kafka) == others(&difference.klamm) && {
                let values = |side: &str, of: &str| -> Vec<i64> {
                    let values = side.lines().filter_map(|line| line.trim().strip_prefix(of)?.parse().ok());
                    values.collect()
                };
                let starts = values(&difference.klamm, "log_start_offset: ");
                let (kafka, klamm) = (values(&difference.kafka, stable), values(&difference.klamm, stable));
                let each = kafka.iter().zip(&klamm).zip(&starts);
                each.into_iter()
                    // Old versions do not return the log start offset.
                    .all(|((kafka, klamm), start)| {
                        kafka == klamm || kafka < klamm && (klamm == start || *start == -1)
                    })
            }
        },
    },
    KnownWalkDifference {
        name: "the end of what is committed, where records of an open transaction were deleted",
        doc_phrase: "The last stable offset is never below the log start offset",
        is: |difference| {
            let end = |side: &str| -> Option<i64> {
                side.split_once(" offset: ")?.1.split(',').next()?.parse().ok()
            };
            is_step(difference, "list-offsets")
                && difference.label.contains("isolation=1")
                && !difference.label.contains(" at=")
                && end(&difference.kafka).is_some_and(|kafka| end(&difference.klamm) > Some(kafka))
        },
    },
    KnownWalkDifference {
        name: SHARES,
        doc_phrase: "Server-side assignors iterate over members and topics in ID order",
        is: |difference| {
            let before = |side: &str| side.split_once("assignment: {").map(|(before, _)| before.to_owned());
            // A share group can assign a partition to several members. Only the member that gains
            // one receives an assignment.
            let more = |side: &str, other: &str| {
                is_step(difference, "share-heartbeat")
                    && before(side).is_some()
                    && before(side).as_deref()
                        == other.split_once("assignment: null").map(|(before, _)| before)
            };
            let both = ["consumer-heartbeat", "share-heartbeat"].iter().any(|kind| is_step(difference, kind))
                && before(&difference.kafka).is_some()
                && before(&difference.kafka) == before(&difference.klamm);
            both || more(&difference.kafka, &difference.klamm) || more(&difference.klamm, &difference.kafka)
        },
    },
];

/// The states of a group before its first generation.
const NEW: &[&str] = &[
    "group_state: \"Empty\"",
    "group_state: \"PreparingRebalance\"",
    "group_state: \"CompletingRebalance\"",
];

/// Returns whether a difference is in a step of this kind.
fn is_step(difference: &Difference, kind: &str) -> bool {
    difference.label.split(' ').nth(1) == Some(kind)
}

impl PartialEq for KnownWalkDifference {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

/// Returns the first unexpected difference, and the known differences before it.
pub fn first_unexpected(
    kafka: &Transcript,
    klamm: &Transcript,
) -> (Option<Difference>, Vec<&'static KnownWalkDifference>) {
    let mut meant = Vec::new();
    // Groups whose assignments have diverged. Later differences in these groups are ignored, unless
    // the error codes differ.
    let mut diverged = BTreeSet::new();
    let silently_diverged = silently_diverged(kafka);
    for difference in kafka.compare(klamm) {
        let group = group_of(&difference.label);
        let since = group.and_then(|group| silently_diverged.get(group));
        if since.is_some_and(|since| number_of(&difference.label) > Some(*since)) {
            diverged.extend(group);
        }
        match KNOWN_WALK_DIFFERENCES.iter().find(|meant| (meant.is)(&difference)) {
            Some(known) => {
                if [SHARES, UNSUBSCRIBED].contains(&known.name) {
                    diverged.extend(group);
                }
                meant.push(known);
            }
            None if group.is_some_and(|group| diverged.contains(group)) && same_errors(&difference) => {}
            None => return (Some(difference), meant),
        }
    }
    (None, meant)
}

/// Returns whether both clusters responded with the same error codes.
fn same_errors(difference: &Difference) -> bool {
    let errors = |response: &str| -> Vec<_> {
        let codes = response.split("error_code: ").skip(1);
        codes.filter_map(|rest| rest.split([',', '\n', ' ', '}']).next().map(str::to_owned)).collect()
    };
    errors(&difference.kafka) == errors(&difference.klamm)
}

/// Returns the groups that diverge without a visible difference, each with the step where that
/// happens: groups that Kafka dropped ([`FORGOTTEN`]), and groups with a member that has no
/// subscription ([`UNSUBSCRIBED`]).
fn silently_diverged(kafka: &Transcript) -> BTreeMap<&'static str, usize> {
    let mut consumers = BTreeSet::new();
    let mut silently_diverged = BTreeMap::new();
    for (label, response) in kafka.responses() {
        let Some(group) = group_of(label) else { continue };
        let joins = label.contains(" consumer-heartbeat ") && response.contains("error_code: NONE");
        let is_forgotten = label.contains(" join ")
            && response.contains("error_code: UNKNOWN_MEMBER_ID")
            && consumers.contains(group);
        if joins {
            consumers.insert(group);
        }
        if is_forgotten || joins && label.contains("topics=nothing") {
            silently_diverged.entry(group).or_insert_with(|| number_of(label).unwrap_or_default());
        }
    }
    silently_diverged
}

/// Parses the step number from a label.
fn number_of(label: &str) -> Option<usize> {
    label.split_once(": ")?.0.parse().ok()
}

/// Returns the symbolic name of a step's group.
fn group_of(label: &str) -> Option<&'static str> {
    let label = label.split(" | ").next()?;
    let step = Step::parse(label.split_once(": ")?.1).ok()?;
    step.kind().fields.iter().any(|(field, _)| *field == "group").then(|| step.value("group"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_known_difference_is_documented() {
        let docs = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/differences.md");
        let docs = std::fs::read_to_string(docs).unwrap();
        let docs: Vec<_> = docs.split_whitespace().collect();
        let docs = docs.join(" ");
        for meant in KNOWN_WALK_DIFFERENCES {
            assert!(
                docs.contains(meant.doc_phrase),
                "docs/reference/differences.md does not contain {:?}",
                meant.doc_phrase
            );
        }
    }
    /// Builds a transcript in which a member is assigned partitions and then heartbeats again.
    fn heartbeats(partitions: &str, error: &str, epoch: i32) -> Transcript {
        Transcript::parse(&format!(
            "== 1: consumer-heartbeat v1 -- ConsumerGroupHeartbeat\nv1\n  error_code: NONE\n  \
             assignment: {{topic_partitions: [{partitions}]}}\n\
             == 2: consumer-heartbeat v1 -- ConsumerGroupHeartbeat\nv1\n  error_code: {error}\n  \
             member_epoch: {epoch}\n"
        ))
    }

    #[test]
    fn diverged_assignment_allows_different_epochs_but_not_errors() {
        let kafka = heartbeats("0, 1", "NONE", 3);
        assert_eq!(first_unexpected(&kafka, &heartbeats("0", "NONE", 2)).0, None);
        let invalid = first_unexpected(&kafka, &heartbeats("0", "UNKNOWN_MEMBER_ID", 0)).0;
        assert_eq!(invalid.map(|invalid| invalid.label), Some("2: consumer-heartbeat v1".to_owned()));
    }

    #[test]
    fn group_dropped_by_kafka_may_have_different_epochs() {
        let walk = |joined: &str, epoch: i32| {
            Transcript::parse(&format!(
                "== 1: consumer-heartbeat v1 -- ConsumerGroupHeartbeat\nv1\n  error_code: NONE\n\
                 == 2: join v7 group=g2 -- JoinGroup\nv7\n  error_code: {joined}\n\
                 == 3: consumer-heartbeat v1 -- ConsumerGroupHeartbeat\nv1\n  error_code: NONE\n  \
                 member_epoch: {epoch}\n"
            ))
        };
        assert_eq!(first_unexpected(&walk("UNKNOWN_MEMBER_ID", 2), &walk("UNKNOWN_MEMBER_ID", 4)).0, None);
        assert!(first_unexpected(&walk("NONE", 2), &walk("NONE", 4)).0.is_some());
    }

    #[test]
    fn last_stable_offset_may_differ_only_below_log_start_offset() {
        let fetch = |stable: i64, start: i64| {
            Transcript::parse(&format!(
                "== 1: fetch v12 -- Fetch\nv12\n  last_stable_offset: {stable}\n  log_start_offset: {start}\n"
            ))
        };
        assert_eq!(first_unexpected(&fetch(0, 2), &fetch(2, 2)).0, None);
        assert!(first_unexpected(&fetch(0, 2), &fetch(3, 2)).0.is_some());
        assert!(first_unexpected(&fetch(2, 2), &fetch(3, 2)).0.is_some());
    }
}
