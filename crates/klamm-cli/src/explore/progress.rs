//! The progress bar on a terminal's stderr.

use std::io::{IsTerminal as _, Write as _};
use std::sync::{Mutex, PoisonError};

use klamm_explore::{Attempt, Outcome};

const BAR_WIDTH: usize = 24;
/// The width that a line is padded to, so that it covers the previous one.
const LINE_WIDTH: usize = 76;

#[derive(Default)]
struct Counts {
    total: usize,
    done: usize,
    suspects: usize,
    /// The number of confirmation runs that have started since the last first attempt.
    confirmations: usize,
}

/// The progress of an exploration. It is not shown unless stderr is a terminal.
pub(super) struct Progress(Option<Mutex<Counts>>);

impl Progress {
    pub(super) fn new() -> Self {
        Self(std::io::stderr().is_terminal().then(Mutex::default))
    }

    pub(super) fn add(&self, plans: usize) {
        self.update(|counts| counts.total += plans);
    }

    pub(super) fn start(&self, attempt: Attempt) {
        self.update(|it| it.confirmations = if attempt == Attempt::First { 0 } else { it.confirmations + 1 });
    }

    pub(super) fn end(&self, attempt: Attempt, outcome: Outcome) {
        if attempt == Attempt::First {
            self.update(|counts| {
                counts.done += 1;
                counts.suspects += usize::from(outcome != Outcome::Passed);
            });
        }
    }

    /// Erases the bar.
    pub(super) fn finish(&self) {
        if self.0.is_some() {
            draw("");
        }
    }

    fn update(&self, change: impl FnOnce(&mut Counts)) {
        let Some(counts) = &self.0 else { return };
        let mut counts = counts.lock().unwrap_or_else(PoisonError::into_inner);
        change(&mut counts);
        let Counts { total, done, suspects, confirmations } = *counts;
        let bar = "#".repeat(BAR_WIDTH * done / total.max(1));
        let phase =
            if confirmations > 0 { format!(", confirming (run {confirmations})") } else { String::new() };
        draw(&format!("[{bar:BAR_WIDTH$}] {done}/{total} faults, {suspects} failing{phase}"));
    }
}

fn draw(line: &str) {
    // A closed terminal must not end the exploration.
    let _ = write!(std::io::stderr(), "\r{line:LINE_WIDTH$}\r");
}
