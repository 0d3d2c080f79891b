//! The details of a step that its timeline entry does not include.

use std::time::Duration;

use klamm_diagnosis::report::views::{groups_with_lag, metrics};
use klamm_scenario::SimulatedBackend;
use klamm_scenario::backend::Backend as _;
use serde_json::{Value, json};

use crate::messages;

/// Returns the captured messages, and the current metrics and groups. `elapsed` is the time since
/// the first step.
pub(crate) fn details(backend: &mut SimulatedBackend, elapsed: Duration) -> Value {
    let messages = messages::take(backend, elapsed);
    let to_json = |world: &_| {
        let groups = groups_with_lag(world);
        json!({ "messages": messages, "metrics": metrics(world), "groups": groups })
    };
    json!(backend.with_world(to_json))
}
