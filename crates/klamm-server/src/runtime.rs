//! The threads that all servers in this process share, and a `block_on` that works on any thread.
//!
//! Each thread runs its own runtime. A server and its connections stay on one thread, so that when
//! one connection's request completes another's, the wakeup does not cross threads. Bulk
//! connections are spread over all threads.

use std::io;
use std::pin::pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock, OnceLock, mpsc};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::Thread;
use std::time::Duration;

use klamm_common::NodeId;
use parking_lot::Mutex;
use tokio::runtime::{Builder, Handle};

/// Time that [`handle_pending_io`] waits for a blocked thread.
const PENDING_IO_TIMEOUT: Duration = Duration::from_secs(1);

/// The runtimes, each started on first use.
static WORKERS: LazyLock<Box<[OnceLock<Handle>]>> = LazyLock::new(|| {
    crate::raise_file_limit();
    let threads = std::thread::available_parallelism().map_or(2, std::num::NonZero::get).clamp(2, 8);
    (0..threads).map(|_| OnceLock::new()).collect()
});

/// Returns a runtime, starting its thread if needed. The thread never exits.
fn worker(index: usize) -> io::Result<&'static Handle> {
    static STARTING: Mutex<()> = Mutex::new(());
    let slot = &WORKERS[index % WORKERS.len()];
    let _starting = slot.get().is_none().then(|| STARTING.lock());
    if let Some(handle) = slot.get() {
        return Ok(handle);
    }
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let handle = runtime.handle().clone();
    std::thread::Builder::new()
        .name("klamm".to_owned())
        .spawn(move || runtime.block_on(std::future::pending::<()>()))?;
    Ok(slot.get_or_init(|| handle))
}

/// Returns a runtime, or the shared one if the process lacks the resources to start it.
fn worker_or_shared(index: usize) -> &'static Handle {
    worker(index).unwrap_or_else(|_| handle())
}

/// Starts the shared runtime, unless it is running.
pub(crate) fn start() -> io::Result<()> {
    worker(0).map(drop)
}

/// Returns the shared runtime for the servers' waits and timers.
pub(crate) fn handle() -> &'static Handle {
    worker(0).expect("a server starts the shared runtime before it spawns tasks")
}

/// Returns the runtime for a new server's brokers, in round-robin order.
///
/// The brokers are serialized by the world's lock anyway. On different threads, the world would
/// move between CPU caches on every acquisition, which costs more than handling a small request.
pub(crate) fn for_next_server() -> &'static Handle {
    static NEXT: AtomicUsize = AtomicUsize::new(0);
    worker_or_shared(NEXT.fetch_add(1, Ordering::Relaxed))
}

/// Returns the runtime for a broker's bulk connections. Most of their work is outside the lock, so
/// they benefit from more threads.
pub(crate) fn for_bulk(broker: NodeId) -> &'static Handle {
    worker_or_shared(usize::try_from(broker.0).unwrap_or(0))
}

/// Blocks until every runtime has polled its sockets, and has run the tasks that this woke.
///
/// A test can end before its broker has noticed that the clients closed their connections. Without
/// those disconnects in the recording, a producer that dropped a record seems about to retry.
pub(crate) fn handle_pending_io() {
    // A bulk connection needs a second pass, because it reports its end on its first runtime.
    for _ in 0..2 {
        for runtime in WORKERS.iter().filter_map(OnceLock::get) {
            let (done, finished) = mpsc::channel();
            runtime.spawn(async move {
                // tokio polls for I/O before it resumes the tasks that have yielded, in any order.
                // The second yield lets a connection that yielded earlier run before this task.
                tokio::task::yield_now().await;
                tokio::task::yield_now().await;
                done.send(())
            });
            if finished.recv_timeout(PENDING_IO_TIMEOUT).is_err() {
                tracing::warn!("a server thread is blocked, so the recording may lack the last disconnects");
            }
        }
    }
}

/// Runs a future to completion on this thread, even if the thread is inside another runtime.
///
/// `Runtime::block_on` cannot be nested, and a test's `Drop` may run anywhere.
pub fn block_on<F: Future>(future: F) -> F::Output {
    struct Unpark(Thread);
    impl Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }

    let waker = Waker::from(Arc::new(Unpark(std::thread::current())));
    let mut context = Context::from_waker(&waker);
    let mut future = pin!(enter(future));
    loop {
        match future.as_mut().poll(&mut context) {
            Poll::Ready(output) => return output,
            Poll::Pending => std::thread::park(),
        }
    }
}

/// Wraps a future that needs the shared runtime's timers, so that it can run on any executor.
pub(crate) async fn enter<F: Future>(future: F) -> F::Output {
    let mut future = pin!(future);
    std::future::poll_fn(|context| {
        // If the runtime cannot start, starting a server reports the error.
        let _entered = worker(0).map(Handle::enter);
        future.as_mut().poll(context)
    })
    .await
}
