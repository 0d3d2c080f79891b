//! Rate measurement for quotas (`Rate`).

use crate::samples::Samples;

/// A rate in units per second over the most recent samples. The measured window is padded to at
/// least all but one of the samples, as if nothing had happened before the first.
#[derive(Debug, Clone)]
pub struct Rate {
    samples: Samples,
    max_samples: usize,
    window_ms: i64,
}

impl Rate {
    /// Creates a rate over `max_samples` samples of `window_ms` milliseconds each.
    pub const fn new(max_samples: usize, window_ms: i64) -> Self {
        Self { samples: Samples::new(max_samples, window_ms), max_samples, window_ms }
    }

    /// Records `value` units at `now_ms`.
    pub fn record(&mut self, value: f64, now_ms: i64) {
        self.samples.record(value, now_ms);
    }

    /// Returns whether all recorded values have expired.
    pub fn is_stale(&self, now_ms: i64) -> bool {
        self.samples.is_stale(now_ms)
    }

    /// Returns the throttle time in milliseconds that brings the rate back down to `bound`, or 0 if
    /// the rate is not above it (`QuotaUtils.throttleTime`).
    pub fn throttle_ms(&mut self, bound: f64, now_ms: i64) -> i64 {
        let (rate, window) = self.measure(now_ms);
        if rate > bound { ((rate - bound) / bound * window).round() as i64 } else { 0 }
    }

    /// Returns the rate in units per second.
    pub fn per_second(&self, now_ms: i64) -> f64 {
        // Measuring resets expired samples, so measure a copy.
        self.clone().measure(now_ms).0
    }

    /// Returns the rate in units per second and the measured window in milliseconds.
    fn measure(&mut self, now_ms: i64) -> (f64, f64) {
        let (total, mut elapsed) = self.samples.measure(now_ms);
        let (full, min_windows) = (elapsed / self.window_ms, self.max_samples as i64 - 1);
        if full < min_windows {
            elapsed += (min_windows - full) * self.window_ms;
        }
        let window = elapsed.max(1) as f64;
        (total / (window / 1_000.0), window)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn throttle_time_is_excess_over_ten_second_window() {
        let mut rate = Rate::new(11, 1_000);
        rate.record(10_000.0, 5_000);
        assert_eq!(rate.throttle_ms(1_000.0, 5_000), 0, "a burst of ten seconds of quota is allowed");
        rate.record(2_000.0, 5_000);
        assert_eq!(rate.throttle_ms(1_000.0, 5_000), 2_000);
        // A partial sample window is added to the minimum of ten.
        assert_eq!(rate.throttle_ms(1_000.0, 5_500), 1_500);
        assert_eq!(rate.throttle_ms(1_000.0, 7_000), 2_000);
    }

    #[test]
    fn rate_expires_eleven_seconds_after_last_event() {
        let mut rate = Rate::new(11, 1_000);
        rate.record(50_000.0, 5_000);
        assert!(!rate.is_stale(15_999) && rate.throttle_ms(1_000.0, 15_999) > 0);
        assert!(rate.is_stale(16_000));
        assert_eq!(rate.throttle_ms(1_000.0, 16_000), 0);
    }

    #[test]
    fn negative_value_cancels_earlier_record() {
        let mut rate = Rate::new(11, 1_000);
        rate.record(10_000.0, 5_000);
        rate.record(7_000.0, 5_000);
        rate.record(-7_000.0, 5_000);
        assert_eq!(rate.throttle_ms(1_000.0, 5_000), 0);
    }
}
