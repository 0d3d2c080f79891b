//! Shows the progress of a long step on a terminal.

use std::io::{IsTerminal as _, Write as _};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use klamm_scenario::Progress;

/// The time after which a step counts as long.
const LONG_STEP: Duration = Duration::from_secs(2);
const TICK: Duration = Duration::from_millis(250);
/// Moves to the start of the line, and erases it.
const ERASE_LINE: &str = "\r\u{1b}[K";

/// Calls `run`, and meanwhile shows its progress if standard error is a terminal.
pub(super) fn shown<T>(run: impl FnOnce(&Arc<Progress>) -> T) -> T {
    let progress: Arc<Progress> = Arc::default();
    if !std::io::stderr().is_terminal() {
        return run(&progress);
    }
    std::thread::scope(|scope| {
        let (_running, end) = channel::<()>();
        let watched: &Progress = &progress;
        scope.spawn(move || watch(watched, &end));
        run(&progress)
    })
}

/// Draws the line until the sender of `end` is dropped.
fn watch(progress: &Progress, end: &Receiver<()>) {
    let (mut step, mut started) = (progress.steps(), Instant::now());
    let mut is_drawn = false;
    while end.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout) {
        if progress.steps() != step {
            (step, started) = (progress.steps(), Instant::now());
        }
        // Once it is drawn, the line follows the later steps too.
        is_drawn |= step > 0 && started.elapsed() >= LONG_STEP;
        if is_drawn {
            let (line, time) = (progress.line(), cluster_time(progress.elapsed()));
            let _ = write!(std::io::stderr(), "{ERASE_LINE}running line {line}, at +{time} of cluster time");
        }
    }
    if is_drawn {
        let _ = write!(std::io::stderr(), "{ERASE_LINE}");
    }
}

fn cluster_time(elapsed: Duration) -> String {
    let seconds = elapsed.as_secs();
    let clock = format!("{}:{:02}:{:02}", seconds / 3600 % 24, seconds / 60 % 60, seconds % 60);
    match seconds / 86_400 {
        0 => clock,
        days => format!("{days}d {clock}"),
    }
}
