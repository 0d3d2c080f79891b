//! The clock of a live cluster: real time, unless it is paused, scaled or advanced.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use klamm_common::{Timestamp, WallTime};

/// A controllable clock.
#[derive(Debug)]
pub(crate) struct Clock {
    /// The cluster time at the instant `since`.
    base: Timestamp,
    since: Instant,
    /// Cluster seconds per real second. 0 while paused.
    rate: f64,
    /// The rate to use after resuming.
    scale: f64,
    /// Whether `pause` is in effect. A scale of 0 stops the clock only until the next scale.
    awaits_resume: bool,
}

impl Clock {
    pub(crate) fn start() -> Self {
        Self { base: Timestamp::ZERO, since: Instant::now(), rate: 1.0, scale: 1.0, awaits_resume: false }
    }

    /// Starts a clock, and returns it with the wall-clock time of its time zero.
    ///
    /// Their sum is never behind the system's clock, or brokers would reject a new OAuth token as
    /// issued in the future. So the clock starts at the fraction of a millisecond that the
    /// [`WallTime`] omits.
    pub(crate) fn start_with_wall_epoch() -> (Self, WallTime) {
        let mut clock = Self::start();
        let wall = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        clock.advance(Duration::from_nanos(u64::from(wall.subsec_nanos() % 1_000_000)));
        (clock, WallTime(i64::try_from(wall.as_millis()).unwrap_or(i64::MAX)))
    }

    pub(crate) fn now(&self) -> Timestamp {
        let real = self.since.elapsed();
        if self.rate == 1.0 {
            return self.base + real;
        }
        self.base + Duration::try_from_secs_f64(real.as_secs_f64() * self.rate).unwrap_or(Duration::MAX)
    }

    /// Returns whether the clock runs faster than real time, in which case the machine may not keep
    /// up with it.
    pub(crate) fn is_fast(&self) -> bool {
        self.rate > 1.0
    }

    /// Sets the current time. The clock continues from there.
    pub(crate) fn set(&mut self, now: Timestamp) {
        self.base = now;
        self.since = Instant::now();
    }

    /// Creates a clock that is paused at time zero.
    pub(crate) fn paused() -> Self {
        Self { rate: 0.0, awaits_resume: true, ..Self::start() }
    }

    /// Returns the real time until the clock reaches `at`, or `None` if it is paused before that.
    pub(crate) fn until(&self, at: Timestamp) -> Option<Duration> {
        let remaining = at.since(self.now());
        if self.rate == 1.0 {
            return Some(remaining);
        }
        if remaining.is_zero() {
            return Some(Duration::ZERO);
        }
        (self.rate > 0.0).then(|| {
            let seconds = remaining.as_secs_f64() / self.rate;
            Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX)
        })
    }

    pub(crate) fn pause(&mut self) {
        self.awaits_resume = true;
        self.set_rate(0.0);
    }

    pub(crate) fn resume(&mut self) {
        self.awaits_resume = false;
        self.set_rate(self.scale);
    }

    pub(crate) fn is_paused(&self) -> bool {
        self.rate == 0.0
    }

    pub(crate) fn scale(&self) -> f64 {
        self.scale
    }

    /// Sets the scale. A paused clock stays paused.
    pub(crate) fn set_scale(&mut self, scale: f64) {
        self.scale = scale;
        if !self.awaits_resume {
            self.set_rate(scale);
        }
    }

    /// Moves the clock forward, whether or not it is paused.
    pub(crate) fn advance(&mut self, by: Duration) {
        self.base += by;
    }

    fn set_rate(&mut self, rate: f64) {
        self.set(self.now());
        self.rate = rate;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paused_clock_moves_only_when_advanced() {
        let mut clock = Clock::start();
        clock.pause();
        let at = clock.now();
        assert_eq!(clock.until(at + Duration::from_secs(1)), None);
        assert_eq!(clock.until(at), Some(Duration::ZERO));
        clock.advance(Duration::from_secs(3600));
        assert_eq!(clock.now(), at + Duration::from_secs(3600));
        clock.set_scale(10.0);
        assert!(clock.is_paused());
        clock.resume();
        assert!(clock.now() >= at + Duration::from_secs(3600));
    }

    #[test]
    fn scaled_clock_shortens_real_waits() {
        let mut clock = Clock::start();
        clock.set_scale(100.0);
        let wait = clock.until(clock.now() + Duration::from_secs(100)).unwrap();
        assert!(wait <= Duration::from_secs(1) && wait > Duration::from_millis(900), "{wait:?}");
    }
}
