//! Tests the control API of `klamm serve --http` over HTTP, alongside real clients.

mod certificates;
mod documented_session;
mod errors;
mod keywords;
mod openapi;
mod recording;
mod report;
mod requests;
mod steps;

use std::ffi::OsStr;
use std::net::TcpStream;

use klamm_tests::http::{self, Response as HttpResponse};
use klamm_tests::serve::Serve;
use serde_json::Value;

/// A `klamm serve` process and its control API.
pub(crate) struct Api {
    pub(crate) serve: Serve,
    /// The API's address, as `host:port`.
    address: String,
}

impl Api {
    pub(crate) fn start(arguments: &[&str]) -> Self {
        Self::start_in(&[], arguments)
    }

    /// Starts the server with additional environment variables.
    fn start_in(environment: &[(&str, &OsStr)], arguments: &[&str]) -> Self {
        let serve = Serve::start_in(environment, &[&["--http", "0"], arguments].concat()).unwrap();
        let address = serve.http().unwrap().strip_prefix("http://").unwrap().to_owned();
        assert!(address.starts_with("127.0.0.1:"), "{address}");
        Self { serve, address }
    }

    /// Sends a request with the given request line, headers and body, and returns the connection.
    fn send(&self, line: &str, headers: &str, body: &[u8]) -> TcpStream {
        http::send(&self.address, line, headers, body).unwrap()
    }

    /// Like [`Api::send`], but adds the `Host` header.
    fn start_request(&self, line: &str, headers: &str, body: &[u8]) -> TcpStream {
        http::start_request(&self.address, line, headers, body).unwrap()
    }

    fn request_raw(&self, line: &str, headers: &str, body: &[u8]) -> HttpResponse {
        read(self.start_request(line, headers, body))
    }

    /// Returns the body of `GET path` as a string.
    #[track_caller]
    pub(crate) fn text(&self, path: &str) -> String {
        let response = self.request_raw(&format!("GET {path}"), "", b"");
        let text = String::from_utf8(response.body).unwrap();
        assert_eq!(response.status, 200, "{path}: {text}");
        text
    }

    /// Sends a request with a JSON body, or with no body if `body` is null.
    fn request(&self, line: &str, body: &Value) -> HttpResponse {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.request_raw(line, "Content-Type: application/json\r\n", body.as_bytes())
    }

    /// Like [`Api::request`], but asserts status 200 and returns the JSON body.
    #[track_caller]
    fn request_ok(&self, line: &str, body: &Value) -> Value {
        let response = self.request(line, body);
        assert_eq!(response.status, 200, "{line}: {}", String::from_utf8_lossy(&response.body));
        response.json()
    }

    #[track_caller]
    pub(crate) fn get(&self, path: &str) -> Value {
        self.request_ok(&format!("GET {path}"), &Value::Null)
    }

    #[track_caller]
    fn post(&self, path: &str) -> Value {
        self.request_ok(&format!("POST {path}"), &Value::Null)
    }

    /// Posts steps in scenario syntax, with the content type that curl uses.
    fn steps(&self, text: &str) -> HttpResponse {
        self.request_raw(
            "POST /v1/steps",
            "Content-Type: application/x-www-form-urlencoded\r\n",
            text.as_bytes(),
        )
    }

    /// Runs steps and asserts that they pass.
    #[track_caller]
    pub(crate) fn run_steps(&self, text: &str) -> Value {
        let response = self.steps(text);
        let body = response.json();
        assert!(response.status == 200 && body["passed"] == true, "{text}: {body:#}");
        body
    }
}

/// Reads a response until the connection closes.
fn read(stream: TcpStream) -> HttpResponse {
    HttpResponse::read(stream).unwrap()
}
