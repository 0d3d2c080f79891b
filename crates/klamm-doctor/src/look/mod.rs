//! Collects a cluster's state with read-only requests, sent to each broker's advertised address.

mod brokers;
mod groups;
mod quorum;
mod rights;
mod topics;
mod transactions;

pub use groups::assigned;

use std::collections::BTreeSet;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use klamm_wire::messages::{MetadataRequest, MetadataResponse};

use crate::client::{ClientSecurityConfig, Connection, Timeouts, check};
use crate::observed::{Gap, Group, Observed};

/// Options for collecting a cluster's state.
#[derive(Debug, Clone)]
pub struct Wishes {
    pub access: ClientSecurityConfig,
    /// Timeout for connecting to a broker and for each request.
    pub patience: Duration,
    /// Duration for which groups are sampled, to see whether they make progress.
    pub watch: Duration,
    /// Age above which an open transaction is reported.
    pub transaction: Duration,
    /// The groups to collect. Empty means all groups.
    pub groups: BTreeSet<String>,
}

impl Default for Wishes {
    fn default() -> Self {
        Self {
            access: ClientSecurityConfig::default(),
            patience: Duration::from_secs(5),
            watch: Duration::from_secs(6),
            transaction: Duration::from_secs(15 * 60),
            groups: BTreeSet::new(),
        }
    }
}

/// Number of group samples after the first one.
const LOOKS: u32 = 3;

/// Collects the state of the whole cluster. `bootstrap` is a comma-separated list of `host:port`.
///
/// # Errors
///
/// Returns an error if the cluster metadata cannot be fetched. Any other failure is recorded as a
/// gap in the result.
pub fn look(bootstrap: &str, wishes: &Wishes) -> anyhow::Result<Observed> {
    let mut desk = Desk::open(bootstrap, wishes)?;
    desk.look_at_topics();
    desk.look_at_brokers();
    desk.look_at_groups(wishes, |group| !group.members.is_empty());
    desk.look_at_transactions(wishes.transaction);
    desk.look_at_quorum();
    Ok(desk.close())
}

/// Collects only the groups.
///
/// # Errors
///
/// See [`collect`].
pub fn look_at_groups(bootstrap: &str, wishes: &Wishes) -> anyhow::Result<Observed> {
    let mut desk = Desk::open(bootstrap, wishes)?;
    desk.look_at_groups(wishes, |group| !group.positions.is_empty());
    Ok(desk.close())
}

/// The broker connections, and the state collected so far.
struct Desk {
    seed: Connection,
    nodes: Vec<Node>,
    seen: Observed,
}

/// A reachable broker.
struct Node {
    id: i32,
    connection: Connection,
}

impl Node {
    /// Returns the gap for a failed request to this broker.
    fn gap(&self, what: &str, why: &anyhow::Error) -> Gap {
        Gap { what: format!("{what} of broker {}", self.id), why: format!("{why:#}") }
    }
}

impl Desk {
    /// Fetches the cluster metadata and connects to every broker.
    fn open(bootstrap: &str, wishes: &Wishes) -> anyhow::Result<Self> {
        let patience = Timeouts { connect: wishes.patience, request: wishes.patience };
        let mut seed = Connection::open_any(bootstrap, &wishes.access, patience)?;
        let version = seed.version::<MetadataRequest>(13)?;
        ensure!(version >= 1, "{bootstrap} is older than Kafka 0.10, which is not supported");
        // A null topic list requests all topics, and creates none.
        let request = MetadataRequest::default().with_topics(None);
        let metadata = seed.ask(13, &request).context("cannot fetch the cluster metadata")?;
        check(metadata.error_code, None)?;
        let mut desk = Self { seed, nodes: Vec::new(), seen: Observed::default() };
        let first = bootstrap.split(',').map(str::trim).find(|address| !address.is_empty());
        desk.seen.bootstrap = first.unwrap_or(bootstrap).to_owned();
        desk.seen.cluster_id = metadata.cluster_id.as_ref().map(ToString::to_string);
        desk.connect(&metadata, &wishes.access, patience);
        desk.take_topics(metadata);
        Ok(desk)
    }

    fn close(mut self) -> Observed {
        self.seen.gaps.iter_mut().for_each(rights::name_right);
        self.seen.gaps.sort();
        self.seen.gaps.dedup();
        self.seen
    }

    /// Calls `query` for every broker in parallel.
    fn everywhere<T: Send>(&mut self, ask: impl Fn(&mut Node) -> T + Sync) -> Vec<T> {
        at_once(&mut self.nodes, ask)
    }

    /// Samples the groups once, and repeatedly if any group satisfies `is_active`.
    fn look_at_groups(&mut self, wishes: &Wishes, moves: fn(&Group) -> bool) {
        let begin = Instant::now();
        self.take_groups(Duration::ZERO, &wishes.groups);
        if wishes.watch.is_zero() || !self.seen.groups_now().iter().any(moves) {
            return;
        }
        for nth in 1..=LOOKS {
            let due = wishes.watch * nth / LOOKS;
            thread::sleep(due.saturating_sub(begin.elapsed()));
            self.take_groups(begin.elapsed(), &wishes.groups);
        }
    }
}

/// Calls `action` on every item in parallel, and returns the results in order.
fn at_once<T: Send, R: Send>(things: &mut [T], act: impl Fn(&mut T) -> R + Sync) -> Vec<R> {
    thread::scope(|scope| {
        let act = &act;
        let threads: Vec<_> = things.iter_mut().map(|thing| scope.spawn(move || act(thing))).collect();
        let ended = threads.into_iter().map(thread::ScopedJoinHandle::join);
        ended.map(|result| result.unwrap_or_else(|panic| std::panic::resume_unwind(panic))).collect()
    })
}

/// Returns the id and advertised address of each broker.
fn addresses(metadata: &MetadataResponse) -> Vec<(i32, String)> {
    let mut brokers: Vec<_> = metadata
        .brokers
        .iter()
        .map(|broker| (broker.node_id.0, klamm_node::host_port(&broker.host, broker.port)))
        .collect();
    brokers.sort();
    brokers
}
