//! Fast mode, which removes the waits of clients that the broker controls, and the hint that
//! suggests it.
//!
//! It changes only the world's settings and inputs, so a recording replays without it.

mod fetches;
mod members;
mod mode;

use std::time::Duration;

use klamm_common::{ConnectionId, Timestamp};
use klamm_wire::FetchResponse;
use klamm_world::{ClientRequest, DriverInput, World};

use self::fetches::Fetches;
use self::members::{Member, Members};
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
        let ClientRequest { connection, request, .. } = request;
        match self.mode {
            Mode::Off => return,
            Mode::Hint => self.fetches.track_close(clock, *connection, request),
            Mode::Fast => self.fetches.shorten(clock, *connection, request),
        }
        if let Some(member) = Member::of(request)
            && self.members.connect(*connection, &member)
            && self.mode == Mode::Hint
            && self.members.has_disconnected(world, &member.group)
        {
            self.hint(&format!(
                "group {:?} is waiting for a member that disconnected without leaving",
                &*member.group
            ));
        }
    }

    pub(crate) fn on_fetch_response(
        &mut self,
        now: Timestamp,
        connection: ConnectionId,
        response: &FetchResponse,
    ) {
        self.fetches.on_response(now, connection, response);
        let waited = self.fetches.time_to_close();
        if waited >= HINT_THRESHOLD {
            self.hint(&format!(
                "closing consumers have waited {} s for their pending fetches",
                waited.as_secs()
            ));
        }
    }

    /// Forgets a connection. If the broker closed it, its members are expected to reconnect.
    pub(crate) fn on_close(&mut self, world: &World, connection: ConnectionId, is_by_client: bool) {
        self.fetches.remove(connection);
        self.members.disconnect(world, connection, is_by_client);
    }

    /// Returns the time at which [`Self::pop_due`] has its next input.
    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        self.members.next_expiry().filter(|_| self.mode == Mode::Fast)
    }

    /// Returns the input that expires the next member that has not reconnected in time.
    pub(crate) fn pop_due(&mut self, now: Timestamp) -> Option<DriverInput> {
        self.next_deadline().filter(|deadline| *deadline <= now)?;
        let Member { group, id } = self.members.pop_disconnected()?;
        Some(DriverInput::MemberDisconnected { group, member: id })
    }

    /// Logs the hint, and stops tracking.
    fn hint(&mut self, wait: &str) {
        tracing::warn!("{wait}; --fast or KLAMM_FAST=1 removes such waits, and KLAMM_FAST=0 hides this hint");
        *self = Self::new(Mode::Off);
    }
}
