//! Control over the cluster's time.

use std::time::Duration;

use tinyjson::JsonValue;

use crate::api::Api;
use crate::json::{Json as _, object};
use crate::line::time;
use crate::or_panic;
use crate::process::lock;

/// The highest scale that the control API accepts. No machine can simulate a cluster this fast.
const MAX_SCALE: f64 = 1e6;

/// A cluster's clock. It follows real time from startup until it is paused, scaled or advanced.
#[derive(Debug, Clone, Copy)]
pub struct Clock<'a> {
    pub(crate) api: &'a Api,
}

impl Clock<'_> {
    /// Returns the cluster time elapsed since startup.
    #[track_caller]
    pub fn elapsed(&self) -> Duration {
        let clock = or_panic(self.api.get("/v1/clock"));
        Duration::from_secs_f64(clock.at("elapsed_ms").get().copied().unwrap_or(0.0_f64) / 1e3)
    }

    /// Pauses the cluster's time. Requests are still served, but no timeout expires, and messages
    /// with latency are not delivered.
    #[track_caller]
    pub fn pause(&self) {
        self.set_paused(true);
    }

    /// Resumes the cluster's time.
    #[track_caller]
    pub fn resume(&self) {
        self.set_paused(false);
    }

    /// Runs the cluster's time at `scale` times the speed of real time, or as fast as this machine
    /// can simulate it.
    ///
    /// # Panics
    ///
    /// Panics if `scale` is negative, infinite or NaN.
    #[track_caller]
    pub fn scale(&self, scale: f64) {
        assert!(
            scale.is_finite() && scale >= 0.0,
            "clock scale must be a finite number of at least 0, got {scale}"
        );
        let mut paused_at_zero_scale = lock(&self.api.paused_at_zero_scale);
        if scale > 0.0 {
            self.set("scale", [("scale", scale.min(MAX_SCALE).into())]);
            if paused_at_zero_scale.take() == Some(false) {
                self.set("resume", []);
            }
        } else if paused_at_zero_scale.is_none() {
            // The control API has no scale of 0, so pause the clock instead.
            *paused_at_zero_scale = Some(or_panic(self.api.get("/v1/clock")).at("paused").is_true());
            self.set("pause", []);
        }
    }

    /// Advances the cluster's time by `by` immediately, even while the clock is paused. Every timer
    /// in that period fires at its scheduled time.
    #[track_caller]
    pub fn advance(&self, by: Duration) {
        self.set("advance", [("by", time(by).into())]);
    }

    #[track_caller]
    fn set_paused(&self, paused: bool) {
        match &mut *lock(&self.api.paused_at_zero_scale) {
            Some(is_paused) => *is_paused = paused,
            None => self.set(if paused { "pause" } else { "resume" }, []),
        }
    }

    #[track_caller]
    fn set<const N: usize>(&self, action: &str, fields: [(&str, JsonValue); N]) {
        or_panic(self.api.post_json(&format!("/v1/clock/{action}"), object(fields)));
    }
}
