//! Sends Kafka requests to the hosted cluster's brokers over in-process connections, which need no
//! authentication and are authorized for everything.

use std::time::{Duration, Instant};

use klamm_server::{AdminConnection, Server};
use klamm_sorted::{Entry, SortedMap};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ApiKey, ErrorCode, Request, Response};

use crate::error::ApiError;

/// The real time within which a broker must respond.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The interval at which to check for a delayed response. Most responses are ready immediately.
const POLL_INTERVAL: Duration = Duration::from_micros(500);

/// The connections of one HTTP request.
pub(crate) struct BrokerClient<'a> {
    server: &'a Server,
    /// The connection to each broker, or the error that ended it.
    connections: SortedMap<i32, Result<AdminConnection, (ErrorCode, &'static str)>>,
}

impl<'a> BrokerClient<'a> {
    pub(crate) const fn new(server: &'a Server) -> Self {
        Self { server, connections: SortedMap::new() }
    }

    /// Sends a request and waits for its response. After a timeout or a disconnect, further
    /// requests to that broker fail immediately.
    fn send(
        &mut self,
        broker: i32,
        (api_key, version): (ApiKey, i16),
        request: Request,
    ) -> Result<Response, ApiError> {
        let connection = match self.connections.entry(broker) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let starting = (ErrorCode::BrokerNotAvailable, "is still starting");
                entry.insert(self.server.admin_connection(broker).ok_or(starting))
            }
        };
        let result = connection.as_ref().map_err(|error| *error).and_then(|connection| {
            connection.send(None, api_key, version, request);
            receive(connection)
        });
        result.map_err(|(error, reason)| {
            *connection = Err((error, reason));
            let message = format!("the {api_key:?} request failed: broker {broker} {reason}");
            ApiError::conflict(error.name(), message)
        })
    }

    /// Like [`BrokerClient::send`], for any API except Fetch.
    pub(crate) fn call(
        &mut self,
        broker: i32,
        api: (ApiKey, i16),
        request: Request,
    ) -> Result<ResponseKind, ApiError> {
        match self.send(broker, api, request)? {
            Response::Other(response) => Ok(*response),
            Response::Fetch(_) => Err(unexpected_response()),
        }
    }
}

fn receive(connection: &AdminConnection) -> Result<Response, (ErrorCode, &'static str)> {
    let (started, mut responses) = (Instant::now(), Vec::new());
    loop {
        let is_open = connection.receive(&mut responses);
        if let Some(Some(response)) = responses.pop() {
            return Ok(response);
        }
        if !is_open {
            return Err((ErrorCode::NetworkException, "is down or closed the connection"));
        }
        if started.elapsed() > REQUEST_TIMEOUT {
            return Err((ErrorCode::RequestTimedOut, "did not respond in time; check the active faults"));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Converts a Kafka error code to an API error. `action` names what failed, and `message` is the
/// broker's description, if it sent one.
pub(crate) fn check_error(code: i16, action: &str, message: Option<&str>) -> Result<(), ApiError> {
    if code == 0 {
        return Ok(());
    }
    let error = ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError);
    let message = message.or_else(|| error.message()).unwrap_or_else(|| error.name());
    Err(ApiError::conflict(error.name(), format!("cannot {action}: {message}")))
}

/// Returns the error for a response that does not match its request.
pub(crate) fn unexpected_response() -> ApiError {
    ApiError::conflict("UNKNOWN_SERVER_ERROR", "the broker's response does not match the request")
}
