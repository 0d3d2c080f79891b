//! Plays a scenario's steps, and ends its faults.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use klamm_common::trace::phrases::List;
use klamm_history::wait::partitions_of;
use klamm_scenario::report::{TimelineEntry, text};
use klamm_scenario::{ApplicationScenario, Ending, Played, Session};
use klamm_scenario_live::{AttachedBackend, OwnRequests, application};
use klamm_server::Server;
use klamm_world::{Command, World};

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// The time in which the controller replaces a crashed leader, and a follower rejoins its ISR.
const FAILOVER_TIME: Duration = Duration::from_secs(15);
/// The time in which the cluster recovers once all its nodes are running.
const RECOVERY_TIME: Duration = Duration::from_secs(60);

/// The cluster on which a scenario is played.
pub(crate) struct Stage {
    pub(crate) server: Arc<Server>,
    /// The listener for the scenario's clients, unless they use the application's.
    pub(crate) listener: Option<&'static str>,
    /// Whether the run has ended, which ends every wait.
    pub(crate) is_cancelled: Arc<AtomicBool>,
}

/// What the steps have done.
pub(crate) struct Steps {
    pub(crate) played: Played,
    pub(crate) own_requests: OwnRequests,
}

impl Stage {
    pub(crate) fn is_cancelled(&self) -> bool {
        self.is_cancelled.load(Ordering::Relaxed)
    }

    /// Plays the steps until one fails.
    pub(crate) fn play(
        &self,
        scenario: &ApplicationScenario,
        on_step: &mut dyn FnMut(TimelineEntry),
    ) -> Steps {
        let mut session = Session::start(AttachedBackend::new(Arc::clone(&self.server)));
        session.backend().set_cancel_flag(Arc::clone(&self.is_cancelled));
        if let Some(listener) = self.listener {
            session.backend().use_listener(listener);
        }
        let played = application::play(&mut session, scenario, on_step);
        if played.ending == Ending::Passed {
            session.end();
        }
        Steps { played, own_requests: session.backend().own_requests().clone() }
    }

    /// Heals all faults. Stopped nodes stay down, unless a partition is unavailable without them.
    /// Returns a clause about the nodes that it has started.
    pub(crate) fn end_outages(&self) -> Option<String> {
        let server = &self.server;
        server.heal_everything();
        let is_available = || server.inspect(outage).is_none();
        self.wait(FAILOVER_TIME, is_available);
        let reason = server.inspect(outage).filter(|_| !self.is_cancelled())?;
        let stopped =
            Vec::from_iter(server.inspect(World::nodes).iter().filter(|node| !node.up).map(|node| node.node));
        for node in &stopped {
            server.command(Command::Start(*node));
        }
        self.wait(RECOVERY_TIME, is_available);
        (!stopped.is_empty())
            .then(|| format!("the stopped nodes ({}) were started, because {reason}", List(&stopped)))
    }

    /// Waits until a condition is met, for at most `limit`.
    pub(crate) fn wait(&self, limit: Duration, condition: impl Fn() -> bool) {
        let started = Instant::now();
        while started.elapsed() < limit && !self.is_cancelled() && !condition() {
            std::thread::sleep(CHECK_INTERVAL);
        }
    }
}

/// Returns a clause about something that clients cannot use, if there is anything.
pub(crate) fn outage(world: &World) -> Option<String> {
    if world.active_controller().is_none() {
        return Some("no controller is active".to_owned());
    }
    let topics = world.topics();
    let mut partitions = topics.keys().flat_map(|topic| partitions_of(world, topic).unwrap_or_default());
    partitions.find_map(|partition| match world.is_below_min_isr(&partition) {
        None => Some(format!("{partition} has no running leader")),
        Some(true) => Some(format!("the ISR of {partition} is below min.insync.replicas")),
        Some(false) => None,
    })
}

/// Returns the lines for a step, which are safe to print.
pub(crate) fn format_step(entry: TimelineEntry) -> String {
    text::entries(&[entry])
}
