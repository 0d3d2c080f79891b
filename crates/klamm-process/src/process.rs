//! The klamm child process. It exits when this process does, even if this process is killed.

use std::ffi::OsString;
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::Path;
use std::process::{Child, ChildStderr, ChildStdout, Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use tinyjson::JsonValue;

use crate::error::Error;

/// The timeout for a graceful shutdown, after which the process is killed.
const PATIENCE: Duration = Duration::from_secs(5);
/// How long to wait for the exit status and the last output of a process that may have exited.
const MOMENT: Duration = Duration::from_secs(1);
/// The number of bytes to keep from the end of the process's stderr.
const KEPT: usize = 1 << 16;
/// The polling interval while waiting for the process.
const PAUSE: Duration = Duration::from_millis(1);

const SIGTERM: i32 = 15;

// The standard library already links libc. `kill` is safe to call with any arguments, because it
// does not access this process's memory.
unsafe extern "C" {
    safe fn kill(pid: i32, signal: i32) -> i32;
}

/// A running `klamm` process.
#[derive(Debug)]
pub(crate) struct Process {
    child: Mutex<Child>,
    /// The tail of the process's stderr, which `reader` fills until the process exits.
    said: Arc<Mutex<Vec<u8>>>,
    reader: JoinHandle<()>,
    /// Kept open while the process runs, because it may write more.
    _stdout: Option<BufReader<ChildStdout>>,
}

impl Process {
    /// Starts the binary and returns the JSON line that it prints when it is ready.
    pub(crate) fn start(
        program: &Path,
        arguments: &[OsString],
        timeout: Duration,
    ) -> Result<(Self, JsonValue), Error> {
        let mut command = Command::new(program);
        command.args(arguments).args(["--json", "--http=0", "--exit-with-parent"]);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command
            .spawn()
            .map_err(|error| Error::Start(format!("cannot start {}: {error}", program.display())))?;
        let (stdout, stderr) = (child.stdout.take().map(BufReader::new), child.stderr.take());
        let said = Arc::default();
        let kept = Arc::clone(&said);
        let reader = std::thread::spawn(move || stderr.into_iter().for_each(|stderr| keep(stderr, &kept)));
        let mut process = Self { child: Mutex::new(child), said, reader, _stdout: None };
        let line = std::thread::spawn(move || {
            let (mut line, mut stdout) = (String::new(), stdout);
            // A read error leaves the line empty, which fails to parse below.
            let _ = stdout.as_mut().map(|stdout| stdout.read_line(&mut line));
            (line, stdout)
        });
        if !holds_within(timeout, || line.is_finished()) {
            process.stop();
            return Err(Error::Start(format!(
                "klamm did not become ready within {timeout:?}. {}",
                process.last_words()
            )));
        }
        let (line, stdout) = line.join().unwrap_or_default();
        process._stdout = stdout;
        match line.trim().parse() {
            Ok(ready) => Ok((process, ready)),
            Err(_) => {
                process.stop();
                let said = [line.trim(), &process.last_words()].join(" ");
                Err(Error::Start(format!("{} failed to start a cluster: {}", program.display(), said.trim())))
            }
        }
    }

    /// Returns a message that explains why the process does not respond.
    pub(crate) fn trouble(&self) -> String {
        let ended = self.ends_within(MOMENT);
        if !ended {
            return format!("the cluster (process {}) does not respond", lock(&self.child).id());
        }
        let status = lock(&self.child).wait().map_or_else(|error| error.to_string(), |it| it.to_string());
        let said = self.last_words();
        format!(
            "the cluster is no longer running: its process exited with {status}; start a new cluster. \
             {said}"
        )
    }

    /// Stops the process, gracefully if possible.
    pub(crate) fn stop(&self) {
        if self.ends_within(Duration::ZERO) {
            return;
        }
        // The process has not been reaped yet, so its pid cannot have been reused.
        if let Ok(pid) = i32::try_from(lock(&self.child).id()) {
            kill(pid, SIGTERM);
        }
        if !self.ends_within(PATIENCE) {
            let mut child = lock(&self.child);
            // The only possible error means that the process has already exited.
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    fn ends_within(&self, patience: Duration) -> bool {
        holds_within(patience, || !matches!(lock(&self.child).try_wait(), Ok(None)))
    }

    /// Returns the tail of stderr after the process has exited.
    fn last_words(&self) -> String {
        // Use a timeout, because a child of the process may still hold the pipe open.
        holds_within(MOMENT, || self.reader.is_finished());
        String::from_utf8_lossy(&lock(&self.said)).trim().to_owned()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Reads stderr until it closes, keeping only the tail.
fn keep(mut stderr: ChildStderr, said: &Mutex<Vec<u8>>) {
    let mut more = [0; 4096];
    while let Ok(count @ 1..) = stderr.read(&mut more) {
        let mut said = lock(said);
        said.extend_from_slice(&more[..count]);
        let surplus = said.len().saturating_sub(KEPT);
        said.drain(..surplus);
    }
}

/// Returns `true` if the condition becomes true within the timeout.
fn holds_within(patience: Duration, mut condition: impl FnMut() -> bool) -> bool {
    let deadline = Instant::now() + patience;
    loop {
        if condition() {
            return true;
        }
        if Instant::now() >= deadline {
            return false;
        }
        std::thread::sleep(PAUSE);
    }
}

/// Locks a mutex and ignores poisoning. A panic cannot leave the data behind this crate's locks
/// inconsistent.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
