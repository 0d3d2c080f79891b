//! The threads of each server, the runtime for its callers' timers, and a `block_on` that works on
//! any thread.
//!
//! Each thread runs its own runtime. A server and its connections stay on one thread, so that when
//! one connection's request completes another's, the wakeup does not cross threads. Bulk
//! connections are spread over more threads. Servers share none of these, because a thread blocks
//! for as long as its server's lock is held, which can be by a caller's closure.

use std::io;
use std::pin::pin;
use std::sync::{LazyLock, OnceLock, mpsc};
use std::time::Duration;

use klamm_common::NodeId;
use parking_lot::Mutex;
use tokio::runtime::{Builder, Handle};
use tokio::sync::{Semaphore, oneshot};

/// Time to wait for a thread that may be blocked.
const BLOCKED_THREAD_TIMEOUT: Duration = Duration::from_secs(1);
/// Limits a server's concurrent inspections and recompressions, so that blocking threads remain
/// available for fsyncs.
const BLOCKING_PERMITS: usize = 16;

/// The maximum number of threads of a server.
static MAX_THREADS: LazyLock<usize> =
    LazyLock::new(|| std::thread::available_parallelism().map_or(2, std::num::NonZero::get).clamp(2, 8));

/// A thread that runs a runtime until it is stopped or dropped.
struct Worker {
    handle: Handle,
    running: Mutex<Option<Running>>,
}

struct Running {
    /// Dropping this stops the runtime.
    stop: oneshot::Sender<()>,
    /// Disconnects once the runtime has released its file descriptors.
    stopped: mpsc::Receiver<()>,
}

impl Worker {
    fn start() -> io::Result<Self> {
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let handle = runtime.handle().clone();
        let (stop, should_stop) = oneshot::channel();
        let (alive, stopped) = mpsc::channel();
        // The runtime is passed to the thread once that exists, because an async caller must not
        // drop it.
        let (give, take) = mpsc::channel::<tokio::runtime::Runtime>();
        let spawned = std::thread::Builder::new().name("klamm".to_owned()).spawn(move || {
            if let Ok(runtime) = take.recv() {
                let _ = runtime.block_on(should_stop);
            }
            drop(alive);
        });
        if let Err(error) = spawned {
            runtime.shutdown_background();
            return Err(error);
        }
        // The thread waits for this message, so it cannot have dropped the receiver.
        let _ = give.send(runtime);
        Ok(Self { handle, running: Mutex::new(Some(Running { stop, stopped })) })
    }

    /// Drops the runtime's tasks, and waits for that.
    fn stop(&self) {
        if let Some(Running { stop, stopped }) = self.running.lock().take() {
            drop(stop);
            let _ = stopped.recv_timeout(BLOCKED_THREAD_TIMEOUT);
        }
    }

    /// Blocks until the runtime has polled its sockets, and has run the tasks that this woke.
    fn handle_pending_io(&self) {
        let (done, finished) = mpsc::channel();
        self.handle.spawn(async move {
            // tokio polls for I/O before it resumes the tasks that have yielded, in any order.
            // The second yield lets a connection that yielded earlier run before this task.
            tokio::task::yield_now().await;
            tokio::task::yield_now().await;
            done.send(())
        });
        if finished.recv_timeout(BLOCKED_THREAD_TIMEOUT) == Err(mpsc::RecvTimeoutError::Timeout) {
            tracing::warn!("a server thread is blocked, so the recording may lack the last disconnects");
        }
    }
}

/// The threads of one server.
pub(crate) struct Threads {
    main: Worker,
    /// Further threads for bulk connections, each started on first use. `None` if that failed.
    bulk: Box<[OnceLock<Option<Worker>>]>,
    pub(crate) blocking_permits: Semaphore,
}

impl Threads {
    /// Starts the server's main thread, and the shared one unless it is running.
    pub(crate) fn start() -> io::Result<Self> {
        shared()?;
        Ok(Self {
            main: Worker::start()?,
            bulk: (1..*MAX_THREADS).map(|_| OnceLock::new()).collect(),
            blocking_permits: Semaphore::new(BLOCKING_PERMITS),
        })
    }

    /// Returns the runtime for the server's listeners, connections and timers.
    ///
    /// The brokers are serialized by the world's lock anyway. On different threads, the world would
    /// move between CPU caches on every acquisition, which costs more than handling a small
    /// request.
    pub(crate) const fn main(&self) -> &Handle {
        &self.main.handle
    }

    /// Returns the runtime for a broker's bulk connections. Most of their work is outside the lock,
    /// so they benefit from more threads.
    pub(crate) fn for_bulk(&self, broker: NodeId) -> &Handle {
        let thread = usize::try_from(broker.0).unwrap_or(0) % *MAX_THREADS;
        let Some(index) = thread.checked_sub(1) else { return self.main() };
        match self.bulk[index].get_or_init(|| Worker::start().ok()) {
            Some(worker) => &worker.handle,
            None => self.main(),
        }
    }

    /// Blocks until every thread has polled its sockets, and has run the tasks that this woke.
    ///
    /// A test can end before its broker has noticed that the clients closed their connections.
    /// Without those disconnects in the recording, a producer that dropped a record seems about to
    /// retry.
    pub(crate) fn handle_pending_io(&self) {
        // A bulk connection needs a second pass, because it reports its end on its first runtime.
        for _ in 0..2 {
            self.workers().for_each(Worker::handle_pending_io);
        }
    }

    /// Stops every thread.
    pub(crate) fn stop(&self) {
        self.workers().for_each(Worker::stop);
    }

    fn workers(&self) -> impl Iterator<Item = &Worker> {
        std::iter::once(&self.main).chain(self.bulk.iter().filter_map(OnceLock::get).flatten())
    }
}

/// Returns the runtime for the timers of all servers' callers and for lingering connections,
/// starting its thread if needed. It runs no task that takes a server's lock, so a timeout always
/// expires.
pub(crate) fn shared() -> io::Result<&'static Handle> {
    static STARTING: Mutex<()> = Mutex::new(());
    static SHARED: OnceLock<Worker> = OnceLock::new();
    let _starting = SHARED.get().is_none().then(|| STARTING.lock());
    if let Some(worker) = SHARED.get() {
        return Ok(&worker.handle);
    }
    crate::raise_file_limit();
    let worker = Worker::start()?;
    Ok(&SHARED.get_or_init(|| worker).handle)
}

/// Runs `work` on a thread that may block. The future works on any executor, once a server has
/// started.
pub(crate) async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    match enter(async { tokio::task::spawn_blocking(work).await }).await {
        Ok(result) => result,
        // The shared runtime never shuts down, so the task was not cancelled.
        Err(error) => std::panic::resume_unwind(error.into_panic()),
    }
}

/// Runs a future to completion on this thread, even if the thread is inside another runtime.
///
/// `Runtime::block_on` cannot be nested, and a test's `Drop` may run anywhere.
pub fn block_on<F: Future>(future: F) -> F::Output {
    // If the caller's task had used up its budget, tokio would wait for that task to yield.
    pollster::block_on(tokio::task::unconstrained(enter(future)))
}

/// Wraps a future that needs the shared runtime's timers, so that it can run on any executor.
pub(crate) async fn enter<F: Future>(future: F) -> F::Output {
    let mut future = pin!(future);
    std::future::poll_fn(|context| {
        // If the runtime cannot start, starting a server reports the error.
        let _entered = shared().map(Handle::enter);
        future.as_mut().poll(context)
    })
    .await
}
