//! Progress reports for a clock advance that takes long.

use std::time::{Duration, Instant};

use klamm_world::World;

/// The real time between two reports.
const INTERVAL: Duration = Duration::from_secs(2);

/// The progress of one clock advance.
pub(super) struct AdvanceProgress {
    total: Duration,
    started_at: Instant,
    reported_at: Instant,
}

impl AdvanceProgress {
    pub(super) fn start(total: Duration) -> Self {
        let now = Instant::now();
        Self { total, started_at: now, reported_at: now }
    }

    /// Logs the progress if a report is due.
    pub(super) fn report(&mut self, remaining: Duration, world: &World) {
        if self.reported_at.elapsed() < INTERVAL {
            return;
        }
        self.reported_at = Instant::now();
        let (total, done) = (self.total.as_secs_f64(), self.total.saturating_sub(remaining).as_secs_f64());
        let left = self.started_at.elapsed().as_secs_f64() * remaining.as_secs_f64() / done.max(1.0);
        let armed = world.fault_infos().into_iter().filter(|status| status.armed);
        let armed: Vec<String> = armed.map(|status| status.id.0.to_string()).collect();
        let hint = match armed.is_empty() {
            true => "clients are active, or nodes keep retrying one that is down".to_owned(),
            false => format!("heal faults that affect traffic between nodes (armed: {})", armed.join(", ")),
        };
        tracing::warn!(
            "advancing the clock: {done:.0} of {total:.0} s done, about {left:.0} s of real time left. \
             Only idle time can be skipped; {hint}"
        );
    }
}
