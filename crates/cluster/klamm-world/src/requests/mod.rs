//! Per-node request counts and latencies in simulated time (`RequestMetrics`). The world keeps them
//! because it reads the requests and sends the responses.

pub(crate) mod histogram;

use std::time::Duration;

use klamm_common::Timestamp;
use klamm_sorted::DynSort as _;
use klamm_wire::ApiKey;

use self::histogram::Histogram;

/// The timestamps of a request's processing stages.
#[derive(Debug, Clone, Copy)]
pub struct Timing {
    pub arrived: Timestamp,
    /// The time at which the node started handling the request.
    handled: Timestamp,
    /// The time at which the node finished its local processing.
    pub(crate) done: Timestamp,
    /// The throttle time imposed on the client.
    pub(crate) throttled: Duration,
}

impl Timing {
    /// Creates the timing of a request that the node starts handling on arrival.
    pub(crate) const fn new(now: Timestamp) -> Self {
        Self { arrived: now, handled: now, done: now, throttled: Duration::ZERO }
    }

    /// Records that the node starts handling the request only now.
    pub(crate) const fn start_handling(&mut self, now: Timestamp) {
        self.handled = now;
        self.done = now;
    }
}

/// A request that a node is handling.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ActiveRequest {
    pub(crate) key: ApiKey,
    pub(crate) version: i16,
    pub(crate) timing: Timing,
}

/// The statistics of a node's completed requests of one API.
#[derive(Debug, Clone, Default)]
pub(crate) struct RequestStats {
    /// The number of requests per API version.
    pub(crate) versions: Vec<(i16, u64)>,
    /// The time spent waiting in the node's queue.
    pub(crate) queue: Histogram,
    /// The time spent in local processing.
    pub(crate) local: Histogram,
    /// The time spent waiting for other nodes or for a condition.
    pub(crate) remote: Histogram,
    /// The throttle time imposed on the clients.
    pub(crate) throttle: Histogram,
    /// The total time, excluding throttling.
    pub(crate) total: Histogram,
}

impl RequestStats {
    /// Merges `other` into these statistics.
    pub(crate) fn add(&mut self, other: &Self) {
        for (version, times) in &other.versions {
            count(&mut self.versions, *version, *times);
        }
        self.queue.add(&other.queue);
        self.local.add(&other.local);
        self.remote.add(&other.remote);
        self.throttle.add(&other.throttle);
        self.total.add(&other.total);
    }
}

/// The traffic between a node and the quorum controllers that it sends requests to.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct RaftChannel {
    pub(crate) requests: u64,
    pub(crate) responses: u64,
    pub(crate) bytes_out: u64,
    pub(crate) bytes_in: u64,
    /// The sizes of the last request and the last response.
    last: (u64, u64),
}

impl RaftChannel {
    pub(crate) const fn sent(&mut self, bytes: usize) {
        self.requests += 1;
        self.bytes_out += bytes as u64;
        self.last.0 = bytes as u64;
    }

    pub(crate) const fn received(&mut self, bytes: usize) {
        self.responses += 1;
        self.bytes_in += bytes as u64;
        self.last.1 = bytes as u64;
    }

    /// Counts `times` more repetitions of the last request and response.
    pub(crate) const fn repeat(&mut self, times: u64) {
        self.requests += times;
        self.responses += times;
        self.bytes_out += times * self.last.0;
        self.bytes_in += times * self.last.1;
    }
}

/// The request metrics of a node since its process started.
#[derive(Debug, Clone, Default)]
pub(crate) struct RequestMetrics {
    /// The time at which the process started.
    pub(crate) since: Timestamp,
    /// The total time for which the process was busy.
    pub(crate) busy: Duration,
    /// The number of connections that clients have opened.
    pub(crate) connections: u64,
    pub(crate) raft: RaftChannel,
    /// Indexed by API key, then by whether the sender was a node.
    completed: Vec<[Option<Box<RequestStats>>; 2]>,
}

impl RequestMetrics {
    /// Creates the metrics of a process that starts at `now`.
    pub(crate) fn since(now: Timestamp) -> Self {
        Self { since: now, ..Self::default() }
    }

    fn stats_mut(&mut self, key: ApiKey, by_node: bool) -> &mut RequestStats {
        let at = key as usize;
        if at >= self.completed.len() {
            self.completed.resize_with(at + 1, Default::default);
        }
        self.completed[at][usize::from(by_node)].get_or_insert_default()
    }

    /// Records a completed request.
    pub(crate) fn completed(&mut self, now: Timestamp, request: &ActiveRequest, by_node: bool) {
        let Timing { arrived, handled, done, throttled } = request.timing;
        let done = done.min(now);
        let stats = self.stats_mut(request.key, by_node);
        count(&mut stats.versions, request.version, 1);
        let nanos = |from: Timestamp, to: Timestamp| to.0.saturating_sub(from.0);
        stats.queue.record(now, nanos(arrived, handled), 1);
        stats.local.record(now, nanos(handled, done), 1);
        stats.remote.record(now, nanos(done, now), 1);
        stats.throttle.record(now, nanos_of(throttled), 1);
        stats.total.record(now, nanos(arrived, now), 1);
    }

    /// Records `times` requests that were skipped as idle traffic, each of which waited for `rest`.
    pub(crate) fn record_skipped(
        &mut self,
        until: Timestamp,
        key: ApiKey,
        version: i16,
        rest: Duration,
        times: u64,
    ) {
        let stats = self.stats_mut(key, true);
        count(&mut stats.versions, version, times);
        for zero_time in [&mut stats.queue, &mut stats.local, &mut stats.throttle] {
            zero_time.record(until, 0, times);
        }
        stats.remote.record(until, nanos_of(rest), times);
        stats.total.record(until, nanos_of(rest), times);
    }

    /// Returns the highest version of an API that another node has used.
    pub(crate) fn version(&self, key: ApiKey) -> Option<i16> {
        self.completed.get(key as usize)?[1].as_ref()?.versions.last().map(|(version, _)| *version)
    }

    /// Iterates over the statistics by API key, for clients and for nodes.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (i16, [Option<&RequestStats>; 2])> {
        (0..)
            .zip(&self.completed)
            .map(|(key, [clients, nodes])| (key, [clients.as_deref(), nodes.as_deref()]))
    }
}

fn nanos_of(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

/// Adds `times` to the request count of a version.
fn count(versions: &mut Vec<(i16, u64)>, version: i16, times: u64) {
    match versions.iter_mut().find(|(known, _)| *known == version) {
        Some((_, count)) => *count += times,
        None => {
            versions.push((version, times));
            versions.dyn_sort();
        }
    }
}
