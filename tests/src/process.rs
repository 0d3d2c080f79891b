//! Child processes with a timeout and captured output.

#[cfg_attr(unix, path = "process/unix.rs")]
#[cfg_attr(windows, path = "process/windows.rs")]
mod platform;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};

pub(crate) use self::platform::die_with_parent;
pub use self::platform::{catch_interrupts, is_alive, lower_thread_priority, reset_signals};

/// A process whose stdout and stderr go to files. Its process group is killed on drop, or when it
/// exits.
#[derive(Debug)]
pub struct Running {
    child: Child,
    name: String,
    out: PathBuf,
    err: PathBuf,
}

/// The exit status and output of a process.
#[derive(Debug)]
pub struct Finished {
    /// Its exit status.
    pub status: ExitStatus,
    /// All of its standard output.
    pub stdout: String,
    /// All of its standard error.
    pub stderr: String,
}

impl Running {
    /// Starts `command` in its own process group, writing to `LOGS/NAME.out` and `LOGS/NAME.err`.
    ///
    /// # Errors
    ///
    /// Fails if the program cannot be started or the files cannot be created.
    pub fn start(name: &str, mut command: Command, logs: &Path) -> Result<Self> {
        std::fs::create_dir_all(logs).with_context(|| format!("cannot create {}", logs.display()))?;
        let out = logs.join(format!("{name}.out"));
        let err = logs.join(format!("{name}.err"));
        command.stdin(Stdio::null()).stdout(File::create(&out)?).stderr(File::create(&err)?);
        platform::set_own_group(&mut command);
        die_with_parent(&mut command);
        let child = command.spawn().with_context(|| format!("cannot start {:?}", command.get_program()))?;
        Ok(Self { child, name: name.to_owned(), out, err })
    }

    /// The process id.
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Returns the stdout so far.
    pub fn stdout(&self) -> String {
        read_lossy(&self.out)
    }

    /// Returns the stderr so far.
    pub fn stderr(&self) -> String {
        read_lossy(&self.err)
    }

    /// Returns the exit status if the process has exited, and kills its remaining children.
    ///
    /// # Errors
    ///
    /// Fails if the exit status cannot be read.
    pub fn try_wait(&mut self) -> Result<Option<ExitStatus>> {
        platform::kill_group_if_exited(self.child.id());
        Ok(self.child.try_wait()?)
    }

    /// Waits for the process to exit, and kills it after `deadline`.
    ///
    /// # Errors
    ///
    /// Fails if it times out. The error includes the output's tail.
    pub fn finish(mut self, deadline: Duration) -> Result<Finished> {
        let Some(status) = self.wait(deadline)? else {
            let (stdout, stderr) = (self.stdout(), self.stderr());
            bail!("{} was still running after {deadline:?}\n{}\n{}", self.name, tail(&stdout), tail(&stderr));
        };
        Ok(Finished { status, stdout: self.stdout(), stderr: self.stderr() })
    }

    /// Sends SIGTERM and waits. After `deadline`, kills the process and returns `None`.
    ///
    /// # Errors
    ///
    /// Fails if the exit status cannot be read.
    pub fn terminate(mut self, deadline: Duration) -> Result<Option<ExitStatus>> {
        platform::terminate(self.child.id());
        self.wait(deadline)
    }

    /// Sends SIGTERM without waiting.
    pub fn request_shutdown(&self) {
        platform::terminate(self.child.id());
    }

    /// Sends SIGKILL to the process group and waits.
    ///
    /// # Errors
    ///
    /// Fails if the exit status cannot be read.
    pub fn kill(mut self) -> Result<()> {
        platform::kill_group(self.child.id());
        self.child.wait()?;
        Ok(())
    }

    /// Pauses the process group (SIGSTOP).
    pub fn pause(&self) {
        platform::pause_group(self.child.id());
    }

    /// Resumes the process group (SIGCONT).
    pub fn resume(&self) {
        platform::resume_group(self.child.id());
    }

    fn wait(&mut self, deadline: Duration) -> Result<Option<ExitStatus>> {
        let end = Instant::now() + deadline;
        loop {
            if let Some(status) = self.try_wait()? {
                return Ok(Some(status));
            }
            if Instant::now() >= end || is_interrupted() {
                return Ok(None);
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if matches!(self.try_wait(), Ok(None)) {
            platform::kill_group(self.child.id());
            let _ = self.child.wait();
        }
    }
}

impl Finished {
    /// Checks that the exit code is 0.
    ///
    /// # Errors
    ///
    /// Fails if it is not. The error includes the output's tail.
    pub fn success(self, name: &str) -> Result<Self> {
        if !self.status.success() {
            bail!("{name} failed with {}\n{}\n{}", self.status, tail(&self.stdout), tail(&self.stderr));
        }
        Ok(self)
    }
}

/// Runs `command` to completion and returns its stdout.
///
/// # Errors
///
/// Fails if it cannot be started, times out or exits with an error. The error includes the output's
/// tail.
pub fn run(name: &str, command: Command, logs: &Path, deadline: Duration) -> Result<String> {
    Ok(Running::start(name, command, logs)?.finish(deadline)?.success(name)?.stdout)
}

static INTERRUPTED: AtomicBool = AtomicBool::new(false);

/// Returns `true` after a signal that [`catch_interrupts`] has caught.
pub fn is_interrupted() -> bool {
    INTERRUPTED.load(Ordering::Relaxed)
}

fn read_lossy(path: &Path) -> String {
    std::fs::read(path).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default()
}

/// The last forty lines.
pub fn tail(text: &str) -> String {
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(40)..].join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn children_are_killed_when_process_exits() {
        let logs = tempfile::tempdir().unwrap();
        let mut shell = Command::new("sh");
        // The child redirects its output, as a console consumer does. The shell prints its PID and
        // fails.
        shell.args(["-c", "sleep 600 >/dev/null & echo $!; exit 1"]);
        let finished = Running::start("leaver", shell, logs.path()).unwrap().finish(crate::TIMEOUT).unwrap();
        assert!(!finished.status.success());
        let left: u32 = finished.stdout.trim().parse().unwrap();
        let gone = crate::wait_until(crate::TIMEOUT, || (!is_running(left)).then_some(()));
        assert!(gone.is_some(), "process {left} is still running");
    }

    /// Returns whether a process exists and is not a zombie.
    fn is_running(pid: u32) -> bool {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat"));
        is_alive(pid) && !stat.is_ok_and(|stat| stat.contains(") Z "))
    }
}
