//! Sends responses to a client when they are due. A delayed response does not hold up the
//! connection's next request, so the latencies of pipelined requests overlap.

use bytes::{Buf as _, Bytes};
use tokio::io::AsyncWriteExt as _;
use tokio::net::tcp::OwnedWriteHalf;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

/// The maximum number of responses in transit on one connection.
pub(crate) const CAPACITY: usize = 64;

/// A response frame in transit.
#[derive(Debug)]
pub(crate) struct Outgoing {
    pub(crate) due: Instant,
    pub(crate) prefix: Bytes,
    pub(crate) body: Bytes,
}

/// Writes the responses in order, until the channel or the socket is closed.
pub(crate) async fn run(mut responses: mpsc::Receiver<Outgoing>, client: &mut OwnedWriteHalf) {
    while let Some(Outgoing { due, prefix, body }) = responses.recv().await {
        // A timer would round up to the next millisecond.
        if due > Instant::now() {
            sleep_until(due).await;
        }
        if client.write_all_buf(&mut prefix.chain(body)).await.is_err() {
            return;
        }
    }
}
