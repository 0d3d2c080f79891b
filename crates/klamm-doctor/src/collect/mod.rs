//! Collects a cluster's state with read-only requests, sent to each broker's advertised address.

mod authorization;
mod brokers;
mod groups;
mod quorum;
mod topics;
mod transactions;

pub use groups::assigned_partitions;

use std::collections::BTreeSet;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use klamm_net_client::client::{ClientSecurityConfig, Connection, Timeouts, check_error};
use klamm_wire::messages::{MetadataRequest, MetadataResponse};

use crate::observed::{Gap, Group, Observed};

/// Options for collecting a cluster's state.
#[derive(Debug, Clone)]
pub struct CollectOptions {
    pub security: ClientSecurityConfig,
    /// Timeout for connecting to a broker and for each request.
    pub timeout: Duration,
    /// Duration for which groups are sampled, to see whether they make progress.
    pub sample_duration: Duration,
    /// Age above which an open transaction is reported.
    pub max_transaction_age: Duration,
    /// The groups to collect. Empty means all groups.
    pub groups: BTreeSet<String>,
}

impl Default for CollectOptions {
    fn default() -> Self {
        Self {
            security: ClientSecurityConfig::default(),
            timeout: Duration::from_secs(5),
            sample_duration: Duration::from_secs(6),
            max_transaction_age: Duration::from_secs(15 * 60),
            groups: BTreeSet::new(),
        }
    }
}

/// Number of group samples after the first one.
const SAMPLES: u32 = 3;

/// Collects the state of the whole cluster. `bootstrap` is a comma-separated list of `host:port`.
///
/// # Errors
///
/// Returns an error if the cluster metadata cannot be fetched. Any other failure is recorded as a
/// gap in the result.
pub fn collect(bootstrap: &str, options: &CollectOptions) -> anyhow::Result<Observed> {
    let mut collector = Collector::open(bootstrap, options)?;
    collector.collect_topics();
    collector.collect_brokers();
    collector.collect_groups(options, |group| !group.members.is_empty());
    collector.collect_transactions(options.max_transaction_age);
    collector.collect_quorum();
    Ok(collector.finish())
}

/// Collects only the groups.
///
/// # Errors
///
/// See [`collect`].
pub fn collect_groups(bootstrap: &str, options: &CollectOptions) -> anyhow::Result<Observed> {
    let mut collector = Collector::open(bootstrap, options)?;
    collector.collect_groups(options, |group| !group.positions.is_empty());
    Ok(collector.finish())
}

/// The broker connections, and the state collected so far.
struct Collector {
    bootstrap_connection: Connection,
    nodes: Vec<Node>,
    observed: Observed,
}

/// A reachable broker.
struct Node {
    id: i32,
    connection: Connection,
}

impl Node {
    /// Returns the gap for a failed request to this broker.
    fn gap(&self, what: &str, reason: &anyhow::Error) -> Gap {
        Gap { what: format!("{what} of broker {}", self.id), reason: format!("{reason:#}") }
    }
}

impl Collector {
    /// Fetches the cluster metadata and connects to every broker.
    fn open(bootstrap: &str, options: &CollectOptions) -> anyhow::Result<Self> {
        let timeouts = Timeouts { connect: options.timeout, request: options.timeout };
        let mut bootstrap_connection = Connection::open_any(bootstrap, &options.security, timeouts)?;
        let version = bootstrap_connection.version::<MetadataRequest>(13)?;
        ensure!(version >= 1, "{bootstrap} is older than Kafka 0.10, which is not supported");
        // A null topic list requests all topics, and creates none.
        let request = MetadataRequest::default().with_topics(None);
        let metadata =
            bootstrap_connection.send(13, &request).context("cannot fetch the cluster metadata")?;
        check_error(metadata.error_code, None)?;
        let mut collector = Self { bootstrap_connection, nodes: Vec::new(), observed: Observed::default() };
        let first = bootstrap.split(',').map(str::trim).find(|address| !address.is_empty());
        collector.observed.bootstrap = first.unwrap_or(bootstrap).to_owned();
        collector.observed.cluster_id = metadata.cluster_id.as_ref().map(ToString::to_string);
        collector.connect(&metadata, &options.security, timeouts);
        collector.record_topics(metadata);
        Ok(collector)
    }

    fn finish(mut self) -> Observed {
        self.observed.gaps.iter_mut().for_each(authorization::explain_authorization_failure);
        self.observed.gaps.sort();
        self.observed.gaps.dedup();
        self.observed
    }

    /// Calls `query` for every broker in parallel.
    fn on_all_brokers<T: Send>(&mut self, query: impl Fn(&mut Node) -> T + Sync) -> Vec<T> {
        parallel_map(&mut self.nodes, query)
    }

    /// Samples the groups once, and repeatedly if any group satisfies `is_active`.
    fn collect_groups(&mut self, options: &CollectOptions, is_active: fn(&Group) -> bool) {
        let start = Instant::now();
        self.sample_groups(Duration::ZERO, &options.groups);
        if options.sample_duration.is_zero() || !self.observed.latest_groups().iter().any(is_active) {
            return;
        }
        for nth in 1..=SAMPLES {
            let due = options.sample_duration * nth / SAMPLES;
            thread::sleep(due.saturating_sub(start.elapsed()));
            self.sample_groups(start.elapsed(), &options.groups);
        }
    }
}

/// Calls `action` on every item in parallel, and returns the results in order.
fn parallel_map<T: Send, R: Send>(items: &mut [T], action: impl Fn(&mut T) -> R + Sync) -> Vec<R> {
    thread::scope(|scope| {
        let action = &action;
        let threads: Vec<_> = items.iter_mut().map(|item| scope.spawn(move || action(item))).collect();
        let joined = threads.into_iter().map(thread::ScopedJoinHandle::join);
        joined.map(|result| result.unwrap_or_else(|panic| std::panic::resume_unwind(panic))).collect()
    })
}

/// Returns the id and advertised address of each broker.
fn addresses(metadata: &MetadataResponse) -> Vec<(i32, String)> {
    let mut brokers: Vec<_> = metadata
        .brokers
        .iter()
        .map(|broker| (broker.node_id.0, klamm_common::host_port(&broker.host, broker.port)))
        .collect();
    brokers.sort();
    brokers
}
