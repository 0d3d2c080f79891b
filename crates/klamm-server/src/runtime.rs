//! The threads that all servers in this process share, and a `block_on` that works on any thread.
//!
//! Each thread runs its own runtime. A server and its connections stay on one thread, so that when
//! one connection's request completes another's, the wakeup does not cross threads. Bulk
//! connections are spread over all threads.

use std::pin::pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::Thread;

use klamm_common::NodeId;
use tokio::runtime::{Builder, Handle};

static WORKERS: LazyLock<Box<[LazyLock<Handle>]>> = LazyLock::new(|| {
    raise_file_limit();
    let threads = std::thread::available_parallelism().map_or(2, std::num::NonZero::get).clamp(2, 8);
    (0..threads).map(|_| LazyLock::new(start_worker as fn() -> Handle)).collect()
});

/// Starts a thread that runs the tasks spawned on the returned handle, for the lifetime of the
/// process.
fn start_worker() -> Handle {
    let runtime = Builder::new_current_thread().enable_all().build().expect("a tokio runtime can be created");
    let handle = runtime.handle().clone();
    std::thread::Builder::new()
        .name("klamm".to_owned())
        .spawn(move || runtime.block_on(std::future::pending::<()>()))
        .expect("a runtime thread can be spawned");
    handle
}

/// Returns the shared runtime for the servers' waits and timers, starting it on first use.
pub(crate) fn handle() -> &'static Handle {
    &WORKERS[0]
}

/// Returns the runtime for a new server's brokers, in round-robin order.
///
/// The brokers are serialized by the world's lock anyway. On different threads, the world would
/// move between CPU caches on every acquisition, which costs more than handling a small request.
pub(crate) fn for_next_server() -> &'static Handle {
    static NEXT: AtomicUsize = AtomicUsize::new(0);
    &WORKERS[NEXT.fetch_add(1, Ordering::Relaxed) % WORKERS.len()]
}

/// Returns the runtime for a broker's bulk connections. Most of their work is outside the lock, so
/// they benefit from more threads.
pub(crate) fn for_bulk(broker: NodeId) -> &'static Handle {
    &WORKERS[usize::try_from(broker.0).unwrap_or(0) % WORKERS.len()]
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
        let _entered = handle().enter();
        future.as_mut().poll(context)
    })
    .await
}

/// Raises the file descriptor limit. Hundreds of clusters need more than the common default of
/// 1,024.
fn raise_file_limit() {
    // On failure the limit is unchanged. An `accept` that hits it logs a warning and retries.
    let _ = rlimit::increase_nofile_limit(u64::MAX);
}
