//! `cargo xtask bench --gaps`: analyzes the cases where klamm is not the fastest.
//!
//! Runs the same workloads, measuring the target's CPU time, and adds a single-replica klamm, since
//! the other targets store one copy.

use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use super::{
    BUSY, COORDINATED, Case, GROUP, LARGE_BATCHES, LATENCY, LATENCY_RATE, Scale, TOPICS, done, millis, ready,
    warm,
};
use crate::coordinators::{consumer_protocol, transactions};
use crate::cpu_time::CpuTime;
use crate::latency_probe;
use crate::load::{self, Shape};
use crate::report::Samples;
use crate::target::{Peers, Running, Target, Topic};

pub(crate) const TARGETS: [Target; 4] = [Target::Klamm, Target::KlammOneCopy, Target::Kfake, Target::Mock];

/// Runs every case once against a fresh `target`.
pub(crate) fn round(target: Target, peers: &Peers, scale: Scale, samples: &mut Samples) -> Result<()> {
    let running = target.start(peers, &TOPICS)?;
    // The mock does not support the last three.
    let cases: [Case; 5] = [one_record, versions, transactions, partitions, join];
    let served = if target == Target::Mock { &cases[..2] } else { &cases };
    served.iter().try_for_each(|case| case(target, &running, scale, samples))
}

/// Returns the result of `work` and the CPU time that the target used during it.
pub(super) fn with_cpu_time<T>(running: &Running, work: impl FnOnce() -> Result<T>) -> Result<(T, Duration)> {
    let before = running.cpu_time()?;
    let result = work()?;
    Ok((result, running.cpu_time()?.since(before).running))
}

pub(super) fn micros_each(all: Duration, count: usize) -> f64 {
    all.as_secs_f64() * 1e6 / count as f64
}

fn one_record(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    let leaders = warm(target, running, LATENCY)?;
    let (address, _) = leaders.first_key_value().context("the topic has no leader")?;
    let flow = load::Flow { value: 1024, per_second: LATENCY_RATE, count: scale.latency_records / 2 };
    let (waits, cpu_time) = with_cpu_time(running, || flow.acknowledged(address, LATENCY.name))?;
    samples.add(target, "one record every 2 ms: p50", "µs", waits.value_at_quantile(0.5) as f64 / 1e3);
    let sent = usize::try_from(flow.warm() + flow.count)?;
    samples.add(target, "one record every 2 ms: CPU time", "µs", micros_each(cpu_time, sent));

    let (one, count) = (Shape { value: 1024, records: 1, acks: -1, window: 1 }, scale.batches);
    let (took, cpu_time) = with_cpu_time(running, || load::produce(&leaders, LATENCY.name, one, count))?;
    samples.add(target, "sequential records: latency", "µs", micros_each(took, count));
    samples.add(target, "sequential records: CPU time", "µs", micros_each(cpu_time, count));
    done(target, running, LATENCY)
}

fn versions(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    let leaders = warm(target, running, BUSY)?;
    let (address, _) = leaders.first_key_value().context("the topic has no leader")?;
    let write = || load::produce(&leaders, BUSY.name, LARGE_BATCHES, scale.busy_batches).map(drop);
    let cpu_time = || [running.cpu_time(), CpuTime::by_this_thread()].into_iter().sum();
    let answers = latency_probe::samples(address, cpu_time, write)?;
    let slowest = answers.last().context("no request was sent")?;
    samples.add(
        target,
        "ApiVersions while 1 GB is produced: p50",
        "ms",
        millis(answers[answers.len() / 2].took),
    );
    samples.add(target, "ApiVersions: maximum", "ms", millis(slowest.took));
    samples.add(target, "ApiVersions: scheduling delay", "ms", millis(slowest.cpu_time.queued));
    done(target, running, BUSY)
}

pub(super) fn transactions(
    target: Target,
    running: &Running,
    scale: Scale,
    samples: &mut Samples,
) -> Result<()> {
    let leaders = warm(target, running, COORDINATED)?;
    let commit = |count| transactions::commit(running.bootstrap(), &leaders, COORDINATED.name, count);
    // Create and load the coordinator's topic first.
    commit(scale.transactions / 10)?;
    let (took, cpu_time) = with_cpu_time(running, || commit(scale.transactions))?;
    samples.add(target, "transactions", "k/s", scale.transactions as f64 / took.as_secs_f64() / 1e3);
    samples.add(target, "a transaction: CPU time", "µs", micros_each(cpu_time, scale.transactions));
    done(target, running, COORDINATED)
}

fn partitions(target: Target, running: &Running, _: Scale, samples: &mut Samples) -> Result<()> {
    const THOUSAND: Topic = Topic { name: "bench-thousand", partitions: 1_000, replication: 3 };
    let before = running.resident_kib()?;
    let (took, cpu_time) = with_cpu_time(running, || {
        let start = Instant::now();
        ready(target, running, THOUSAND)?;
        Ok(start.elapsed())
    })?;
    samples.add(target, "1,000 partitions", "ms", millis(took));
    samples.add(target, "1,000 partitions: CPU time", "ms", millis(cpu_time));
    let more = running.resident_kib()?.saturating_sub(before);
    samples.add(target, "1,000 partitions: new memory", "MiB", more as f64 / 1024.0);
    done(target, running, THOUSAND)
}

fn join(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    ready(target, running, GROUP)?;
    let partitions = usize::try_from(GROUP.partitions)?;
    let mut one_more =
        consumer_protocol::stable_group(running.bootstrap(), GROUP.name, partitions, scale.members)?;
    let before = CpuTime::by_this_thread()?;
    let (took, cpu_time) = with_cpu_time(running, &mut one_more)?;
    let members = CpuTime::by_this_thread()?.since(before).running;
    samples.add(target, "a member joins, KIP-848", "ms", millis(took));
    samples.add(target, "a member joins: CPU time", "ms", millis(cpu_time));
    samples.add(target, "a member joins: CPU time of the members", "ms", millis(members));
    done(target, running, GROUP)
}
