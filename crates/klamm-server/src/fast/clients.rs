//! Distinguishes a client that has exited from one that has closed only its connection to the
//! coordinator.
//!
//! A process that exits closes all of its connections together. Those are recognized by their
//! `client.id`, which other clients may share.

use std::time::Duration;

use klamm_common::{ConnectionId, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::{Request, StrBytes};
use klamm_world::ClientRequest;

/// The longest time between the closes that are attributed to one exit.
const EXIT_DURATION: Duration = Duration::from_millis(500);
/// The time for which a close is remembered.
const CLOSE_RETENTION: Duration = Duration::from_secs(60);

#[derive(Debug)]
struct Connection {
    client_id: StrBytes,
    first_request_at: Timestamp,
    has_member: bool,
    has_fetched: bool,
}

/// The close of a connection that a client used only for its coordinator.
#[derive(Debug, Clone)]
pub(super) struct CoordinatorClose {
    client_id: StrBytes,
    at: Timestamp,
}

/// The connections of all clients.
#[derive(Debug, Default)]
pub(super) struct Clients {
    open: SortedMap<ConnectionId, Connection>,
    /// For each `client.id`, the last time that it closed a connection without a group member.
    last_close: SortedMap<StrBytes, Timestamp>,
}

impl Clients {
    pub(super) fn on_request(&mut self, now: Timestamp, request: &ClientRequest, is_from_member: bool) {
        let connection = self.open.entry(request.connection).or_insert_with(|| Connection {
            // A slice of the request would keep the connection's read buffer alive.
            client_id: request.client_id.as_deref().unwrap_or_default().to_owned().into(),
            first_request_at: now,
            has_member: false,
            has_fetched: false,
        });
        connection.has_member |= is_from_member;
        connection.has_fetched |= matches!(request.request, Request::Fetch(_) | Request::ShareFetch(_));
    }

    pub(super) fn on_close_by_broker(&mut self, id: ConnectionId) {
        self.open.remove(&id);
    }

    /// Records a close. Returns it if the client must have other connections for its fetches.
    pub(super) fn on_close_by_client(
        &mut self,
        now: Timestamp,
        id: ConnectionId,
    ) -> Option<CoordinatorClose> {
        let Connection { client_id, has_member, has_fetched, .. } = self.open.remove(&id)?;
        if has_member {
            return (!has_fetched).then_some(CoordinatorClose { client_id, at: now });
        }
        self.last_close.retain(|_, at| now.since(*at) < CLOSE_RETENTION);
        self.last_close.insert(client_id, now);
        None
    }

    /// Returns whether the client had other connections, and has closed none of them.
    pub(super) fn is_still_running(&self, close: &CoordinatorClose) -> bool {
        let has_closed_another = self
            .last_close
            .get(&close.client_id)
            .is_some_and(|at| close.at.since(*at) <= EXIT_DURATION && at.since(close.at) <= EXIT_DURATION);
        let is_other = |other: &Connection| {
            other.client_id == close.client_id && !other.has_member && other.first_request_at <= close.at
        };
        !has_closed_another && self.open.values().any(is_other)
    }
}
