//! The progress on stderr: each confirmed failure, and a bar or, without a terminal, a line.

use std::io::Write as _;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};

use crate::{Event, Line, Style, text};

use super::terminal::{NOTE, Terminal, shorten_names};
use crate::supervisor::output::{printable, warn};

const BAR_WIDTH: usize = 16;
/// The time between two updates of the bar's elapsed time.
const TICK: Duration = Duration::from_millis(500);
/// The minimum time between two lines of progress without a terminal.
const LINE_INTERVAL: Duration = Duration::from_secs(10);

struct State {
    /// The terminal that has the bar, if there is one.
    terminal: Option<Terminal>,
    started: Instant,
    total: usize,
    done: usize,
    failed: usize,
    /// The faults that are being tried, in the order in which they started, each with its activity.
    current: Vec<Activity>,
    is_drawn: bool,
    last_line: Instant,
}

struct Activity {
    /// The token and the test of the fault.
    label: String,
    text: String,
}

/// The progress of an exploration.
pub(super) struct Progress(Arc<Mutex<State>>);

impl Progress {
    pub(super) fn new() -> Self {
        let progress = Self::without_bar();
        if let Some(terminal) = Terminal::of(&std::io::stderr()) {
            progress.state().terminal = Some(terminal);
            let state = Arc::downgrade(&progress.0);
            // Without the thread, the bar is updated only by events.
            let _ = std::thread::Builder::new().name("progress".to_owned()).spawn(move || tick(&state));
        }
        progress
    }

    /// Prints only whole lines, as for a terminal that the tests also write to.
    pub(super) fn without_bar() -> Self {
        let (started, current) = (Instant::now(), Vec::new());
        let state = State {
            terminal: None,
            started,
            total: 0,
            done: 0,
            failed: 0,
            current,
            is_drawn: false,
            last_line: started,
        };
        Self(Arc::new(Mutex::new(state)))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn report(&self, event: Event<'_>) {
        let mut state = self.state();
        match event {
            Event::Phase(phase) => state.print(phase),
            Event::Planned(plans) => state.total += plans,
            Event::Dropped => state.total -= 1,
            Event::Trying(test, plan) => {
                let label = text::label(test, plan);
                state.current.push(Activity { text: label.clone(), label });
            }
            Event::Confirming(test, planned, clause) => {
                let label = text::label(test, planned);
                if let Some(activity) = state.current.iter_mut().find(|activity| activity.label == label) {
                    clause.clone_into(&mut activity.text);
                }
            }
            Event::Tried(test, planned, trial) => {
                let label = text::label(test, planned);
                state.current.retain(|activity| activity.label != label);
                state.done += 1;
                if let Some(class) = trial.class.filter(|_| trial.verdict.is_failed()) {
                    state.failed += 1;
                    state.print(&format!(
                        "{class}: {}: {}",
                        text::label(test, &trial.plan),
                        trial.run.ending
                    ));
                }
            }
        }
        state.show();
    }

    /// Erases the bar.
    pub(super) fn finish(&self) {
        let mut state = self.state();
        state.erase();
        state.terminal = None;
    }
}

fn tick(state: &Weak<Mutex<State>>) {
    while let Some(state) = state.upgrade() {
        let mut state = state.lock().unwrap_or_else(PoisonError::into_inner);
        if state.terminal.is_none() {
            return;
        }
        state.show();
        drop(state);
        std::thread::sleep(TICK);
    }
}

impl State {
    fn print(&mut self, text: &str) {
        self.erase();
        match self.terminal {
            Some(terminal) => {
                let line = Line { label: "klamm: ".to_owned(), ..Line::new(Style::Prose, text) };
                write(&format!("{}\n", terminal.format(&[line])));
            }
            None => warn(text),
        }
    }

    fn show(&mut self) {
        if self.total == 0 {
            return;
        }
        let Self { total, done, failed, .. } = *self;
        let mut status =
            format!("{done}/{total} faults, {failed} failed, {} s", self.started.elapsed().as_secs());
        if let Some(activity) = self.current.last() {
            status += &format!("; {}", activity.text);
        }
        if let Some(terminal) = self.terminal {
            let label = "Exploring";
            let rest = format!(
                " [{:BAR_WIDTH$}] {}",
                "=".repeat(BAR_WIDTH * done / total),
                shorten_names(&printable(&status))
            );
            // The last column stays free, and the ellipsis takes one.
            let width = terminal.width - label.len() - 2;
            write(&format!(
                "\r{}{:width$} \r",
                terminal.paint(NOTE, label),
                text::truncate(&rest, width - 1)
            ));
            self.is_drawn = true;
        } else if self.last_line.elapsed() >= LINE_INTERVAL {
            self.last_line = Instant::now();
            warn(&status);
        }
    }

    fn erase(&mut self) {
        if let Some(terminal) = self.terminal.filter(|_| std::mem::take(&mut self.is_drawn)) {
            write(&format!("\r{}\r", " ".repeat(terminal.width - 1)));
        }
    }
}

fn write(text: &str) {
    // A closed terminal must not end the exploration.
    let _ = std::io::stderr().write_all(text.as_bytes());
}
