//! Lists the clients' requests for a test, in a replay that observes only requests.

use std::fmt;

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
    /// Creates the error for a recording that is missing or cannot be replayed.
    pub fn unavailable(reason: impl fmt::Display) -> Self {
        Self::Unavailable(format!("the list of requests is unavailable: {reason}"))
    }
}

/// Returns all matching requests of external clients, in the order in which they arrived.
///
/// # Errors
///
/// Returns an error if the filter is invalid, or if the list would be incomplete.
pub fn list_requests(recording: &[u8], filter: &RequestFilter) -> Result<Vec<SentRequest>, RequestListError> {
    filter.validate().map_err(RequestListError::InvalidFilter)?;
    let mut replay = Replay::start(RecordingReader::start(recording).map_err(RequestListError::unavailable)?);
    replay.world_mut().listen_to_trace(true);
    let requests = observe_requests(&mut replay, filter).map_err(RequestListError::unavailable)?;
    if let Some(to) = filter.on.to
        && !replay.world().status().nodes.iter().any(|node| node.node == to)
    {
        return Err(RequestListError::InvalidFilter(format!("broker {} does not exist", to.0)));
    }
    Ok(requests.into_list())
}

fn observe_requests(replay: &mut Replay<&[u8]>, filter: &RequestFilter) -> Result<Requests, String> {
    let mut requests = Requests::matching(filter.clone());
    let decoded = DecodedPayloads::default();
    for _ in 0..MAX_INSTANTS {
        let mut input = None;
        if !replay.step_instant(|applied| input = Some(applied.clone())).map_err(|error| error.to_string())? {
            return Ok(requests);
        }
        if matches!(replay.fidelity(), Fidelity::Departed { .. }) {
            return Err(replay.fidelity().to_string());
        }
        let events = replay.world_mut().take_buffered_events();
        let instant = Instant {
            moment: 0,
            world: replay.world(),
            input: input.as_ref(),
            events: &events,
            outputs: replay.outputs(),
            decoded: &decoded,
        };
        requests.observe_request(&instant);
        requests.observe_responses(&instant);
        if requests.exceeds_limit() {
            return Err(format!("more than {MAX_REQUESTS} requests match; add a filter"));
        }
    }
    Err("the run is too long to replay".to_owned())
}
