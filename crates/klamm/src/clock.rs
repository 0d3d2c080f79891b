//! Control over the cluster's time.

use std::time::{Duration, Instant};

use crate::server_handle::ServerHandle;

/// The real time after which an advance prints why it is slow.
const SLOW_ADVANCE: Duration = Duration::from_secs(2);

/// A cluster's clock. It follows real time from startup until it is paused, scaled or advanced.
///
/// The timers of real clients stay in real time, so an advance can expire a healthy consumer's
/// session. `docs/guides/clock.md` describes the effects.
///
/// ```
/// use std::time::Duration;
///
/// # fn main() -> Result<(), klamm::Error> {
/// let cluster = klamm::Cluster::builder().brokers(1).start_blocking()?;
/// let clock = cluster.clock();
/// clock.pause();
/// let before = clock.elapsed();
/// // Advancing by a week takes milliseconds, and fires every timer that is due.
/// clock.advance(Duration::from_secs(7 * 24 * 3_600));
/// assert_eq!(clock.elapsed() - before, Duration::from_secs(7 * 24 * 3_600));
/// clock.resume();
/// // From now on, the cluster's time runs ten times as fast as real time.
/// clock.scale(10.0);
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone, Copy)]
pub struct Clock<'a> {
    pub(crate) handle: &'a ServerHandle,
}

impl Clock<'_> {
    /// Returns the cluster time elapsed since startup.
    pub fn elapsed(&self) -> Duration {
        self.handle.elapsed()
    }

    /// Pauses the cluster's time. Requests are still served, but no timeout expires, and messages
    /// with latency are not delivered.
    #[track_caller]
    pub fn pause(&self) {
        self.handle.history.act("pause the clock".to_owned(), || self.handle.pause_clock());
    }

    /// Resumes the cluster's time.
    #[track_caller]
    pub fn resume(&self) {
        self.handle.history.act("resume the clock".to_owned(), || self.handle.resume_clock());
    }

    /// Runs the cluster's time at `scale` times the speed of real time, or as fast as this machine
    /// can simulate it. Idle periods are skipped, as in [`Clock::advance`].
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
        self.handle.history.act(format!("scale the clock by {scale}"), || self.handle.scale_clock(scale));
    }

    /// Advances the cluster's time by `by` immediately, even while the clock is paused. Every timer
    /// in that period fires at its scheduled time.
    ///
    /// Idle periods, which contain only routine activity such as empty fetches, heartbeats and
    /// checks that find nothing, are skipped, and the trace records the skip. A week of retention
    /// and expiry therefore takes milliseconds. If a fault prevents that, a warning names it.
    #[track_caller]
    pub fn advance(&self, by: Duration) {
        self.handle
            .history
            .act(format!("advance the clock by {by:?}"), || self.advance_and_warn(by, &mut || true));
    }

    /// Like [`Clock::advance`], but calls `should_continue` with the cluster time that has passed
    /// so far, at least once for each second that cannot be skipped. Stops if it returns `false`.
    ///
    /// Use it to show progress or to set a timeout when the cluster is not idle, for example while
    /// a fault affects the traffic between brokers.
    #[track_caller]
    pub fn advance_while(&self, by: Duration, mut should_continue: impl FnMut(Duration) -> bool) {
        let start = self.elapsed();
        self.handle.history.act(format!("advance the clock by up to {by:?}"), || {
            self.advance_and_warn(by, &mut || should_continue(self.elapsed().saturating_sub(start)));
        });
    }

    /// Advances the clock. It prints its own warning, because few tests show the server's log.
    fn advance_and_warn(&self, by: Duration, should_continue: &mut dyn FnMut() -> bool) {
        let (started, mut has_warned) = (Instant::now(), false);
        self.handle.advance_clock_while(by, || {
            if !has_warned && started.elapsed() >= SLOW_ADVANCE {
                has_warned = true;
                let reason = self.handle.slow_advance_reason();
                eprintln!("klamm: warning: advancing the clock by {by:?} is slow. {reason}");
            }
            should_continue()
        });
    }
}
