//! Captured network messages, for the web UI's animation.

use std::time::Duration;

use klamm_node::Timestamp;
use klamm_scenario::Stage;
use klamm_scenario::theatre::Wire as _;
use klamm_shapes::{Message, messages};

/// Takes the messages captured since the last call, in the order they were sent. `elapsed` is the
/// time since the first step.
pub(crate) fn take(stage: &mut Stage, passed: Duration) -> Vec<Message> {
    let flights = stage.take_flights();
    // Message times are relative to the first step, like those of timeline entries.
    let began = Timestamp::ZERO + stage.now().since(Timestamp::ZERO + passed);
    messages(&flights, began)
}
