//! Captures the network messages of a live cluster.

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;

use klamm_world::{Flight, World};

use crate::driver::Driver;

/// Maximum number of buffered messages. Older ones are dropped, because no viewer can follow more.
const MOST: usize = 2_000;

/// A subscription to a cluster's requests and responses, from the time it was created. Capturing
/// adds a small cost to each message, and stops when this is dropped.
pub struct Network {
    driver: Arc<Driver>,
    next: u64,
}

impl fmt::Debug for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Network").finish_non_exhaustive()
    }
}

impl Network {
    pub(crate) fn watch(driver: Arc<Driver>) -> Self {
        let next = driver.look("watch", |state| state.watched.join(&mut state.world));
        Self { driver, next }
    }

    /// Returns the messages sent since the last call, at most the latest 2,000.
    pub fn take(&mut self) -> Vec<Flight> {
        self.driver.look("watch", |state| state.watched.since(&mut state.world, &mut self.next))
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        self.driver.look("watch", |state| state.watched.leave(&mut state.world));
    }
}

/// The captured messages that not every subscriber has read yet.
#[derive(Debug, Default)]
pub(crate) struct Watched {
    flights: VecDeque<Flight>,
    /// The number of messages dropped before `flights`.
    older: u64,
    watchers: usize,
}

impl Watched {
    /// Adds a subscriber and returns the index of the next message.
    fn join(&mut self, world: &mut World) -> u64 {
        self.watchers += 1;
        world.watch_network();
        self.wind(world)
    }

    fn since(&mut self, world: &mut World, next: &mut u64) -> Vec<Flight> {
        let end = self.wind(world);
        let known = usize::try_from(next.saturating_sub(self.older)).unwrap_or(usize::MAX);
        *next = end;
        self.flights.iter().skip(known).cloned().collect()
    }

    fn leave(&mut self, world: &mut World) {
        self.watchers -= 1;
        if self.watchers == 0 {
            world.ignore_network();
            *self = Self::default();
        }
    }

    /// Moves new messages from the world to the buffer, and returns the index of the next message.
    fn wind(&mut self, world: &mut World) -> u64 {
        self.flights.extend(world.take_flights());
        let above = self.flights.len().saturating_sub(MOST);
        self.flights.drain(..above);
        self.older += above as u64;
        self.older + self.flights.len() as u64
    }
}
