//! Captures the network messages of a live cluster.

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;

use klamm_world::{CapturedMessage, World};

use crate::driver::Driver;

/// Maximum number of buffered messages. Older ones are dropped, because no viewer can follow more.
const MAX_MESSAGES: usize = 2_000;

/// A subscription to a cluster's requests and responses, from the time it was created. Capturing
/// adds a small cost to each message, and stops when this is dropped.
pub struct NetworkCapture {
    driver: Arc<Driver>,
    next: u64,
}

impl fmt::Debug for NetworkCapture {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Network").finish_non_exhaustive()
    }
}

impl NetworkCapture {
    pub(crate) fn watch(driver: Arc<Driver>) -> Self {
        let next = driver.inspect("watch", |state| state.watched.subscribe(&mut state.world));
        Self { driver, next }
    }

    /// Returns the messages sent since the last call, at most the latest 2,000.
    pub fn take(&mut self) -> Vec<CapturedMessage> {
        self.driver.inspect("watch", |state| state.watched.read_since(&mut state.world, &mut self.next))
    }
}

impl Drop for NetworkCapture {
    fn drop(&mut self) {
        self.driver.inspect("watch", |state| state.watched.unsubscribe(&mut state.world));
    }
}

/// The captured messages that not every subscriber has read yet.
#[derive(Debug, Default)]
pub(crate) struct CaptureBuffer {
    messages: VecDeque<CapturedMessage>,
    /// The number of messages dropped before `messages`.
    dropped: u64,
    subscribers: usize,
}

impl CaptureBuffer {
    /// Adds a subscriber and returns the index of the next message.
    fn subscribe(&mut self, world: &mut World) -> u64 {
        self.subscribers += 1;
        world.watch_network();
        self.collect(world)
    }

    fn read_since(&mut self, world: &mut World, next: &mut u64) -> Vec<CapturedMessage> {
        let end = self.collect(world);
        let known = usize::try_from(next.saturating_sub(self.dropped)).unwrap_or(usize::MAX);
        *next = end;
        self.messages.iter().skip(known).cloned().collect()
    }

    fn unsubscribe(&mut self, world: &mut World) {
        self.subscribers -= 1;
        if self.subscribers == 0 {
            world.ignore_network();
            *self = Self::default();
        }
    }

    /// Moves new messages from the world to the buffer, and returns the index of the next message.
    fn collect(&mut self, world: &mut World) -> u64 {
        self.messages.extend(world.take_captured_messages());
        let excess = self.messages.len().saturating_sub(MAX_MESSAGES);
        self.messages.drain(..excess);
        self.dropped += excess as u64;
        self.dropped + self.messages.len() as u64
    }
}
