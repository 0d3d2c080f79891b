//! A node's monotonic clock and wall clock.

use std::time::Duration;

use klamm_common::{Timestamp, WallTime};

/// A node's monotonic clock and wall clock, as functions of world time.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Clocks {
    /// The machine's uptime when the world started.
    uptime: Duration,
    /// The wall clock time when the world started, in milliseconds since the Unix epoch.
    wall_epoch: i64,
    /// The wall clock's skew in milliseconds. Positive means ahead.
    pub(crate) wall_skew: i64,
    /// The sum of all jumps of the monotonic clock.
    jumped: Duration,
    /// The drift accumulated before `drift_start`, in nanoseconds.
    gained: i64,
    /// The time at which the current drift rate took effect.
    drift_start: Timestamp,
    /// The drift rate of both clocks, in parts per million. Positive means faster.
    ppm: i32,
}

const MILLION: i128 = 1_000_000;

impl Clocks {
    /// Creates the clocks of a machine that boots when the world starts.
    pub(crate) const fn new(wall_epoch: i64) -> Self {
        Self {
            uptime: Duration::ZERO,
            wall_epoch,
            wall_skew: 0,
            jumped: Duration::ZERO,
            gained: 0,
            drift_start: Timestamp::ZERO,
            ppm: 0,
        }
    }

    /// Returns `true` if the monotonic clock equals world time.
    pub(crate) const fn matches_world_time(&self) -> bool {
        self.uptime.is_zero() && self.jumped.is_zero() && self.gained == 0 && self.ppm == 0
    }

    /// Returns the monotonic clock's reading at world time `now`.
    #[inline]
    pub(crate) fn monotonic(&self, now: Timestamp) -> Timestamp {
        let reading = now + self.uptime + self.jumped;
        Timestamp(reading.0.saturating_add_signed(self.gained(now)))
    }

    /// Returns the earliest world time at which the monotonic clock reads `at` or later.
    pub(crate) fn to_world(self, at: Timestamp) -> Timestamp {
        if self.matches_world_time() {
            return at;
        }
        let start = self.monotonic(self.drift_start);
        if at <= start || self.ppm == 0 {
            let ahead = i128::from(start.0) - i128::from(self.drift_start.0);
            let world_time = i128::from(at.0) - ahead;
            return Timestamp(u64::try_from(world_time.max(0)).unwrap_or(u64::MAX));
        }
        let remaining = i128::from(at.0 - start.0);
        let rate = MILLION + i128::from(self.ppm);
        let elapsed = (remaining * MILLION + rate - 1) / rate;
        let mut world_time =
            Timestamp(u64::try_from(i128::from(self.drift_start.0) + elapsed).unwrap_or(u64::MAX));
        // `gained` rounds down, so the estimate can be slightly early.
        while self.monotonic(world_time) < at && world_time != Timestamp::MAX {
            world_time = Timestamp(world_time.0 + 1);
        }
        world_time
    }

    /// Returns the wall clock's reading at world time `now`.
    #[inline]
    pub(crate) fn wall(&self, now: Timestamp) -> WallTime {
        let gained = self.gained(now).div_euclid(1_000_000);
        WallTime(
            self.wall_epoch
                .saturating_add(now.as_millis())
                .saturating_add(gained)
                .saturating_add(self.wall_skew),
        )
    }

    /// Moves the monotonic clock forward.
    pub(crate) fn jump(&mut self, by: Duration) {
        self.jumped += by;
    }

    /// Sets the drift rate of both clocks from `now` on, in parts per million.
    pub(crate) fn drift(&mut self, now: Timestamp, ppm: i32) {
        self.gained = self.gained(now);
        self.drift_start = now;
        self.ppm = ppm;
    }

    /// Returns the total drift accumulated by `now`, in nanoseconds.
    fn gained(&self, now: Timestamp) -> i64 {
        if self.ppm == 0 {
            return self.gained;
        }
        let since = i128::from(now.0.saturating_sub(self.drift_start.0));
        let more = (since * i128::from(self.ppm)).div_euclid(MILLION);
        self.gained.saturating_add(i64::try_from(more).unwrap_or(i64::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn to_world_returns_earliest_time_at_which_deadline_is_reached() {
        for ppm in [0, 1, 333_333, -333_333, -999_999, 2_000_000] {
            let mut clocks = Clocks::new(0);
            clocks.drift(Timestamp(1_000), 777);
            clocks.jump(Duration::from_nanos(5));
            clocks.drift(Timestamp(10_000_000), ppm);
            let mut last = clocks.monotonic(Timestamp(10_000_000));
            for at in (last.0..last.0 + 500).step_by(7).map(Timestamp) {
                let world_time = clocks.to_world(at);
                assert!(clocks.monotonic(world_time) >= at, "{ppm} {at:?}");
                if world_time > Timestamp(10_000_000) {
                    assert!(clocks.monotonic(Timestamp(world_time.0 - 1)) < at, "{ppm} {at:?}");
                }
                assert!(clocks.monotonic(world_time) >= last, "{ppm}: the monotonic clock went backwards");
                last = clocks.monotonic(world_time);
            }
        }
    }

    #[test]
    fn healed_drift_keeps_accumulated_offset() {
        let mut clocks = Clocks::new(1_000);
        assert!(clocks.matches_world_time());
        clocks.drift(Timestamp::ZERO, 500_000);
        clocks.drift(Timestamp::from_millis(1_000), 0);
        assert_eq!(clocks.monotonic(Timestamp::from_millis(2_000)), Timestamp::from_millis(2_500));
        assert_eq!(clocks.wall(Timestamp::from_millis(2_000)), WallTime(3_500));
        assert_eq!(clocks.to_world(Timestamp::from_millis(2_500)), Timestamp::from_millis(2_000));
        assert!(!clocks.matches_world_time());
    }
}
