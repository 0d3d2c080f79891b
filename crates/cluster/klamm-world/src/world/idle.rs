//! Skips periods in which there is only idle traffic.
//!
//! The nodes of an unused cluster still fetch, send heartbeats and run periodic tasks. A week of
//! that is tens of millions of events that change nothing but the time. [`World::skip_idle`]
//! applies all of them in one jump, up to the first other event. It finds the cycles of this
//! traffic, checks that both ends of each cycle agree, and advances each by a whole number of
//! periods. See `docs/internals/decisions/0011-skip-idle-time.md`.

use std::time::Duration;

use klamm_common::idle::{IdleHeartbeat, IdlePeers, IdleTraffic, next_occurrence};
use klamm_common::{CallId, NodeId, Timestamp, TraceKind};
use klamm_sim_client::Client;
use klamm_sorted::SortedMap;
use klamm_wire::ApiKey;

use super::World;
use crate::input::Output;
use crate::node::Node;
use crate::recording::fault::is_original_kind;
use crate::requests::Timing;

/// The shortest idle period that is skipped.
const MIN_SKIP: Duration = Duration::from_secs(1);
/// The shortest idle period that is skipped while a fault is armed. Recordings of earlier releases
/// pass such time in steps of about a second without skipping, and must replay that way.
const MIN_SKIP_WITH_FAULTS: Duration = Duration::from_secs(3);
/// The time to wait before checking for an idle period again after none was found.
const RECHECK_INTERVAL: Duration = Duration::from_millis(100);

/// A periodic exchange between two nodes.
#[derive(Debug)]
struct Cycle {
    kind: Kind,
    /// The time of its next message.
    next: Timestamp,
    /// The time for which it waits before that message.
    wait: Duration,
    /// The length of one cycle.
    period: Duration,
}

#[derive(Debug)]
enum Kind {
    /// A fetch that is parked at `to`.
    Fetch { from: NodeId, to: NodeId, call: CallId },
    /// A broker's heartbeats.
    Heartbeat { broker: NodeId, heartbeat: IdleHeartbeat },
}

impl Cycle {
    /// Returns the time of the next message after all cycles before `until` are skipped.
    fn next_from(&self, until: Timestamp) -> Timestamp {
        next_occurrence(self.next, self.period, until)
    }

    /// Returns the latest time up to `until` at which no message of this cycle is in transit.
    fn last_quiet_time(&self, until: Timestamp) -> Timestamp {
        let next = self.next_from(until);
        let wait_start = Timestamp(next.0.saturating_sub(nanos(self.wait)));
        if next == self.next || wait_start <= until {
            until
        } else {
            Timestamp(next.0.saturating_sub(nanos(self.period)))
        }
    }
}

fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

impl World {
    /// Returns the end of the idle period that starts now, at most `end`. The cluster is not idle
    /// while a message is in transit, a fault could fire on the periodic traffic, a node's
    /// monotonic clock differs from world time, or a link has jitter.
    pub fn idle_until(&self, end: Timestamp) -> Timestamp {
        self.find_idle(end).map_or(self.now, |(until, _)| until)
    }

    /// Like [`World::idle_until`], but also finds a period that is too short to be skipped.
    pub fn only_idle_traffic_until(&self, end: Timestamp) -> Timestamp {
        self.find_idle_of_any_length(end).map_or(self.now, |(until, _)| until)
    }

    /// Skips the idle period up to `end` if it lasts at least one second, and records that in the
    /// trace. Returns `true` if time advanced. Events due at the new time have not been processed
    /// yet.
    pub fn skip_idle(&mut self, end: Timestamp) -> bool {
        let Some((until, cycles)) = self.find_idle(end).filter(|(until, _)| *until >= self.now + MIN_SKIP)
        else {
            return false;
        };
        self.trace.begin(None);
        self.trace.record(self.now, None, TraceKind::IdleTimeSkipped { until });
        self.skip_cycles(until, cycles);
        for slot in &mut self.slots {
            let clock = slot.idle_clock(self.now);
            match &mut slot.node {
                Some(Node::Broker(node)) => node.skip_tasks(clock, until),
                Some(Node::Controller(node)) => node.skip_tasks(until),
                _ => {}
            }
            slot.refresh_deadline();
        }
        self.now = until;
        self.budget.reset();
        true
    }

    /// Processes all events due by `end`, skipping idle periods.
    pub(super) fn advance_skipping_idle(&mut self, end: Timestamp, out: &mut Vec<Output>) {
        let mut next_check = self.now;
        while self.stall.is_none() {
            if self.now >= next_check && !self.skip_idle(end) {
                next_check = self.now + RECHECK_INTERVAL;
            }
            let next = self.next_event();
            if next > end {
                break;
            }
            if next > self.now {
                self.now = next;
                self.budget.reset();
            }
            self.run_due(out);
        }
        self.now = self.now.max(end);
    }

    /// Returns the end of the idle period that starts now, and its cycles.
    fn find_idle(&self, end: Timestamp) -> Option<(Timestamp, Vec<Cycle>)> {
        // Recordings depend on which faults count.
        let has_faults = self.faults.registry.armed().any(|(_, fault)| is_original_kind(fault));
        let earliest = if has_faults { self.now + MIN_SKIP_WITH_FAULTS } else { self.now };
        if end < earliest {
            return None;
        }
        self.find_idle_of_any_length(end).filter(|(until, _)| *until >= earliest)
    }

    fn find_idle_of_any_length(&self, end: Timestamp) -> Option<(Timestamp, Vec<Cycle>)> {
        let undisturbed = self.stall.is_none()
            && !self.faults_affect_idle_nodes()
            && self
                .slots
                .iter()
                .all(|slot| slot.clocks.matches_world_time() && !slot.inbox.is_blocked(self.now));
        let clients = self.clients.iter().map(Client::deadline).min();
        let next_other_event = self.schedule.next().min(clients.unwrap_or(Timestamp::MAX)).min(end);
        if !undisturbed || next_other_event <= self.now {
            return None;
        }
        let traffic: SortedMap<NodeId, IdleTraffic> = self
            .slots
            .iter()
            .filter_map(|slot| Some((slot.id, slot.node.as_ref()?.idle_traffic())))
            .collect();
        let mut peers: SortedMap<NodeId, IdlePeers> = SortedMap::new();
        let mut cycles = self.fetch_cycles(&traffic, &mut peers)?;
        cycles.extend(self.heartbeat_cycles(&traffic, &mut peers)?);

        let mut until = next_other_event;
        let none = IdlePeers::default();
        for slot in &self.slots {
            let Some(node) = &slot.node else { continue };
            let peers = peers.get(&slot.id).unwrap_or(&none);
            until = until.min(node.idle_until(slot.idle_clock(self.now), peers));
            until = until.min(slot.calls.earliest_timeout_except(&peers.fetches));
            if until <= self.now {
                return None;
            }
        }
        // The period must end at an instant when no message is in transit.
        for _ in 0..2 * cycles.len() {
            let quiet_at = cycles.iter().map(|cycle| cycle.last_quiet_time(until)).min().unwrap_or(until);
            if quiet_at >= until {
                return Some((until, cycles));
            }
            until = quiet_at;
            if until <= self.now {
                return None;
            }
        }
        cycles.is_empty().then_some((until, cycles))
    }

    /// Returns the fetch cycles that are idle at both ends, or `None` if one of them has jitter or
    /// is affected by a fault.
    fn fetch_cycles(
        &self,
        traffic: &SortedMap<NodeId, IdleTraffic>,
        peers: &mut SortedMap<NodeId, IdlePeers>,
    ) -> Option<Vec<Cycle>> {
        let mut cycles = Vec::new();
        for (from, fetch) in
            traffic.iter().flat_map(|(from, at)| at.fetches.iter().map(|fetch| (*from, *fetch)))
        {
            let at = traffic.get(&fetch.to);
            let parked = at.and_then(|at| at.parked.iter().find(|p| (p.from, p.call) == (from, fetch.call)));
            let Some(parked) = parked else { continue };
            if self.faults_affect_cycle(ApiKey::Fetch, from, fetch.to) {
                return None;
            }
            let period = fetch.wait + self.network.round_trip(from, fetch.to)?;
            peers.entry(from).or_default().fetches.insert(fetch.call);
            peers.entry(fetch.to).or_default().parked.insert((from, fetch.call));
            let kind = Kind::Fetch { from, to: fetch.to, call: fetch.call };
            cycles.push(Cycle { kind, next: parked.until, wait: fetch.wait, period });
        }
        Some(cycles)
    }

    fn heartbeat_cycles(
        &self,
        traffic: &SortedMap<NodeId, IdleTraffic>,
        peers: &mut SortedMap<NodeId, IdlePeers>,
    ) -> Option<Vec<Cycle>> {
        let mut cycles = Vec::new();
        for (broker, heartbeat) in traffic.iter().filter_map(|(id, at)| Some((*id, at.heartbeat?))) {
            let controller = self.slot(heartbeat.controller).and_then(|slot| self.slots[slot].node.as_ref());
            let Some(Node::Controller(controller)) = controller else { continue };
            if !controller.is_idle_heartbeat(broker, &heartbeat) {
                continue;
            }
            if self.faults_affect_cycle(ApiKey::BrokerHeartbeat, broker, heartbeat.controller) {
                return None;
            }
            let period = heartbeat.interval + self.network.round_trip(broker, heartbeat.controller)?;
            peers.entry(broker).or_default().heartbeat = true;
            peers.entry(heartbeat.controller).or_default().sessions.insert((broker, heartbeat.epoch));
            let kind = Kind::Heartbeat { broker, heartbeat };
            cycles.push(Cycle { kind, next: heartbeat.at, wait: heartbeat.interval, period });
        }
        Some(cycles)
    }

    /// Advances each cycle by the number of its periods before `until`.
    fn skip_cycles(&mut self, until: Timestamp, mut cycles: Vec<Cycle>) {
        cycles.retain(|cycle| cycle.next < until);
        // Controllers track the order of contacts, so advance the cycles in the order of their last
        // message.
        cycles.sort_by_key(|cycle| Timestamp(cycle.next_from(until).0.saturating_sub(nanos(cycle.wait))));
        for cycle in cycles {
            let next = cycle.next_from(until);
            let by = next.since(cycle.next);
            let cycles = nanos(by) / nanos(cycle.period).max(1);
            match cycle.kind {
                Kind::Fetch { from, to, call } => {
                    let arrived = Timestamp(next.0.saturating_sub(nanos(cycle.wait)));
                    let mut version = None;
                    if let Some(slot) = self.slot(from) {
                        self.slots[slot].calls.delay(call, by);
                        if let Some(Some(fetch)) = self.slots[slot].calls.received(call) {
                            fetch.timing = Timing::new(arrived);
                            version = Some(fetch.version);
                        }
                        if self.settings.controllers.contains(&to) {
                            self.slots[slot].requests.raft.repeat(cycles);
                        }
                        if let Some(Node::Controller(node)) = &mut self.slots[slot].node {
                            node.skip_fetches(by);
                        }
                    }
                    let Some(slot) = self.slot(to) else { continue };
                    if let Some(version) = version {
                        self.slots[slot].requests.record_skipped(
                            arrived,
                            ApiKey::Fetch,
                            version,
                            cycle.wait,
                            cycles,
                        );
                    }
                    let clock = self.slots[slot].idle_clock(self.now);
                    match &mut self.slots[slot].node {
                        Some(Node::Broker(node)) => {
                            node.skip_parked(clock, from, call, next, arrived, cycles)
                        }
                        Some(Node::Controller(node)) => node.skip_parked(clock, from, call, next, arrived),
                        _ => {}
                    }
                }
                Kind::Heartbeat { broker, heartbeat } => {
                    if let Some(slot) = self.slot(broker)
                        && let Some(Node::Broker(node)) = &mut self.slots[slot].node
                    {
                        node.skip_heartbeats(next);
                    }
                    // The last heartbeat took as long to arrive as this one will.
                    let latency = self.network.latency(broker, heartbeat.controller).unwrap_or_default();
                    let last = Timestamp(next.0.saturating_sub(nanos(cycle.period))) + latency;
                    if let Some(slot) = self.slot(heartbeat.controller) {
                        let requests = &mut self.slots[slot].requests;
                        if let Some(version) = requests.version(ApiKey::BrokerHeartbeat) {
                            requests.record_skipped(
                                last,
                                ApiKey::BrokerHeartbeat,
                                version,
                                Duration::ZERO,
                                cycles,
                            );
                        }
                    }
                    if let Some(slot) = self.slot(heartbeat.controller)
                        && let Some(Node::Controller(node)) = &mut self.slots[slot].node
                    {
                        node.skip_heartbeats(broker, &heartbeat, last);
                    }
                }
            }
        }
    }
}
