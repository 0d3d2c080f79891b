//! Captured network messages, for the web UI's animation.

use std::time::Duration;

use klamm_node::Timestamp;
use klamm_scenario::SimulatedBackend;
use klamm_scenario::backend::Transport as _;
use klamm_shapes::{Message, messages};

/// Takes the messages captured since the last call, in the order they were sent. `elapsed` is the
/// time since the first step.
pub(crate) fn take(stage: &mut SimulatedBackend, passed: Duration) -> Vec<Message> {
    let flights = stage.take_captured_messages();
    // Message times are relative to the first step, like those of timeline entries.
    let began = Timestamp::ZERO + stage.now().since(Timestamp::ZERO + passed);
    messages(&flights, began)
}
