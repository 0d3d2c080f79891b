//! Topic configuration changes take effect while the topic is in use.
//!
//! Each case runs three times: with the key set dynamically, with the key set at creation, and
//! without it. The first two must have the same result, and the third a different one. The first
//! table covers a single log, and the second covers replication.

use std::fmt::Write as _;
use std::time::Duration;

use klamm_common::config::topic::{NO_EFFECT, TOPIC_KEYS};
use klamm_common::{NodeId, Timestamp, TraceKind};
use klamm_sorted::SortedSet;
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::{
    DeleteTopicsRequest, DescribeLogDirsRequest, IncrementalAlterConfigsRequest, ResponseKind, TopicName,
};
use klamm_wire::{ApiKey, Response};
use klamm_world::{Command, Input, PartitionStatus};

use crate::idle::{Cluster, settings};

const SECOND: Duration = Duration::from_secs(1);
const HOUR_MS: i64 = 3_600_000;
const TOPIC: &str = "t";

/// A test case: a key, its value, and the topic's other settings.
#[derive(Clone, Copy)]
struct Case {
    key: &'static str,
    value: &'static str,
    others: &'static [(&'static str, &'static str)],
    /// The size of most record values, in bytes.
    size: usize,
}

const fn case(
    key: &'static str,
    value: &'static str,
    others: &'static [(&'static str, &'static str)],
) -> Case {
    Case { key, value, others, size: 300 }
}

const fn large(
    key: &'static str,
    value: &'static str,
    others: &'static [(&'static str, &'static str)],
    size: usize,
) -> Case {
    Case { key, value, others, size }
}

const SMALL: (&str, &str) = ("internal.segment.bytes", "1000");
const COMPACT: (&str, &str) = ("cleanup.policy", "compact");
const ALWAYS_CLEANABLE: (&str, &str) = ("min.cleanable.dirty.ratio", "0");

/// The keys that affect a single log.
const LOG_CASES: &[Case] = &[
    case("cleanup.policy", "compact", &[SMALL, ALWAYS_CLEANABLE]),
    large("compression.gzip.level", "1", &[("compression.type", "gzip")], 5_000),
    large("compression.lz4.level", "12", &[("compression.type", "lz4")], 5_000),
    case("compression.type", "gzip", &[]),
    large("compression.zstd.level", "-5", &[("compression.type", "zstd")], 5_000),
    case("delete.retention.ms", "1000", &[SMALL, COMPACT, ALWAYS_CLEANABLE]),
    case(FILE_DELETE_DELAY, "1000", &[SMALL, ("retention.ms", "50000")]),
    case("flush.messages", "1", &[]),
    case("flush.ms", "500", &[]),
    case("index.interval.bytes", "0", &[("segment.index.bytes", "32"), COMPACT, ALWAYS_CLEANABLE]),
    case("internal.segment.bytes", "1000", &[COMPACT, ALWAYS_CLEANABLE]),
    case("max.compaction.lag.ms", "20000", &[SMALL, COMPACT, ("min.cleanable.dirty.ratio", "1")]),
    case("max.message.bytes", "1000", &[]),
    case("message.timestamp.after.max.ms", "60000", &[]),
    case("message.timestamp.before.max.ms", "3600000", &[]),
    case("message.timestamp.type", "LogAppendTime", &[SMALL, ("retention.ms", "150000")]),
    case("min.cleanable.dirty.ratio", "1", &[SMALL, COMPACT]),
    case("min.compaction.lag.ms", "1000000", &[SMALL, COMPACT, ALWAYS_CLEANABLE]),
    case("retention.bytes", "2000", &[SMALL]),
    case("retention.ms", "50000", &[SMALL]),
    large("segment.bytes", "1048576", &[COMPACT, ALWAYS_CLEANABLE], 100_000),
    case("segment.index.bytes", "32", &[("index.interval.bytes", "0"), COMPACT, ALWAYS_CLEANABLE]),
    case("segment.jitter.ms", "20000", &[("segment.ms", "20000"), COMPACT, ALWAYS_CLEANABLE]),
    case("segment.ms", "10000", &[COMPACT, ALWAYS_CLEANABLE]),
];

/// The keys that affect replication when brokers stop and start.
const REPLICATION_CASES: &[Case] = &[
    case("follower.replication.throttled.replicas", "*", &[]),
    case("leader.replication.throttled.replicas", "*", &[]),
    case("min.insync.replicas", "2", &[]),
    case("unclean.leader.election.enable", "true", &[]),
];

/// The keys that are not tested here, because they need real files (`preallocate`, in the tests of
/// the embedded cluster) or do not change a log (such as the maximum decompressed record size).
const ELSEWHERE: &[&str] =
    &["errors.deadletterqueue.group.enable", "max.decompressed.message.bytes", "preallocate"];

const FILE_DELETE_DELAY: &str = "file.delete.delay.ms";

/// The point at which a topic gets the case's key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SetWhen {
    Later,
    FromTheStart,
    Never,
}

/// The observed behavior of a topic's log: the produce error codes, the maintenance events, and the
/// remaining records.
#[derive(Debug, PartialEq, Eq)]
struct LogOutcome {
    error_codes: Vec<i16>,
    log_events: Vec<(Duration, String)>,
    size: i64,
    remaining_offsets: Vec<i64>,
    /// The growth of disk usage in bytes, sampled every second. Only set if the key affects it.
    on_disk: Vec<i64>,
    /// Whether all records survive a power loss. Only set for the flush keys, because some
    /// unflushed data may survive otherwise.
    survives_power_loss: Option<bool>,
}

/// Changes a configuration key of a topic (resource type 2) or a broker (resource type 4).
fn alter(cluster: &mut Cluster, resource_type: i8, name: &str, key: &str, value: &str) {
    let config =
        AlterableConfig::default().with_name(key.to_owned().into()).with_value(Some(value.to_owned().into()));
    let resource = AlterConfigsResource::default()
        .with_resource_type(resource_type)
        .with_resource_name(name.to_owned().into())
        .with_configs(vec![config]);
    let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
    let reply = cluster.send(NodeId(1), ApiKey::IncrementalAlterConfigs, 1, request.into());
    let Some(Response::Other(reply)) = reply else { panic!("{reply:?}") };
    let ResponseKind::IncrementalAlterConfigs(reply) = *reply else { panic!("{reply:?}") };
    assert_eq!(reply.responses[0].error_code, 0, "{key}={value}: {reply:?}");
}

fn size(cluster: &mut Cluster) -> i64 {
    let request = DescribeLogDirsRequest::default().with_topics(None);
    let reply = cluster.send(NodeId(1), ApiKey::DescribeLogDirs, 4, request.into());
    let Some(Response::Other(reply)) = reply else { panic!("{reply:?}") };
    let ResponseKind::DescribeLogDirs(reply) = *reply else { panic!("{reply:?}") };
    let topics = reply.results.iter().flat_map(|dir| &dir.topics);
    topics.flat_map(|found| &found.partitions).map(|p| p.partition_size).sum()
}

fn remaining_offsets(cluster: &Cluster) -> Vec<i64> {
    let log = cluster.world.stored_log(NodeId(1), TOPIC, 0).unwrap();
    log.records.iter().map(|record| record.offset).collect()
}

fn on_disk(cluster: &Cluster) -> i64 {
    i64::try_from(cluster.world.disk_used_bytes(NodeId(1)).unwrap()).unwrap()
}

/// Returns moderately compressible bytes.
fn value(size: usize) -> Vec<u8> {
    let next = |state: &mut u32, _| {
        *state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        Some((*state >> 24) as u8 & 7)
    };
    (0..size).scan(1, next).collect()
}

/// Creates the case's topic on a new cluster, and sets the key as `when` specifies.
fn create_topic(cluster: &mut Cluster, case: Case, replicas: i16, when: SetWhen) {
    let mut configs: Vec<(&str, String)> =
        case.others.iter().map(|(key, value)| (*key, (*value).to_owned())).collect();
    if when == SetWhen::FromTheStart {
        configs.push((case.key, case.value.to_owned()));
    }
    cluster.create(TOPIC, 1, replicas, &configs);
    cluster.run(5 * SECOND);
    if when == SetWhen::Later {
        alter(cluster, 2, TOPIC, case.key, case.value);
    }
    cluster.run(SECOND);
}

/// Runs a case that affects a single log.
fn run_case(case: Case, when: SetWhen) -> LogOutcome {
    let quick = [("log.retention.check.interval.ms", "1000"), ("log.cleaner.backoff.ms", "1000")];
    let quick = quick.map(|(key, value)| (key, value.to_owned()));
    let mut cluster = Cluster::start(settings(1, 1, &quick));
    create_topic(&mut cluster, case, 1, when);

    let usual = value(case.size);
    let mut error_codes = Vec::new();
    let mut append = |cluster: &mut Cluster, key: &str, value: Option<&[u8]>, ahead_ms: i64| {
        error_codes.push(cluster.append(TOPIC, key, value, ahead_ms));
    };
    // Some keys apply only from the next segment on.
    for _ in 0..2 {
        append(&mut cluster, "a", Some(&usual), 0);
        cluster.run(21 * SECOND);
    }

    let started_at = cluster.world.now();
    let from = cluster.world.trace().recorded();
    let bytes = on_disk(&cluster);
    let mut grown = Vec::new();
    let mut pass = |cluster: &mut Cluster, seconds: u32| {
        for _ in 0..seconds {
            cluster.run(SECOND);
            grown.push(on_disk(cluster) - bytes);
        }
    };
    for n in 0..12 {
        append(&mut cluster, ["a", "b", "c"][n % 3], Some(&usual), 0);
        pass(&mut cluster, 3);
    }
    append(&mut cluster, "d", Some(&value(2_000)), 0);
    append(&mut cluster, "e", Some(&value(10)), -2 * HOUR_MS);
    append(&mut cluster, "f", Some(&value(10)), HOUR_MS / 2);
    append(&mut cluster, "a", None, 0);
    for _ in 0..3 {
        for key in ["g", "h", "g", "h", "g"] {
            append(&mut cluster, key, Some(&usual), 0);
        }
        pass(&mut cluster, 60);
    }
    let log_events = log_events(&cluster, started_at, from);
    let size = size(&mut cluster);
    let before = remaining_offsets(&cluster);
    cluster.input(Input::Command(Command::PowerLoss(NodeId(1))));
    cluster.input(Input::Command(Command::Start(NodeId(1))));
    cluster.run(20 * SECOND);
    let survives_power_loss = case.key.starts_with("flush").then_some(before == remaining_offsets(&cluster));
    let on_disk = if case.key == FILE_DELETE_DELAY { grown } else { Vec::new() };
    LogOutcome { error_codes, log_events, size, remaining_offsets: before, on_disk, survives_power_loss }
}

/// Returns the retention and compaction events of the topic's log.
fn log_events(cluster: &Cluster, started_at: Timestamp, from: u64) -> Vec<(Duration, String)> {
    let events = cluster.world.trace().events().filter(|event| event.id.0 > from);
    let of_log = events.filter(|event| {
        matches!(event.kind, TraceKind::SegmentsDeleted { .. } | TraceKind::LogCompacted { .. })
            && event.kind.topic() == Some(TOPIC)
    });
    of_log.map(|event| (event.at.since(started_at), event.kind.to_string())).collect()
}

/// Runs a case that affects replication. Returns the produce error codes, and the partition's state
/// for each second.
fn run_replication_case(case: Case, when: SetWhen) -> (Vec<i16>, Vec<String>) {
    // Throttles are enforced between fetches, so a single fetch must not return everything.
    let config = [("replica.fetch.max.bytes", "10000".to_owned())];
    let mut cluster = Cluster::start(settings(3, 1, &config));
    for key in ["leader.replication.throttled.rate", "follower.replication.throttled.rate"] {
        alter(&mut cluster, 4, "", key, "10000");
    }
    create_topic(&mut cluster, case, 3, when);
    let replicas = cluster.world.partition(TOPIC, 0).unwrap().replicas;

    let (mut error_codes, mut seen) = (Vec::new(), Vec::new());
    let mut append = |cluster: &mut Cluster| {
        for _ in 0..10 {
            error_codes.push(cluster.append(TOPIC, "k", Some(&value(10_000)), 0));
        }
    };
    let mut pass = |cluster: &mut Cluster, seconds: u32| {
        for _ in 0..seconds {
            cluster.run(SECOND);
            seen.push(describe_partition(&cluster.world.partition(TOPIC, 0).unwrap()));
        }
    };
    append(&mut cluster);
    for gone in [replicas[2], replicas[1]] {
        cluster.input(Input::Command(Command::Crash(gone)));
        pass(&mut cluster, 40);
        append(&mut cluster);
    }
    cluster.input(Input::Command(Command::Crash(replicas[0])));
    pass(&mut cluster, 20);
    for back in [replicas[2], replicas[1]] {
        cluster.input(Input::Command(Command::Start(back)));
        pass(&mut cluster, 20);
    }
    cluster.input(Input::Command(Command::Start(replicas[0])));
    pass(&mut cluster, 60);
    (error_codes, seen)
}

fn describe_partition(status: &PartitionStatus) -> String {
    let ends: Vec<_> = status.logs.iter().map(|(node, log)| (node.0, log.log_end)).collect();
    let ids = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect::<Vec<_>>();
    format!("{:?} {:?} {:?} {ends:?}", status.leader, ids(&status.isr), ids(&status.elr))
}

/// Runs every case in all three ways and returns a description of the mismatches.
fn mismatches<T: PartialEq + std::fmt::Debug>(cases: &[Case], run_case: fn(Case, SetWhen) -> T) -> String {
    let mut mismatches = String::new();
    for case in cases {
        let [changed, made, plain] =
            [SetWhen::Later, SetWhen::FromTheStart, SetWhen::Never].map(|when| run_case(*case, when));
        if changed != made {
            let _ = writeln!(mismatches, "{}={}: changed\n{changed:?}\nmade\n{made:?}", case.key, case.value);
        }
        if changed == plain {
            let _ = writeln!(mismatches, "{}={} has no effect: {plain:?}", case.key, case.value);
        }
    }
    mismatches
}

#[test]
fn dynamic_log_config_has_same_effect_as_initial_config() {
    let mismatches = mismatches(LOG_CASES, run_case);
    assert!(mismatches.is_empty(), "{mismatches}");
}

#[test]
fn dynamic_replication_config_has_same_effect_as_initial_config() {
    let mismatches = mismatches(REPLICATION_CASES, run_replication_case);
    assert!(mismatches.is_empty(), "{mismatches}");
}

/// Every topic key is in one of the tables, or is documented in `docs/reference/differences.md` as
/// having no effect.
#[test]
fn every_key_is_tested_or_documented_as_having_no_effect() {
    let differences = include_str!("../../../docs/reference/differences.md");
    let undocumented: Vec<_> =
        NO_EFFECT.iter().filter(|key| !differences.contains(&format!("`{key}`"))).collect();
    assert!(undocumented.is_empty(), "{undocumented:?}");
    let tested = LOG_CASES.iter().chain(REPLICATION_CASES).map(|case| case.key);
    let known: Vec<&str> = tested.chain(ELSEWHERE.iter().chain(NO_EFFECT).copied()).collect();
    let keys: SortedSet<&str> = TOPIC_KEYS.iter().map(|key| key.name).collect();
    assert_eq!(known.iter().copied().collect::<SortedSet<_>>(), keys);
    assert_eq!(known.len(), keys.len(), "a key is listed twice: {known:?}");
}

/// The broker's setting determines how long a deleted topic's files stay. `file.delete.delay.ms`
/// applies only to the segments of an existing log.
#[test]
fn deleted_topic_files_are_removed_after_broker_delay() {
    let mut cluster = Cluster::start(settings(1, 1, &[("log.segment.delete.delay.ms", "30000".to_owned())]));
    cluster.create(TOPIC, 1, 1, &[(FILE_DELETE_DELAY, "1000".to_owned())]);
    cluster.append(TOPIC, "k", Some(&value(100_000)), 0);
    let request = DeleteTopicsRequest::default()
        .with_topic_names(vec![TopicName(TOPIC.to_owned().into())])
        .with_timeout_ms(10_000);
    cluster.send(NodeId(1), ApiKey::DeleteTopics, 5, request.into()).unwrap();
    cluster.run(SECOND);
    assert_eq!(cluster.world.partition(TOPIC, 0), None);
    cluster.run(28 * SECOND);
    assert!(on_disk(&cluster) > 100_000);
    cluster.run(2 * SECOND);
    assert!(on_disk(&cluster) < 100_000);
}
