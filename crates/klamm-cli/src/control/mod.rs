//! The commands that use a running cluster's control API: `klamm step` and `klamm why`.

pub(crate) mod step;
pub(crate) mod why;

use std::time::Duration;

use minreq::{Method, Request};
use serde_json::Value;

use crate::errors::UsageError;
use crate::output::{self, printable};

const URL_VARIABLE: &str = "KLAMM_HTTP_URL";

/// The address of a control API, and the format of the output.
#[derive(clap::Args)]
#[group(skip)]
struct ControlApi {
    /// URL of the cluster's control API, which `--http` serves [default: $KLAMM_HTTP_URL]
    #[arg(long)]
    url: Option<String>,
    /// Print the API's response as one line of JSON
    #[arg(long)]
    json: bool,
}

impl ControlApi {
    /// Returns the URL without a final slash. A port or `HOST:PORT` is accepted too, as by
    /// `--http`.
    fn url(&self) -> Result<String, UsageError> {
        let given = self.url.clone().or_else(|| std::env::var(URL_VARIABLE).ok()).unwrap_or_default();
        match given.trim().trim_end_matches('/') {
            "" => Err(UsageError(format!(
                "no cluster is given; start one with `klamm serve --http PORT`, and pass --url or set {URL_VARIABLE}"
            ))),
            port if port.parse::<u16>().is_ok() => Ok(format!("http://127.0.0.1:{port}")),
            url if url.contains("://") => Ok(url.to_owned()),
            address => Ok(format!("http://{address}")),
        }
    }

    /// Sends a request with a body of text, and returns the response.
    fn send(
        &self,
        method: Method,
        path: &str,
        body: &str,
        timeout: Option<Duration>,
    ) -> Result<Response, UsageError> {
        let url = self.url()?;
        let unreachable = |reason: &dyn std::fmt::Display| {
            UsageError(format!(
                "cannot use the control API at {url}: {reason}; check that it is the address of --http"
            ))
        };
        let mut request = Request::new(method, format!("{url}{path}"))
            .with_header("Content-Type", "text/plain")
            .with_body(body);
        if let Some(timeout) = timeout {
            request = request.with_timeout(timeout.as_secs());
        }
        let response = request.send().map_err(|error| unreachable(&error))?;
        let value: Value = serde_json::from_slice(response.as_bytes())
            .map_err(|_| unreachable(&"the response is not JSON"))?;
        if response.status_code == 200 {
            return Ok(Response::Success(value));
        }
        let message = value["message"].as_str().ok_or_else(|| unreachable(&response.reason_phrase))?;
        Ok(Response::Error {
            code: value["error"].as_str().unwrap_or_default().to_owned(),
            message: message.to_owned(),
        })
    }
}

/// A response of the control API.
enum Response {
    Success(Value),
    Error { code: String, message: String },
}

impl Response {
    fn into_result(self) -> Result<Value, UsageError> {
        match self {
            Self::Success(value) => Ok(value),
            Self::Error { message, .. } => Err(UsageError(message)),
        }
    }
}

/// Prints a string of a response, or the `text` of an object.
fn print_text(indent: &str, value: &Value) -> anyhow::Result<()> {
    let text = value.as_str().or_else(|| value["text"].as_str()).unwrap_or_default();
    text.lines().try_for_each(|line| output::line(&format!("{indent}{}", printable(line))))
}

fn elements(array: &Value) -> &[Value] {
    array.as_array().map_or(&[], Vec::as_slice)
}
