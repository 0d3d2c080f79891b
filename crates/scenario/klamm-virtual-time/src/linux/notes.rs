//! Reports why time is not skipped.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::io;
use std::time::{Duration, Instant};

use nix::unistd::Pid;

use super::clock::Time;
use super::tracee::program_name;
pub(super) use crate::Hold;
use crate::Note;

/// The number of different notes that are tracked. Further ones are not reported.
const MAX_COUNTED: usize = 1_000;
/// A thread is reported if this many of its waits time out within [`WAKEUP_WINDOW`].
const MAX_WAKEUPS: u32 = 4_000;
const WAKEUP_WINDOW: Duration = Duration::from_secs(20);

impl Hold {
    /// Returns a hold whose description starts with the name of a process's program.
    pub(super) fn of(process: Pid, predicate: impl Display) -> Self {
        let description = format!("{} {predicate}", program_name(process));
        Self { process: Some(process.as_raw().cast_unsigned()), description, remedy: None }
    }

    pub(super) fn of_tree(description: &str) -> Self {
        Self { process: None, description: description.to_owned(), remedy: None }
    }

    /// Returns the hold of a process on which an operation of the supervisor has failed.
    pub(super) fn of_error(process: Pid, predicate: &str, error: &io::Error) -> Self {
        if error.kind() != io::ErrorKind::PermissionDenied {
            return Self::of(process, format!("{predicate}: {error}"));
        }
        Self::of(process, "has changed its user or is not dumpable, and its timers can be late")
            .with_remedy("run klamm as that user, or with CAP_SYS_PTRACE (docker run --cap-add SYS_PTRACE)")
    }

    pub(super) fn with_remedy(self, remedy: &'static str) -> Self {
        Self { remedy: Some(remedy), ..self }
    }
}

/// The number of a thread's waits that have timed out recently.
#[derive(Debug, Default)]
pub(super) struct Wakeups {
    count: u32,
    since: Time,
}

impl Wakeups {
    /// Counts a timeout. Returns `true` if the thread wakes too often for skips to save much time.
    pub(super) fn add(&mut self, now: Time) -> bool {
        if now > self.since + WAKEUP_WINDOW {
            *self = Self { count: 0, since: now };
        }
        self.count += 1;
        self.count == MAX_WAKEUPS
    }
}

/// Reports each note once. A hold must first have prevented skipping for some time.
pub(crate) struct Reporter<'a> {
    report_after: Duration,
    report: Box<dyn FnMut(&Note) + 'a>,
    /// The total time of each description, or `None` once it has been reported.
    totals: BTreeMap<String, Option<Duration>>,
    /// The time of the previous check, if it found a hold.
    held_since: Option<Instant>,
}

impl<'a> Reporter<'a> {
    pub(crate) fn new(report_after: Duration, report: impl FnMut(&Note) + 'a) -> Self {
        Self { report_after, report: Box::new(report), totals: BTreeMap::new(), held_since: None }
    }

    /// Counts the result of a check.
    pub(super) fn count(&mut self, hold: Option<Hold>) {
        let since = self.held_since.take();
        let Some(hold) = hold else { return };
        let now = *self.held_since.insert(Instant::now());
        if self.totals.len() >= MAX_COUNTED && !self.totals.contains_key(&hold.description) {
            return;
        }
        let entry = self.totals.entry(hold.description.clone()).or_insert(Some(Duration::ZERO));
        let Some(total) = entry else { return };
        *total += now - since.unwrap_or(now);
        if *total >= self.report_after {
            *entry = None;
            (self.report)(&Note::Hold(hold));
        }
    }

    pub(super) fn report_frequent_wakeups(&mut self, process: Pid, thread: Pid) {
        let (program, thread) = (program_name(process), program_name(thread));
        let name = if thread == program { program } else { format!("the thread {thread} of {program}") };
        self.report_limit(format!(
            "little time is skipped while {name} wakes more than {} times per second; \
             lengthen its polling interval, or use real time",
            u64::from(MAX_WAKEUPS) / WAKEUP_WINDOW.as_secs()
        ));
    }

    pub(super) fn report_ptrace(&mut self, process: Pid) {
        self.report_limit(format!(
            "virtual time prevents {} from using ptrace, which debuggers and LeakSanitizer need; \
             use real time, or set LSAN_OPTIONS=detect_leaks=0",
            program_name(process)
        ));
    }

    fn report_limit(&mut self, text: String) {
        if self.totals.len() < MAX_COUNTED && self.totals.insert(text.clone(), None).is_none() {
            (self.report)(&Note::Limit(text));
        }
    }
}
