//! What all runs of an exploration share.

use std::path::Path;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Instant;

use crate::Job;
use crate::service::Record;
use klamm_sorted::SortedSet;
use serde::{Deserialize, Serialize};

use super::Settings;
use super::guard::Guard;
use super::interrupt::Interrupt;
use super::ports::Ports;
use super::wakeup::Wakeup;
use crate::supervisor::virtual_time::real_now;

pub struct Context<'a> {
    pub(super) settings: &'a Settings,
    /// The exploration's temporary directory.
    pub(super) root: &'a Path,
    pub(super) guard: &'a Guard,
    pub(super) interrupt: Interrupt,
    /// One for each worker.
    wakeups: Vec<Wakeup>,
    ports: Vec<OnceLock<Ports>>,
    learned: Mutex<Learned>,
}

/// What the runs so far have shown.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Learned {
    /// Whether the service ignores its variables for a fixed address.
    pub(super) has_fixed_address: Option<bool>,
    /// The lines that `--observe` printed at the end of the first run.
    pub(super) first_lines: Option<Vec<Record>>,
    /// Sentences for the summary.
    pub(super) notes: SortedSet<String>,
}

impl Learned {
    /// Adds what another process has learned.
    pub(super) fn extend(&mut self, other: Self) {
        self.has_fixed_address = self.has_fixed_address.or(other.has_fixed_address);
        self.first_lines = self.first_lines.take().or(other.first_lines);
        self.notes.extend(other.notes);
    }
}

impl<'a> Context<'a> {
    pub fn new(
        settings: &'a Settings,
        root: &'a Path,
        guard: &'a Guard,
        jobs: usize,
    ) -> anyhow::Result<Self> {
        let wakeups = Vec::from_iter((0..jobs).map(|_| Wakeup::default()));
        let with_parent = settings.exits_with_parent && !settings.is_worker;
        let interrupt = Interrupt::install(with_parent, wakeups.clone())?;
        let ports = Vec::from_iter((0..jobs).map(|_| OnceLock::new()));
        Ok(Self { settings, root, guard, interrupt, wakeups, ports, learned: Mutex::default() })
    }

    pub(super) fn jobs(&self) -> usize {
        self.wakeups.len()
    }

    pub(super) fn wakeup(&self, job: &Job<'_>) -> &Wakeup {
        &self.wakeups[job.worker]
    }

    pub(super) fn ports(&self, job: &Job<'_>) -> anyhow::Result<&Ports> {
        if let Some(ports) = self.ports[job.worker].get() {
            return Ok(ports);
        }
        let ports = Ports::reserve(self.settings.service.len(), self.settings.dependency.len())?;
        Ok(self.ports[job.worker].get_or_init(|| ports))
    }

    pub(super) fn learned(&self) -> MutexGuard<'_, Learned> {
        self.learned.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether the budget has ended, or the user has interrupted the exploration.
    pub(super) fn is_cancelled(&self, job: &Job<'_>) -> bool {
        self.interrupt.is_set() || job.deadline.is_some_and(|deadline| real_now() >= deadline)
    }
}

/// Returns the earliest time on this process's clock at which the budget can end.
pub(super) fn end_of_budget(job: &Job<'_>) -> Option<Instant> {
    job.deadline.map(|deadline| Instant::now() + deadline.saturating_duration_since(real_now()))
}
