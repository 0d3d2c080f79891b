//! Lists the clients' requests for a test, in a replay that observes only requests.

use std::fmt;

use klamm_history::Clients;
use klamm_world::recording::{Fidelity, RecordingReader, Replay};

use super::requests::{MAX_REQUESTS, Requests};
use super::{DecodedPayloads, Instant, MAX_INSTANTS, RequestFilter, SentRequest};

/// The reason why there is no list of requests. Each variant has a message for the user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RequestListError {
    /// A filter does not apply to a list, or cannot match.
    InvalidFilter(String),
    /// The list would be incomplete.
    Unavailable(String),
    /// The clients did not send enough requests in time.
    Timeout(String),
}

impl RequestListError {
    /// The start of the message of [`Self::Unavailable`].
    pub const UNAVAILABLE: &str = "the list of requests is unavailable";

    /// Creates the error for a recording that is missing or cannot be replayed.
    pub fn unavailable(reason: impl fmt::Display) -> Self {
        Self::Unavailable(format!("{}: {reason}", Self::UNAVAILABLE))
    }
}

/// Returns an error if a list with this many requests would be incomplete.
pub(crate) fn check_list_len(len: u64) -> Result<(), RequestListError> {
    if len > MAX_REQUESTS as u64 {
        let reason = format!("more than {MAX_REQUESTS} requests match; add a filter");
        return Err(RequestListError::unavailable(reason));
    }
    Ok(())
}

/// Returns all requests of external clients that match a [valid](RequestFilter::validate) filter,
/// in the order in which they arrived.
///
/// # Errors
///
/// Returns an error if the list would be incomplete.
pub fn list_requests(recording: &[u8], filter: &RequestFilter) -> Result<Vec<SentRequest>, RequestListError> {
    let mut replay = Replay::start(RecordingReader::start(recording).map_err(RequestListError::unavailable)?);
    replay.world_mut().subscribe(Clients::External);
    let mut requests = Requests::matching(filter.clone());
    let decoded = DecodedPayloads::default();
    for _ in 0..MAX_INSTANTS {
        let has_more = replay.step_instant(|_| {});
        if !has_more.map_err(RequestListError::unavailable)? {
            return Ok(requests.into_list());
        }
        if matches!(replay.fidelity(), Fidelity::Departed { .. }) {
            return Err(RequestListError::unavailable(replay.fidelity()));
        }
        let events = replay.world_mut().take_instant();
        let instant = Instant {
            moment: 0,
            world: replay.world(),
            events: &events,
            outputs: replay.outputs(),
            decoded: &decoded,
        };
        let ended = requests.observe_requests(&instant);
        requests.observe_ends(&instant, ended);
        check_list_len(requests.count())?;
    }
    Err(RequestListError::unavailable("the run is too long to replay"))
}
