//! The HTTP client for one cluster's control API.

use std::cell::Cell;
use std::panic::Location;
use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use klamm_test_support::Monitor;
use minreq::{Method, Request, Response};
use tinyjson::JsonValue;

use crate::json::Json as _;
use crate::line::time;
use crate::process::{Process, lock};
use crate::rejection::{Rejection, message_of};
use crate::spawn_blocking::spawn_blocking;
use crate::state::World;
use crate::{Error, ErrorKind, timeout};

/// The requests whose duration the caller chooses. They run for as long as the cluster responds.
const LONG_REQUESTS: [&str; 4] = ["/v1/steps", "/v1/steps/play", "/v1/clock/advance", "/v1/tests"];
/// The maximum length of a source line in a request.
const MAX_CODE_CHARS: usize = 500;

thread_local! {
    /// The line of the test for which this thread sends requests.
    static CALLER: Cell<Option<&'static Location<'static>>> = const { Cell::new(None) };
}

/// A control API client, and the process that serves the API.
#[derive(Debug)]
pub(crate) struct Api {
    /// The base URL, `http://host:port`.
    pub(crate) address: String,
    pub(crate) process: Process,
    pub(crate) monitor: Arc<Monitor>,
    /// While the clock's scale is 0, whether the test has also paused the clock.
    pub(crate) paused_at_zero_scale: Mutex<Option<bool>>,
    /// Whether a failure writes a report, which shows the source line of each call.
    pub(crate) has_report: bool,
    timeout: Duration,
    last_error: Mutex<Option<Error>>,
}

impl Api {
    pub(crate) fn new(address: String, process: Process, timeout: Duration) -> Self {
        Self {
            address,
            process,
            monitor: Arc::default(),
            paused_at_zero_scale: Mutex::new(None),
            has_report: false,
            timeout,
            last_error: Mutex::new(None),
        }
    }

    /// Returns the latest error that was returned to the test.
    pub(crate) fn last_error(&self) -> Option<Error> {
        lock(&self.last_error).clone()
    }

    /// Records an error as the latest one and returns it.
    pub(crate) fn record_error(&self, error: Error) -> Error {
        *lock(&self.last_error) = Some(error.clone());
        error
    }

    pub(crate) fn get(&self, path: &str) -> Result<JsonValue, Error> {
        self.json(path, self.request(Method::Get, path))
    }

    /// Sends a GET request that waits for up to `timeout`. A test's timeout shows the `name`.
    pub(crate) async fn wait(
        self: &Arc<Self>,
        name: String,
        path: String,
        timeout: Duration,
    ) -> Result<JsonValue, Error> {
        self.monitor.wait(name, self.spawn(move |api| api.send_wait(&path, timeout))).await
    }

    /// Sends requests from another thread, on behalf of the caller.
    #[track_caller]
    pub(crate) fn spawn<T, F>(self: &Arc<Self>, send: F) -> impl Future<Output = T> + use<T, F>
    where
        T: Send + 'static,
        F: FnOnce(&Self) -> T + Send + 'static,
    {
        let (api, caller) = (Arc::clone(self), Location::caller());
        spawn_blocking(move || {
            CALLER.set(Some(caller));
            send(&api)
        })
    }

    fn send_wait(&self, path: &str, timeout: Duration) -> Result<JsonValue, Error> {
        let separator = if path.contains('?') { '&' } else { '?' };
        self.get(&format!("{path}{separator}timeout={}", time(timeout)))
            .map_err(|error| self.convert_timeout(error, timeout))
    }

    /// Posts a JSON object, and parses the response. klamm fails the request after `timeout`.
    #[track_caller]
    pub(crate) fn post_object(
        &self,
        path: &str,
        object: String,
        timeout: Duration,
    ) -> Result<JsonValue, Error> {
        let request = self.request(Method::Post, path).with_body(object);
        self.json(path, request.with_header("Content-Type", "application/json"))
            .map_err(|error| self.convert_timeout(error, timeout))
    }

    fn convert_timeout(&self, error: Error, timeout: Duration) -> Error {
        match message_of(&error, "TIMEOUT") {
            Some(state) => self.record_error(Error::Timeout { after: timeout, state }),
            None => error,
        }
    }

    #[track_caller]
    pub(crate) fn post(&self, path: &str) -> Result<JsonValue, Error> {
        self.json(path, self.request(Method::Post, path))
    }

    #[track_caller]
    pub(crate) fn delete(&self, path: &str) -> Result<JsonValue, Error> {
        self.json(path, self.request(Method::Delete, path))
    }

    /// Posts a JSON object and returns the response body.
    #[track_caller]
    pub(crate) fn post_json(&self, path: &str, object: String) -> Result<Vec<u8>, Error> {
        let request = self.request(Method::Post, path).with_body(object);
        self.execute(path, request.with_header("Content-Type", "application/json"))
    }

    /// Returns a test's HTML report. `failed_at` is the file and line of its failure.
    pub(crate) fn report(&self, object: String, failed_at: Option<(&str, u32)>) -> Result<Vec<u8>, Error> {
        let mut request = self.request(Method::Post, "/v1/report").with_body(object);
        if let Some((file, line)) = failed_at {
            request = with_source(request, file, line);
        }
        self.execute("/v1/report", request.with_header("Content-Type", "application/json"))
    }

    /// Posts lines of the scenario language.
    #[track_caller]
    pub(crate) fn post_steps(&self, path: &str, lines: &str) -> Result<JsonValue, Error> {
        let request = self.request(Method::Post, path).with_body(lines);
        self.json(path, request.with_header("Content-Type", "text/plain"))
    }

    /// Downloads a file.
    pub(crate) fn download(&self, path: &str) -> Result<Vec<u8>, Error> {
        self.execute(path, self.request(Method::Get, path))
    }

    /// Applies an action such as `crash` or `stop` to a node's process.
    #[track_caller]
    pub(crate) fn act(&self, node: i32, action: &str) -> Result<(), Error> {
        self.post(&format!("/v1/nodes/{node}/{action}")).map(drop)
    }

    /// Heals a fault.
    #[track_caller]
    pub(crate) fn heal_fault(&self, id: u32) -> Result<(), Error> {
        self.delete(&format!("/v1/faults/{id}")).map(drop)
    }

    /// Runs steps, one per line.
    #[track_caller]
    pub(crate) fn run(&self, steps: &str) -> Result<(), Error> {
        let _pending = self.monitor.add_pending_call(format!("`{steps}`"));
        self.check_outcome(&self.post_steps("/v1/steps", steps)?)
    }

    /// Plays the steps of the cluster's scenario.
    #[track_caller]
    pub(crate) fn play_scenario(&self) -> Result<(), Error> {
        let _pending = self.monitor.add_pending_call("play_scenario()".to_owned());
        self.check_outcome(&self.post("/v1/steps/play")?)
    }

    fn check_outcome(&self, outcome: &JsonValue) -> Result<(), Error> {
        if outcome.at("passed").is_true() {
            return Ok(());
        }
        let message = outcome.at("message").as_text().unwrap_or("a step failed").trim();
        Err(self.record_error(Error::new(ErrorKind::ExpectationFailed, message.to_owned())))
    }

    /// Fetches a snapshot of the cluster.
    pub(crate) fn world(&self) -> Result<World, Error> {
        Ok(World::read(&self.get("/v1/snapshot")?))
    }

    #[track_caller]
    fn request(&self, method: Method, path: &str) -> Request {
        let is_action = method != Method::Get && self.has_report;
        let request = Request::new(method, format!("{}{path}", self.address));
        let caller = CALLER.get().unwrap_or(Location::caller());
        // An async method runs on another thread, and its caller is not known.
        let is_known =
            Path::new(file!()).parent().is_some_and(|own| !Path::new(caller.file()).starts_with(own));
        if is_action && is_known { with_source(request, caller.file(), caller.line()) } else { request }
    }

    fn json(&self, path: &str, request: Request) -> Result<JsonValue, Error> {
        let response = String::from_utf8(self.execute(path, request)?).unwrap_or_default();
        let invalid_json =
            |error| Error::new(ErrorKind::Stopped, format!("the control API returned invalid JSON: {error}"));
        response.trim_end().parse().map_err(invalid_json)
    }

    /// Sends a request from another thread, which ends at the latest with the process.
    fn send(&self, path: &str, request: Request) -> Result<Response, Error> {
        let (sender, receiver) = mpsc::channel();
        let is_long = LONG_REQUESTS.contains(&path) || path.contains("timeout=") || path.ends_with("/poll");
        let on_failure = sender.clone();
        let interrupt = move |failure: &str| {
            drop(on_failure.send(Err(Error::new(ErrorKind::ExpectationFailed, failure.to_owned()))))
        };
        let _listener = is_long.then(|| self.monitor.on_failure(interrupt));
        std::thread::spawn(move || sender.send(Ok(request.send().ok())).is_ok());
        loop {
            match receiver.recv_timeout(self.timeout) {
                Ok(Ok(Some(response))) => return Ok(response),
                Ok(Err(service_failure)) => return Err(service_failure),
                Ok(Ok(None)) | Err(RecvTimeoutError::Disconnected) => {
                    return Err(Error::new(ErrorKind::Stopped, self.process.failure_reason()));
                }
                Err(RecvTimeoutError::Timeout) if is_long => {
                    self.get("/v1/cluster")?;
                }
                Err(RecvTimeoutError::Timeout) => return Err(timeout::error(self.timeout)),
            }
        }
    }

    fn execute(&self, path: &str, request: Request) -> Result<Vec<u8>, Error> {
        let response = self.send(path, request)?;
        if response.status_code < 400 {
            return Ok(response.into_bytes());
        }
        let text = String::from_utf8_lossy(response.as_bytes());
        let error_body = text.trim_end().parse().unwrap_or(JsonValue::Null);
        let rejection = Rejection {
            name: error_body.at("error").as_text().unwrap_or("UNKNOWN_SERVER_ERROR").to_owned(),
            message: error_body.at("message").as_text().unwrap_or(&text).to_owned(),
        };
        Err(self.record_error(rejection.into_error(response.status_code, self.timeout)))
    }
}

/// Adds a line of the test to a request, for the report.
fn with_source(request: Request, file: &str, line: u32) -> Request {
    let code = klamm_test_support::source_code(file, line).unwrap_or_default();
    let code: String = code.trim().chars().take(MAX_CODE_CHARS).collect();
    request.with_header(
        "Klamm-Source",
        format!("file={}&line={line}&code={}", path_segment(file), path_segment(&code)),
    )
}

/// Percent-encodes a name as a path segment.
pub(crate) fn path_segment(name: &str) -> String {
    let path_segment = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_' | b'.' => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    name.bytes().map(path_segment).collect()
}

#[cfg(test)]
mod tests {
    use super::path_segment;

    #[test]
    fn names_are_percent_encoded_as_one_segment() {
        assert_eq!(path_segment("a/b ö?.log-1"), "a%2Fb%20%C3%B6%3F.log-1");
    }
}
