//! Runs one fork, after some repairs, until its probe succeeds or a limit is reached.

use std::time::Duration;

use klamm_common::{GroupEvent, NodeId, TopicPartition, TraceEvent, TraceKind, TransactionEvent};
use klamm_wire::StrBytes;
use klamm_world::{Command, Fault, Input, World};

use super::Repair;
use super::attempt::{Attempt, command};
use super::probe::Probe;
use crate::explain::clause;

/// The number of events after which a trial ends. Unlike a limit on CPU time, it keeps the result
/// deterministic.
pub(super) const MAX_EVENTS: u64 = 40_000;
/// The number of trace events that a trial keeps.
const MAX_CHANGES: usize = 4;
/// The time before the next attempt to skip idle time, after one has found none.
const IDLE_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The result of a probe in one copy of a cluster.
#[derive(Debug)]
pub struct Trial {
    /// The repairs that were made at the start.
    pub repairs: Vec<Repair>,
    pub has_succeeded: bool,
    /// The simulated time until the probe succeeded, or else until the trial ended.
    pub duration: Duration,
    /// The number of events that the copy has processed.
    pub events: u64,
    /// The first changes of what the probe needs.
    pub(super) changes: Vec<Change>,
}

/// A trace event of a copy.
#[derive(Debug)]
pub(super) struct Change {
    pub(super) after: Duration,
    pub(super) clause: String,
}

pub(super) fn run(mut world: World, probe: &Probe, client_id: &StrBytes, repairs: Vec<Repair>) -> Trial {
    let start = world.now();
    let end = start + probe.time_limit();
    let subject = Subject::of(&world, probe);
    world.listen_to_trace(true);
    heal(&mut world, &repairs);
    let mut pending_starts = Vec::from_iter(repairs.iter().filter_map(|repair| match repair {
        Repair::Start(node) => Some(*node),
        Repair::Heal(_) => None,
    }));
    start_stopped(&mut world, &mut pending_starts);
    let mut attempt = Attempt::start(&mut world, probe, client_id);
    let mut trial =
        Trial { repairs, has_succeeded: false, duration: Duration::ZERO, events: 0, changes: Vec::new() };
    let mut next_idle_check = start;
    let mut out = Vec::new();
    loop {
        trial.has_succeeded = attempt.poll(&mut world);
        let is_exhausted = world.now() >= end || trial.events >= MAX_EVENTS || world.livelock().is_some();
        if trial.has_succeeded || is_exhausted {
            break;
        }
        let until = attempt.deadline().map_or(end, |deadline| deadline.min(end));
        if world.now() >= next_idle_check && !world.skip_idle(until) {
            next_idle_check = world.now() + IDLE_CHECK_INTERVAL;
        }
        // Process the next instant.
        let instant = world.next_deadline().map_or(until, |next| next.min(until));
        while trial.events < MAX_EVENTS && world.step_next(instant, &mut out) {
            trial.events += 1;
        }
        // A world that was recorded on files leaves its fsyncs to its driver.
        for (node, job) in world.take_flush_jobs() {
            world.input(Input::Flushed { node, outcome: job.run() }, &mut out);
        }
        out.clear();
        start_stopped(&mut world, &mut pending_starts);
        let changes = world.take_buffered_events().into_iter().filter(|event| subject.is_changed_by(event));
        for event in changes.take(MAX_CHANGES - trial.changes.len()) {
            trial.changes.push(Change { after: event.at.since(start), clause: clause(&world, &event) });
        }
    }
    trial.duration = world.now().since(start);
    trial
}

fn heal(world: &mut World, repairs: &[Repair]) {
    let (mut disks, mut others) = (Vec::new(), Vec::new());
    for (id, fault) in world.armed_faults().filter(|(id, _)| repairs.contains(&Repair::Heal(*id))) {
        match fault {
            Fault::Disk { .. } | Fault::DiskCapacity { .. } => disks.push(id),
            _ => others.push(id),
        }
    }
    // Healing releases held requests, which would halt a broker whose disk is still full.
    for id in disks.into_iter().chain(others) {
        command(world, Command::Heal(id));
    }
}

/// Starts the nodes that are down, and leaves those that are still running in the list.
fn start_stopped(world: &mut World, nodes: &mut Vec<NodeId>) {
    nodes.retain(|node| {
        let is_running = world.is_up(*node);
        if !is_running {
            command(world, Command::Start(*node));
        }
        is_running
    });
}

/// The part of a cluster that a probe needs.
struct Subject<'a> {
    partition: Option<TopicPartition>,
    replicas: Vec<NodeId>,
    probe: &'a Probe,
}

impl<'a> Subject<'a> {
    fn of(world: &World, probe: &'a Probe) -> Self {
        let partition = probe.partition(world);
        let status = partition.as_ref().and_then(|at| world.last_known_partition(at));
        Self { partition, replicas: status.map(|status| status.replicas).unwrap_or_default(), probe }
    }

    fn is_changed_by(&self, event: &TraceEvent) -> bool {
        let is_own = |at: &TopicPartition| self.partition.as_ref() == Some(at);
        match &event.kind {
            TraceKind::ControllerElected { .. } => true,
            TraceKind::BrokerFenced { broker, .. } | TraceKind::BrokerUnfenced { broker } => {
                self.replicas.contains(broker)
            }
            TraceKind::NodeStopped { .. } => event.node.is_some_and(|node| self.replicas.contains(&node)),
            TraceKind::LeaderElected { partition, .. } | TraceKind::IsrChanged { partition, .. } => {
                is_own(partition)
            }
            TraceKind::Transaction(TransactionEvent::MarkerAppended { partition, .. }) => {
                is_own(partition) && matches!(self.probe, Probe::Read { read_committed: true, .. })
            }
            TraceKind::Group(GroupEvent::MemberRemoved { group, .. }) => {
                matches!(self.probe, Probe::Join { group: own, .. } if own == group)
            }
            _ => false,
        }
    }
}
