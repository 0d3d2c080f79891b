//! A registry that checks its journal after every request.

use klamm_schema_registry::{Change, Registry, Request, Response};
use serde_json::{Value, json};

#[derive(Default)]
pub(crate) struct Harness {
    pub(crate) registry: Registry,
    journal: Vec<String>,
    /// Whether each request is handled by a registry that was rebuilt from the journal.
    pub(crate) restarts: bool,
}

impl Harness {
    pub(crate) fn handle(&mut self, request: &Request<'_>) -> Response {
        if self.restarts {
            self.registry = self.replay();
        }
        let response = self.registry.handle(request, 1_700_000_000_000);
        assert!(
            response.status < 300 || response.changes.is_empty(),
            "an error changed the state: {response:?}"
        );
        self.journal.extend(response.changes.iter().map(|change| json!(change).to_string()));
        response
    }

    /// Sends a request such as `GET /subjects`, and returns the response's JSON.
    pub(crate) fn send(&mut self, line: &str, body: &Value) -> Value {
        let (method, target) = line.split_once(' ').expect("a method and a target");
        let response = self.handle(&Request::new(method, target).with_body(body.to_string().as_bytes()));
        serde_json::from_str(&response.body).unwrap_or(Value::String(response.body))
    }

    pub(crate) fn call(&mut self, line: &str) -> Value {
        self.send(line, &Value::Null)
    }

    pub(crate) fn register(&mut self, subject: &str, body: &Value) -> Value {
        self.send(&format!("POST /subjects/{subject}/versions"), body)
    }

    fn replay(&self) -> Registry {
        rebuild(self.journal.iter().map(|line| serde_json::from_str(line).expect("a change")))
    }

    /// Checks that both the journal and a snapshot rebuild the current state.
    pub(crate) fn assert_recoverable(&self) {
        let snapshot = self.registry.snapshot();
        assert_eq!(self.replay().snapshot(), snapshot);
        assert_eq!(format!("{:?}", rebuild(snapshot)), format!("{:?}", self.registry));
    }
}

pub(crate) fn rebuild(changes: impl IntoIterator<Item = Change>) -> Registry {
    let mut registry = Registry::new();
    changes.into_iter().for_each(|change| registry.apply(&change).expect("a consistent journal"));
    registry
}

/// Asserts that a response is an error with this code, whose message contains `part`.
#[track_caller]
pub(crate) fn assert_error(response: &Value, code: u32, part: &str) {
    assert_eq!(response["error_code"], code, "{response}");
    assert!(response["message"].as_str().is_some_and(|message| message.contains(part)), "{response}");
}
