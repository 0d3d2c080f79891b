//! Captured network messages, for the web UI's animation.

use std::time::Duration;

use klamm_common::Timestamp;
use klamm_diagnosis::report::views::{Message, messages};
use klamm_scenario::SimulatedBackend;
use klamm_scenario::backend::Transport as _;

/// Takes the messages captured since the last call, in the order they were sent. `elapsed` is the
/// time since the first step.
pub(crate) fn take(backend: &mut SimulatedBackend, elapsed: Duration) -> Vec<Message> {
    let flights = backend.take_captured_messages();
    // Message times are relative to the first step, like those of timeline entries.
    let started_at = Timestamp::ZERO + backend.now().since(Timestamp::ZERO + elapsed);
    messages(&flights, started_at)
}
