//! Consumer group steps (KIP-848): heartbeats that join, report owned partitions and leave.

use std::collections::BTreeMap;

use klamm_wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use klamm_wire::messages::{ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse};
use klamm_wire::{ApiKey, ErrorCode, Uuid};

use super::{Area, BROKER, Kind, NEVER_SAMPLED, Step, Walk, count};
use crate::session::{group, text, topic};
use crate::suites::requests::consumer_beat;

const GROUPS: &[(&str, u64)] = &[("g2", 12), ("g1", 2), ("g3", 1), ("g4", 1)];

/// Subscriptions, with one topic each. With two topics, Kafka's assignment depends on the hash
/// order of their random ids.
const TOPICS: &[(&str, u64)] =
    &[("same", 8), ("a", 2), ("b", 2), ("none", 1), ("nothing", 1), ("a+b", NEVER_SAMPLED)];
/// Preferred assignors. `uniform` is never sampled: if it ties with `range`, Kafka alternates
/// between them by hash order, and every heartbeat starts a new epoch.
const ASSIGNORS: &[(&str, u64)] = &[("any", 12), ("range", 2), ("nobody", 1), ("uniform", NEVER_SAMPLED)];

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
    pub(super) fn id_and_epoch(&self, of: &'static str, symbol: &'static str) -> (String, i32) {
        (symbol.to_owned(), self.0.get(&(of, symbol)).map_or(0, |member| member.epoch))
    }
}

pub(crate) const BEAT: Kind = Kind {
    name: "consumer-heartbeat",
    area: Area::Consumer,
    api: ApiKey::ConsumerGroupHeartbeat,
    versions: None,
    weight: 12,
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
    let (of, symbol) = (step.value("group"), step.value("member"));
    let name = w.resource_name(of);
    let mut member = w.consumers.0.get(&(of, symbol)).cloned().unwrap_or_default();
    let epoch = match step.value("epoch") {
        "right" => member.epoch,
        "older" => member.epoch - 1,
        "newer" => member.epoch + 1,
        other => other.parse()?,
    };
    let joins = epoch == 0;
    let topics = match step.value("topics") {
        "same" if joins => Some("a"),
        "same" => None,
        other => Some(other),
    };
    let topics =
        topics.map(|topics| topics.split('+').filter(|symbol| *symbol != "nothing").collect::<Vec<_>>());
    for symbol in topics.iter().flatten() {
        w.topic(symbol)?;
    }
    let owned = match step.value("owned") {
        _ if joins => Some(vec![]),
        "assigned" => Some(member.owned.clone()),
        "nothing" => Some(vec![]),
        "other" => {
            Some(vec![TopicPartitions::default().with_topic_id(Uuid::from_u128(77)).with_partitions(vec![0])])
        }
        _ => None,
    };
    let optional = |field, none| Some(step.value(field)).filter(|symbol| *symbol != none).map(text);
    let mut request = consumer_beat(&name, symbol, epoch)
        .with_subscribed_topic_names(
            topics.map(|topics| topics.into_iter().map(|symbol| topic(&w.resource_name(symbol))).collect()),
        )
        .with_topic_partitions(owned)
        .with_server_assignor(optional("assignor", "any"))
        .with_instance_id(optional("instance", "none"));
    if joins {
        request.rebalance_timeout_ms = 300_000;
    }
    w.at_group(step, &name)?;
    let response = w.call_redacted(step, &request, |response| {
        let assigned = response.assignment.iter_mut().flat_map(|assignment| &mut assignment.topic_partitions);
        assigned.for_each(|topic| count(&mut topic.partitions));
    })?;
    let Some(response) = response else { return Ok(()) };
    if response.error_code == 0 {
        member.epoch = response.member_epoch.max(0);
        if let Some(assigned) = response.assignment {
            let assigned = assigned.topic_partitions.into_iter();
            member.owned = assigned
                .map(|of| {
                    TopicPartitions::default().with_topic_id(of.topic_id).with_partitions(of.partitions)
                })
                .collect();
        }
    }
    let fatal = [ErrorCode::UnknownMemberId, ErrorCode::FencedMemberEpoch].map(ErrorCode::code);
    if response.member_epoch < 0 || fatal.contains(&response.error_code) {
        member = Member::default();
    }
    w.consumers.0.insert((of, symbol), member);
    Ok(())
}

pub(crate) const DESCRIBE: Kind = Kind {
    name: "describe-consumers",
    area: Area::Consumer,
    api: ApiKey::ConsumerGroupDescribe,
    versions: None,
    weight: 3,
    fields: &[("group", GROUPS), ("broker", BROKER)],
    run: |w, step| {
        let name = w.resource_name(step.value("group"));
        w.at_group(step, &name)?;
        let request = ConsumerGroupDescribeRequest::default().with_group_ids(vec![group(&name)]);
        let forget = |response: &mut ConsumerGroupDescribeResponse| {
            for member in response.groups.iter_mut().flat_map(|group| &mut group.members) {
                let assigned = member.assignment.topic_partitions.iter_mut();
                let assigned = assigned.chain(&mut member.target_assignment.topic_partitions);
                assigned.for_each(|topic| count(&mut topic.partitions));
            }
        };
        w.call_redacted(step, &request, forget).map(drop)
    },
};
