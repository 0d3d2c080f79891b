//! The world's API for message capture.

use klamm_node::{NodeId, Timestamp};

use super::World;
use crate::event::Event;
use crate::fault::Fate;
use crate::film::Flight;

impl World {
    /// Starts capturing network messages. Traffic in skipped idle time ([`World::skip_idle`]) is
    /// not captured.
    pub fn watch_network(&mut self) {
        self.film.get_or_insert_default();
    }

    /// Stops capturing messages and discards those already captured.
    pub fn ignore_network(&mut self) {
        self.film = None;
    }

    /// Drains the messages captured since the last call. If there were too many, only the newest
    /// are kept. The result is empty unless [`World::watch_network`] was called.
    pub fn take_flights(&mut self) -> Vec<Flight> {
        self.film.as_mut().map(|film| std::mem::take(&mut film.flights).into()).unwrap_or_default()
    }

    pub(crate) fn see(&mut self, from: NodeId, to: NodeId, event: &Event, arrives: Result<Timestamp, Fate>) {
        let now = self.now();
        if let Some(film) = &mut self.film {
            film.see(now, arrives, (from, to), event);
        }
    }
}
