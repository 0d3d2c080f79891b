//! A command that runs in the background, with all of its descendants.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::windows::process::CommandExt as _;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use shared_child::SharedChild;

use super::system::JobObject;
use crate::supervisor::Exit;

/// A job object. Dropping it kills its processes.
pub struct ProcessTree {
    leader: Arc<SharedChild>,
    job: JobObject,
}

impl ProcessTree {
    /// Whether the processes can be suspended, and [`Self::terminate`] is a graceful shutdown.
    pub const HAS_SIGNALS: bool = false;

    pub fn spawn(command: &mut Command) -> io::Result<Self> {
        let job = JobObject::new()?;
        Ok(Self { leader: Arc::new(SharedChild::new(job.spawn(command)?)?), job })
    }

    /// Like [`Self::spawn`], because a job has all descendants anyway.
    pub fn spawn_service(command: &mut Command) -> io::Result<Self> {
        Self::spawn(command)
    }

    /// Returns the command's own process.
    pub const fn leader(&self) -> &Arc<SharedChild> {
        &self.leader
    }

    /// Returns the ids that [`Self::kill_by_id`] takes.
    pub fn ids(&self) -> Vec<u64> {
        vec![self.leader.id().into()]
    }

    /// Does nothing, because Windows kills a job's processes when its owner exits.
    pub const fn kill_by_id(_: u64) {}

    /// Returns how the command ended, if it has.
    pub fn exit(&self) -> io::Result<Option<Exit>> {
        Ok(self.leader.try_wait()?.and_then(|status| status.code()).map(Exit::Code))
    }

    /// Kills all processes.
    pub fn terminate(&self) {
        self.job.terminate();
    }

    /// Kills all processes.
    pub fn interrupt(&self) {
        self.terminate();
    }

    /// Returns `None`, because only Linux reports the CPU time.
    pub const fn cpu_time(&self) -> Option<Duration> {
        None
    }

    /// Like [`Self::cpu_time`].
    pub const fn cpu_time_by_id(_: u32) -> Option<Duration> {
        None
    }

    /// Does nothing, because Windows has no documented way to suspend a job.
    pub const fn set_suspended(&self, _: bool) {}

    /// Returns whether all processes have exited.
    pub fn is_empty(&self) -> io::Result<bool> {
        Ok(self.exit()?.is_some() && self.job.is_empty())
    }
}

impl Drop for ProcessTree {
    fn drop(&mut self) {
        self.job.terminate();
        // Nothing more can be done if waiting fails.
        let _ = self.leader.wait();
    }
}

/// Keeps the console's Ctrl-C from reaching a command.
pub fn detach(command: &mut Command) {
    command.creation_flags(windows_sys::Win32::System::Threading::CREATE_NEW_PROCESS_GROUP);
}

/// Returns a command that runs a script with the system's shell.
pub fn shell(script: &str) -> Command {
    let mut command = Command::new("cmd");
    command.args(["/D", "/S", "/C"]).raw_arg(format!("\"{script}\""));
    command
}

/// Gives a command a pipe as its standard input. The reader is empty: only processes on Linux
/// reply.
pub fn connect_to_input(
    command: &mut Command,
) -> io::Result<(impl Read + Send + use<>, impl Write + Send + use<>)> {
    let (theirs, ours) = io::pipe()?;
    command.stdin(theirs);
    Ok((io::empty(), ours))
}

/// Fails, because a pipe has only one direction.
pub fn reply_to_input() -> io::Result<File> {
    Err(io::ErrorKind::Unsupported.into())
}
