//! The world behind its lock, its timer task, and the routing of its outputs to connections.

mod disks;
mod recording;

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use klamm_common::{ClientAddress, ConnectionId, NodeId, Timestamp, TraceEvent};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_wire::record::recompress::Codecs;
use klamm_world::{ClientRequest, Command, Fault, FaultError, FaultId, Input, Output, World};
use parking_lot::Mutex;
use rustc_hash::FxHashMap;
use tokio::sync::{Notify, broadcast, watch};

use crate::clock::Clock;
#[cfg(feature = "oauth")]
use crate::jwks::JwksSources;
use crate::net::outbox::{CloseReason, Outbox, Reply};
use crate::recording::mirror::InputPublisher;
use crate::recording::network_capture::CaptureBuffer;
use crate::recording::recorder::{FileRecorder, MemoryRecorder, NoRecording};
use crate::recording::trace::TraceStream;
use crate::storage::write_barrier::WriteBarrier;

use self::disks::Disks;

/// Maximum cluster time simulated per lock acquisition when the clock is advanced or runs fast.
/// Idle time does not count.
const ADVANCE_STEP: Duration = Duration::from_secs(1);

/// Time for which one connection's requests may hold the lock. The last batch of
/// [`REQUESTS_PER_TIME_CHECK`] may exceed it.
const TIME_SLICE: Duration = Duration::from_micros(250);

/// Number of requests handled between checks of the elapsed time.
const REQUESTS_PER_TIME_CHECK: usize = 4;

/// Number of trace events buffered for a slow subscriber. It misses older events, and is notified
/// of that.
const TRACE_BACKLOG: usize = 1 << 16;

/// A live world. All changes to it go through [`Driver::with`].
pub(crate) struct Driver {
    state: Mutex<State>,
    /// Wakes the timer task when the earliest deadline or the clock changes.
    timer: Notify,
    /// Signals every change, so that waiters recheck their conditions.
    changed: watch::Sender<u64>,
    next_connection: AtomicU64,
    pub(crate) write_barrier: Arc<WriteBarrier>,
}

impl fmt::Debug for Driver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Driver").finish_non_exhaustive()
    }
}

/// The state guarded by the lock.
pub(crate) struct State {
    pub(crate) world: World,
    pub(crate) clock: Clock,
    pub(crate) recorder: Option<FileRecorder>,
    /// The in-memory recording, or the reason that there is none.
    pub(crate) memory_recorder: Result<MemoryRecorder, NoRecording>,
    /// The latest trace events since the in-memory recording was abandoned.
    fallback_trace: Option<TraceStream>,
    /// Streams the inputs to a mirror.
    pub(crate) publisher: Option<InputPublisher>,
    #[cfg(feature = "oauth")]
    pub(crate) jwks_sources: Arc<JwksSources>,
    /// The errors of nodes that failed to start, kept until they are read.
    pub(crate) failures: SortedMap<NodeId, String>,
    connections: FxHashMap<ConnectionId, Arc<Outbox>>,
    /// For each listener, its node and whether it should accept connections.
    listening: Vec<(NodeId, watch::Sender<bool>)>,
    outputs: Vec<Output>,
    /// The connections to wake after the lock is released.
    wakes: Vec<Arc<Outbox>>,
    /// The connection whose task holds the lock. It needs no wakeup, because it checks its outbox
    /// afterwards.
    lock_holder: Option<ConnectionId>,
    /// The time at which the timer task next wakes.
    timer_deadline: Timestamp,
    /// The reason that the world has stopped, if it has.
    dead: Option<String>,
    lock_purpose: Option<&'static str>,
    /// The error of the current fault command, if it was rejected.
    fault_error: Option<FaultError>,
    write_barrier: Arc<WriteBarrier>,
    /// The queues for disk I/O. `None` if all disks are in memory.
    disks: Option<Disks>,
    /// The channel to trace subscribers. `None` while there are none.
    trace_subscribers: Option<broadcast::Sender<Arc<TraceEvent>>>,
    /// The captured network messages.
    pub(crate) watched: CaptureBuffer,
}

impl Driver {
    pub(crate) fn new(world: World) -> Self {
        let write_barrier = Arc::<WriteBarrier>::default();
        let state = State {
            world,
            clock: Clock::start(),
            recorder: None,
            memory_recorder: Err(NoRecording::Off),
            fallback_trace: None,
            publisher: None,
            #[cfg(feature = "oauth")]
            jwks_sources: Arc::default(),
            failures: SortedMap::new(),
            connections: FxHashMap::default(),
            listening: Vec::new(),
            outputs: Vec::new(),
            wakes: Vec::new(),
            lock_holder: None,
            timer_deadline: Timestamp::MAX,
            dead: None,
            lock_purpose: None,
            fault_error: None,
            write_barrier: write_barrier.clone(),
            disks: None,
            trace_subscribers: None,
            watched: CaptureBuffer::default(),
        };
        Self {
            state: Mutex::new(state),
            timer: Notify::new(),
            changed: watch::Sender::new(0),
            next_connection: AtomicU64::new(1),
            write_barrier,
        }
    }

    /// Runs `f` under the lock, then wakes the connections that have something to send. `purpose`
    /// is reported if `f` panics.
    pub(crate) fn with<T>(&self, purpose: &'static str, f: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock();
        if let Some(purpose) = state.lock_purpose.replace(purpose) {
            // The previous holder of the lock panicked, so the world may be inconsistent.
            state.die(format!("klamm has a bug: it panicked while handling \"{purpose}\""));
        }
        let result = f(&mut state);
        state.publish_trace();
        state.lock_purpose = None;
        let wakes = std::mem::take(&mut state.wakes);
        let rearm = state.world.next_deadline().is_some_and(|next| next < state.timer_deadline);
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

    /// Runs the world's timers until the driver is dropped.
    pub(crate) async fn run_timers(self: Arc<Self>) {
        loop {
            let sleep = self.with("timer", |state| {
                state.input(Input::Tick);
                if let Some(recorder) = &mut state.recorder {
                    recorder.flush();
                }
                let next = state.world.next_deadline();
                // Nothing becomes due while paused. Resuming or advancing the clock wakes this
                // task.
                let sleep = next.and_then(|at| state.clock.until(at));
                state.timer_deadline =
                    if sleep.is_some() { next.unwrap_or(Timestamp::MAX) } else { Timestamp::ZERO };
                if next.is_none() {
                    state.timer_deadline = Timestamp::MAX;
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

    /// Allocates a connection id.
    pub(crate) fn next_connection(&self) -> ConnectionId {
        ConnectionId(self.next_connection.fetch_add(1, Ordering::Relaxed))
    }

    /// Changes the clock and rearms the timer.
    pub(crate) fn set_clock(&self, change: impl FnOnce(&mut Clock)) {
        self.with("clock", |state| {
            state.current_time();
            change(&mut state.clock);
        });
        self.timer.notify_one();
    }

    /// Advances cluster time without waiting. Every timer fires at its own time, and periods with
    /// only idle traffic are skipped. Stops early if `should_continue` returns `false`.
    pub(crate) fn advance(&self, by: Duration, mut should_continue: impl FnMut() -> bool) {
        let mut remaining = by;
        while !remaining.is_zero() && should_continue() {
            remaining -= self.with("advance", |state| {
                if state.dead.is_some() {
                    // A dead world has no timers.
                    state.clock.advance(remaining);
                    return remaining;
                }
                state.input(Input::Tick);
                let from = state.clock.now();
                let idle = state.world.idle_until(from + remaining).since(from);
                let step = remaining.min(idle.max(ADVANCE_STEP));
                state.clock.advance(step);
                state.input_at(state.clock.now(), Input::Pass { from });
                step
            });
        }
        self.timer.notify_one();
    }

    /// Advances the clock to `at`, applies `input`, and sends a checkpoint to the mirror.
    pub(crate) fn play(&self, at: Timestamp, input: Input) {
        let mut input = Some(input);
        while input.is_some() {
            self.with("play", |state| {
                let remaining = at.since(state.clock.now());
                let is_jump = matches!(input, Some(Input::Pass { .. }));
                state.clock.advance(if is_jump { remaining } else { remaining.min(ADVANCE_STEP) });
                if remaining > ADVANCE_STEP && !is_jump {
                    return state.input(Input::Tick);
                }
                if let Some(input) = input.take() {
                    state.input(input);
                }
                if let Some(publisher) = &state.publisher {
                    publisher.send_checkpoint(&state.world);
                }
            });
        }
        self.timer.notify_one();
    }

    /// Advances cluster time by `span`, or until `is_done`, during startup while nothing else uses
    /// the world.
    ///
    /// Fsyncs run synchronously, so that time cannot overtake them. [`Driver::flush_disks`] takes
    /// over afterwards.
    pub(crate) fn advance_during_startup(&self, span: Duration, mut is_done: impl FnMut(&World) -> bool) {
        self.with("start", |state| {
            let end = state.clock.now() + span;
            state.input(Input::Tick);
            loop {
                let jobs = state.world.take_flush_jobs();
                let has_jobs = !jobs.is_empty();
                for (node, job) in jobs {
                    let writes = job.writes.is_some();
                    let outcome = job.run();
                    if !writes || outcome.result.is_err() {
                        state.input(Input::Flushed { node, outcome });
                    }
                }
                if has_jobs {
                    continue;
                }
                let now = state.clock.now();
                if now >= end || is_done(&state.world) {
                    return;
                }
                let next = state.world.next_deadline().unwrap_or(end).min(end);
                state.clock.advance(next.since(now));
                state.input(Input::Tick);
            }
        });
    }

    /// Waits until `condition` returns `Some`. It is evaluated immediately and after every change.
    pub(crate) async fn wait_for<T>(
        &self,
        purpose: &'static str,
        mut condition: impl FnMut(&mut State) -> Option<T>,
    ) -> T {
        let mut changed = self.changed.subscribe();
        loop {
            changed.mark_unchanged();
            // Checking must not count as a change, or two waiters would keep waking each other.
            if let Some(result) = self.inspect(purpose, &mut condition) {
                return result;
            }
            if changed.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// Waits until the cluster clock reaches `at`. It may return slightly late, because the clock
    /// is polled.
    #[cfg(feature = "oauth")]
    pub(crate) async fn sleep_until(&self, at: Timestamp) {
        const POLL_INTERVAL: Duration = Duration::from_millis(100);
        let mut changed = self.changed.subscribe();
        loop {
            changed.mark_unchanged();
            if self.inspect("clock", |state| state.clock.now() >= at) {
                return;
            }
            if changed.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Runs `f` under the lock without signaling a change.
    pub(crate) fn inspect<T>(&self, purpose: &'static str, f: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock();
        let before = state.lock_purpose.replace(purpose);
        let result = f(&mut state);
        state.lock_purpose = before;
        result
    }
}

impl State {
    /// Subscribes to the trace.
    pub(crate) fn subscribe_trace(&mut self) -> broadcast::Receiver<Arc<TraceEvent>> {
        self.world.listen_to_trace(true);
        match &self.trace_subscribers {
            Some(trace_subscribers) => trace_subscribers.subscribe(),
            None => {
                let (trace_subscribers, first) = broadcast::channel(TRACE_BACKLOG);
                self.trace_subscribers = Some(trace_subscribers);
                first
            }
        }
    }

    /// Publishes the trace events emitted while the lock was held.
    fn publish_trace(&mut self) {
        let Some(trace_subscribers) = &self.trace_subscribers else { return };
        for event in self.world.take_heard() {
            // An error only means that there are no subscribers left.
            let _ = trace_subscribers.send(event);
        }
        if trace_subscribers.receiver_count() == 0 {
            self.trace_subscribers = None;
            self.world.listen_to_trace(false);
        }
    }

    /// Applies `input` at the current time and routes its outputs.
    pub(crate) fn input(&mut self, input: Input) {
        let now = self.current_time();
        self.input_at(now, input);
    }

    /// Returns the current cluster time.
    ///
    /// A fast clock is held to at most one step ahead of the world. Catching up without a limit
    /// could take so long that the backlog grows each time, and would starve the other tasks on the
    /// thread.
    pub(crate) fn current_time(&mut self) -> Timestamp {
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
        self.record_input(now, &input);
        if let Some(publisher) = &mut self.publisher {
            publisher.input(now, &input);
        }
        let mut outputs = std::mem::take(&mut self.outputs);
        self.world.handle(now, input, &mut outputs);
        self.record_handled();
        // Submit disk jobs first, because responses wait for the writes submitted before them.
        if self.disks.is_some() {
            for (node, job) in self.world.take_flush_jobs() {
                self.submit_disk_job(node, job);
            }
        }
        for output in outputs.drain(..) {
            self.route(output);
        }
        self.outputs = outputs;
    }

    /// Injects a fault.
    pub(crate) fn inject(&mut self, fault: Fault) -> Result<FaultId, FaultError> {
        let id = self.world.next_fault_id();
        self.fault_command(Command::Inject { id, fault: Box::new(fault) })?;
        Ok(id)
    }

    /// Heals a fault.
    pub(crate) fn heal(&mut self, id: FaultId) -> Result<(), FaultError> {
        self.fault_command(Command::Heal(id))
    }

    fn fault_command(&mut self, command: Command) -> Result<(), FaultError> {
        self.fault_error = None;
        self.command(command);
        self.fault_error.take().map_or(Ok(()), Err)
    }

    /// Applies a command to the world.
    pub(crate) fn command(&mut self, command: Command) {
        self.input(Input::Command(command));
    }

    /// Registers a new connection.
    pub(crate) fn connect(
        &mut self,
        connection: ConnectionId,
        broker: NodeId,
        host: ClientAddress,
        sasl_listener: Option<StrBytes>,
        outbox: Arc<Outbox>,
    ) {
        if self.dead.is_some() {
            outbox.close(CloseReason::Closed("the cluster is no longer running"));
            self.wakes.push(outbox);
            return;
        }
        self.connections.insert(connection, outbox);
        self.input(Input::Connect { connection, broker, host, login: sasl_listener });
    }

    /// Reports the distinguished name of the certificate that a connection's client presented.
    pub(crate) fn set_client_certificate(
        &mut self,
        connection: ConnectionId,
        listener: StrBytes,
        name: StrBytes,
    ) {
        self.input(Input::Certificate { connection, listener, name });
    }

    /// Reports that a connection's client has disconnected.
    pub(crate) fn disconnect(&mut self, connection: ConnectionId) {
        if self.connections.remove(&connection).is_some() {
            self.input(Input::Disconnect { connection });
        }
    }

    /// Handles a request. The caller is the connection's task, which checks its outbox afterwards.
    pub(crate) fn request(&mut self, connection: ConnectionId, request: ClientRequest) {
        self.lock_holder = Some(connection);
        self.input(Input::Request(request));
        self.lock_holder = None;
    }

    /// Like [`State::request`], for several requests.
    ///
    /// Stops at the first request whose records need recompression, which must not run under the
    /// lock, and returns its codecs. Also stops when the time slice is used up. Unhandled requests
    /// remain in `requests`.
    pub(crate) fn requests(
        &mut self,
        connection: ConnectionId,
        requests: &mut Vec<ClientRequest>,
    ) -> Option<Codecs> {
        let remaining = requests.iter().enumerate().find_map(|(at, it)| Some((at, self.world.codecs(it)?)));
        let (mut count, codecs) = remaining.map_or((requests.len(), None), |(at, codecs)| (at, Some(codecs)));
        let started_at = Instant::now();
        while count > 0 {
            if started_at.elapsed() > TIME_SLICE {
                return None;
            }
            let batch = count.min(REQUESTS_PER_TIME_CHECK);
            for request in requests.drain(..batch) {
                self.request(connection, request);
            }
            count -= batch;
        }
        codecs
    }

    /// Registers a broker's listener. `listening` controls whether it accepts connections.
    pub(crate) fn add_listener(&mut self, broker: NodeId, listening: watch::Sender<bool>) {
        self.listening.push((broker, listening));
    }

    fn set_listening(&self, broker: NodeId, up: bool) {
        for (_, listening) in self.listening.iter().filter(|(node, _)| *node == broker) {
            listening.send_replace(up);
        }
    }

    /// Returns the reason that the world has stopped, if it has.
    pub(crate) fn dead(&self) -> Option<&str> {
        self.dead.as_deref()
    }

    fn route(&mut self, output: Output) {
        match output {
            Output::Response { connection, correlation_id, api_key, api_version, response } => {
                self.send_reply(
                    connection,
                    Reply::Response { correlation_id, api_key, api_version, response },
                );
            }
            Output::Damaged { connection, correlation_id, api_key, api_version, response, damage } => {
                let reply = Reply::Damaged { correlation_id, api_key, api_version, response, damage };
                self.send_reply(connection, reply);
            }
            Output::NoResponse { connection, .. } => self.send_reply(connection, Reply::NoResponse),
            Output::Close { connection } => {
                if let Some(outbox) = self.connections.remove(&connection) {
                    outbox.close(self.close_reason(connection));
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
            Output::KeyMissing { url, key } => self.jwks_sources.on_unknown_key((url, key), self.world.now()),
            #[cfg(not(feature = "oauth"))]
            Output::KeyMissing { .. } => {}
            Output::FaultRefused { id, error } => {
                tracing::warn!(fault = id.0, %error, "fault rejected");
                self.fault_error = Some(error);
            }
            Output::LoginRefused { client, cause } => {
                if let Some(cause) = cause {
                    tracing::warn!(%client, why = cause, "client authentication failed");
                }
                // That warning already explains why the connection is closed.
                self.lock_holder = None;
            }
            Output::Stalled(stall) => self.die(stall.to_string()),
        }
    }

    fn close_reason(&self, connection: ConnectionId) -> CloseReason {
        if self.lock_holder == Some(connection) {
            return CloseReason::Dropped(
                "a request failed with acks=0, has no response, or was hit by a fault",
            );
        }
        CloseReason::Closed("closed by the broker")
    }

    fn send_reply(&mut self, connection: ConnectionId, reply: Reply) {
        let Some(outbox) = self.connections.get(&connection) else { return };
        match self.disks {
            Some(_) => self.write_barrier.send(outbox, reply),
            None => outbox.push(reply),
        }
        if self.lock_holder != Some(connection) {
            self.wakes.push(outbox.clone());
        }
    }

    /// Stops this world after a fatal error: closes every connection and ignores further inputs.
    pub(crate) fn die(&mut self, why: String) {
        if self.dead.is_some() {
            return;
        }
        tracing::error!("fatal cluster error: {why}");
        let events = self.world.trace().events();
        let older = events.len().saturating_sub(50);
        for event in events.skip(older) {
            tracing::error!("preceding event: {event}");
        }
        self.dead = Some(why);
        #[expect(clippy::iter_over_hash_type, reason = "the order in which sockets close does not matter")]
        for (_, outbox) in self.connections.drain() {
            outbox.abort(CloseReason::Closed("the cluster stopped after a fatal error"));
            self.wakes.push(outbox);
        }
        for (_, listening) in &self.listening {
            listening.send_replace(false);
        }
    }

    /// Permanently closes every connection and listener, and ends the trace.
    pub(crate) fn close_all(&mut self) {
        self.publish_trace();
        self.trace_subscribers = None;
        self.dead.get_or_insert_with(|| "the cluster was stopped".to_owned());
        #[expect(clippy::iter_over_hash_type, reason = "the order in which sockets close does not matter")]
        for (_, outbox) in self.connections.drain() {
            outbox.abort(CloseReason::Closed("the cluster was stopped"));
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
    fn panic_under_the_lock_stops_the_world_and_is_reported() {
        let driver = Arc::new(Driver::new(World::new(WorldSettings::default(), SortedMap::new())));
        let outbox = Outbox::new();
        driver.with("connect", |state| state.connections.insert(ConnectionId(1), outbox.clone()));
        let panicking = driver.clone();
        std::thread::spawn(move || panicking.with("bad luck", |_| panic!("bad luck"))).join().unwrap_err();

        driver.with("afterwards", |state| {
            assert_eq!(state.dead(), Some("klamm has a bug: it panicked while handling \"bad luck\""));
        });
        assert!(outbox.take(&mut Vec::new()).is_some(), "its connections are closed");
    }
}
