//! A command that runs in the background, with all of its descendants.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd as _, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::process::{Command, ExitStatus};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use shared_child::SharedChild;

use super::descendants::Descendants;
use super::proc;
use super::system::ProcessGroup;
use crate::supervisor::Exit;

/// A process group and, for a service, its descendants in other groups. Dropping it kills them.
pub struct ProcessTree {
    leader: Arc<SharedChild>,
    /// The status of a leader that [`Self::reap`] has reaped, which `leader` does not know of.
    reaped: OnceLock<ExitStatus>,
    group: ProcessGroup,
    /// Whether the group was empty, so that its id may now be another group's.
    has_group_ended: AtomicBool,
    descendants: Option<Descendants>,
}

impl ProcessTree {
    /// Whether the processes can be suspended, and [`Self::terminate`] is a graceful shutdown.
    pub const HAS_SIGNALS: bool = true;

    /// Starts a command whose daemons survive it.
    pub fn spawn(command: &mut Command) -> io::Result<Self> {
        // It gets no parent-death signal, because Linux sends that when the calling thread exits.
        let leader = command.process_group(0).spawn()?;
        Ok(Self {
            group: ProcessGroup::led_by(&leader),
            leader: Arc::new(SharedChild::new(leader)?),
            reaped: OnceLock::new(),
            has_group_ended: AtomicBool::new(false),
            descendants: None,
        })
    }

    /// Starts a command whose descendants all belong to the tree.
    pub fn spawn_service(command: &mut Command) -> io::Result<Self> {
        let descendants = Descendants::of(command);
        let mut tree = Self::spawn(command)?;
        tree.descendants = Some(descendants);
        Ok(tree)
    }

    /// Returns the command's own process.
    pub const fn leader(&self) -> &Arc<SharedChild> {
        &self.leader
    }

    /// Returns the ids that [`Self::kill_by_id`] takes: the descendants' mark and the group.
    pub fn ids(&self) -> Vec<u64> {
        self.descendants.as_ref().map(Descendants::mark).into_iter().chain([self.group.id().into()]).collect()
    }

    /// Kills a part of a tree whose owner has exited.
    pub fn kill_by_id(id: u64) {
        if let Some(descendants) = Descendants::with_mark(id) {
            descendants.kill();
        } else if let Ok(group) = id.try_into() {
            ProcessGroup::with_id(group).signal(libc::SIGKILL);
        }
    }

    pub(super) const fn group(&self) -> ProcessGroup {
        self.group
    }

    /// Reaps the leader and the orphans that this process has inherited. Returns the signal if the
    /// leader has stopped instead. No thread may be waiting for [`Self::leader`].
    pub(super) fn reap(&self) -> io::Result<Option<libc::c_int>> {
        // `leader` reaps its process as soon as it sees the exit, even when it is created.
        if self.exit()?.is_some() {
            return Ok(None);
        }
        let Some(status) = self.group.leader_status()? else { return Ok(None) };
        if status.stopped_signal().is_none() {
            self.reaped.get_or_init(|| status);
        }
        Ok(status.stopped_signal())
    }

    /// Returns whether the leader has been reaped, and its group has no other process.
    pub(super) fn has_group_ended(&self) -> io::Result<bool> {
        // Process 1 reaps the orphans in real time, and in some containers never.
        let has_only_zombies = || {
            proc::members(self.group.id())
                .is_some_and(|members| members.iter().all(|member| member.is_zombie))
        };
        let has_ended = self.has_group_ended.load(Ordering::Relaxed)
            || (self.exit()?.is_some() && (self.group.is_empty() || has_only_zombies()));
        self.has_group_ended.store(has_ended, Ordering::Relaxed);
        Ok(has_ended)
    }

    pub(super) fn signal_group(&self, signal: libc::c_int) {
        if !self.has_group_ended.load(Ordering::Relaxed) {
            self.group.signal(signal);
        }
    }

    fn signal(&self, signal: libc::c_int) {
        self.signal_group(signal);
        if let Some(descendants) = &self.descendants {
            descendants.signal_outside(self.group.id(), signal);
        }
    }

    /// Returns how the command ended, if it has.
    pub fn exit(&self) -> io::Result<Option<Exit>> {
        let status = match self.reaped.get() {
            Some(status) => Some(*status),
            None => self.leader.try_wait()?,
        };
        Ok(status
            .and_then(|status| status.code().map(Exit::Code).or_else(|| status.signal().map(Exit::Signal))))
    }

    /// Sends SIGTERM to all processes.
    pub fn terminate(&self) {
        self.signal(libc::SIGTERM);
    }

    /// Sends SIGINT to all processes, as Ctrl-C does.
    pub fn interrupt(&self) {
        self.signal(libc::SIGINT);
    }

    /// Returns the CPU time of the processes and of the children that they have reaped. Only Linux
    /// reports it.
    pub fn cpu_time(&self) -> Option<Duration> {
        let descendants = self.descendants.as_ref().map(Descendants::find).unwrap_or_default();
        if descendants.is_empty() {
            return Self::cpu_time_by_id(self.group.id());
        }
        Some(descendants.iter().map(|process| process.cpu_time).sum())
    }

    /// Like [`Self::cpu_time`], for the group whose leader has this process id.
    pub fn cpu_time_by_id(id: u32) -> Option<Duration> {
        Some(proc::members(id)?.iter().map(|member| member.cpu_time).sum())
    }

    /// Stops all processes with SIGSTOP, or lets them continue.
    pub fn set_suspended(&self, is_suspended: bool) {
        self.signal(if is_suspended { libc::SIGSTOP } else { libc::SIGCONT });
    }

    /// Returns whether all processes have exited.
    pub fn is_empty(&self) -> io::Result<bool> {
        let has_descendants =
            || self.descendants.as_ref().is_some_and(|descendants| !descendants.find().is_empty());
        Ok(self.has_group_ended()? && !has_descendants())
    }

    /// Kills all processes.
    pub(super) fn kill(&self) {
        if let Some(descendants) = &self.descendants {
            // The group must not continue its work during the search for the other processes.
            self.signal_group(libc::SIGSTOP);
            descendants.kill();
        }
        self.signal_group(libc::SIGKILL);
    }
}

impl Drop for ProcessTree {
    fn drop(&mut self) {
        self.kill();
        if self.reaped.get().is_none() {
            // The leader may have left its group. An error means that it has been reaped.
            let _ = self.leader.kill().and_then(|()| self.leader.wait());
        }
    }
}

/// Keeps the terminal's signals from reaching a command.
pub fn detach(command: &mut Command) {
    command.process_group(0);
}

/// Returns a command that runs a script with the system's shell.
pub fn shell(script: &str) -> Command {
    let mut command = Command::new("sh");
    command.arg("-c").arg(script);
    command
}

/// Gives a command a standard input that it can also write to, and returns the other end.
pub fn connect_to_input(
    command: &mut Command,
) -> io::Result<(impl Read + Send + use<>, impl Write + Send + use<>)> {
    let (ours, theirs) = UnixStream::pair()?;
    command.stdin(OwnedFd::from(theirs));
    Ok((ours.try_clone()?, ours))
}

/// Returns the writer of a process that has been started with [`connect_to_input`].
pub fn reply_to_input() -> io::Result<File> {
    Ok(io::stdin().as_fd().try_clone_to_owned()?.into())
}
