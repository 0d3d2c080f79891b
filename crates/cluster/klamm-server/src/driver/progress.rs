//! Progress reports for a clock advance that takes long.

use std::time::{Duration, Instant};

use klamm_world::{NodeState, World};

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
        let reason = slow_advance_reason(world);
        tracing::warn!(
            "advancing the clock: {done:.0} of {total:.0} s done, about {left:.0} s of real time left. {reason}"
        );
    }
}

/// Returns a sentence that states why an advance cannot skip time.
pub(crate) fn slow_advance_reason(world: &World) -> String {
    let mut remedies = Vec::new();
    for fault in world.faults_preventing_idle_skip() {
        remedies.push(format!("heal fault {} ({})", fault.id, fault.fault));
    }
    if !remedies.is_empty() {
        return format!("A fault prevents skipping idle time; first {}", remedies.join(", and "));
    }
    let mut suspects = "clients are active, or the links have jitter".to_owned();
    for node in world.nodes().iter().filter(|node| node.state != NodeState::Up) {
        suspects += &format!(", or nodes keep retrying node {}, which is {}", node.node, node.state);
    }
    for fault in world.faults().iter().filter(|fault| fault.held > 0) {
        suspects += &format!(", or nodes wait for fault {} ({})", fault.id, fault.fault);
    }
    format!("Only idle time can be skipped; {suspects}")
}
