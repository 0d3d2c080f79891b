//! The details of a step that its timeline entry does not include.

use std::time::Duration;

use klamm_scenario::SimulatedBackend;
use klamm_scenario::backend::Backend as _;
use klamm_shapes::{groups, metrics};
use serde_json::{Value, json};

use crate::film;

/// Returns the captured messages, and the current metrics and groups. `elapsed` is the time since
/// the first step.
pub(crate) fn tell(stage: &mut SimulatedBackend, passed: Duration) -> Value {
    let messages = film::take(stage, passed);
    let told =
        |world: &_| json!({ "messages": messages, "metrics": metrics(world), "groups": groups(world) });
    json!(stage.with_world(told))
}
