//! Collects a cluster's state with read-only requests, sent to each broker's advertised address.

mod authorization;
mod backlog;
mod brokers;
mod configs;
mod groups;
mod leaders;
mod members;
mod offsets;
mod quorum;
mod reassignments;
mod topics;
mod transactions;

use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use klamm_net::client::blocking::{ClientSecurityConfig, Connection, Timeouts, check_error};
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_wire::StrBytes;
use klamm_wire::messages::{MetadataRequest, MetadataResponse, TopicName};

use crate::doctor::findings::Area;
use crate::doctor::observed::{Gap, Group, Observed, PartitionId};

/// Options for collecting a cluster's state.
#[derive(Debug, Clone)]
pub struct CollectOptions {
    pub security: ClientSecurityConfig,
    /// The file that `security` was read from, for the suggested commands.
    pub command_config: Option<String>,
    /// Timeout for connecting to a broker and for each request.
    pub timeout: Duration,
    /// Duration for which groups and reassignments are sampled, to see whether they make progress.
    pub sample_duration: Duration,
    /// Age above which an open transaction is reported.
    pub max_transaction_age: Duration,
    /// The groups to collect. Empty means all groups.
    pub groups: SortedSet<String>,
}

impl Default for CollectOptions {
    fn default() -> Self {
        Self {
            security: ClientSecurityConfig::default(),
            command_config: None,
            timeout: Duration::from_secs(5),
            sample_duration: Duration::from_secs(6),
            max_transaction_age: Duration::from_secs(15 * 60),
            groups: SortedSet::new(),
        }
    }
}

/// Number of samples after the first one.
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
    collector.collect_reassignments();
    collector.collect_brokers();
    collector.sample(options, Group::has_members);
    collector.inspect_backlogs();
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
    collector.sample(options, |group| !group.positions.is_empty());
    Ok(collector.finish())
}

/// Collects only which brokers respond, and the state of the quorum.
///
/// # Errors
///
/// See [`collect`].
pub fn collect_availability(bootstrap: &str, options: &CollectOptions) -> anyhow::Result<Observed> {
    let mut collector = Collector::open(bootstrap, options)?;
    collector.collect_quorum();
    Ok(collector.finish())
}

/// The broker connections, and the state collected so far.
struct Collector {
    bootstrap_connection: Connection,
    nodes: Vec<Node>,
    /// The current leader of every partition.
    leaders: SortedMap<PartitionId, Option<i32>>,
    observed: Observed,
}

/// A reachable broker.
struct Node {
    id: i32,
    connection: Connection,
}

impl Node {
    /// Returns the gap for a failed request to this broker.
    fn gap(&self, area: Area, what: &str, reason: &anyhow::Error) -> Gap {
        Gap::of_error(area, format!("{what} of broker {}", self.id), reason)
    }
}

impl Collector {
    /// Fetches the cluster metadata and connects to every broker.
    fn open(bootstrap: &str, options: &CollectOptions) -> anyhow::Result<Self> {
        let timeouts = Timeouts { connect: options.timeout, request: options.timeout };
        let mut bootstrap_connection = Connection::open_any(bootstrap, &options.security, timeouts)?;
        let version = bootstrap_connection.version::<MetadataRequest>(13)?;
        ensure!(version >= 1, "{bootstrap} is older than Kafka 0.10, which is not supported");
        let metadata = fetch_metadata(&mut bootstrap_connection)?;
        let observed = Observed {
            bootstrap: bootstrap_connection.address().to_owned(),
            command_config: options.command_config.clone(),
            cluster_id: metadata.cluster_id.as_ref().map(ToString::to_string),
            ..Observed::default()
        };
        let mut collector =
            Self { bootstrap_connection, nodes: Vec::new(), leaders: SortedMap::new(), observed };
        collector.connect(&metadata, &options.security, timeouts);
        collector.record_topics(&metadata);
        collector.record_leaders(&metadata);
        if let Err(error) = authorization::check_all_topics_visible(&mut collector.bootstrap_connection) {
            collector.observed.has_hidden_topics = true;
            collector.observed.gaps.push(Gap::of_error(
                Area::Partitions,
                "other topics, and the lag in them",
                &error,
            ));
        }
        Ok(collector)
    }

    fn finish(mut self) -> Observed {
        self.observed.gaps.dyn_sort();
        self.observed.gaps.dedup();
        self.observed
    }

    /// Calls `query` for every broker in parallel.
    fn on_all_brokers<T: Send>(&mut self, query: impl Fn(&mut Node) -> T + Sync) -> Vec<T> {
        parallel_map(&mut self.nodes, query)
    }

    /// Samples the groups and reassignments once, and repeatedly if there is a reassignment or a
    /// group satisfies `is_active`.
    fn sample(&mut self, options: &CollectOptions, is_active: fn(&Group) -> bool) {
        let start = Instant::now();
        self.sample_groups(Duration::ZERO, &options.groups);
        self.sample_reassignments();
        let is_idle =
            self.observed.adding_replicas.is_empty() && !self.observed.latest_groups().iter().any(is_active);
        if options.sample_duration.is_zero() || is_idle {
            return;
        }
        for nth in 1..=SAMPLES {
            let due = options.sample_duration * nth / SAMPLES;
            thread::sleep(due.saturating_sub(start.elapsed()));
            self.sample_groups(start.elapsed(), &options.groups);
            self.sample_reassignments();
        }
    }
}

/// Fetches the metadata of all topics.
fn fetch_metadata(connection: &mut Connection) -> anyhow::Result<MetadataResponse> {
    // A null topic list requests all topics, and creates none.
    let request = MetadataRequest::default().with_topics(None);
    let metadata = connection.query(13, &request).context("cannot fetch the cluster metadata")?;
    check_error(metadata.error_code, None)?;
    Ok(metadata)
}

fn topic_name(name: &str) -> TopicName {
    TopicName(StrBytes::from_string(name.to_owned()))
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
    brokers.dyn_sort();
    brokers
}
