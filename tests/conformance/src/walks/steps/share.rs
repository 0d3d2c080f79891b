//! Share group steps (KIP-932): heartbeats, fetches and acknowledgements.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use klamm_wire::messages::share_acknowledge_request as said;
use klamm_wire::messages::share_fetch_request::{AcknowledgementBatch, FetchPartition, FetchTopic};
use klamm_wire::messages::{
    ShareAcknowledgeRequest, ShareFetchRequest, ShareGroupDescribeRequest, ShareGroupDescribeResponse,
};
use klamm_wire::{ApiKey, ErrorCode, Uuid};

use super::{Area, BROKER, Kind, NEVER_SAMPLED, Step, Walk, count, partitions};
use crate::session::{group, text, topic};
use crate::suites::requests::share_beat;

const GROUPS: &[(&str, u64)] = &[("g3", 12), ("g1", 1), ("g2", 1), ("g4", 1)];
const MEMBERS: &[(&str, u64)] = &[("s1", 6), ("s2", 4), ("s3", 1)];
const EPOCH: &[(&str, u64)] = &[("right", 20), ("0", 2), ("-1", 2), ("older", 1), ("newer", 1), ("-2", 1)];
const ACK_TYPES: &[(&str, u64)] =
    &[("nothing", 4), ("accept", 6), ("release", 3), ("reject", 2), ("gap", 1), ("renew", 1), ("9", 1)];

/// The partitions to fetch, with at most one that exists. Kafka loads each partition's state after
/// the first fetch and responds as soon as any has records, so with two the result depends on
/// timing.
const PARTITIONS: &[(&str, u64)] =
    &[("0", 9), ("nothing", 3), ("2", 1), ("9", 1), ("1", NEVER_SAMPLED), ("0+1", NEVER_SAMPLED)];

/// How long an assignment must be stable before a missing partition counts as unassigned.
const LEFT_OUT: Duration = Duration::from_secs(5);

/// The maximum wait of a fetch when no records are available.
const WAIT_MS: i32 = 300;

/// Member state by group and symbolic name.
#[derive(Debug, Default)]
pub(crate) struct Members(BTreeMap<(&'static str, &'static str), Member>);

/// A member's epoch, subscribed topics with their partition counts, share session epoch and last
/// acquired records.
#[derive(Debug, Clone, Default)]
struct Member {
    epoch: i32,
    topics: Vec<(String, usize)>,
    session: i32,
    given: Vec<Acquired>,
}

/// A range of acquired records in a partition of topic `a`.
#[derive(Debug, Clone, Copy)]
struct Acquired {
    topic: Uuid,
    partition: i32,
    first: i64,
    last: i64,
}

fn epoch(step: &Step, right: i32) -> anyhow::Result<i32> {
    Ok(match step.value("epoch") {
        "right" => right,
        "older" => right - 1,
        "newer" => right + 1,
        other => other.parse()?,
    })
}

pub(crate) const BEAT: Kind = Kind {
    name: "share-heartbeat",
    area: Area::Share,
    api: ApiKey::ShareGroupHeartbeat,
    versions: None,
    weight: 6,
    fields: &[
        ("group", GROUPS),
        ("member", MEMBERS),
        ("epoch", EPOCH),
        ("topics", &[("same", 8), ("a", 2), ("a+b", 2), ("none", 1), ("nothing", 1)]),
        ("broker", BROKER),
    ],
    run: beat,
};

fn beat(w: &mut Walk, step: &Step) -> anyhow::Result<()> {
    let (of, symbol) = (step.value("group"), step.value("member"));
    let name = w.resource_name(of);
    let mut member = w.share_members.0.get(&(of, symbol)).cloned().unwrap_or_default();
    let epoch = epoch(step, member.epoch)?;
    let topics = match step.value("topics") {
        "same" if epoch == 0 => Some("a"),
        "same" => None,
        other => Some(other),
    };
    let topics =
        topics.map(|topics| topics.split('+').filter(|symbol| *symbol != "nothing").collect::<Vec<_>>());
    let mut there = topics.is_some().then(Vec::new);
    for symbol in topics.iter().flatten() {
        let (name, _) = w.topic(symbol)?;
        if let Some(there) = &mut there
            && let Some(count) = partitions(symbol)
        {
            there.push((name, count));
        }
    }
    let topics =
        topics.map(|topics| topics.into_iter().map(|symbol| topic(&w.resource_name(symbol))).collect());
    w.at_group(step, &name)?;
    let request = share_beat(&name, symbol, epoch).with_subscribed_topic_names(topics);
    let response = w.call_redacted(step, &request, |response| {
        let assigned = response.assignment.iter_mut().flat_map(|assignment| &mut assignment.topic_partitions);
        assigned.for_each(|topic| count(&mut topic.partitions));
    })?;
    let Some(response) = response else { return Ok(()) };
    let fatal = [ErrorCode::UnknownMemberId, ErrorCode::FencedMemberEpoch].map(ErrorCode::code);
    if response.member_epoch < 0 || fatal.contains(&response.error_code) {
        member.epoch = 0;
    } else if response.error_code == 0 {
        member.epoch = response.member_epoch;
        member.topics = there.unwrap_or(member.topics);
        // An earlier step may have deleted the group's offsets, which are then initialized again.
        if !member.topics.is_empty() {
            member.epoch = assigned(w, &name, symbol, member.epoch, &member.topics)?;
        }
    }
    w.share_members.0.insert((of, symbol), member);
    Ok(())
}

/// Waits until the group has assigned all partitions of the topics, which the share coordinator
/// must initialize first. Returns the member epoch. The assignor can omit a partition, in Kafka
/// too, so an assignment that stays unchanged counts as final.
fn assigned(
    w: &mut Walk,
    name: &str,
    symbol: &str,
    mut epoch: i32,
    topics: &[(String, usize)],
) -> anyhow::Result<i32> {
    let mut since = (Instant::now(), BTreeMap::new());
    let settled = klamm_tests::wait_until(klamm_tests::TIMEOUT, || {
        let beat = w.s.call_unrecorded(1, &share_beat(name, symbol, epoch)).ok()?;
        if beat.error_code == 0 {
            epoch = beat.member_epoch;
        }
        let request = ShareGroupDescribeRequest::default().with_group_ids(vec![group(name)]);
        let described = w.s.call_unrecorded(1, &request).ok()?.groups.pop()?;
        let mut given: BTreeMap<String, BTreeSet<i32>> = BTreeMap::new();
        for topic in described.members.iter().flat_map(|member| &member.assignment.topic_partitions) {
            given.entry(topic.topic_name.to_string()).or_default().extend(&topic.partitions);
        }
        let all = topics.iter().all(|(topic, count)| given.get(topic).map_or(0, BTreeSet::len) == *count);
        if given != since.1 {
            since = (Instant::now(), given);
        }
        let stays = !since.1.is_empty() && since.0.elapsed() > LEFT_OUT;
        ((all || stays) && described.group_epoch == epoch).then_some(epoch)
    });
    settled.ok_or_else(|| anyhow::anyhow!("timed out waiting for group {name} to assign {topics:?}"))
}

pub(crate) const FETCH: Kind = Kind {
    name: "share-fetch",
    area: Area::Share,
    api: ApiKey::ShareFetch,
    versions: None,
    weight: 8,
    fields: &[
        ("group", GROUPS),
        ("member", MEMBERS),
        ("epoch", EPOCH),
        ("of", PARTITIONS),
        ("say", ACK_TYPES),
        ("records", &[("100", 6), ("2", 2), ("1", 1)]),
    ],
    run: fetch,
};

fn fetch(w: &mut Walk, step: &Step) -> anyhow::Result<()> {
    let (_, id) = w.topic("a")?;
    let (of, symbol) = (step.value("group"), step.value("member"));
    let name = w.resource_name(of);
    w.configure(&name)?;
    let mut member = w.share_members.0.get(&(of, symbol)).cloned().unwrap_or_default();
    let epoch = epoch(step, member.session)?;
    let mut partitions: Vec<FetchPartition> = step
        .value("of")
        .split('+')
        .filter_map(|index| index.parse().ok())
        .map(|index| FetchPartition::default().with_partition_index(index))
        .collect();
    for (given, types) in acknowledgements(&member.given, step) {
        let batch = AcknowledgementBatch::default()
            .with_first_offset(given.first)
            .with_last_offset(given.last)
            .with_acknowledge_types(types);
        match partitions.iter_mut().find(|partition| partition.partition_index == given.partition) {
            Some(partition) => partition.acknowledgement_batches.push(batch),
            None => partitions.push(
                FetchPartition::default()
                    .with_partition_index(given.partition)
                    .with_acknowledgement_batches(vec![batch]),
            ),
        }
    }
    let topics = if partitions.is_empty() {
        vec![]
    } else {
        vec![FetchTopic::default().with_topic_id(id).with_partitions(partitions)]
    };
    let records = step.number("records")?;
    let request = ShareFetchRequest::default()
        .with_group_id(Some(group(&name)))
        .with_member_id(Some(text(symbol)))
        .with_share_session_epoch(epoch)
        .with_max_wait_ms(WAIT_MS)
        .with_min_bytes(1)
        .with_max_bytes(1 << 20)
        .with_max_records(records)
        .with_batch_size(records)
        .with_is_renew_ack(renews(step))
        .with_topics(topics);
    w.s.on(1);
    let Some(response) = w.call(step, request)? else { return Ok(()) };
    if response.error_code == 0 {
        member.session = next_epoch(w, epoch);
        member.given = response
            .responses
            .iter()
            .flat_map(|topic| topic.partitions.iter().map(|partition| (topic.topic_id, partition)))
            .flat_map(|(topic, partition)| {
                partition.acquired_records.iter().map(move |records| Acquired {
                    topic,
                    partition: partition.partition_index,
                    first: records.first_offset,
                    last: records.last_offset,
                })
            })
            .collect();
    }
    w.share_members.0.insert((of, symbol), member);
    Ok(())
}

/// Returns the session epoch that follows `epoch`. Pauses when the session closes, because Kafka
/// releases its records only after it responds.
fn next_epoch(w: &Walk, epoch: i32) -> i32 {
    if epoch == -1 {
        w.pause();
        return 0;
    }
    epoch + 1
}

/// Closes the open sessions, because a broker has only 2,000 slots.
pub(crate) fn close(w: &mut Walk) -> anyhow::Result<()> {
    for ((of, symbol), member) in std::mem::take(&mut w.share_members).0 {
        if member.session != 0 {
            let request = ShareFetchRequest::default()
                .with_group_id(Some(group(&w.resource_name(of))))
                .with_member_id(Some(text(symbol)))
                .with_share_session_epoch(-1);
            w.s.on(1).call_unrecorded(1, &request)?;
        }
    }
    Ok(())
}

/// Returns whether a request renews locks, which requires version 2.
fn renews(step: &Step) -> bool {
    step.value("say") == "renew" && step.version >= 2
}

/// Returns a step's acknowledgements of the last acquired records, with one type per batch.
fn acknowledgements(given: &[Acquired], step: &Step) -> Vec<(Acquired, Vec<i8>)> {
    let kind = match step.value("say") {
        "accept" => 1,
        "release" => 2,
        "reject" => 3,
        "renew" => 4,
        "gap" => 0,
        "9" => 9,
        _ => return vec![],
    };
    given.iter().map(|given| (*given, vec![kind])).collect()
}

pub(crate) const ACKNOWLEDGE: Kind = Kind {
    name: "acknowledge",
    area: Area::Share,
    api: ApiKey::ShareAcknowledge,
    versions: None,
    weight: 4,
    fields: &[("group", GROUPS), ("member", MEMBERS), ("epoch", EPOCH), ("say", ACK_TYPES)],
    run: |w, step| {
        let (of, symbol) = (step.value("group"), step.value("member"));
        let name = w.resource_name(of);
        let mut member = w.share_members.0.get(&(of, symbol)).cloned().unwrap_or_default();
        let epoch = epoch(step, member.session)?;
        let mut topics: Vec<said::AcknowledgeTopic> = Vec::new();
        for (given, types) in acknowledgements(&member.given, step) {
            let batch = said::AcknowledgementBatch::default()
                .with_first_offset(given.first)
                .with_last_offset(given.last)
                .with_acknowledge_types(types);
            let partition = said::AcknowledgePartition::default()
                .with_partition_index(given.partition)
                .with_acknowledgement_batches(vec![batch]);
            topics.push(
                said::AcknowledgeTopic::default().with_topic_id(given.topic).with_partitions(vec![partition]),
            );
        }
        let request = ShareAcknowledgeRequest::default()
            .with_group_id(Some(group(&name)))
            .with_member_id(Some(text(symbol)))
            .with_share_session_epoch(epoch)
            .with_is_renew_ack(renews(step))
            .with_topics(topics);
        w.s.on(1);
        if w.call(step, request)?.is_some_and(|response| response.error_code == 0) {
            member.session = next_epoch(w, epoch);
        }
        w.share_members.0.insert((of, symbol), member);
        Ok(())
    },
};

pub(crate) const DESCRIBE: Kind = Kind {
    name: "describe-sharers",
    area: Area::Share,
    api: ApiKey::ShareGroupDescribe,
    versions: None,
    weight: 2,
    fields: &[("group", GROUPS), ("broker", BROKER)],
    run: |w, step| {
        let name = w.resource_name(step.value("group"));
        w.at_group(step, &name)?;
        let request = ShareGroupDescribeRequest::default().with_group_ids(vec![group(&name)]);
        let forget = |response: &mut ShareGroupDescribeResponse| {
            let members = response.groups.iter_mut().flat_map(|group| &mut group.members);
            let assigned = members.flat_map(|member| &mut member.assignment.topic_partitions);
            assigned.for_each(|topic| count(&mut topic.partitions));
        };
        w.call_redacted(step, &request, forget).map(drop)
    },
};
