//! Consumer group steps (KIP-848): heartbeats that join, report owned partitions and leave.

use std::collections::BTreeMap;

use klamm_wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use klamm_wire::messages::{ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse};
use klamm_wire::{ApiKey, ErrorCode, Uuid};

use super::{Area, BROKER, Kind, NOT_DRAWN, Step, Walk, count};
use crate::session::{group, text, topic};
use crate::subjects::requests::consumer_beat;

const GROUPS: &[(&str, u64)] = &[("g2", 12), ("g1", 2), ("g3", 1), ("g4", 1)];

/// Subscriptions, with one topic each. With two topics, Kafka's assignment depends on the hash
/// order of their random ids.
const TOPICS: &[(&str, u64)] =
    &[("same", 8), ("a", 2), ("b", 2), ("none", 1), ("nothing", 1), ("a+b", NOT_DRAWN)];
/// Preferred assignors. `uniform` is never sampled: if it ties with `range`, Kafka alternates
/// between them by hash order, and every heartbeat starts a new epoch.
const ASSIGNORS: &[(&str, u64)] = &[("any", 12), ("range", 2), ("nobody", 1), ("uniform", NOT_DRAWN)];

/// Member state by group and symbolic name.
#[derive(Debug, Default)]
pub(crate) struct Members(BTreeMap<(&'static str, &'static str), Member>);

/// A member's epoch and owned partitions.
#[derive(Debug, Clone, Default)]
struct Member {
    epoch: i32,
    owned: Vec<TopicPartitions>,
}

impl Members {
    /// Returns a member's id and epoch.
    pub(super) fn who(&self, of: &'static str, word: &'static str) -> (String, i32) {
        (word.to_owned(), self.0.get(&(of, word)).map_or(0, |member| member.epoch))
    }
}

pub(crate) const BEAT: Kind = Kind {
    name: "consumer-heartbeat",
    area: Area::Consumer,
    api: ApiKey::ConsumerGroupHeartbeat,
    versions: None,
    often: 12,
    fields: &[
        ("group", GROUPS),
        ("member", &[("n1", 6), ("n2", 4), ("n3", 1)]),
        ("epoch", &[("right", 20), ("0", 2), ("-1", 3), ("-2", 1), ("older", 1), ("newer", 1)]),
        ("topics", TOPICS),
        ("owned", &[("assigned", 8), ("same", 4), ("nothing", 1), ("other", 1)]),
        ("instance", &[("none", 12), ("i1", 2)]),
        ("assignor", ASSIGNORS),
        ("broker", BROKER),
    ],
    run: beat,
};

fn beat(w: &mut Walk, step: &Step) -> anyhow::Result<()> {
    let (of, word) = (step.word("group"), step.word("member"));
    let name = w.called(of);
    let mut member = w.consumers.0.get(&(of, word)).cloned().unwrap_or_default();
    let epoch = match step.word("epoch") {
        "right" => member.epoch,
        "older" => member.epoch - 1,
        "newer" => member.epoch + 1,
        other => other.parse()?,
    };
    let joins = epoch == 0;
    let topics = match step.word("topics") {
        "same" if joins => Some("a"),
        "same" => None,
        other => Some(other),
    };
    let topics = topics.map(|topics| topics.split('+').filter(|word| *word != "nothing").collect::<Vec<_>>());
    for word in topics.iter().flatten() {
        w.topic(word)?;
    }
    let owned = match step.word("owned") {
        _ if joins => Some(vec![]),
        "assigned" => Some(member.owned.clone()),
        "nothing" => Some(vec![]),
        "other" => {
            Some(vec![TopicPartitions::default().with_topic_id(Uuid::from_u128(77)).with_partitions(vec![0])])
        }
        _ => None,
    };
    let said = |field, none| Some(step.word(field)).filter(|word| *word != none).map(text);
    let mut request = consumer_beat(&name, word, epoch)
        .with_subscribed_topic_names(
            topics.map(|topics| topics.into_iter().map(|word| topic(&w.called(word))).collect()),
        )
        .with_topic_partitions(owned)
        .with_server_assignor(said("assignor", "any"))
        .with_instance_id(said("instance", "none"));
    if joins {
        request.rebalance_timeout_ms = 300_000;
    }
    w.at_group(step, &name)?;
    let answer = w.ask_part(step, &request, |answer| {
        let assigned = answer.assignment.iter_mut().flat_map(|assignment| &mut assignment.topic_partitions);
        assigned.for_each(|topic| count(&mut topic.partitions));
    })?;
    let Some(answer) = answer else { return Ok(()) };
    if answer.error_code == 0 {
        member.epoch = answer.member_epoch.max(0);
        if let Some(assigned) = answer.assignment {
            let assigned = assigned.topic_partitions.into_iter();
            member.owned = assigned
                .map(|of| {
                    TopicPartitions::default().with_topic_id(of.topic_id).with_partitions(of.partitions)
                })
                .collect();
        }
    }
    let over = [ErrorCode::UnknownMemberId, ErrorCode::FencedMemberEpoch].map(ErrorCode::code);
    if answer.member_epoch < 0 || over.contains(&answer.error_code) {
        member = Member::default();
    }
    w.consumers.0.insert((of, word), member);
    Ok(())
}

pub(crate) const DESCRIBE: Kind = Kind {
    name: "describe-consumers",
    area: Area::Consumer,
    api: ApiKey::ConsumerGroupDescribe,
    versions: None,
    often: 3,
    fields: &[("group", GROUPS), ("broker", BROKER)],
    run: |w, step| {
        let name = w.called(step.word("group"));
        w.at_group(step, &name)?;
        let request = ConsumerGroupDescribeRequest::default().with_group_ids(vec![group(&name)]);
        let forget = |answer: &mut ConsumerGroupDescribeResponse| {
            for member in answer.groups.iter_mut().flat_map(|group| &mut group.members) {
                let assigned = member.assignment.topic_partitions.iter_mut();
                let assigned = assigned.chain(&mut member.target_assignment.topic_partitions);
                assigned.for_each(|topic| count(&mut topic.partitions));
            }
        };
        w.ask_part(step, &request, forget).map(drop)
    },
};
