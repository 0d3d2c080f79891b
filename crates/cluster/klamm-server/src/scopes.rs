//! The tests on a shared cluster, and the records that each has written.
//!
//! Tests take turns, and an inner test runs within the turn of its outer test. Everything that
//! happens therefore belongs to the innermost running test.

use std::ops::Range;

use klamm_common::{EventId, NodeId, TopicPartition};
use klamm_history::wait::LeaderLog;
use klamm_sorted::SortedMap;
use klamm_wire::Uuid;
use klamm_world::{FaultId, World};

/// The id of a test on a shared cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TestId(pub u64);

/// A partition of one incarnation of a topic.
type LogId = (Uuid, i32);

/// The running tests, and the records of those that have ended.
#[derive(Default)]
pub(crate) struct Scopes {
    /// The running tests, from the outermost.
    running: Vec<Scope>,
    /// Each partition's spans, in the order in which their tests ended.
    spans: SortedMap<LogId, Vec<Span>>,
}

/// A running test.
pub(crate) struct Scope {
    pub(crate) id: TestId,
    /// The state to which its end returns the cluster.
    pub(crate) outer: Disturbances,
    /// The start of the findings before the test began.
    pub(crate) outer_findings_start: EventId,
    log_ends: SortedMap<LogId, LogEnd>,
    includes_earlier_tests: bool,
}

/// What an outer test or a fixture has done to the cluster, and a restore must keep.
#[derive(Debug, Clone, Default)]
pub(crate) struct Disturbances {
    /// The lowest id of the faults that were injected afterwards.
    pub(crate) next_fault: Option<FaultId>,
    pub(crate) stopped_nodes: Vec<NodeId>,
    pub(crate) links: Vec<(NodeId, NodeId)>,
    pub(crate) wall_clocks: Vec<NodeId>,
    pub(crate) is_clock_paused: bool,
    /// The clock's scale, unless that is 1.
    pub(crate) clock_scale: Option<f64>,
    /// Whether a node is down, or a fault may keep the replicas out of sync.
    pub(crate) prevents_recovery: bool,
}

#[derive(Clone, Copy)]
struct LogEnd {
    offset: i64,
    leader_epoch: i32,
}

/// The offsets that were written to a partition while a test ran.
struct Span {
    test: TestId,
    outer_test: Option<TestId>,
    start: i64,
    end: LogEnd,
}

fn log_ends(world: &World) -> SortedMap<LogId, LogEnd> {
    let mut ends = SortedMap::new();
    for topic in world.last_known_metadata().iter().flat_map(|image| image.topics.iter()) {
        if klamm_common::is_internal_topic(&topic.name) {
            continue;
        }
        for (index, _) in topic.iter() {
            let Some(status) = world.last_known_partition(&TopicPartition::new(topic.name.clone(), index))
            else {
                continue;
            };
            let longest_replica = || status.logs.values().map(|log| log.log_end).max();
            let offset = status.log_end().or_else(longest_replica).unwrap_or(0);
            ends.insert((topic.id, index), LogEnd { offset, leader_epoch: status.leader_epoch });
        }
    }
    ends
}

impl Scopes {
    pub(crate) fn begin(&mut self, world: &World, id: TestId, outer: Disturbances, findings_start: EventId) {
        self.running.push(Scope {
            id,
            outer,
            outer_findings_start: findings_start,
            log_ends: log_ends(world),
            includes_earlier_tests: false,
        });
    }

    pub(crate) fn innermost(&self) -> Option<&Scope> {
        self.running.last()
    }

    /// Ends the innermost test.
    pub(crate) fn end(&mut self, world: &World) -> Option<Scope> {
        let scope = self.running.pop()?;
        let outer_test = self.innermost().map(|outer| outer.id);
        for (log, end) in log_ends(world) {
            let start = scope.log_ends.get(&log).map_or(0, |start| start.offset);
            if start < end.offset {
                self.spans.entry(log).or_default().push(Span { test: scope.id, outer_test, start, end });
            }
        }
        Some(scope)
    }

    pub(crate) fn include_earlier_tests(&mut self) {
        if let Some(scope) = self.running.last_mut() {
            scope.includes_earlier_tests = true;
        }
    }

    /// Returns the offsets that other tests than the running ones have written, sorted by their
    /// start. Outside any test, there are none.
    pub(crate) fn of_other_tests(&self, world: &World, log: &LeaderLog) -> Vec<Range<i64>> {
        let Some((innermost, outer)) = self.running.split_last() else { return Vec::new() };
        let spans = self.spans.get(&(log.topic_id, log.partition.partition));
        let mut ranges = Vec::new();
        for span in spans.filter(|_| !innermost.includes_earlier_tests).into_iter().flatten() {
            // The span of a test that has ended includes those of its inner tests.
            let is_beside = span.outer_test.is_none_or(|id| outer.iter().any(|scope| scope.id == id));
            let is_resumed = self.running.iter().any(|scope| scope.id == span.test);
            if is_beside && !is_resumed {
                // After a loss of records, a later leader epoch reuses their offsets.
                let leader = world.broker(log.leader);
                let kept =
                    leader.and_then(|leader| leader.end_of_epoch(&log.partition, span.end.leader_epoch));
                ranges.push(span.start..kept.map_or(span.end.offset, |kept| kept.min(span.end.offset)));
            }
        }
        ranges.retain(|range| !range.is_empty());
        ranges.sort_by_key(|range| range.start);
        ranges
    }
}
