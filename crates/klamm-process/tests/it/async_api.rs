//! Tests the async API.

use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::thread::Thread;
use std::time::Duration;

use klamm_process::Error;

use crate::local_binary;

struct Parked(Thread);

impl Wake for Parked {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

/// A minimal executor. The `Send` bound checks that the future also works on multi-threaded
/// runtimes.
fn block_on<T>(future: impl Future<Output = T> + Send) -> T {
    let waker = Waker::from(Arc::new(Parked(std::thread::current())));
    let mut future = pin!(future);
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(result) => return result,
            Poll::Pending => std::thread::park(),
        }
    }
}

#[test]
fn async_api_works_on_any_executor() -> Result<(), Error> {
    block_on(async {
        let cluster = local_binary::cluster().topic("orders", 1, 3).start().await?;
        let leader = cluster.partition("orders", 0)?.leader.expect("a new topic has leaders");
        cluster.broker(leader)?.crash().await?;
        cluster.clock().advance(Duration::from_secs(10));
        let next = cluster.wait_for_new_leader("orders", 0, leader).await?;
        assert_eq!(cluster.partition("orders", 0)?.leader, Some(next));
        cluster.create_topic("late", 1, 1).await?;
        cluster.expect("partition late-0 high-watermark=0").await?;
        cluster.stop().await;
        Ok(())
    })
}
