//! The world behind its lock, its timer, and the way of its outputs to the connections.

mod disks;
mod recording;

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use klamm_node::{ConnectionId, NodeId, Source, Timestamp, TraceEvent};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_wire::record::recode::Codecs;
use klamm_world::{ClientRequest, Command, Fault, FaultError, FaultId, Input, Output, World};
use parking_lot::Mutex;
use rustc_hash::FxHashMap;
use tokio::sync::{Notify, broadcast, watch};

#[cfg(feature = "oauth")]
use crate::authority::Authorities;
use crate::clock::Clock;
use crate::follow::Teller;
use crate::network::Watched;
use crate::outbox::{Answer, End, Outbox};
use crate::recorder::{FileRecorder, Kept, NotKept};
use crate::trace::TraceStream;
use crate::written::Written;

use self::disks::Disks;

/// How much cluster time passes under one hold of the lock when the clock is advanced or fast, idle
/// time aside.
const ADVANCE_STEP: Duration = Duration::from_secs(1);

/// How long one connection's requests may hold the lock, but for the last [`FEW`].
const TURN: Duration = Duration::from_micros(250);

/// After how many requests somebody looks at the clock.
const FEW: usize = 4;

/// How many trace events wait for a listener that is slow; older ones it misses, and is told so.
const TRACE_BACKLOG: usize = 1 << 16;

/// One live world. Everything that happens to it goes through [`Driver::with`].
pub(crate) struct Driver {
    state: Mutex<State>,
    /// The earliest deadline moved, or the clock did.
    timer: Notify,
    /// Something happened; whoever waits for a condition looks again.
    changed: watch::Sender<u64>,
    next_connection: AtomicU64,
    pub(crate) written: Arc<Written>,
}

impl fmt::Debug for Driver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Driver").finish_non_exhaustive()
    }
}

/// What the lock guards.
pub(crate) struct State {
    pub(crate) world: World,
    pub(crate) clock: Clock,
    pub(crate) recorder: Option<FileRecorder>,
    /// The recording in memory, or why there is none.
    pub(crate) kept: Result<Kept, NotKept>,
    /// What was decided since that recording was given up; the newest of it.
    since: Option<TraceStream>,
    /// Tells whoever follows.
    pub(crate) teller: Option<Teller>,
    #[cfg(feature = "oauth")]
    pub(crate) authorities: Arc<Authorities>,
    /// Messages of nodes that failed to start, until somebody asks.
    pub(crate) failures: SortedMap<NodeId, String>,
    connections: FxHashMap<ConnectionId, Arc<Outbox>>,
    /// Whether each listener should accept, and whose it is.
    listening: Vec<(NodeId, watch::Sender<bool>)>,
    outputs: Vec<Output>,
    /// The connections to wake once the lock is released.
    wakes: Vec<Arc<Outbox>>,
    /// The connection whose task holds the lock: it looks into its outbox anyway.
    holder: Option<ConnectionId>,
    /// When the timer task will look again.
    armed: Timestamp,
    /// Why the world does nothing more.
    dead: Option<String>,
    inside: Option<&'static str>,
    /// Why the fault of the present command was refused.
    refused: Option<FaultError>,
    written: Arc<Written>,
    /// Where the disks' work is done; `None` when every disk is in memory.
    disks: Option<Disks>,
    /// Those who listen to the trace; `None` while nobody ever did.
    listeners: Option<broadcast::Sender<Arc<TraceEvent>>>,
    /// The messages for those who watch the network.
    pub(crate) watched: Watched,
}

impl Driver {
    pub(crate) fn new(world: World) -> Self {
        let written = Arc::<Written>::default();
        let state = State {
            world,
            clock: Clock::start(),
            recorder: None,
            kept: Err(NotKept::Off),
            since: None,
            teller: None,
            #[cfg(feature = "oauth")]
            authorities: Arc::default(),
            failures: SortedMap::new(),
            connections: FxHashMap::default(),
            listening: Vec::new(),
            outputs: Vec::new(),
            wakes: Vec::new(),
            holder: None,
            armed: Timestamp::MAX,
            dead: None,
            inside: None,
            refused: None,
            written: written.clone(),
            disks: None,
            listeners: None,
            watched: Watched::default(),
        };
        Self {
            state: Mutex::new(state),
            timer: Notify::new(),
            changed: watch::Sender::new(0),
            next_connection: AtomicU64::new(1),
            written,
        }
    }

    /// Takes the lock for `purpose` and lets `f` work on the world. Then it wakes the connections
    /// that have something to send.
    pub(crate) fn with<T>(&self, purpose: &'static str, f: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock();
        if let Some(purpose) = state.inside.replace(purpose) {
            // The last holder of the lock panicked, so the world may be inconsistent.
            state.die(format!("klamm has a bug: it panicked while handling \"{purpose}\""));
        }
        let result = f(&mut state);
        state.tell_listeners();
        state.inside = None;
        let wakes = std::mem::take(&mut state.wakes);
        let rearm = state.world.next_deadline().is_some_and(|next| next < state.armed);
        drop(state);

        for outbox in wakes {
            outbox.wake();
        }
        if rearm {
            self.timer.notify_one();
        }
        if self.changed.receiver_count() > 0 {
            self.changed.send_modify(|count| *count += 1);
        }
        result
    }

    /// Performs the world's timers until the driver is dropped.
    pub(crate) async fn keep_time(self: Arc<Self>) {
        loop {
            let sleep = self.with("timer", |state| {
                state.input(Input::Tick);
                if let Some(recorder) = &mut state.recorder {
                    recorder.flush();
                }
                let next = state.world.next_deadline();
                // Paused, nothing is due; resuming and advancing notify.
                let sleep = next.and_then(|at| state.clock.until(at));
                state.armed = if sleep.is_some() { next.unwrap_or(Timestamp::MAX) } else { Timestamp::ZERO };
                if next.is_none() {
                    state.armed = Timestamp::MAX;
                }
                sleep
            });
            let notified = self.timer.notified();
            match sleep {
                Some(sleep) => {
                    tokio::select! {
                        () = tokio::time::sleep(sleep) => {}
                        () = notified => {}
                    }
                }
                None => notified.await,
            }
        }
    }

    /// A new connection's id.
    pub(crate) fn next_connection(&self) -> ConnectionId {
        ConnectionId(self.next_connection.fetch_add(1, Ordering::Relaxed))
    }

    /// Changes the clock; the timer is set anew.
    pub(crate) fn set_clock(&self, change: impl FnOnce(&mut Clock)) {
        self.with("clock", |state| {
            state.present();
            change(&mut state.clock);
        });
        self.timer.notify_one();
    }

    /// Lets cluster time pass at once. Everything due in it happens, at its own time; stretches in
    /// which nothing but idle traffic would happen are passed over. It ends early when `go_on` says
    /// so.
    pub(crate) fn advance(&self, by: Duration, mut go_on: impl FnMut() -> bool) {
        let mut left = by;
        while !left.is_zero() && go_on() {
            left -= self.with("advance", |state| {
                if state.dead.is_some() {
                    // Nothing is due any more.
                    state.clock.advance(left);
                    return left;
                }
                state.input(Input::Tick);
                let from = state.clock.now();
                let idle = state.world.idle_until(from + left).since(from);
                let step = left.min(idle.max(ADVANCE_STEP));
                state.clock.advance(step);
                state.input_at(state.clock.now(), Input::Pass { from });
                step
            });
        }
        self.timer.notify_one();
    }

    /// Lets time pass until `at`, then `input` happen, and tells whoever follows that it has.
    pub(crate) fn play(&self, at: Timestamp, input: Input) {
        let mut input = Some(input);
        while input.is_some() {
            self.with("play", |state| {
                let left = at.since(state.clock.now());
                let at_once = matches!(input, Some(Input::Pass { .. }));
                state.clock.advance(if at_once { left } else { left.min(ADVANCE_STEP) });
                if left > ADVANCE_STEP && !at_once {
                    return state.input(Input::Tick);
                }
                if let Some(input) = input.take() {
                    state.input(input);
                }
                if let Some(teller) = &state.teller {
                    teller.reached(&state.world);
                }
            });
        }
        self.timer.notify_one();
    }

    /// Lets `span` of cluster time pass at once, or as much of it as `enough` asks for, before
    /// anybody else has a part in the world: fsyncs are performed as they are asked for, for time
    /// must not pass them by. [`Driver::flush_disks`] comes later.
    pub(crate) fn pass_alone(&self, span: Duration, mut enough: impl FnMut(&World) -> bool) {
        self.with("start", |state| {
            let end = state.clock.now() + span;
            state.input(Input::Tick);
            loop {
                let jobs = state.world.take_flush_jobs();
                let asked = !jobs.is_empty();
                for (node, job) in jobs {
                    let writes = job.writes.is_some();
                    let outcome = job.run();
                    if !writes || outcome.result.is_err() {
                        state.input(Input::Flushed { node, outcome });
                    }
                }
                if asked {
                    continue;
                }
                let now = state.clock.now();
                if now >= end || enough(&state.world) {
                    return;
                }
                let next = state.world.next_deadline().unwrap_or(end).min(end);
                state.clock.advance(next.since(now));
                state.input(Input::Tick);
            }
        });
    }

    /// Waits until `condition` returns something. It is asked at once, and again after everything
    /// that happens.
    pub(crate) async fn wait_for<T>(
        &self,
        purpose: &'static str,
        mut condition: impl FnMut(&mut State) -> Option<T>,
    ) -> T {
        let mut changed = self.changed.subscribe();
        loop {
            changed.mark_unchanged();
            // Asking must not count as something that happened: two who wait would keep each other
            // awake.
            if let Some(result) = self.look(purpose, &mut condition) {
                return result;
            }
            if changed.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Waits until the cluster's clock shows `at`, and a moment more: it is looked at only every so
    /// often.
    #[cfg(feature = "oauth")]
    pub(crate) async fn reach(&self, at: Timestamp) {
        const EVERY: Duration = Duration::from_millis(100);
        let mut changed = self.changed.subscribe();
        loop {
            changed.mark_unchanged();
            if self.look("clock", |state| state.clock.now() >= at) {
                return;
            }
            if changed.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
            tokio::time::sleep(EVERY).await;
        }
    }

    /// Looks at the world without anything happening to it.
    pub(crate) fn look<T>(&self, purpose: &'static str, f: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock();
        let before = state.inside.replace(purpose);
        let result = f(&mut state);
        state.inside = before;
        result
    }
}

impl State {
    /// Begins to listen to the trace.
    pub(crate) fn listen(&mut self) -> broadcast::Receiver<Arc<TraceEvent>> {
        self.world.listen_to_trace(true);
        match &self.listeners {
            Some(listeners) => listeners.subscribe(),
            None => {
                let (listeners, first) = broadcast::channel(TRACE_BACKLOG);
                self.listeners = Some(listeners);
                first
            }
        }
    }

    /// Hands on what was decided under this hold of the lock.
    fn tell_listeners(&mut self) {
        let Some(listeners) = &self.listeners else { return };
        for event in self.world.take_heard() {
            // Nobody is there any more: nothing is lost.
            let _ = listeners.send(event);
        }
        if listeners.receiver_count() == 0 {
            self.listeners = None;
            self.world.listen_to_trace(false);
        }
    }

    /// Lets `input` happen now, and sends its outputs on their way.
    pub(crate) fn input(&mut self, input: Input) {
        let now = self.present();
        self.input_at(now, input);
    }

    /// The cluster's time now. A fast clock shows no more than has been lived through, and a step:
    /// were it all made up for at once, however long that takes, there would be more each time, and
    /// whoever shares the thread would wait.
    pub(crate) fn present(&mut self) -> Timestamp {
        let (from, now) = (self.world.now(), self.clock.now());
        if !self.clock.is_fast() || now.since(from) <= ADVANCE_STEP {
            return now;
        }
        let now = now.min(self.world.idle_until(now).max(from + ADVANCE_STEP));
        self.input_at(now, Input::Pass { from });
        self.clock.set(now);
        now
    }

    fn input_at(&mut self, now: Timestamp, input: Input) {
        if self.dead.is_some() {
            return;
        }
        self.write_down(now, &input);
        if let Some(teller) = &mut self.teller {
            teller.input(now, &input);
        }
        let mut outputs = std::mem::take(&mut self.outputs);
        self.world.handle(now, input, &mut outputs);
        self.wrote_down();
        // Before the answers, which wait for what was written until now.
        if self.disks.is_some() {
            for (node, job) in self.world.take_flush_jobs() {
                self.hand_out(node, job);
            }
        }
        for output in outputs.drain(..) {
            self.route(output);
        }
        self.outputs = outputs;
    }

    /// Makes something go wrong.
    pub(crate) fn inject(&mut self, fault: Fault) -> Result<FaultId, FaultError> {
        let id = self.world.next_fault_id();
        self.fault_command(Command::Inject { id, fault: Box::new(fault) })?;
        Ok(id)
    }

    /// Ends a fault.
    pub(crate) fn heal(&mut self, id: FaultId) -> Result<(), FaultError> {
        self.fault_command(Command::Heal(id))
    }

    fn fault_command(&mut self, command: Command) -> Result<(), FaultError> {
        self.refused = None;
        self.command(command);
        self.refused.take().map_or(Ok(()), Err)
    }

    /// Commands the world.
    pub(crate) fn command(&mut self, command: Command) {
        self.input(Input::Command(command));
    }

    /// A connection is there.
    pub(crate) fn connect(
        &mut self,
        connection: ConnectionId,
        broker: NodeId,
        host: Source,
        login: Option<StrBytes>,
        outbox: Arc<Outbox>,
    ) {
        if self.dead.is_some() {
            outbox.close(End::Closed("the cluster is dead"));
            self.wakes.push(outbox);
            return;
        }
        self.connections.insert(connection, outbox);
        self.input(Input::Connect { connection, broker, host, login });
    }

    /// A connection's client has shown a certificate with this distinguished name.
    pub(crate) fn show_certificate(&mut self, connection: ConnectionId, listener: StrBytes, name: StrBytes) {
        self.input(Input::Certificate { connection, listener, name });
    }

    /// A connection's client is gone.
    pub(crate) fn disconnect(&mut self, connection: ConnectionId) {
        if self.connections.remove(&connection).is_some() {
            self.input(Input::Disconnect { connection });
        }
    }

    /// A connection's client asks. The connection's task holds the lock and looks into its outbox
    /// afterwards.
    pub(crate) fn request(&mut self, connection: ConnectionId, request: ClientRequest) {
        self.holder = Some(connection);
        self.input(Input::Request(request));
        self.holder = None;
    }

    /// As [`State::request`], of several. Those from the first one on whose records have to be
    /// compressed are left: not here, where everybody waits. So are those that would take longer
    /// than a turn.
    pub(crate) fn requests(
        &mut self,
        connection: ConnectionId,
        requests: &mut Vec<ClientRequest>,
    ) -> Option<Codecs> {
        let left = requests.iter().enumerate().find_map(|(at, it)| Some((at, self.world.codecs(it)?)));
        let (mut count, codecs) = left.map_or((requests.len(), None), |(at, codecs)| (at, Some(codecs)));
        let begun = Instant::now();
        while count > 0 {
            if begun.elapsed() > TURN {
                return None;
            }
            let few = count.min(FEW);
            for request in requests.drain(..few) {
                self.request(connection, request);
            }
            count -= few;
        }
        codecs
    }

    /// Adds a broker's listener, which follows what is sent.
    pub(crate) fn add_listener(&mut self, broker: NodeId, listening: watch::Sender<bool>) {
        self.listening.push((broker, listening));
    }

    fn set_listening(&self, broker: NodeId, up: bool) {
        for (_, listening) in self.listening.iter().filter(|(whose, _)| *whose == broker) {
            listening.send_replace(up);
        }
    }

    /// Why the world does nothing more.
    pub(crate) fn dead(&self) -> Option<&str> {
        self.dead.as_deref()
    }

    fn route(&mut self, output: Output) {
        match output {
            Output::Response { connection, correlation_id, api_key, api_version, response } => {
                self.answer(connection, Answer::Response { correlation_id, api_key, api_version, response });
            }
            Output::Damaged { connection, correlation_id, api_key, api_version, response, damage } => {
                let answer = Answer::Damaged { correlation_id, api_key, api_version, response, damage };
                self.answer(connection, answer);
            }
            Output::NoResponse { connection, .. } => self.answer(connection, Answer::Nothing),
            Output::Close { connection } => {
                if let Some(outbox) = self.connections.remove(&connection) {
                    outbox.close(self.why_closed(connection));
                    self.wakes.push(outbox);
                }
            }
            Output::NodeStarted { node } => {
                self.set_listening(node, true);
            }
            Output::NodeStopped { node, .. } => {
                self.set_listening(node, false);
            }
            Output::NodeFailed { node, message } => {
                tracing::error!(node = node.0, message, "node failed");
                self.failures.insert(node, message);
            }
            #[cfg(feature = "oauth")]
            Output::KeyMissing { url, key } => self.authorities.miss((url, key), self.world.now()),
            #[cfg(not(feature = "oauth"))]
            Output::KeyMissing { .. } => {}
            Output::FaultRefused { id, error } => {
                tracing::warn!(fault = id.0, %error, "a fault was refused");
                self.refused = Some(error);
            }
            Output::LoginRefused { client, cause } => {
                if let Some(cause) = cause {
                    tracing::warn!(%client, why = cause, "a client cannot log in");
                }
                // Why its connection ends is told with that.
                self.holder = None;
            }
            Output::Stalled(stall) => self.die(stall.to_string()),
        }
    }

    fn why_closed(&self, connection: ConnectionId) -> End {
        if self.holder == Some(connection) {
            return End::Dropped("over what it asked: it failed with acks=0, has no answer, or met a fault");
        }
        End::Closed("the broker closed it")
    }

    fn answer(&mut self, connection: ConnectionId, answer: Answer) {
        let Some(outbox) = self.connections.get(&connection) else { return };
        match self.disks {
            Some(_) => self.written.answer(outbox, answer),
            None => outbox.push(answer),
        }
        if self.holder != Some(connection) {
            self.wakes.push(outbox.clone());
        }
    }

    /// Ends this world: every connection is closed, and nothing is handled any more.
    pub(crate) fn die(&mut self, why: String) {
        if self.dead.is_some() {
            return;
        }
        tracing::error!("this cluster is dead: {why}");
        let events = self.world.trace().events();
        let older = events.len().saturating_sub(50);
        for event in events.skip(older) {
            tracing::error!("before that: {event}");
        }
        self.dead = Some(why);
        #[expect(clippy::iter_over_hash_type, reason = "the order in which sockets close decides nothing")]
        for (_, outbox) in self.connections.drain() {
            outbox.cut(End::Closed("the cluster is dead"));
            self.wakes.push(outbox);
        }
        for (_, listening) in &self.listening {
            listening.send_replace(false);
        }
    }

    /// Closes every connection and listener for good, and ends the trace.
    pub(crate) fn close_all(&mut self) {
        self.tell_listeners();
        self.listeners = None;
        self.dead.get_or_insert_with(|| "the cluster was stopped".to_owned());
        #[expect(clippy::iter_over_hash_type, reason = "the order in which sockets close decides nothing")]
        for (_, outbox) in self.connections.drain() {
            outbox.cut(End::Closed("the cluster was stopped"));
            self.wakes.push(outbox);
        }
        self.listening.clear();
        self.disks = None;
    }
}

#[cfg(test)]
mod tests {
    use klamm_world::WorldSettings;

    use super::*;

    #[test]
    fn a_panic_ends_its_own_world_and_is_told() {
        let driver = Arc::new(Driver::new(World::new(WorldSettings::default(), SortedMap::new())));
        let outbox = Outbox::new();
        driver.with("connect", |state| state.connections.insert(ConnectionId(1), outbox.clone()));
        let unlucky = driver.clone();
        std::thread::spawn(move || unlucky.with("bad luck", |_| panic!("bad luck"))).join().unwrap_err();

        driver.with("afterwards", |state| {
            assert_eq!(state.dead(), Some("klamm has a bug: it panicked while handling \"bad luck\""));
        });
        assert!(outbox.take(&mut Vec::new()).is_some(), "its connections are closed");
    }
}
