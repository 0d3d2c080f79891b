//! The world behind its lock, and its timer task. The submodules connect it to sockets and files.

mod connections;
mod disks;
mod idle;
mod listeners;
mod overrides;
mod progress;
mod recipes;
mod recording;
mod routing;

use std::cell::RefCell;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use klamm_common::{ConnectionId, NodeId, Timestamp, TraceEvent};
use klamm_history::Sequence;
use klamm_sorted::SortedMap;
use klamm_world::fault::NodeFault;
use klamm_world::recording::mask_plugin_secrets;
use klamm_world::{Command, Fault, FaultError, FaultId, Input, Output, World};
use parking_lot::{Mutex, ReentrantMutex, ReentrantMutexGuard};
use rustc_hash::FxHashMap;
use tokio::sync::{Notify, broadcast, mpsc, watch};

use crate::clock::Clock;
use crate::explore::Explorer;
use crate::explore::lasting::Lasting;
use crate::fast::Waits;
#[cfg(feature = "oauth")]
use crate::jwks::JwksSources;
use crate::net::lingering::LingeringConnection;
use crate::net::listener::ListenerState;
use crate::net::outbox::Outbox;
use crate::recording::mirror::InputPublisher;
use crate::recording::network_capture::CaptureBuffer;
use crate::recording::recorder::{FileRecorder, MemoryRecorder, NoRecording};
use crate::recording::trace::TraceStream;
use crate::runtime::Threads;
use crate::scopes::Scopes;
use crate::server::produce::IdleProducer;
use crate::storage::disk_errors::DiskErrors;
use crate::storage::write_barrier::WriteBarrier;

use self::disks::Disks;
pub use self::idle::is_in_virtual_time;
use self::overrides::Overrides;
use self::progress::AdvanceProgress;
pub(crate) use self::progress::slow_advance_reason;
use self::recording::HeldInput;

/// Maximum cluster time simulated per lock acquisition when the clock is advanced or runs fast.
/// Idle time does not count.
const ADVANCE_STEP: Duration = Duration::from_secs(1);

/// Number of trace events buffered for a slow subscriber. It misses older events, and is notified
/// of that.
const TRACE_BACKLOG: usize = 1 << 16;

const CALLED_FROM_CLOSURE: &str = "the closure of wait_until or inspect called a method that changes \
    the cluster, waits for it or analyzes its recording; the cluster is locked while the closure runs, \
    so move that call out of it";

/// A live world. All changes to it go through [`Driver::with`].
pub(crate) struct Driver {
    /// The lock is reentrant, so that a caller's closure can read the state again.
    state: StateLock,
    pub(crate) threads: Threads,
    /// Wakes the timer task when the earliest deadline or the clock changes.
    timer: Notify,
    /// Wakes the callers of [`Driver::sleep_until`].
    clock_changed: Notify,
    /// Signals every change, so that waiters recheck their conditions.
    changed: watch::Sender<u64>,
    next_connection: AtomicU64,
    pub(crate) write_barrier: Arc<WriteBarrier>,
    /// The detached connections, until the server has stopped.
    pub(crate) lingering: Mutex<Vec<LingeringConnection>>,
}

klamm_common::opaque_box! {
    struct StateLock(dyn HasState + Send + Sync = ReentrantMutex<RefCell<State>>);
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
    /// Whether a client has started to use SASL while the inputs are recorded.
    records_sasl: bool,
    held_input: Option<Box<HeldInput>>,
    /// Streams the inputs to a mirror.
    pub(crate) publisher: Option<InputPublisher>,
    #[cfg(feature = "oauth")]
    pub(crate) jwks_sources: Arc<JwksSources>,
    /// The errors of nodes that failed to start or stopped after an error, until they are read.
    pub(crate) failures: SortedMap<NodeId, String>,
    pub(crate) disk_errors: Arc<DiskErrors>,
    /// Injects the faults of an exploration. `None` unless the cluster is explored.
    pub(crate) explorer: Option<Box<Explorer>>,
    /// The channel to the task that ends an exploration's lasting faults.
    pub(crate) lasting_faults: Option<mpsc::UnboundedSender<Lasting>>,
    pub(crate) waits: Waits,
    /// The connections that their clients have closed while requests are pending. A recording has
    /// such a close only after the responses.
    pub(crate) ended_connections: SortedMap<ConnectionId, Sequence>,
    /// The open connections, each with its node.
    connections: FxHashMap<ConnectionId, (NodeId, Arc<Outbox>)>,
    /// The number of times that a fault has reset each node's client connections.
    resets: SortedMap<NodeId, u64>,
    /// For each listener, its node and its desired state.
    listening: Vec<(NodeId, watch::Sender<ListenerState>)>,
    pub(crate) overrides: Overrides,
    pub(crate) scopes: Scopes,
    /// The number of records without a key or a partition that tests have produced.
    pub(crate) unkeyed_records: u64,
    pub(crate) idle_producers: Vec<IdleProducer>,
    outputs: Vec<Output>,
    /// The connections to wake after the lock is released.
    wakes: Vec<Arc<Outbox>>,
    /// The connection whose task holds the lock. It needs no wakeup, because it checks its outbox
    /// afterwards.
    lock_holder: Option<ConnectionId>,
    /// The firings of the faults that close connections, as of the last close.
    fault_closes: u64,
    /// The last trace event whose findings have been cleared.
    pub(crate) findings_start: klamm_common::EventId,
    /// The time at which the timer task next wakes.
    timer_deadline: Timestamp,
    /// The number of searches for an idle period since idle traffic was last processed.
    idle_searches: u32,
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
    pub(crate) fn new(world: World, threads: Threads) -> Self {
        let write_barrier = Arc::<WriteBarrier>::default();
        let state = State {
            world,
            clock: Clock::start(),
            recorder: None,
            memory_recorder: Err(NoRecording::Off),
            fallback_trace: None,
            records_sasl: false,
            held_input: None,
            publisher: None,
            #[cfg(feature = "oauth")]
            jwks_sources: Arc::default(),
            failures: SortedMap::new(),
            disk_errors: Arc::default(),
            explorer: None,
            lasting_faults: None,
            waits: Waits::default(),
            ended_connections: SortedMap::new(),
            connections: FxHashMap::default(),
            resets: SortedMap::new(),
            listening: Vec::new(),
            overrides: Overrides::default(),
            outputs: Vec::new(),
            wakes: Vec::new(),
            lock_holder: None,
            fault_closes: 0,
            scopes: Scopes::default(),
            unkeyed_records: 0,
            idle_producers: Vec::new(),
            findings_start: klamm_common::EventId(0),
            timer_deadline: Timestamp::MAX,
            idle_searches: 0,
            dead: None,
            lock_purpose: None,
            fault_error: None,
            write_barrier: write_barrier.clone(),
            disks: None,
            trace_subscribers: None,
            watched: CaptureBuffer::default(),
        };
        Self {
            state: ReentrantMutex::new(RefCell::new(state)).into(),
            threads,
            timer: Notify::new(),
            clock_changed: Notify::new(),
            changed: watch::Sender::new(0),
            next_connection: AtomicU64::new(1),
            write_barrier,
            lingering: Mutex::default(),
        }
    }

    /// Runs `f` under the lock, then wakes the connections that have something to send. `purpose`
    /// is reported if `f` panics.
    pub(crate) fn with<T>(&self, purpose: &'static str, f: impl FnOnce(&mut State) -> T) -> T {
        let lock = self.lock(purpose);
        let result = f(&mut lock.borrow_mut());
        self.unlock(lock);
        result
    }

    // This and `unlock` are not part of `with`, which is compiled again for each caller.
    fn lock(&self, purpose: &'static str) -> ReentrantMutexGuard<'_, RefCell<State>> {
        let lock = self.state.lock();
        let mut state = lock.try_borrow_mut().unwrap_or_else(|_| panic!("{CALLED_FROM_CLOSURE}"));
        if let Some(purpose) = state.lock_purpose.replace(purpose) {
            // The previous holder of the lock panicked, so the world may be inconsistent.
            state.die(format!("klamm has a bug: it panicked while handling \"{purpose}\""));
        }
        state.process_deferred_traffic();
        drop(state);
        lock
    }

    fn unlock(&self, lock: ReentrantMutexGuard<'_, RefCell<State>>) {
        let mut state = lock.borrow_mut();
        state.publish_trace();
        state.lock_purpose = None;
        let wakes = std::mem::take(&mut state.wakes);
        let rearm = state.next_deadline().is_some_and(|next| next < state.timer_deadline);
        drop(state);
        drop(lock);

        for outbox in wakes {
            outbox.wake();
        }
        if rearm {
            self.timer.notify_one();
        }
        if self.changed.receiver_count() > 0 {
            self.changed.send_modify(|count| *count += 1);
        }
    }

    /// Runs the world's timers until the driver is dropped.
    pub(crate) async fn run_timers(self: Arc<Self>) {
        loop {
            let sleep = self.with("timer", |state| {
                state.input(Input::Tick);
                while let Some(input) = state.waits.pop_due(&state.world, state.clock.now()) {
                    state.input(input);
                }
                state.explored_tick();
                if let Some(recorder) = &mut state.recorder {
                    recorder.flush();
                }
                state.timer_deadline = Timestamp::MAX;
                let next = state.next_deadline();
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
        self.clock_changed.notify_waiters();
        self.timer.notify_one();
    }

    /// Advances cluster time without waiting. Every timer fires at its own time, and periods with
    /// only idle traffic are skipped. Stops early if `should_continue` returns `false`.
    pub(crate) fn advance(&self, by: Duration, mut should_continue: impl FnMut() -> bool) {
        let mut remaining = by;
        let mut progress = AdvanceProgress::start(by);
        while !remaining.is_zero() && should_continue() {
            remaining -= self.with("advance", |state| {
                if state.dead.is_some() {
                    // A dead world has no timers.
                    state.clock.advance(remaining);
                    return remaining;
                }
                progress.report(remaining, &state.world);
                state.input(Input::Tick);
                let from = state.clock.now();
                let idle = state.world.idle_until(from + remaining).since(from);
                let step = remaining.min(idle.max(ADVANCE_STEP));
                state.clock.advance(step);
                state.input_at(state.clock.now(), Input::Pass { from });
                step
            });
            self.clock_changed.notify_waiters();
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
            self.clock_changed.notify_waiters();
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
        self.clock_changed.notify_waiters();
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

    /// Waits for a cluster time, even if the clock is paused, scaled or advanced meanwhile.
    #[cfg(any(feature = "oauth", feature = "schema-registry"))]
    pub(crate) async fn sleep_until(&self, at: Timestamp) {
        loop {
            let changed = self.clock_changed.notified();
            match self.read(|state| state.clock.until(at)) {
                Some(Duration::ZERO) => return,
                Some(remaining) => _ = tokio::time::timeout(remaining, changed).await,
                None => changed.await,
            }
        }
    }

    /// Runs `f` under the lock. It may call this method again, and a panic in it is harmless.
    pub(crate) fn read<T>(&self, f: impl FnOnce(&State) -> T) -> T {
        self.catch_up();
        f(&self.state.lock().borrow())
    }

    /// Returns a channel that signals every change.
    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.changed.subscribe()
    }

    pub(crate) fn is_locked_by_this_thread(&self) -> bool {
        self.state.is_owned_by_current_thread()
    }

    /// Returns `true` if another thread holds the lock for all of `timeout`.
    pub(crate) fn stays_locked(&self, timeout: Duration) -> bool {
        self.state.try_lock_for(timeout).is_none()
    }

    /// Panics if this thread holds the lock, before it waits for another thread that needs it.
    pub(crate) fn assert_unlocked(&self) {
        assert!(!self.is_locked_by_this_thread(), "{CALLED_FROM_CLOSURE}");
    }

    /// Runs `f` under the lock without signaling a change.
    pub(crate) fn inspect<T>(&self, purpose: &'static str, f: impl FnOnce(&mut State) -> T) -> T {
        self.catch_up();
        let lock = self.state.lock();
        let mut state = lock.try_borrow_mut().unwrap_or_else(|_| panic!("{CALLED_FROM_CLOSURE}"));
        let before = state.lock_purpose.replace(purpose);
        let result = f(&mut state);
        state.lock_purpose = before;
        result
    }
}

impl State {
    /// Returns the time at which the timer task must next run.
    fn next_deadline(&mut self) -> Option<Timestamp> {
        self.next_world_deadline().into_iter().chain(self.waits.next_deadline()).min()
    }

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
        for event in self.world.take_buffered_events() {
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

    fn input_at(&mut self, now: Timestamp, mut input: Input) {
        if self.dead.is_some() {
            return;
        }
        mask_plugin_secrets(&mut input);
        self.record_input(now, &input);
        let is_command = matches!(input, Input::Command(_));
        if let Input::Command(Command::Inject { fault, .. }) = &input {
            self.mark_reset_connections(fault);
        }
        let mut outputs = std::mem::take(&mut self.outputs);
        let logged = self.world.fault_warnings().len();
        self.world.handle(now, input, &mut outputs);
        for warning in &self.world.fault_warnings()[logged..] {
            tracing::warn!("{warning}");
        }
        self.record_handled(&outputs);
        // Submit disk jobs first, because responses wait for the writes submitted before them.
        if self.disks.is_some() {
            for (node, job) in self.world.take_flush_jobs() {
                self.submit_disk_job(node, job);
            }
        }
        self.mark_killed_connections(&outputs);
        for output in outputs.drain(..) {
            self.route(output);
        }
        self.outputs = outputs;
        if is_command {
            self.close_healed_listeners();
        }
    }

    /// Injects a fault.
    pub(crate) fn inject(&mut self, fault: impl Into<Fault>) -> Result<FaultId, FaultError> {
        let id = self.world.next_fault_id();
        self.fault_error = None;
        self.command(Command::Inject { id, fault: Box::new(fault.into()) });
        self.fault_error.take().map_or(Ok(id), Err)
    }

    /// Heals a fault.
    pub(crate) fn heal(&mut self, id: FaultId) -> Result<(), FaultError> {
        self.fault_error = None;
        self.command(Command::Heal(id));
        self.fault_error.take().map_or(Ok(()), Err)
    }

    /// Applies a command to the world.
    pub(crate) fn command(&mut self, command: Command) {
        self.overrides.track(&command);
        if let Some(node) = node_to_start(&command) {
            self.failures.remove(&node);
            self.disk_errors.clear(node);
            if let Some(silence) = self.world.silencing_fault(node) {
                self.input(Input::Command(Command::Heal(silence)));
            }
        }
        self.input(Input::Command(command));
    }

    /// Stops or crashes a broker. The controller of a combined node keeps running.
    pub(crate) fn end_broker_role(&mut self, broker: NodeId, is_graceful: bool) {
        match self.world.broker_role_fault(broker, is_graceful) {
            // This fault is valid for every broker.
            Some(fault) => drop(self.inject(fault)),
            None if is_graceful => self.command(Command::Stop(broker)),
            None => self.command(Command::Crash(broker)),
        }
    }

    /// Returns the reason that the world has stopped, if it has.
    pub(crate) fn dead(&self) -> Option<&str> {
        self.dead.as_deref()
    }

    /// Stops this world after a fatal error: closes every connection and ignores further inputs.
    pub(crate) fn die(&mut self, why: String) {
        if self.dead.is_some() {
            return;
        }
        self.write_held_input();
        tracing::error!("fatal cluster error: {why}");
        let events = self.world.trace().events();
        let older = events.len().saturating_sub(50);
        for event in events.skip(older) {
            tracing::error!("preceding event: {event}");
        }
        if let Some(explorer) = &mut self.explorer {
            explorer.died(&why);
        }
        self.dead = Some(why);
        self.abort_connections("the cluster stopped after a fatal error");
        for (_, listening) in &self.listening {
            listening.send_replace(ListenerState::Closed);
        }
    }

    /// Permanently closes every connection and listener, and ends the trace.
    pub(crate) fn close_all(&mut self) {
        self.publish_trace();
        self.trace_subscribers = None;
        self.dead.get_or_insert_with(|| "the cluster was stopped".to_owned());
        self.abort_connections("the cluster was stopped");
        self.listening.clear();
        self.disks = None;
    }
}

/// Returns the node that a command starts or restarts.
fn node_to_start(command: &Command) -> Option<NodeId> {
    match command {
        Command::Start(node) => Some(*node),
        Command::Inject { fault, .. } => match **fault {
            Fault::Node { node, fault: NodeFault::Start | NodeFault::Restart } => Some(node),
            _ => None,
        },
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use klamm_world::WorldSettings;

    use super::*;

    #[test]
    fn panic_under_the_lock_stops_the_world_and_is_reported() {
        let world = World::new(WorldSettings::default(), SortedMap::new());
        let driver = Arc::new(Driver::new(world, Threads::start().unwrap()));
        let outbox = Outbox::new();
        driver
            .with("connect", |state| state.connections.insert(ConnectionId(1), (NodeId(1), outbox.clone())));
        let panicking = driver.clone();
        std::thread::spawn(move || panicking.with("bad luck", |_| panic!("bad luck"))).join().unwrap_err();

        driver.with("afterwards", |state| {
            assert_eq!(state.dead(), Some("klamm has a bug: it panicked while handling \"bad luck\""));
        });
        assert!(outbox.take(&mut Vec::new()).is_some(), "its connections are closed");
    }
}
