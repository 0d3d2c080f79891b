//! The klamm child process. It exits when this process does, even if this process is killed.

use std::ffi::OsString;
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::Path;
use std::process::{Child, ChildStderr, ChildStdout, Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use tinyjson::JsonValue;

use crate::json::Json as _;
use crate::{Error, ErrorKind, platform};

/// The timeout for a graceful shutdown, after which the process is killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);
/// How long to wait for the exit status and the last output of a process that may have exited.
const EXIT_WAIT: Duration = Duration::from_secs(1);
/// The number of bytes to keep from the end of the process's stderr.
const STDERR_TAIL_BYTES: usize = 1 << 16;
/// The polling interval while waiting for the process.
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// A running `klamm` process.
#[derive(Debug)]
pub(crate) struct Process {
    child: Mutex<Child>,
    /// The tail of the process's stderr, which `reader` fills until the process exits.
    stderr_tail: Arc<Mutex<Vec<u8>>>,
    reader: JoinHandle<()>,
    /// The startup warnings, which have been printed.
    warnings: Vec<String>,
    /// Kept open while the process runs, because it may write more.
    _stdout: Option<BufReader<ChildStdout>>,
}

impl Process {
    /// Starts the binary and returns the JSON line that it prints when it is ready.
    pub(crate) fn start(
        program: &Path,
        arguments: &[OsString],
        seed: Option<u64>,
        timeout: Duration,
    ) -> Result<(Self, JsonValue), Error> {
        let mut command = Command::new(program);
        command.args(arguments).args(["--json", "--http=0", "--exit-with-parent"]);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        command.envs(seed.map(|seed| ("KLAMM_SEED", seed.to_string())));
        platform::prepare(&mut command);
        let mut child = command.spawn().map_err(|error| {
            Error::new(ErrorKind::StartFailed, format!("cannot start {}: {error}", program.display()))
        })?;
        let (stdout, stderr) = (child.stdout.take().map(BufReader::new), child.stderr.take());
        let output = Arc::default();
        let reader_output = Arc::clone(&output);
        let reader = std::thread::spawn(move || {
            stderr.into_iter().for_each(|stderr| read_tail(stderr, &reader_output))
        });
        let mut process = Self {
            child: Mutex::new(child),
            stderr_tail: output,
            reader,
            warnings: Vec::new(),
            _stdout: None,
        };
        let line = std::thread::spawn(move || {
            let (mut line, mut stdout) = (String::new(), stdout);
            // A read error leaves the line empty, which fails to parse below.
            let _ = stdout.as_mut().map(|stdout| stdout.read_line(&mut line));
            (line, stdout)
        });
        if !poll_until(timeout, || line.is_finished()) {
            process.stop();
            return Err(Error::new(
                ErrorKind::StartFailed,
                format!("klamm did not become ready within {timeout:?}. {}", process.final_output()),
            ));
        }
        let (line, stdout) = line.join().unwrap_or_default();
        process._stdout = stdout;
        match line.trim().parse::<JsonValue>() {
            Ok(ready) => {
                process.warnings =
                    ready.at("warnings").elements().iter().map(|element| element.string_or_empty()).collect();
                for warning in &process.warnings {
                    eprintln!("klamm: warning: {warning}");
                }
                Ok((process, ready))
            }
            Err(_) => {
                process.stop();
                let output = [line.trim(), &process.final_output()].join(" ");
                Err(Error::new(
                    ErrorKind::StartFailed,
                    format!("{} failed to start a cluster: {}", program.display(), output.trim()),
                ))
            }
        }
    }

    /// Returns a message that explains why the process does not respond.
    pub(crate) fn failure_reason(&self) -> String {
        let exited = self.exits_within(EXIT_WAIT);
        if !exited {
            return format!("the cluster (process {}) does not respond", lock(&self.child).id());
        }
        let status = lock(&self.child).wait().map_or_else(|error| error.to_string(), |it| it.to_string());
        let output = self.final_output();
        format!(
            "the cluster is no longer running: its process exited with {status}; start a new cluster. \
             {output}"
        )
    }

    /// Stops the process, gracefully if possible.
    pub(crate) fn stop(&self) {
        if self.exits_within(Duration::ZERO) {
            return;
        }
        platform::request_stop(&mut lock(&self.child));
        if !self.exits_within(SHUTDOWN_TIMEOUT) {
            let mut child = lock(&self.child);
            // The only possible error means that the process has already exited.
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// Stops the process and prints what it has logged, except the startup warnings.
    pub(crate) fn stop_and_print_log(&self) {
        self.stop();
        self.print_log(&self.final_output());
    }

    /// Prints and discards what the running process has logged.
    pub(crate) fn print_new_log(&self) {
        let log = std::mem::take(&mut *lock(&self.stderr_tail));
        self.print_log(&String::from_utf8_lossy(&log));
    }

    fn print_log(&self, log: &str) {
        let shown = || self.warnings.iter().flat_map(|warning| warning.lines()).filter(|it| !it.is_empty());
        for line in log.lines().filter(|line| !shown().any(|it| line.ends_with(it))) {
            eprintln!("klamm: {}", line.trim_start_matches("klamm: "));
        }
    }

    fn exits_within(&self, timeout: Duration) -> bool {
        poll_until(timeout, || !matches!(lock(&self.child).try_wait(), Ok(None)))
    }

    /// Returns the tail of stderr after the process has exited.
    fn final_output(&self) -> String {
        // Use a timeout, because a child of the process may still hold the pipe open.
        poll_until(EXIT_WAIT, || self.reader.is_finished());
        String::from_utf8_lossy(&lock(&self.stderr_tail)).trim().to_owned()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Reads stderr until it closes, keeping only the tail.
fn read_tail(mut stderr: ChildStderr, output: &Mutex<Vec<u8>>) {
    let mut buffer = [0; 4096];
    while let Ok(count @ 1..) = stderr.read(&mut buffer) {
        let mut output = lock(output);
        output.extend_from_slice(&buffer[..count]);
        let surplus = output.len().saturating_sub(STDERR_TAIL_BYTES);
        output.drain(..surplus);
    }
}

/// Returns `true` if the condition becomes true within the timeout.
fn poll_until(timeout: Duration, mut condition: impl FnMut() -> bool) -> bool {
    let deadline = Instant::now() + timeout;
    loop {
        if condition() {
            return true;
        }
        if Instant::now() >= deadline {
            return false;
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Locks a mutex and ignores poisoning. A panic cannot leave the data behind this crate's locks
/// inconsistent.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
