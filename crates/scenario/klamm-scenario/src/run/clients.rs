//! The runner's own producers or consumers. Each event polls only those that have work.

use klamm_common::Timestamp;
use klamm_sorted::SortedMap;

/// A client that the runner polls.
pub(super) trait Client {
    /// Returns `true` if it has no request, no timer and nothing to report.
    fn is_idle(&self) -> bool;

    /// Notes the time of the latest poll that it has missed while it was idle.
    fn resume(&mut self, _polled_at: Timestamp) {}
}

/// Clients by name.
#[derive(Debug, Clone)]
pub(super) struct Clients<C> {
    active: SortedMap<String, C>,
    /// Those that were idle after a step, and that no step has used since.
    idle: SortedMap<String, C>,
    polled_at: Timestamp,
}

impl<C: Client> Clients<C> {
    pub(super) const fn new() -> Self {
        Self { active: SortedMap::new(), idle: SortedMap::new(), polled_at: Timestamp::ZERO }
    }

    /// Adds a client, or replaces the one with this name.
    pub(super) fn insert(&mut self, name: String, client: C) {
        self.idle.remove(&name);
        self.active.insert(name, client);
    }

    pub(super) fn get(&self, name: &str) -> Option<&C> {
        self.active.get(name).or_else(|| self.idle.get(name))
    }

    /// Returns a client, which is active until a step leaves it idle.
    pub(super) fn get_mut(&mut self, name: &str) -> Option<&mut C> {
        if let Some((name, mut client)) = self.idle.remove_entry(name) {
            client.resume(self.polled_at);
            self.active.insert(name, client);
        }
        self.active.get_mut(name)
    }

    /// Returns all clients.
    pub(super) fn all(&self) -> SortedMap<&String, &C> {
        self.active.iter().chain(&self.idle).collect()
    }

    pub(super) const fn active(&self) -> &SortedMap<String, C> {
        &self.active
    }

    pub(super) fn active_mut(&mut self) -> impl Iterator<Item = &mut C> {
        self.active.values_mut()
    }

    /// Iterates over the clients that must be polled now.
    pub(super) fn for_poll(&mut self, now: Timestamp) -> impl Iterator<Item = &mut C> {
        self.polled_at = now;
        self.active_mut()
    }

    /// Stops polling the idle clients. Their results must have been taken.
    pub(super) fn set_idle_aside(&mut self) {
        self.idle.extend(self.active.take_if(|_, client| client.is_idle()));
    }
}
