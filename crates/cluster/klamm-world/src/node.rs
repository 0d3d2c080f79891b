//! A node's slot in the world: its process while it runs, its disk while it is down, its clocks and
//! its open calls.

use std::fmt;

use klamm_broker::Broker;
use klamm_common::idle::{IdleClock, IdlePeers, IdleTraffic};
use klamm_common::{
    CallId, ConnectionId, Ctx, Effect, EventId, Incoming, NodeId, Rng, SendError, StatedReason, Timestamp,
    Trace, opaque_box,
};
use klamm_controller::Controller;
use klamm_log::Disk;
use klamm_log::disk::FlushOutcome;
use klamm_metadata::{Admission, ListenerLimits};
use klamm_wire::{Response, StrBytes};

use crate::clocks::Clocks;
use crate::event::Event;
use crate::inbox::Inbox;
use crate::network::Calls;
use crate::requests::RequestMetrics;

opaque_box! {
    pub(crate) struct BoxedBroker(dyn HasBroker + Send = Broker);
}

opaque_box! {
    pub(crate) struct BoxedController(dyn HasController + Send = Controller);
}

/// A running node.
pub(crate) enum Node {
    Broker(BoxedBroker),
    Controller(BoxedController),
    /// A scripted node for the world's own unit tests.
    #[cfg(test)]
    Probe(crate::testing::Probe),
}

// These two are inline, so that only the crates that fork or print a world compile them.
impl Clone for Node {
    #[inline]
    fn clone(&self) -> Self {
        match self {
            Self::Broker(node) => Self::Broker(Broker::clone(node).into()),
            Self::Controller(node) => Self::Controller(Controller::clone(node).into()),
            #[cfg(test)]
            Self::Probe(node) => Self::Probe(node.clone()),
        }
    }
}

impl fmt::Debug for Node {
    #[inline]
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Broker(node) => node.fmt(formatter),
            Self::Controller(node) => node.fmt(formatter),
            #[cfg(test)]
            Self::Probe(node) => node.fmt(formatter),
        }
    }
}

impl Node {
    pub(crate) fn on_request(&mut self, ctx: &mut Ctx<'_>, incoming: Incoming) {
        match self {
            Self::Broker(node) => node.on_request(ctx, incoming),
            Self::Controller(node) => node.on_request(ctx, incoming),
            #[cfg(test)]
            Self::Probe(node) => node.on_request(ctx, incoming),
        }
    }

    pub(crate) fn on_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        call: CallId,
        result: Result<Response, SendError>,
    ) {
        match self {
            Self::Broker(node) => node.on_response(ctx, call, result),
            Self::Controller(node) => node.on_response(ctx, call, result),
            #[cfg(test)]
            Self::Probe(node) => node.on_response(ctx, call, result),
        }
    }

    pub(crate) fn on_timer(&mut self, ctx: &mut Ctx<'_>) {
        match self {
            Self::Broker(node) => node.on_timer(ctx),
            Self::Controller(node) => node.on_timer(ctx),
            #[cfg(test)]
            Self::Probe(node) => node.on_timer(ctx),
        }
    }

    /// Records `cause` as the cause of the timers that were set in this step.
    fn stamp_timers(&mut self, cause: Option<EventId>) {
        match self {
            Self::Broker(node) => node.stamp_timers(cause),
            Self::Controller(node) => node.stamp_timers(cause),
            #[cfg(test)]
            Self::Probe(_) => {}
        }
    }

    pub(crate) fn on_disconnect(&mut self, ctx: &mut Ctx<'_>, connection: ConnectionId) {
        if let Self::Broker(node) = self {
            node.on_disconnect(ctx, connection);
        }
    }

    pub(crate) fn on_flushed(&mut self, ctx: &mut Ctx<'_>, outcome: &FlushOutcome) {
        match self {
            Self::Broker(node) => node.on_flushed(ctx, outcome),
            Self::Controller(node) => node.on_flushed(ctx, outcome),
            #[cfg(test)]
            Self::Probe(_) => {}
        }
    }

    pub(crate) fn disk_mut(&mut self) -> Option<&mut dyn Disk> {
        match self {
            Self::Broker(node) => Some(node.disk_mut()),
            Self::Controller(node) => Some(node.disk_mut()),
            #[cfg(test)]
            Self::Probe(_) => None,
        }
    }

    /// Starts a graceful shutdown. Returns `false` if the node has none and stops immediately.
    pub(crate) fn start_shutdown(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self {
            Self::Broker(node) => {
                node.start_controlled_shutdown(ctx);
                true
            }
            Self::Controller(node) => {
                node.shut_down(ctx);
                true
            }
            #[cfg(test)]
            Self::Probe(_) => false,
        }
    }

    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        match self {
            Self::Broker(node) => node.next_deadline(),
            Self::Controller(node) => node.next_deadline(),
            #[cfg(test)]
            Self::Probe(node) => node.next_deadline(),
        }
    }

    /// Returns the node's static and dynamic configuration.
    pub(crate) fn layered_config(&self) -> Option<&klamm_common::config::BrokerConfig> {
        match self {
            Self::Broker(node) => Some(node.layered_config()),
            Self::Controller(node) => Some(node.layered_config()),
            #[cfg(test)]
            Self::Probe(_) => None,
        }
    }

    /// Applies connection quotas to a new connection from `address`: whether and when it is served.
    pub(crate) fn admit(
        &mut self,
        now: Timestamp,
        address: &StrBytes,
        listener: Option<&ListenerLimits>,
    ) -> Admission {
        match self {
            Self::Broker(node) => node.admit(now, address, listener),
            Self::Controller(node) => node.admit(now, address, listener),
            #[cfg(test)]
            Self::Probe(_) => Admission::Accepted(std::time::Duration::ZERO),
        }
    }

    /// Returns the node's periodic traffic that can be skipped while the cluster is idle.
    pub(crate) fn idle_traffic(&self) -> IdleTraffic {
        match self {
            Self::Broker(node) => node.idle_traffic(),
            Self::Controller(node) => node.idle_traffic(),
            #[cfg(test)]
            Self::Probe(_) => IdleTraffic::default(),
        }
    }

    /// Returns the time until which the node has only idle work.
    pub(crate) fn idle_until(&self, clock: IdleClock, peers: &IdlePeers) -> Timestamp {
        match self {
            Self::Broker(node) => node.idle_until(clock, peers),
            Self::Controller(node) => node.idle_until(clock, peers),
            #[cfg(test)]
            Self::Probe(node) => node.next_deadline().unwrap_or(Timestamp::MAX),
        }
    }

    pub(crate) fn into_disk(self) -> Box<dyn Disk> {
        match self {
            Self::Broker(node) => Broker::from(node).into_disk(),
            Self::Controller(node) => Controller::from(node).into_disk(),
            #[cfg(test)]
            Self::Probe(_) => Box::new(klamm_log::MemoryDisk::default()),
        }
    }
}

/// The extent of a graceful shutdown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shutdown {
    /// Only the broker of a combined node stops.
    Role,
    Process,
}

/// All state of one node, whether it is running or not.
#[derive(Debug, Clone)]
pub(crate) struct Slot {
    pub(crate) id: NodeId,
    /// The process, while the node is running.
    pub(crate) node: Option<Node>,
    /// The disk, while the node is down.
    pub(crate) disk: Option<Box<dyn Disk>>,
    /// The number of times the node has been started.
    pub(crate) incarnation: u32,
    /// The time at which the node's next timer is due, in world time.
    pub(crate) deadline: Timestamp,
    pub(crate) clocks: Clocks,
    pub(crate) calls: Calls,
    /// Queues events while the node cannot step.
    pub(crate) inbox: Inbox,
    /// Whether the node starts again after its graceful shutdown.
    pub(crate) restarts: bool,
    /// The graceful shutdown in progress.
    pub(crate) shutdown: Option<Shutdown>,
    /// The request metrics since the process started.
    pub(crate) requests: RequestMetrics,
    rng: Rng,
    next_call: u64,
    /// The reasons that the node has stated, until the world passes them to the history.
    pub(crate) reasons: Vec<StatedReason>,
}

impl Slot {
    pub(crate) fn new(id: NodeId, seed: u64, clocks: Clocks, disk: Box<dyn Disk>) -> Self {
        Self {
            id,
            node: None,
            disk: Some(disk),
            incarnation: 0,
            deadline: Timestamp::MAX,
            clocks,
            calls: Calls::default(),
            inbox: Inbox::default(),
            restarts: false,
            shutdown: None,
            requests: RequestMetrics::default(),
            rng: Rng::stream(seed, &format!("node {id}")),
            next_call: 0,
            reasons: Vec::new(),
        }
    }

    /// Runs one step of the node with its context. Returns `None` if the node is down.
    pub(crate) fn step<T>(
        &mut self,
        now: Timestamp,
        trace: &mut Trace,
        effects: &mut Vec<Effect>,
        step: impl FnOnce(&mut Node, &mut Ctx<'_>) -> T,
    ) -> Option<T> {
        let node = self.node.as_mut()?;
        let mut ctx = Ctx {
            now: self.clocks.monotonic(now),
            wall: self.clocks.wall(now),
            node: self.id,
            rng: &mut self.rng,
            trace,
            effects,
            next_call: &mut self.next_call,
            wait_reason: None,
            reasons: &mut self.reasons,
        };
        if !self.clocks.matches_world_time() {
            ctx.trace.set_clock(Some(now));
        }
        let result = step(node, &mut ctx);
        trace.set_clock(None);
        node.stamp_timers(trace.effect());
        self.refresh_deadline();
        Some(result)
    }

    /// Returns the node's clock readings for skipping idle time.
    pub(crate) fn idle_clock(&self, now: Timestamp) -> IdleClock {
        IdleClock { now: self.clocks.monotonic(now), wall: self.clocks.wall(now) }
    }

    /// Recomputes the time at which the node's next timer is due.
    pub(crate) fn refresh_deadline(&mut self) {
        let next = self.node.as_ref().and_then(Node::next_deadline);
        self.deadline = next.map_or(Timestamp::MAX, |at| self.clocks.to_world(at));
    }

    /// Records the arrival of a request that must be queued. A paused process has not read it yet.
    /// Any other process has, and immediately does the work that needs no waiting.
    pub(crate) fn note_arrival(&mut self, now: Timestamp, incoming: &mut Incoming, cause: Option<EventId>) {
        if self.inbox.paused.is_none() {
            note_arrival(&mut self.node, self.clocks.monotonic(now), incoming, cause);
        }
    }

    /// Resumes a paused process, which reads the requests that arrived in the meantime.
    pub(crate) fn resume(&mut self, now: Timestamp) {
        self.inbox.paused = None;
        for (incoming, cause) in self.inbox.requests_mut() {
            note_arrival(&mut self.node, self.clocks.monotonic(now), incoming, cause);
        }
    }

    /// Dequeues one event from the inbox, if possible. The caller must then call `Inbox::admitted`.
    pub(crate) fn admit(&mut self, now: Timestamp) -> Option<(Event, Option<EventId>)> {
        let node_time = self.clocks.monotonic(now);
        let node = &self.node;
        let expired = |incoming: &Incoming| match node {
            Some(Node::Controller(controller)) => {
                controller.deadline(incoming).filter(|deadline| *deadline <= node_time)
            }
            _ => None,
        };
        self.inbox.admit(now, self.deadline.min(self.calls.earliest_timeout()), expired)
    }

    /// Returns the time at which the node next has work to do.
    pub(crate) fn next(&self) -> Timestamp {
        self.inbox.next_step_time(self.deadline.min(self.calls.earliest_timeout()))
    }

    /// Starts the node's process by passing its disk to `boot`.
    pub(crate) fn boot<E>(
        &mut self,
        now: Timestamp,
        trace: &mut Trace,
        effects: &mut Vec<Effect>,
        boot: impl FnOnce(Box<dyn Disk>, &mut Ctx<'_>) -> Result<Node, E>,
    ) -> Option<Result<(), E>> {
        let disk = self.disk.take()?;
        let mut ctx = Ctx {
            now: self.clocks.monotonic(now),
            wall: self.clocks.wall(now),
            node: self.id,
            rng: &mut self.rng,
            trace,
            effects,
            next_call: &mut self.next_call,
            wait_reason: None,
            reasons: &mut self.reasons,
        };
        if !self.clocks.matches_world_time() {
            ctx.trace.set_clock(Some(now));
        }
        let booted = boot(disk, &mut ctx);
        trace.set_clock(None);
        let mut node = match booted {
            Ok(node) => node,
            Err(error) => return Some(Err(error)),
        };
        node.stamp_timers(trace.effect());
        self.incarnation += 1;
        self.requests = RequestMetrics::since(now);
        self.deadline = node.next_deadline().map_or(Timestamp::MAX, |at| self.clocks.to_world(at));
        self.node = Some(node);
        Some(Ok(()))
    }

    /// Ends the process and moves its disk back into the slot.
    pub(crate) fn end(&mut self) -> Option<&mut Box<dyn Disk>> {
        let node = self.node.take()?;
        self.shutdown = None;
        self.deadline = Timestamp::MAX;
        self.calls = Calls::default();
        Some(self.disk.insert(node.into_disk()))
    }
}

fn note_arrival(node: &mut Option<Node>, now: Timestamp, incoming: &mut Incoming, cause: Option<EventId>) {
    if incoming.arrived.is_none() {
        incoming.arrived = Some(now);
        if let Some(Node::Controller(controller)) = node {
            controller.on_arrival(now, incoming, cause);
        }
    }
}
