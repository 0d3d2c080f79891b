//! A process that kills the tests and deletes the temporary directory if klamm is killed.
//!
//! klamm writes `+ID` to its stdin for each id of a process tree that it starts, and `-ID` when
//! that has ended. The operating system closes the pipe however klamm exits.

use std::io::{self, Write as _};
use std::ops::Deref;
use std::path::Path;
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::Duration;

use anyhow::Context as _;
use klamm_sorted::SortedSet;

use super::wakeup::Wakeup;
use crate::supervisor::platform::{self, ProcessTree};

/// The number of attempts to delete the directory, in which exiting processes may create files.
const ATTEMPTS: usize = 20;
const RETRY_BACKOFF: Duration = Duration::from_millis(50);

/// The guard process. Dropping it deletes the directory.
pub struct Guard(Option<Child>);

/// A process tree that the guard knows of. Dropping it kills its processes.
pub(super) struct Guarded<'a>(ProcessTree, &'a Guard);

impl Guard {
    pub fn start(dir: &Path) -> anyhow::Result<Self> {
        let mut command = Command::new(std::env::current_exe()?);
        platform::detach(&mut command);
        command.args(["explore", "--guard"]).arg(dir).stdin(Stdio::piped()).stdout(Stdio::null());
        Ok(Self(Some(command.spawn().context("cannot start a process")?)))
    }

    /// Returns a guard without a process, for a worker. Its supervisor kills its descendants.
    pub(super) const fn unneeded() -> Self {
        Self(None)
    }

    /// Starts a command, whose exit notifies `wakeup`.
    pub(super) fn spawn(&self, command: &mut Command, wakeup: &Wakeup) -> io::Result<Guarded<'_>> {
        Ok(self.watch(ProcessTree::spawn(command)?, wakeup))
    }

    /// Takes over a tree, whose command's exit notifies `wakeup`.
    pub(super) fn watch(&self, tree: ProcessTree, wakeup: &Wakeup) -> Guarded<'_> {
        wakeup.notify_at_exit(tree.leader());
        self.send('+', &tree);
        Guarded(tree, self)
    }

    fn send(&self, sign: char, tree: &ProcessTree) {
        if let Some(mut stdin) = self.0.as_ref().and_then(|guard| guard.stdin.as_ref()) {
            for id in tree.ids() {
                // Without its guard, klamm still cleans up unless it is killed.
                let _ = stdin.write_all(format!("{sign}{id}\n").as_bytes());
            }
        }
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        // `wait` closes stdin first, which makes the process exit.
        let _ = self.0.as_mut().map(Child::wait);
    }
}

impl Deref for Guarded<'_> {
    type Target = ProcessTree;

    fn deref(&self) -> &ProcessTree {
        &self.0
    }
}

impl Drop for Guarded<'_> {
    fn drop(&mut self) {
        self.1.send('-', &self.0);
    }
}

/// Runs the guard process.
pub fn serve_as_guard(dir: &Path) -> ExitCode {
    let mut trees = SortedSet::new();
    for line in io::stdin().lines().map_while(Result::ok) {
        match line.parse::<i64>() {
            Ok(id) if id > 0 => trees.insert(id),
            Ok(id) => trees.remove(&id.saturating_neg()),
            Err(_) => false,
        };
    }
    // A service's descendants have the higher id, and are found best while its group is alive.
    trees.into_iter().rev().filter_map(|id| id.try_into().ok()).for_each(ProcessTree::kill_by_id);
    if !dir.file_name().is_some_and(|name| name.to_string_lossy().starts_with("klamm-explore-")) {
        return ExitCode::FAILURE;
    }
    for _ in 0..ATTEMPTS {
        if std::fs::remove_dir_all(dir).is_ok() || !dir.exists() {
            return ExitCode::SUCCESS;
        }
        std::thread::sleep(RETRY_BACKOFF);
    }
    ExitCode::FAILURE
}
