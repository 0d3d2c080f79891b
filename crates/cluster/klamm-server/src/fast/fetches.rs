//! The waits for pending fetches. Until a fetch completes, its connection handles no other request,
//! and its consumer neither closes nor fetches another partition from that broker.

use std::time::Duration;

use klamm_common::{ConnectionId, Timestamp};
use klamm_wire::messages::FetchRequest;
use klamm_wire::{FetchResponse, Request};
use rustc_hash::FxHashMap;

use crate::clock::Clock;

/// The bounds of a shortened wait. A fixed short wait would keep idle consumers busy, so it grows
/// with the time since the connection's last records.
const MIN_WAIT_MS: i32 = 5;
const MAX_WAIT_MS: i32 = 100;
/// The ratio of that time to the wait.
const IDLE_PER_WAIT: u128 = 4;

/// The session epoch that closes a fetch session (`FetchMetadata.FINAL_EPOCH`).
const FINAL_EPOCH: i32 = -1;

/// The fetches of all connections.
#[derive(Debug, Default)]
pub(super) struct Fetches {
    /// The time of each connection's last records, or else of its first shortened fetch.
    idle_since: FxHashMap<ConnectionId, Timestamp>,
    /// The time at which a connection's pending request to close its fetch session arrived.
    closing_since: FxHashMap<ConnectionId, Timestamp>,
    time_to_close: Duration,
    /// The end of the last wait in `time_to_close`, so that concurrent waits count once.
    counted_until: Timestamp,
}

impl Fetches {
    /// Lowers the maximum wait of a consumer's fetch, unless it waits for a minimum of data.
    pub(super) fn shorten(&mut self, clock: &Clock, connection: ConnectionId, request: &mut Request) {
        let max_wait_ms = match request {
            Request::Fetch(fetch) if can_shorten(fetch) => &mut fetch.max_wait_ms,
            Request::ShareFetch(fetch) if fetch.min_bytes <= 1 => &mut fetch.max_wait_ms,
            _ => return,
        };
        let now = clock.now();
        let idle = now.since(*self.idle_since.entry(connection).or_insert(now));
        let wait_ms = i32::try_from(idle.as_millis() / IDLE_PER_WAIT).unwrap_or(i32::MAX);
        *max_wait_ms = wait_ms.clamp(MIN_WAIT_MS, MAX_WAIT_MS).min(*max_wait_ms);
    }

    /// Starts to measure a wait if the request closes a fetch session, as a closing consumer does.
    pub(super) fn track_close(&mut self, clock: &Clock, connection: ConnectionId, request: &Request) {
        if let Request::Fetch(fetch) = request
            && fetch.session_epoch == FINAL_EPOCH
            && fetch.session_id != 0
            && can_shorten(fetch)
        {
            self.closing_since.insert(connection, clock.now());
        }
    }

    pub(super) fn on_response(&mut self, now: Timestamp, connection: ConnectionId, response: &FetchResponse) {
        if let Some(since) = self.idle_since.get_mut(&connection)
            && response
                .topics
                .iter()
                .flat_map(|topic| &topic.partitions)
                .any(|partition| !partition.records.is_empty())
        {
            *since = now;
        }
        if let Some(since) = self.closing_since.remove(&connection) {
            self.time_to_close += now.since(since.max(self.counted_until));
            self.counted_until = now;
        }
    }

    /// Returns the total time during which a consumer was waiting to close its fetch session.
    pub(super) const fn time_to_close(&self) -> Duration {
        self.time_to_close
    }

    pub(super) fn remove(&mut self, connection: ConnectionId) {
        self.idle_since.remove(&connection);
        self.closing_since.remove(&connection);
    }
}

const fn can_shorten(fetch: &FetchRequest) -> bool {
    fetch.replica_id.0 < 0 && fetch.replica_state.replica_id.0 < 0 && fetch.min_bytes <= 1
}
