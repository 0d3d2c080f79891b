//! Fast mode, which removes the waits of clients that the broker controls, and the hint that
//! suggests it.
//!
//! It changes only the world's settings and inputs, so a recording replays without it.

mod failures;
mod fetches;
mod members;
mod mode;

use std::time::Duration;

use klamm_common::{ConnectionId, Timestamp};
use klamm_history::MemberKey;
use klamm_wire::Response;
use klamm_world::{ClientRequest, Input, World};

use self::fetches::Fetches;
use self::members::Members;
pub(crate) use self::mode::Mode;
use crate::clock::Clock;

/// The total time that consumers must have waited to close before the hint is logged.
const HINT_THRESHOLD: Duration = Duration::from_secs(3);

/// The waits of a cluster's clients.
#[derive(Debug, Default)]
pub(crate) struct Waits {
    mode: Mode,
    fetches: Fetches,
    members: Members,
}

impl Waits {
    pub(crate) fn new(mode: Mode) -> Self {
        Self { mode, ..Self::default() }
    }

    /// Tracks a request before the world receives it. In fast mode, lowers a fetch's maximum wait.
    pub(crate) fn on_request(&mut self, world: &World, clock: &Clock, request: &mut ClientRequest) {
        let connection = request.connection;
        match self.mode {
            Mode::Off => return,
            Mode::Hint => self.fetches.track_close(clock, connection, &request.request),
            Mode::Fast => self.fetches.shorten(clock, connection, &mut request.request),
        }
        if self.mode == Mode::Hint
            && self.members.next_expiry().is_some()
            && let Some(member) = MemberKey::of(&request.request)
            && self.members.joins_disconnected(world, &member)
        {
            self.hint(&format!(
                "group {:?} is waiting for a member that disconnected without leaving",
                &*member.group
            ));
        }
    }

    pub(crate) fn on_response(
        &mut self,
        world: &World,
        connection: ConnectionId,
        correlation_id: i32,
        response: &Response,
    ) {
        if self.mode == Mode::Off {
            return;
        }
        self.members.on_response(world, connection, correlation_id, response);
        let Response::Fetch(fetch) = response else { return };
        self.fetches.on_response(world.now(), connection, fetch);
        let waited = self.fetches.time_to_close();
        if waited >= HINT_THRESHOLD {
            self.hint(&format!(
                "closing consumers have waited {} s for their pending fetches",
                waited.as_secs()
            ));
        }
    }

    /// Tracks a response that a fault has truncated or corrupted.
    pub(crate) fn on_corrupt_response(&mut self, world: &World, connection: ConnectionId) {
        if self.mode != Mode::Off {
            self.members.on_failure(world, connection);
        }
    }

    /// Forgets a connection that the broker closed. Its members are expected to reconnect.
    pub(crate) fn on_close_by_broker(&mut self, world: &World, connection: ConnectionId) {
        if self.mode != Mode::Off {
            self.fetches.remove(connection);
            self.members.on_close_by_broker(world, connection);
        }
    }

    /// Forgets a connection that the client closed.
    pub(crate) fn on_close_by_client(&mut self, world: &World, connection: ConnectionId) {
        if self.mode != Mode::Off {
            self.fetches.remove(connection);
            self.members.on_close_by_client(world, connection);
        }
    }

    /// Returns the time at which [`Self::pop_due`] has its next input.
    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        self.members.next_expiry().filter(|_| self.mode == Mode::Fast)
    }

    /// Returns the input that expires the next member that has not reconnected in time.
    pub(crate) fn pop_due(&mut self, world: &World, now: Timestamp) -> Option<Input> {
        while self.next_deadline()? <= now {
            let disconnected = self.members.pop_disconnected()?;
            if disconnected.has_exited(world.history()) {
                let MemberKey { group, id } = disconnected.member;
                return Some(Input::MemberDisconnected { group, member: id });
            }
        }
        None
    }

    /// Logs the hint, and stops tracking.
    fn hint(&mut self, wait: &str) {
        tracing::warn!("{wait}; --fast or KLAMM_FAST=1 removes such waits, and KLAMM_FAST=0 hides this hint");
        *self = Self::new(Mode::Off);
    }
}
