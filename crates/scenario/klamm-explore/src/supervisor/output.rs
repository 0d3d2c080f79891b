//! Lines on the standard streams. A closed pipe must not change a command's exit code.

use std::io::{self, IsTerminal, Write};
use std::sync::atomic::{AtomicBool, Ordering};

pub use klamm_common::printable;

/// Whether the reader of standard output, such as `head`, has closed the pipe.
static IS_CLOSED: AtomicBool = AtomicBool::new(false);

/// Standard output that discards what is written after its reader has closed the pipe. The command
/// therefore continues to its result and its exit code.
pub struct Stdout(io::StdoutLock<'static>);

/// Locks standard output.
pub fn stdout() -> Stdout {
    Stdout(io::stdout().lock())
}

impl Stdout {
    pub fn is_terminal(&self) -> bool {
        self.0.is_terminal()
    }
}

impl Write for Stdout {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        ignore_closed_pipe(self.0.write_all(bytes)).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        ignore_closed_pipe(self.0.flush())
    }
}

fn ignore_closed_pipe(result: io::Result<()>) -> io::Result<()> {
    let Err(error) = result else { return Ok(()) };
    if error.kind() != io::ErrorKind::BrokenPipe {
        return Err(io::Error::new(error.kind(), format!("cannot write to stdout: {error}")));
    }
    IS_CLOSED.store(true, Ordering::Relaxed);
    Ok(())
}

/// The end of a command that only prints, because its output has no reader. Exits with code 0.
#[derive(Debug, thiserror::Error)]
#[error("stdout was closed")]
pub struct ClosedStdout;

/// Returns an error if earlier output was discarded. A command that prints without an end calls
/// this to stop.
pub fn ensure_open() -> Result<(), ClosedStdout> {
    if IS_CLOSED.load(Ordering::Relaxed) { Err(ClosedStdout) } else { Ok(()) }
}

/// Prints a warning or a note on standard error.
pub fn warn(text: &str) {
    let _ = writeln!(io::stderr(), "klamm: {}", printable(text));
}

/// Prints one line.
pub fn line(text: &str) -> anyhow::Result<()> {
    Ok(writeln!(stdout(), "{text}")?)
}

/// Returns whether to use colors: `stream` is a terminal and `NO_COLOR` is not set
/// (<https://no-color.org>).
pub fn has_colours(stream: &impl IsTerminal) -> bool {
    stream.is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
}
