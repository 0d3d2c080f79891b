//! The `World` type and its event loop.

use std::collections::VecDeque;
use std::sync::Arc;

use klamm_common::sasl_outcome::SaslOutcome;
use klamm_common::trace::cause::StopCause;
use klamm_common::{Effect, NodeId, ReplyTo, Rng, SendError, Timestamp, Trace, TraceEvent};
use klamm_history::{self as history, History, Host, Retention, Subscription};
use klamm_log::checkpoint::encode_uuid;
use klamm_log::disk::FlushJob;
use klamm_log::{Disk, MemoryDisk};
use klamm_sim_client::scripted;
use klamm_sim_client::{Actions, Client, ClientEvent, ClientId};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::StrBytes;

use crate::capture::MessageCapture;
use crate::clocks::Clocks;
use crate::connection::Connections;
use crate::event::Event;
use crate::fault::armed::{Faults, FaultyDisk};
use crate::input::{Command, Input, Output};
use crate::livelock::{Livelock, StepBudget};
use crate::network::Network;
use crate::node::Slot;
use crate::observer::Observer;
use crate::schedule::Schedule;
use crate::settings::WorldSettings;
use crate::tap::Tapped;

pub use self::fault::Volume;
pub use self::idle_connections::IdleClose;
use self::replication_fast_path::FastPath;
use self::schema_registry::SchemaRegistry;

/// The listener used by simulated clients that authenticate with SASL.
const SASL_LISTENER: StrBytes = StrBytes::from_static_str("SASL_PLAINTEXT");

/// A whole cluster: all brokers and controllers, their disks, and the network between them.
///
/// A test reads the world of a running cluster, or runs a [fork](World::fork) of it in simulated
/// time.
// The driver's methods are hidden from the documentation. It must:
// 1. call `handle` for every external event, with a time that never decreases;
// 2. perform the resulting `Output`s in order;
// 3. call it with `Input::Tick` no later than `next_deadline`.
//
// A late call is harmless, because every event is processed at the time at which it was due.
#[derive(Debug)]
pub struct World {
    pub(crate) settings: WorldSettings,
    cluster_id: StrBytes,
    now: Timestamp,
    /// All nodes, ordered by node id.
    pub(crate) slots: Vec<Slot>,
    pub(crate) network: Network,
    pub(crate) schedule: Schedule<Event>,
    /// The brokers' side of the clients' connections.
    pub(crate) connections: Connections,
    pub(crate) history: History,
    /// The simulated clients, ordered by id.
    pub(crate) clients: Vec<Client>,
    next_client: ClientId,
    /// The scripted clients in `clients` that have stopped, oldest first.
    stopped_clients: VecDeque<ClientId>,
    pub(crate) client_history: scripted::History,
    pub(crate) trace: Trace,
    pub(crate) faults: Faults,
    budget: StepBudget,
    stall: Option<Livelock>,
    /// A buffer that is empty between steps and kept for its capacity.
    effects: Vec<Effect>,
    /// Like `effects`, for the actions of simulated clients.
    client_actions: Actions,
    /// The brokers' ids, which simulated clients use as `bootstrap.servers`.
    brokers: Vec<NodeId>,
    /// The initial controllers. They are the quorum's voters until the metadata log changes the
    /// voter set.
    first_voters: Vec<NodeId>,
    /// The client request being handled and its `client.id`, tracked while steps take time.
    current_client_request: Option<(ReplyTo, StrBytes)>,
    /// The signing keys (JWKS) of OAuth issuers, by URL.
    keys: SortedMap<StrBytes, StrBytes>,
    schema_registry: SchemaRegistry,
    /// See [`World::failed_handshakes`].
    failed_handshakes: Vec<StrBytes>,
    /// See [`World::resume_from`].
    previous_metadata_end: i64,
    /// The tapped requests and responses, while a tap is attached.
    pub(crate) tap: Option<Vec<Tapped>>,
    subscription: Option<Subscription>,
    /// Whether new clients keep what they send and receive, for the history check.
    pub(crate) keeps_observations: bool,
    /// The captured messages, while capture is enabled.
    pub(crate) capture: Option<Box<MessageCapture>>,
    observer: Option<Box<dyn Observer>>,
    /// The node that took the last step.
    pub(crate) stepped: Option<NodeId>,
    /// The request being handled in the current step.
    handling: Option<ReplyTo>,
    fast_path: FastPath,
}

impl World {
    /// Creates a world with no running nodes. Start each one with [`Command::Start`]. A node
    /// without an entry in `disks` gets an empty in-memory disk.
    pub fn new(settings: WorldSettings, mut disks: SortedMap<NodeId, Box<dyn Disk>>) -> Self {
        let cluster_id = settings.cluster_id.clone().unwrap_or_else(|| cluster_id(settings.seed));
        let mut ids: Vec<_> = settings.brokers.iter().map(|broker| broker.node).collect();
        ids.extend(&settings.controllers);
        ids.dyn_sort();
        ids.dedup();
        let slots = ids
            .into_iter()
            .map(|id| {
                let disk = disks.remove(&id).unwrap_or_else(|| empty_disk(&settings));
                let disk = Box::new(FaultyDisk::new(disk));
                Slot::new(id, settings.seed, Clocks::new(settings.wall_epoch.millis()), disk)
            })
            .collect();
        Self {
            cluster_id,
            now: Timestamp::ZERO,
            slots,
            network: Network::new(settings.seed, settings.link),
            schedule: Schedule::default(),
            connections: Connections::default(),
            history: History::new(Retention::Bounded),
            clients: Vec::new(),
            next_client: ClientId(0),
            stopped_clients: VecDeque::new(),
            client_history: scripted::History::new(settings.client_history),
            trace: Trace::new(settings.trace_capacity),
            faults: Faults::new(settings.combined.clone()),
            budget: StepBudget::new(settings.step_budget),
            stall: None,
            effects: Vec::new(),
            client_actions: Actions::default(),
            brokers: settings.brokers.iter().map(|broker| broker.node).collect(),
            first_voters: settings.controllers.clone(),
            current_client_request: None,
            keys: SortedMap::new(),
            schema_registry: SchemaRegistry::default(),
            failed_handshakes: Vec::new(),
            previous_metadata_end: 0,
            tap: None,
            subscription: None,
            keeps_observations: false,
            capture: None,
            observer: None,
            stepped: None,
            handling: None,
            fast_path: FastPath::default(),
            settings,
        }
    }

    /// Declares that the disks come from an earlier run whose processes have all exited, so that
    /// brokers can register without waiting for their old sessions to expire.
    ///
    /// Call this before starting any node. `metadata_end` is the end offset of the earlier run's
    /// metadata log.
    pub const fn resume_from(&mut self, metadata_end: i64) {
        self.previous_metadata_end = metadata_end;
    }

    /// Processes all events due by `now`, each at its own time, then processes `input` and all of
    /// its immediate consequences. If `now` is earlier than in a previous call, the previous time
    /// is used.
    pub fn handle(&mut self, now: Timestamp, input: Input, out: &mut Vec<Output>) {
        self.budget.reset();
        self.fast_path.runs_to_completion = true;
        if let Input::Pass { from } = input {
            self.advance(from.min(now), out);
            self.advance_skipping_idle(now, out);
        }
        self.advance(now, out);
        if self.stall.is_none() {
            self.trace.begin(None);
            self.schedule.set_cause(None);
            self.handle_input(input, out);
            self.observe_step();
            self.run_due(out);
        }
        self.fast_path.runs_to_completion = false;
    }

    /// Returns the outcomes of the SASL tokens since the last call. The first call starts
    /// collecting them.
    pub fn take_sasl_outcomes(&mut self) -> Vec<SaslOutcome> {
        self.trace.sasl_outcomes.take_evaluated()
    }

    /// Returns the reason of each [`Input::HandshakeFailed`]. They have no other effect, and
    /// are kept so that a replay has them.
    pub fn failed_handshakes(&self) -> &[StrBytes] {
        &self.failed_handshakes
    }

    /// Runs the world in simulated time until `end`, jumping from one event to the next. `observe`
    /// is called after each event and may drain the outputs.
    pub fn run_until(&mut self, end: Timestamp, mut observe: impl FnMut(&Self, &mut Vec<Output>)) {
        let mut out = Vec::new();
        while let Some(at) = self.next_deadline().filter(|at| *at <= end) {
            self.handle(at, Input::Tick, &mut out);
            observe(self, &mut out);
            out.clear();
        }
        self.handle(end, Input::Tick, &mut out);
        observe(self, &mut out);
    }

    /// Returns the time of the next required [`Input::Tick`], or `None` if nothing will happen
    /// without input.
    pub fn next_deadline(&self) -> Option<Timestamp> {
        let at = self.next_event();
        (at != Timestamp::MAX && self.stall.is_none()).then_some(at.max(self.now))
    }

    /// Returns the time of the last call to [`World::handle`].
    pub const fn now(&self) -> Timestamp {
        self.now
    }

    /// Returns the world's settings.
    pub const fn settings(&self) -> &WorldSettings {
        &self.settings
    }

    /// Returns the cluster id.
    pub const fn cluster_id(&self) -> &StrBytes {
        &self.cluster_id
    }

    /// Returns the trace of the run so far.
    pub const fn trace(&self) -> &Trace {
        &self.trace
    }

    /// Enables or disables buffering of trace events for [`World::take_buffered_events`].
    pub fn listen_to_trace(&mut self, on: bool) {
        self.trace.listen(on);
    }

    pub(crate) const fn trace_mut(&mut self) -> &mut Trace {
        &mut self.trace
    }

    /// Starts computing a digest of the trace. See [`Trace::begin_digest`].
    pub fn digest_trace(&mut self, counts: impl Fn(&str) -> bool) {
        self.trace.begin_digest(counts);
    }

    /// Drains the trace events buffered since the last call. See [`World::listen_to_trace`].
    pub fn take_buffered_events(&mut self) -> Vec<Arc<TraceEvent>> {
        self.trace.take_buffered_events()
    }

    /// Returns the livelock that stopped the world, if any.
    pub const fn livelock(&self) -> Option<&Livelock> {
        self.stall.as_ref()
    }

    /// Returns the number of open client connections.
    pub fn connections(&self) -> usize {
        self.connections.len()
    }

    /// Returns the number of messages that nodes have sent: requests, responses and connection
    /// failures.
    pub const fn messages(&self) -> u64 {
        self.network.sent()
    }

    /// Returns the number of scheduled events plus the number of calls waiting for a response.
    pub fn pending(&self) -> usize {
        self.schedule.len() + self.slots.iter().map(|slot| slot.calls.len()).sum::<usize>()
    }

    fn next_event(&self) -> Timestamp {
        let nodes = self.slots.iter().fold(self.schedule.next(), |earliest, slot| earliest.min(slot.next()));
        self.clients.iter().fold(nodes, |earliest, client| earliest.min(client.deadline()))
    }

    fn advance(&mut self, now: Timestamp, out: &mut Vec<Output>) {
        while self.stall.is_none() {
            let next = self.next_event();
            if next > now {
                break;
            }
            if next > self.now {
                self.now = next;
                self.budget.reset();
            }
            self.run_due(out);
        }
        self.now = self.now.max(now);
    }

    /// Applies `input` at the current time without processing its consequences. Use
    /// [`World::step_next`] for those.
    pub fn input(&mut self, input: Input, out: &mut Vec<Output>) {
        self.stepped = None;
        self.budget.reset();
        if self.stall.is_none() {
            self.trace.begin(None);
            self.schedule.set_cause(None);
            self.handle_input(input, out);
        }
    }

    /// Processes exactly one event that is due by `end`, for callers that inspect the world after
    /// each step. If there is none, advances time to `end` and returns `false`.
    pub fn step_next(&mut self, end: Timestamp, out: &mut Vec<Output>) -> bool {
        self.stepped = None;
        let next = self.next_event();
        if self.stall.is_some() || next > end || next == Timestamp::MAX {
            self.now = self.now.max(end);
            return false;
        }
        if next > self.now {
            self.now = next;
            self.budget.reset();
        }
        self.run_one_due(out);
        true
    }

    /// Processes events until none is due at the current instant.
    fn run_due(&mut self, out: &mut Vec<Output>) {
        while self.stall.is_none() && self.run_one_due(out) {}
    }

    /// Processes one event that is due at the current instant. Returns `false` if there is none.
    ///
    /// The priority order is: scheduled events, events queued in a node's inbox, node timers, call
    /// timeouts, client timers.
    fn run_one_due(&mut self, out: &mut Vec<Output>) -> bool {
        let due = self.schedule.pop_due(self.now);
        self.trace.begin(self.schedule.cause());
        if let Some(event) = due {
            self.handle_event(event, out);
        } else if self.faults.inboxes && self.admit_one(out) {
            // An event from a node's inbox was processed.
        } else if let Some(slot) =
            self.slots.iter().position(|slot| slot.deadline <= self.now && slot.inbox.can_step(self.now))
        {
            let node = self.slots[slot].id;
            if self.count_step(out, || format!("timer of node {node}")) {
                self.run_step(slot, out, |node, ctx| node.on_timer(ctx));
            }
        } else if let Some(slot) = self
            .slots
            .iter()
            .position(|slot| slot.calls.earliest_timeout() <= self.now && slot.inbox.can_step(self.now))
        {
            for (call, cause) in self.slots[slot].calls.expire(self.now) {
                self.trace.begin(cause);
                self.handle_result(slot, call, Err(SendError::TimedOut), out);
            }
        } else if let Some(client) = self.clients.iter().position(|client| client.deadline() <= self.now) {
            let id = self.clients[client].id();
            if self.count_step(out, || format!("timer of client {}", id.0)) {
                self.trace.begin(self.clients[client].timer_cause());
                self.client_step(client, ClientEvent::Time);
            }
        } else {
            return false;
        }
        true
    }

    fn handle_input(&mut self, input: Input, out: &mut Vec<Output>) {
        match input {
            Input::Tick | Input::Pass { .. } => {}
            Input::Connect { connection, broker, host, login: sasl_listener } => {
                self.emit(connection, history::ClientEvent::Connected { broker, host: Host::of(&host) });
                self.open_connection(connection, broker, host, sasl_listener, out)
            }
            Input::Certificate { connection, listener, name } => {
                self.on_client_certificate(connection, &listener, &name, out);
            }
            Input::WrongCertificate { fault } => self.on_handshake_fault(fault),
            Input::Disconnect { connection } => self.on_external_disconnect(connection, out),
            Input::Request(request) => self.on_external_request(request, out),
            Input::Command(command) => self.handle_command(command, out),
            Input::Flushed { node, outcome } => self.report_flush(node, outcome, out),
            Input::InjectUncorrected { release, id, fault } => {
                self.use_faults_of(release);
                self.inject_fault(id, &fault, out);
            }
            Input::SkipOffsets { partition, offset } => self.skip_offsets(&partition, offset, out),
            Input::ReleaseClients => self.release_clients(out),
            Input::SchemaRegistry(input) => self.on_schema_registry_input(input),
            Input::SaslOutcome(outcome) => self.trace.sasl_outcomes.push_replayed(*outcome),
            Input::HandshakeFailed(reason) => self.failed_handshakes.push(reason),
            Input::TestEnded => self.trace.record(self.now, None, klamm_common::TraceKind::TestEnded),
            Input::MemberDisconnected { group, member } => {
                self.expire_disconnected_member(&group, &member, out)
            }
        }
    }

    /// Drains the fsyncs that nodes have requested. Perform each one outside the world and report
    /// it with [`Input::Flushed`]. In-memory disks request fsyncs only if
    /// [`WorldSettings::deferred_flush`] is set.
    pub fn take_flush_jobs(&mut self) -> Vec<(NodeId, FlushJob)> {
        let mut jobs = Vec::new();
        for slot in &mut self.slots {
            let disk = match &mut slot.node {
                Some(node) => node.disk_mut(),
                // Data written before the process exited may still have to reach the files.
                None => slot.disk.as_deref_mut().map(|disk| disk as &mut dyn Disk),
            };
            if let Some(disk) = disk {
                jobs.extend(disk.take_flush_jobs().into_iter().map(|job| (slot.id, job)));
            }
        }
        jobs
    }

    fn handle_command(&mut self, command: Command, out: &mut Vec<Output>) {
        match command {
            Command::Start(node) => self.start(node, out),
            Command::Stop(node) => self.stop_process(node, out),
            Command::Crash(node) => self.kill(node, StopCause::Crash, out),
            Command::PowerLoss(node) => self.kill(node, StopCause::PowerLoss, out),
            Command::SetLink { from, to, link } => self.network.set(from, to, link),
            Command::SetWallSkew { node, millis } => {
                if let Some(slot) = self.slot(node) {
                    self.slots[slot].clocks.wall_skew = millis;
                }
            }
            Command::SetControllerAddress { node, address } => self.set_controller_address(node, address),
            Command::SetKeys { url, keys } => self.set_keys(url, keys),
            Command::AddClient(spec) => self.add_client(spec),
            Command::Client { client, op } => self.start_client_op(client, op),
            Command::StopClient(id) => self.stop_client(id),
            Command::Inject { id, fault } => self.inject_fault(id, &fault, out),
            Command::Heal(id) => self.heal_fault(id, out),
            Command::HealAll => self.heal_all_faults(out),
        }
    }

    fn handle_event(&mut self, event: Event, out: &mut Vec<Output>) {
        match event {
            Event::Arrival(message) => self.deliver(message, out),
            Event::NextRequest(id) => {
                if let Some(connection) = self.connections.get(id)
                    && connection.in_flight.is_none()
                    && let Some(request) = connection.queue.pop_front()
                {
                    self.start_request(request, out);
                }
            }
            Event::FromClient { broker, opens, request } => {
                if opens {
                    let host = StrBytes::from_static_str("simulated");
                    let client = klamm_sim_client::owner(request.connection).and_then(|id| self.client(id));
                    let sasl_listener = client.filter(|client| client.uses_sasl()).map(|_| SASL_LISTENER);
                    self.open_connection(request.connection, broker, host.into(), sasl_listener, out);
                }
                self.queue_request(*request, out);
            }
            Event::ClosedByClient(connection) => self.close_connection(connection, out),
            Event::ToClient(client, event) => {
                if let Some(index) = self.client_index(client)
                    && self.count_step(out, || format!("a response to client {}", client.0))
                {
                    self.client_step(index, event);
                }
            }
            Event::Handle { node, incarnation, incoming } => {
                let is_same_incarnation = self.slot(node).is_some_and(|slot| {
                    self.slots[slot].node.is_some() && self.slots[slot].incarnation == incarnation
                });
                if is_same_incarnation {
                    let now = self.now;
                    self.update_timing(incoming.reply_to, |timing| timing.start_handling(now));
                    self.handle_request(node, *incoming, out);
                }
            }
            Event::Reply { node, to, response } => self.reply(node, to, response, None, out),
            Event::ApplyEffects { node, incarnation, mut effects } => {
                if let Some(slot) = self.slot(node)
                    && self.slots[slot].node.is_some()
                    && self.slots[slot].incarnation == incarnation
                {
                    self.apply_effects(slot, &mut effects, out);
                }
            }
            Event::FromExternalClient { request, .. } => self.queue_request(*request, out),
            Event::ToExternalClient { broker, output } => {
                self.deliver_to_external_client(broker, output, out)
            }
            Event::RejectConnection { broker, connection, reason } => {
                if self.connections.is_open(connection) {
                    self.report_close(connection, reason);
                    self.close_from_broker(broker, connection);
                    self.send_to_client(broker, Output::Close { connection }, out);
                }
            }
            Event::CloseUnauthenticated { broker, to, response } => {
                self.close_unauthenticated(broker, to, response, out)
            }
            Event::ConnectionClosed { broker, connection } => {
                self.notify_connection_closed(broker, connection, out)
            }
            Event::Flushed { node, outcome } => self.report_flush(node, outcome, out),
            Event::LeaderRemovalsChanged(node) => self.pass_leader_removals(node, out),
            Event::Heartbeat(node) => self.send_due_heartbeat(node, out),
            Event::Stop(node) => self.stop(node, out),
            Event::Restart(node) => self.start(node, out),
        }
    }

    pub(crate) fn slot(&self, id: NodeId) -> Option<usize> {
        // Fast path: most node ids are consecutive.
        let guess = id.0.wrapping_sub(self.slots.first()?.id.0) as usize;
        if self.slots.get(guess).is_some_and(|slot| slot.id == id) {
            return Some(guess);
        }
        self.slots.binary_search_by_key(&id, |slot| slot.id).ok()
    }
}

fn empty_disk(settings: &WorldSettings) -> Box<dyn Disk> {
    Box::new(if settings.deferred_flush { MemoryDisk::with_deferred_flush() } else { MemoryDisk::new() })
}

/// Returns the cluster id for a seed, in Kafka's 22-character format.
pub fn cluster_id(seed: u64) -> StrBytes {
    StrBytes::from(encode_uuid(Rng::stream(seed, "cluster id").uuid()))
}

mod capture;
mod checker_view;
mod client_events;
mod combined;
mod connection_limits;
mod connections;
mod fault;
mod fork;
mod idle;
mod idle_connections;
mod inspect;
mod lifecycle;
mod messages;
mod observer;
mod obstacles;
mod replication_fast_path;
mod schema_registry;
mod simulated;
mod step;
mod tap;

pub use fork::ForkError;

#[cfg(test)]
mod tests;
