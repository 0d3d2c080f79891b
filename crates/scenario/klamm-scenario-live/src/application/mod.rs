//! Runs a scenario next to a real application: builds the cluster from the header, waits until the
//! application is ready, and plays the steps in its time.

mod header;
mod readiness;

use std::time::Duration;

use klamm_scenario::report::TimelineEntry;
use klamm_scenario::{ApplicationScenario, Played, Session};
use klamm_server::Server;
use klamm_server::plan::application::Limits;

pub use self::header::{GivenTopology, apply_header};
pub use self::readiness::{Process, Readiness, wait_for_start};
use crate::AttachedBackend;

/// The default time that an application has to become ready.
pub const STARTUP_TIMEOUT: Duration = Limits::SCENARIO.startup;

/// In a test, the application is a part of this process.
impl Process for AttachedBackend {
    fn has_ended(&self) -> bool {
        self.is_abandoned()
    }

    fn is_busy_starting(&mut self) -> bool {
        false
    }
}

/// Plays a scenario's steps. Unlike other steps of the session, they never move the cluster's
/// clock.
pub fn play(
    session: &mut Session<AttachedBackend>,
    scenario: &ApplicationScenario,
    on_step: &mut dyn FnMut(TimelineEntry),
) -> Played {
    session.backend().has_application = true;
    let played = session.play(scenario, on_step);
    session.backend().has_application = false;
    played
}

/// Waits for the application that a scenario declares, if any, and plays the steps for a test.
/// Returns their timeline entries, of which the last may have failed.
///
/// # Errors
///
/// Returns a message if the application does not become ready.
pub fn play_in_test(
    server: &Server,
    session: &mut Session<AttachedBackend>,
    scenario: &ApplicationScenario,
) -> Result<Vec<TimelineEntry>, String> {
    if let Some(readiness) = Readiness::declared_by(scenario) {
        readiness.wait(server, &Limits::SCENARIO, session.backend())?;
    }
    let mut entries: Vec<TimelineEntry> = Vec::new();
    play(session, scenario, &mut |entry| entries.push(entry));
    Ok(entries)
}
