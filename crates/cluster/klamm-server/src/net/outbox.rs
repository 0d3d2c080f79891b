//! The responses that the world has produced for a connection and that its task has not written
//! yet.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use klamm_wire::{ApiKey, Response};
use klamm_world::ResponseCorruption;
use parking_lot::Mutex;

use crate::net::stream::Ending;

/// The outcome of one request. Replies are queued in request order.
#[derive(Debug)]
pub(crate) enum Reply {
    /// A response to encode and send.
    Response { correlation_id: i32, api_key: ApiKey, api_version: i16, response: Response },
    /// A response whose frame is corrupted or truncated after encoding.
    Damaged {
        correlation_id: i32,
        api_key: ApiKey,
        api_version: i16,
        response: Response,
        damage: ResponseCorruption,
    },
    /// The request completed without a response.
    NoResponse,
}

/// The reason that a connection closes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CloseReason {
    /// An intentional or routine close.
    Closed(&'static str),
    /// A close caused by the client's behavior, which is logged as a warning.
    Dropped(&'static str),
    /// The cluster is stopping, and the connection [lingers](crate::net::lingering).
    Detached,
}

/// A connection's queue of replies. It is filled under the world's lock, which fixes the order, and
/// drained outside the lock by the connection's task.
#[derive(Debug, Default)]
pub(crate) struct Outbox {
    contents: Mutex<Contents>,
}

#[derive(Debug, Default)]
struct Contents {
    replies: Vec<Reply>,
    /// Replies that wait for a write, and those queued after them, each with the number of the
    /// write that it waits for.
    held: VecDeque<(u64, Reply)>,
    closed: Option<CloseReason>,
    ending: Ending,
    /// Whether the task has been woken and has not polled since.
    woken: bool,
    /// The waker of the waiting task.
    waker: Option<Waker>,
}

impl Outbox {
    pub(crate) fn new() -> Arc<Self> {
        Arc::default()
    }

    /// Queues a reply after all earlier ones.
    pub(crate) fn push(&self, reply: Reply) {
        let mut contents = self.contents.lock();
        if contents.held.is_empty() {
            contents.replies.push(reply);
        } else {
            contents.held.push_back((0, reply));
        }
    }

    /// Queues a reply that is held until write number `until` has completed.
    pub(crate) fn hold(&self, reply: Reply, until: u64) {
        self.contents.lock().held.push_back((until, reply));
    }

    /// Releases the replies that waited for writes up to `done`. Returns `true` if there were any.
    pub(crate) fn release(&self, done: u64) -> bool {
        let mut contents = self.contents.lock();
        let before = contents.held.len();
        while let Some((_, reply)) = contents.held.pop_front_if(|(until, _)| *until <= done) {
            contents.replies.push(reply);
        }
        contents.held.len() < before
    }

    /// Closes the connection after the held replies have been sent.
    pub(crate) fn close(&self, reason: CloseReason) {
        self.contents.lock().closed = Some(reason);
    }

    /// Closes the connection, discarding the held replies.
    pub(crate) fn abort(&self, reason: CloseReason) {
        let mut contents = self.contents.lock();
        contents.held.clear();
        contents.closed = Some(reason);
    }

    /// Sets how the socket is closed. A more abrupt ending that was set earlier remains.
    pub(crate) fn set_ending(&self, ending: Ending) {
        let mut contents = self.contents.lock();
        contents.ending = contents.ending.max(ending);
    }

    /// Returns how the socket is to be closed.
    pub(crate) fn ending(&self) -> Ending {
        self.contents.lock().ending
    }

    /// Wakes the task. Do not call this under the world's lock, because waking may make a system
    /// call.
    pub(crate) fn wake(&self) {
        let mut contents = self.contents.lock();
        contents.woken = true;
        let waker = contents.waker.take();
        drop(contents);
        if let Some(waker) = waker {
            waker.wake();
        }
    }

    /// Waits until the outbox may have changed.
    pub(crate) async fn woken(&self) {
        poll_fn(|context| self.poll_woken(context)).await;
    }

    /// The polling form of [`Outbox::woken`]. Only one task may poll.
    pub(crate) fn poll_woken(&self, context: &Context<'_>) -> Poll<()> {
        let mut contents = self.contents.lock();
        if std::mem::take(&mut contents.woken) {
            return Poll::Ready(());
        }
        if !contents.waker.as_ref().is_some_and(|waker| waker.will_wake(context.waker())) {
            contents.waker = Some(context.waker().clone());
        }
        Poll::Pending
    }

    /// Swaps the ready replies into `into`, which must be empty. Returns the close reason if the
    /// connection should now close.
    pub(crate) fn take(&self, into: &mut Vec<Reply>) -> Option<CloseReason> {
        let mut contents = self.contents.lock();
        std::mem::swap(&mut contents.replies, into);
        contents.closed.filter(|_| contents.held.is_empty())
    }
}
