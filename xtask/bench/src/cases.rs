//! The benchmark cases, which produce the rows of the result table.

pub(crate) mod gaps;
pub(crate) mod testing;
pub(crate) mod waits;

use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use crate::cluster;
use crate::compaction;
use crate::coordinators::{classic, commits as offsets, consumer_protocol, transactions};
use crate::cpu_noise::CpuNoise;
use crate::cpu_time::CpuTime;
use crate::free_memory;
use crate::in_process;
use crate::latency_probe;
use crate::load::{self, Shape};
use crate::perf_test;
use crate::report::{self, Samples};
use crate::target::{Peers, Running, Target, Topic};

/// The workload size of each case.
#[derive(Clone, Copy)]
pub(crate) struct Scale {
    /// The number of starts per round. Kafka is limited to two.
    pub starts: usize,
    /// Batches of 16 × 1 KiB in a throughput case.
    pub batches: usize,
    /// One-record batches in the small-batch case.
    pub small_batches: usize,
    /// Batches of 64 × 1 KiB that keep the disk busy.
    pub busy_batches: usize,
    /// Records sent in the latency case.
    pub latency_records: u64,
    /// Records sent by Kafka's own performance tool.
    pub perf_records: u32,
    /// Offset commits.
    pub commits: usize,
    /// Transactions.
    pub transactions: usize,
    /// The group size before one more member joins.
    pub members: usize,
    /// Keys of the log that is compacted; each is written ten times.
    pub keys: usize,
}

impl Scale {
    pub(crate) const FULL: Self = Self {
        starts: 9,
        batches: 12_000,
        small_batches: 120_000,
        busy_batches: 15_360,
        latency_records: 4_000,
        perf_records: 200_000,
        commits: 60_000,
        transactions: 6_000,
        members: 500,
        keys: 1_000_000,
    };
    pub(crate) const QUICK: Self = Self {
        starts: 3,
        batches: 1_200,
        small_batches: 12_000,
        busy_batches: 1_536,
        latency_records: 500,
        perf_records: 20_000,
        commits: 6_000,
        transactions: 600,
        members: 50,
        keys: 100_000,
    };
}

/// Records per second in the latency case, far below any target's capacity.
const LATENCY_RATE: u64 = 500;
/// The rate under CPU contention. Sends are sequential and the sender waits milliseconds to be
/// scheduled, so a higher rate would queue records.
const SHARED_RATE: u64 = 100;
const PARTITIONS: i32 = 6;

const FIRST: Topic = Topic { name: "bench-first", partitions: 1, replication: 3 };
const RF1: Topic = Topic { name: "bench-rf1", partitions: PARTITIONS, replication: 1 };
const RF3: Topic = Topic { name: "bench-rf3", partitions: PARTITIONS, replication: 3 };
const SMALL: Topic = Topic { name: "bench-small", partitions: PARTITIONS, replication: 3 };
const KEPT: Topic = Topic { name: "bench-kept", partitions: 1, replication: 3 };
const BUSY: Topic = Topic { name: "bench-busy", partitions: 12, replication: 3 };
const LATENCY: Topic = Topic { name: "bench-latency", partitions: 1, replication: 3 };
/// 4 MiB a partition: the mock keeps no more than 5.
const CONSUME: Topic = Topic { name: "bench-consume", partitions: 48, replication: 3 };
const PERF: Topic = Topic { name: "bench-perf", partitions: PARTITIONS, replication: 3 };
const COORDINATED: Topic = Topic { name: "bench-coordinated", partitions: PARTITIONS, replication: 3 };
/// Two partitions a member.
const GROUP: Topic = Topic { name: "bench-group", partitions: 1_000, replication: 1 };
const TOPICS: [Topic; 9] = [FIRST, RF1, RF3, SMALL, BUSY, LATENCY, CONSUME, PERF, COORDINATED];

pub(crate) const SMALL_BATCHES: Shape = Shape { value: 100, records: 1, acks: -1, window: 256 };
const LARGE_BATCHES: Shape = Shape { value: 1024, records: 64, acks: -1, window: 32 };

const fn one_kib(acks: i16) -> Shape {
    Shape { value: 1024, records: 16, acks, window: 32 }
}

/// A group of rows that are measured together.
#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
pub(crate) enum Part {
    /// Start, and memory when idle.
    Start,
    /// Memory for small batches.
    Memory,
    /// Produce, large batches and small.
    Produce,
    /// Response latency while a gigabyte is written.
    Busy,
    /// Consume.
    Consume,
    /// Latencies.
    Latency,
    /// Latencies under CPU contention.
    Shared,
    /// 1,000 partitions created.
    Partitions,
    /// kafka-producer-perf-test.
    PerfTest,
    /// Offset commits and transactions.
    Commits,
    /// Groups that rebalance.
    Groups,
    /// A log compacted.
    Compaction,
}

/// Runs the cases of `parts` once against a fresh `target`.
pub(crate) fn round(
    target: Target,
    peers: &Peers,
    scale: Scale,
    parts: &[Part],
    samples: &mut Samples,
) -> Result<()> {
    let measured = |part: Part| parts.is_empty() || parts.contains(&part);
    let running = if measured(Part::Start) {
        starts(target, peers, scale, samples)?
    } else {
        target.start(peers, &TOPICS)?
    };
    let rest: [(Part, Case); 11] = [
        // Runs first, before the target has freed memory to reuse.
        (Part::Memory, memory),
        (Part::Produce, produce),
        (Part::Busy, busy),
        (Part::Consume, consume),
        (Part::Latency, latency),
        (Part::Shared, shared),
        (Part::Partitions, thousand_partitions),
        (Part::PerfTest, perf_test),
        (Part::Commits, commits),
        (Part::Groups, groups),
        (Part::Compaction, compaction),
    ];
    rest.into_iter().filter(|(part, _)| measured(*part)).try_for_each(|(_, case)| {
        // Flush the disk between parts.
        Command::new("sync").status()?;
        case(target, &running, scale, samples)
    })
}

type Case = fn(Target, &Running, Scale, &mut Samples) -> Result<()>;

const IN_PROCESS: &str = "start to first acknowledged record, in process";
const AS_A_PROCESS: &str = "start to first acknowledged record, as a process";
const FIRST_IN_PROCESS: &str = "cold start, in process";
const FIRST_AS_A_PROCESS: &str = "cold start, as a process";

/// Starts the target several times in sequence and leaves the last instance running. Only the first
/// start has cold caches.
fn starts(target: Target, peers: &Peers, scale: Scale, samples: &mut Samples) -> Result<Running> {
    let count = if target == Target::Kafka { scale.starts.min(2) } else { scale.starts };
    let (mut in_process, mut as_process) = (Vec::new(), Vec::new());
    let mut last = None;
    for _ in 0..count {
        // Stop the previous instance first.
        drop(last.take());
        if matches!(target, Target::Klamm | Target::KlammFile) {
            in_process.push(millis(in_process::start(target == Target::KlammFile)?));
        }
        let started_at = Instant::now();
        let running = target.start(peers, &TOPICS)?;
        let listening = Instant::now();
        ready(target, &running, FIRST)?;
        first_acknowledged(&running)?;
        as_process.push(millis(started_at.elapsed()));
        in_process.extend(running.own_start().map(|own| millis(own + listening.elapsed())));
        last = Some(running);
    }
    let running = last.context("nothing was started")?;
    for (median_row, first_row, times) in
        [(IN_PROCESS, FIRST_IN_PROCESS, in_process), (AS_A_PROCESS, FIRST_AS_A_PROCESS, as_process)]
    {
        if times.is_empty() {
            samples.unsupported(target, median_row, "ms", "n/a");
            samples.unsupported(target, first_row, "ms", "n/a");
            continue;
        }
        samples.add(target, median_row, "ms", report::median(&times));
        samples.add(target, first_row, "ms", times[0]);
    }
    // Wait for startup memory to be released.
    std::thread::sleep(Duration::from_secs(1));
    samples.add(target, "memory when idle", "MiB", running.resident_kib()? as f64 / 1024.0);
    samples.add(target, "private memory when idle", "MiB", running.private_kib()? as f64 / 1024.0);
    Ok(running)
}

fn memory(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    const ROWS: [&str; 2] =
        ["memory for a batch of 170 B, 3 replicas, each from a new client", "the same, all from one client"];
    let why_not = match target {
        Target::KlammFile | Target::Kafka => Some("n/a"),
        Target::Mock => Some("n/a"),
        Target::Klamm
        | Target::KlammFast
        | Target::KlammOneCopy
        | Target::KlammRecording
        | Target::KlammRegistry
        | Target::Kfake => None,
    };
    if let Some(why) = why_not {
        ROWS.iter().for_each(|row| samples.unsupported(target, row, "B", why));
        return Ok(());
    }
    let leaders = warm(target, running, KEPT)?;
    let (address, _) = leaders.first_key_value().context("the topic has no leader")?;
    let mut grows = |row, batches: usize, write: &dyn Fn(usize) -> Result<()>| {
        // Warm up, to exclude the memory used for request handling.
        write(batches / 4)?;
        let before = running.resident_kib()?;
        write(batches)?;
        let more = running.resident_kib()?.saturating_sub(before);
        samples.add(target, row, "B", more as f64 * 1024.0 / batches as f64);
        anyhow::Ok(())
    };
    grows(ROWS[0], scale.small_batches / 12, &|clients| {
        (0..clients).try_for_each(|_| load::produce_once(address, KEPT.name, 0).map(drop))
    })?;
    grows(ROWS[1], scale.small_batches * 2, &|batches| {
        load::produce(&leaders, KEPT.name, SMALL_BATCHES, batches).map(drop)
    })?;
    done(target, running, KEPT)
}

fn produce(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    for (topic, acks, row) in [
        (RF1, 1, "produce 1 KiB, acks=1, 1 replica"),
        (RF1, -1, "produce 1 KiB, acks=all, 1 replica"),
        (RF3, 1, "produce 1 KiB, acks=1, 3 replicas"),
        (RF3, -1, "produce 1 KiB, acks=all, 3 replicas"),
    ] {
        let leaders = warm(target, running, topic)?;
        load::produce(&leaders, topic.name, one_kib(acks), scale.batches / 4)?;
        let bytes = scale.batches * 16 * 1024;
        free_memory::prepare(bytes);
        let took = load::produce(&leaders, topic.name, one_kib(acks), scale.batches)?;
        samples.add(target, row, "MB/s", bytes as f64 / took.as_secs_f64() / 1e6);
        done(target, running, topic)?;
    }

    let leaders = warm(target, running, SMALL)?;
    load::produce(&leaders, SMALL.name, SMALL_BATCHES, scale.small_batches / 4)?;
    free_memory::prepare(scale.small_batches * SMALL_BATCHES.value);
    let took = load::produce(&leaders, SMALL.name, SMALL_BATCHES, scale.small_batches)?;
    let rate = scale.small_batches as f64 / took.as_secs_f64() / 1e3;
    samples.add(target, "produce 1-record batches of 100 B, acks=all, 3 replicas", "k/s", rate);
    done(target, running, SMALL)
}

fn busy(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    let leaders = warm(target, running, BUSY)?;
    let (address, _) = leaders.first_key_value().context("the topic has no leader")?;
    let write = || load::produce(&leaders, BUSY.name, LARGE_BATCHES, scale.busy_batches).map(drop);
    let slowest = latency_probe::samples(address, || Ok(CpuTime::default()), write)?
        .pop()
        .context("no request was sent")?;
    samples.add(target, "slowest ApiVersions response while 1 GB is produced", "ms", millis(slowest.took));
    done(target, running, BUSY)
}

fn consume(target: Target, running: &Running, _: Scale, samples: &mut Samples) -> Result<()> {
    let leaders = warm(target, running, CONSUME)?;
    let per_partition = 4096;
    load::produce(&leaders, CONSUME.name, one_kib(-1), per_partition / 16 * 48)?;
    let records = i64::try_from(per_partition)?;
    load::consume(&leaders, CONSUME.name, records / 4)?;
    let (took, count) = load::consume(&leaders, CONSUME.name, records)?;
    samples.add(target, "consume 1 KiB", "MB/s", count as f64 * 1024.0 / took.as_secs_f64() / 1e6);
    done(target, running, CONSUME)
}

fn latency(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    let leaders = ready(target, running, LATENCY)?;
    let (address, _) = leaders.first_key_value().context("the topic has no leader")?;
    let flow = load::Flow { value: 1024, per_second: LATENCY_RATE, count: scale.latency_records };
    for (histogram, what) in [
        (flow.acknowledged(address, LATENCY.name)?, "acks=all, 3 replicas, latency"),
        (flow.consumed(address, LATENCY.name)?, "end-to-end latency"),
    ] {
        for (quantile, label) in [(0.5, "p50"), (0.99, "p99"), (0.999, "p99.9")] {
            let micros = histogram.value_at_quantile(quantile) as f64 / 1e3;
            samples.add(target, &format!("{what} {label}"), "µs", micros);
        }
    }
    done(target, running, LATENCY)
}

fn shared(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    let leaders = ready(target, running, LATENCY)?;
    let (address, _) = leaders.first_key_value().context("the topic has no leader")?;
    let count = scale.latency_records / 4;
    let flow = load::Flow { value: 1024, per_second: SHARED_RATE, count };
    let cpu_noise = CpuNoise::start()?;
    let histogram = flow.consumed(address, LATENCY.name)?;
    drop(cpu_noise);
    for (quantile, label) in [(0.5, "p50"), (0.99, "p99")] {
        let millis = histogram.value_at_quantile(quantile) as f64 / 1e6;
        samples.add(target, &format!("end-to-end latency {label}, under CPU contention"), "ms", millis);
    }
    done(target, running, LATENCY)
}

fn thousand_partitions(target: Target, running: &Running, _: Scale, samples: &mut Samples) -> Result<()> {
    const ROW: &str = "1,000 partitions × 3 created, with leaders";
    if !target.creates_topics() {
        samples.unsupported(target, ROW, "ms", "no CreateTopics");
        return Ok(());
    }
    let start = Instant::now();
    cluster::create_topic(running.bootstrap(), "bench-thousand", 1000, target.replicas(3))?;
    cluster::leaders(running.bootstrap(), "bench-thousand", 1000)?;
    samples.add(target, ROW, "ms", millis(start.elapsed()));
    cluster::delete_topic(running.bootstrap(), "bench-thousand")
}

fn perf_test(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    const ROW: &str = "kafka-producer-perf-test, 1 KiB, acks=all, 3 replicas";
    warm(target, running, PERF)?;
    match perf_test::produce(running.bootstrap(), PERF.name, scale.perf_records) {
        Ok(rate) => samples.add(target, ROW, "MB/s", rate),
        Err(error) => {
            eprintln!("{}: kafka-producer-perf-test: {error:#}", target.name());
            samples.unsupported(target, ROW, "MB/s", "the client fails");
        }
    }
    Ok(())
}

fn commits(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    let bootstrap = running.bootstrap();
    let leaders = warm(target, running, COORDINATED)?;
    let a_second = |count: usize, took: Duration| count as f64 / took.as_secs_f64() / 1e3;
    note(target, samples, "offset commits, 6 groups", "k/s", || {
        Ok(a_second(scale.commits, offsets::commit(bootstrap, COORDINATED.name, scale.commits)?))
    });
    note(target, samples, "transactions of one record, 6 producers", "k/s", || {
        let took = transactions::commit(bootstrap, &leaders, COORDINATED.name, scale.transactions)?;
        Ok(a_second(scale.transactions, took))
    });
    done(target, running, COORDINATED)
}

fn groups(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    let bootstrap = running.bootstrap();
    // The mock's members need no topic, and creating this one would add to its startup time.
    if target.creates_topics() {
        ready(target, running, GROUP)?;
    }
    note(target, samples, "a member joins a group of 500, classic", "ms", || {
        Ok(millis(classic::rebalance(bootstrap, GROUP.name, scale.members)?))
    });
    note(target, samples, "a member joins a group of 500, KIP-848", "ms", || {
        let partitions = usize::try_from(GROUP.partitions)?;
        let mut one_more = consumer_protocol::stable_group(bootstrap, GROUP.name, partitions, scale.members)?;
        Ok(millis(one_more()?))
    });
    done(target, running, GROUP)
}

fn compaction(target: Target, _: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    const ROW: &str = "10 million records of 1 million keys compacted";
    const PEAK: &str = "peak memory during that compaction";
    if !matches!(target, Target::Klamm | Target::KlammFile) {
        samples.unsupported(target, ROW, "s", "not on demand");
        samples.unsupported(target, PEAK, "MiB", "not on demand");
        return Ok(());
    }
    let compaction = compaction::compact(target == Target::KlammFile, scale.keys)?;
    samples.add(target, ROW, "s", compaction.took.as_secs_f64());
    samples.add(target, PEAK, "MiB", compaction.peak_kib as f64 / 1024.0);
    Ok(())
}

/// Measures a row that some targets do not support. Errors go to stderr.
fn note(
    target: Target,
    samples: &mut Samples,
    row: &str,
    unit: &'static str,
    measure: impl FnOnce() -> Result<f64>,
) {
    match measure() {
        Ok(value) => samples.add(target, row, unit, value),
        Err(error) => {
            eprintln!("{}: {row}: {error:#}", target.name());
            samples.unsupported(target, row, unit, "unsupported");
        }
    }
}

fn millis(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e3
}

/// Creates the topic where that is needed, and waits for its leaders.
fn ready(target: Target, running: &Running, topic: Topic) -> Result<cluster::Leaders> {
    if target.creates_topics() {
        cluster::create_topic(
            running.bootstrap(),
            topic.name,
            topic.partitions,
            target.replicas(topic.replication),
        )?;
    }
    cluster::leaders(running.bootstrap(), topic.name, usize::try_from(topic.partitions)?)
}

/// Like [`ready`], and also produces a record to every leader, because a broker may learn of its
/// leadership after the metadata shows it.
fn warm(target: Target, running: &Running, topic: Topic) -> Result<cluster::Leaders> {
    let leaders = ready(target, running, topic)?;
    for (address, partitions) in &leaders {
        for partition in partitions {
            load::produce_once(address, topic.name, *partition)?;
        }
    }
    Ok(leaders)
}

fn done(target: Target, running: &Running, topic: Topic) -> Result<()> {
    if target.creates_topics() {
        cluster::delete_topic(running.bootstrap(), topic.name)?;
    }
    Ok(())
}

fn first_acknowledged(running: &Running) -> Result<()> {
    let leaders = cluster::leaders(running.bootstrap(), FIRST.name, 1)?;
    let (address, _) = leaders.first_key_value().context("the topic has no leader")?;
    load::produce_once(address, FIRST.name, 0)?;
    Ok(())
}
