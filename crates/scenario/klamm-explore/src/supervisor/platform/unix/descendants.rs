//! Finds and signals all processes of a service, in whichever process group they are.
//!
//! The service's command gets a random number as its soft `RLIMIT_LOCKS`, a limit that Linux has
//! not enforced since 2.4.25. Only its descendants can inherit that mark. Unlike a parent, a
//! session or an environment variable, it survives a double fork, `setsid` and `env -i`. A process
//! that has reset its limits, as `su` does, is found through its parent.
//!
//! Other systems have no such mark, so no process is found there.

use std::hash::{BuildHasher as _, RandomState};
use std::process::Command;

use klamm_sorted::SortedSet;
use libc::{SIGKILL, SIGSTOP, c_int};

use super::proc::{self, Process};
use super::system;

/// The bit that every mark has, so that no limit which a user has set is one.
const MARK_BIT: u64 = 1 << 62;

/// The processes that carry one mark, and their descendants.
pub(super) struct Descendants {
    mark: u64,
    /// The ids of the processes that existed before. Reading all of them would slow down each
    /// search.
    earlier: SortedSet<u32>,
}

impl Descendants {
    /// Marks the process that `command` starts next.
    pub(super) fn of(command: &mut Command) -> Self {
        let mark = MARK_BIT | (RandomState::new().hash_one(std::process::id()) % MARK_BIT);
        system::set_lock_limit(command, mark);
        Self { mark, earlier: proc::ids().into_iter().collect() }
    }

    /// Returns the processes of a result of [`Self::mark`], or `None` for any other kind of number.
    pub(super) fn with_mark(mark: u64) -> Option<Self> {
        (mark / MARK_BIT == 1).then(|| Self { mark, earlier: SortedSet::new() })
    }

    pub(super) const fn mark(&self) -> u64 {
        self.mark
    }

    /// Returns the processes that have not exited.
    pub(super) fn find(&self) -> Vec<Process> {
        let ids = proc::ids();
        let is_marked = |id: &u32| system::lock_limit(*id) == Some(self.mark);
        if !ids.iter().any(is_marked) {
            return Vec::new();
        }
        // The mark is read last. If an id is reused in between, the start time no longer matches.
        let all = ids
            .into_iter()
            .filter(|id| !self.earlier.contains(id) || is_marked(id))
            .filter_map(Process::read);
        let (mut found, mut others): (Vec<_>, Vec<_>) = all.partition(|process| is_marked(&process.id));
        let mut visited = 0;
        while let Some(parent) = found.get(visited).copied() {
            found.extend(others.extract_if(.., |other| other.is_child_of(&parent)));
            visited += 1;
        }
        found.retain(|process| !process.is_zombie);
        found
    }

    /// Sends a signal to the processes that are not in `group`.
    pub(super) fn signal_outside(&self, group: u32, signal: c_int) {
        for process in self.find().iter().filter(|process| process.group != group) {
            send(process, signal);
        }
    }

    /// Kills all processes. It stops them first, so that none can fork or react to another's end.
    pub(super) fn kill(&self) {
        let mut stopped: Vec<Process> = Vec::new();
        loop {
            let mut found = self.find();
            found.retain(|process| !stopped.iter().any(|known| known.is(process)) && send(process, SIGSTOP));
            if found.is_empty() {
                break;
            }
            stopped.append(&mut found);
        }
        // Children come first, because the kernel continues a stopped group that loses its parent.
        for process in stopped.iter().rev() {
            send(process, SIGKILL);
        }
    }
}

/// Signals a process, unless its id now belongs to another. Returns whether that succeeded.
fn send(process: &Process, signal: c_int) -> bool {
    let is_same = || Process::read(process.id).is_some_and(|current| current.is(process));
    system::signal_process(process.id, signal, is_same)
}
