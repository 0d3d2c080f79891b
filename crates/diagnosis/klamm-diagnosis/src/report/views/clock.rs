//! The cluster's clock.

use std::time::Duration;

use klamm_common::Timestamp;
use klamm_world::World;
use schemars::JsonSchema;
use serde::Serialize;

/// The cluster's clock.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Clock {
    /// The cluster time elapsed since startup, in milliseconds.
    pub elapsed_ms: f64,
    /// The cluster's wall-clock time, in milliseconds since the Unix epoch.
    pub time_ms: i64,
    /// Whether the clock is paused.
    pub paused: bool,
    /// The speed of the clock relative to real time, while it is not paused.
    pub scale: f64,
}

impl Clock {
    /// Returns the clock of a world that has run for `elapsed`.
    pub fn new(world: &World, elapsed: Duration, paused: bool, scale: f64) -> Self {
        Self {
            elapsed_ms: elapsed.as_secs_f64() * 1e3,
            time_ms: world.settings().wall_epoch.millis() + (Timestamp::ZERO + elapsed).as_millis(),
            paused,
            scale,
        }
    }
}
