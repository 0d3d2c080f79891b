//! The supervisor.
//!
//! Virtual time is real time plus an offset, which `clock.rs` keeps in a page that every process
//! maps. `vdso.rs` makes each new program add it to the time that it reads.
//!
//! `filter.rs` stops the system calls that involve time or connections, and `calls.rs` handles
//! them. The kernel still runs each timed wait (`waits.rs`), and the supervisor ends one whose
//! deadline has been skipped to. `signal_timers.rs` and `timerfd.rs` follow the other timers.
//! `signals.rs` hides the effects that tracing has on signals.
//!
//! `supervisor.rs` skips when every thread of `tree.rs` sleeps. `blocked.rs`, `inputs.rs` and
//! `sockets/` check that none of them may be waiting for something outside, and `notes.rs` reports
//! what prevents skipping. `system.rs` and `startup.rs` have the `unsafe` code.

mod blocked;
mod calls;
mod clock;
mod filter;
mod inputs;
mod notes;
mod signal_timers;
mod signals;
mod sockets;
pub(crate) mod startup;
mod supervisor;
mod system;
mod timerfd;
mod tracee;
mod tree;
mod vdso;
mod waits;

use std::ffi::OsStr;
use std::io::{self, PipeReader, PipeWriter, Read as _, Write as _};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::time::Duration;

use nix::unistd::{Pid, getpid};

pub(crate) use self::notes::Reporter;
use self::supervisor::Supervisor;
use crate::{Settings, Unavailable};

/// The variable that is set in the tree, so that a program can avoid needless timers.
const VARIABLE: &str = "KLAMM_IN_VIRTUAL_TIME";

/// What the supervisor writes once it has attached. Anything else is the reason why it has not.
const ATTACHED: &str = "attached";

pub(crate) fn skipped() -> Option<Duration> {
    system::clock_resolution_call(filter::PROBE_CLOCK).map(Duration::from_nanos)
}

pub(crate) fn enter(settings: Settings, reporter: Reporter<'_>) -> Result<(), Unavailable> {
    if skipped().is_some() {
        return Ok(());
    }
    let reason = match start_supervisor(settings, reporter) {
        Ok(()) => execute_again(),
        Err(error) => error,
    };
    Err(Unavailable(reason.to_string()))
}

/// Starts the supervisor as a child of this process, and waits until it has attached.
///
/// With the supervisor as the parent instead, it would have to relay signals, stops and the exit
/// status.
fn start_supervisor(settings: Settings, reporter: Reporter<'_>) -> io::Result<()> {
    let (may_attach, mut allow) = io::pipe()?;
    let (mut result, send_result) = io::pipe()?;
    let root = getpid();
    let Some(supervisor) = system::fork()? else {
        drop((allow, result));
        system::run_and_exit(|| supervise(root, may_attach, send_result, settings, reporter));
    };
    drop((may_attach, send_result));
    system::allow_tracer(supervisor);
    allow.write_all(&[0])?;
    let mut message = String::new();
    result.read_to_string(&mut message)?;
    if message == ATTACHED {
        return Ok(());
    }
    let _ = nix::sys::wait::waitpid(supervisor, None);
    Err(io::Error::other(if message.is_empty() { "the supervisor exited" } else { &message }))
}

/// Runs the supervisor's process until `root` has exited.
fn supervise(
    root: Pid,
    mut may_attach: PipeReader,
    mut send_result: PipeWriter,
    settings: Settings,
    reporter: Reporter<'_>,
) {
    let attached =
        may_attach.read_exact(&mut [0]).and_then(|()| Supervisor::attach(root, settings, reporter));
    let message = attached.as_ref().map_or_else(ToString::to_string, |_| ATTACHED.to_owned());
    // An error means that `root` has been killed.
    let _ = send_result.write_all(message.as_bytes());
    drop((may_attach, send_result));
    if let Ok(supervisor) = attached {
        supervisor.run();
    }
}

/// Executes this program again, because only a new program can get the virtual clock. Returns the
/// error if that fails.
fn execute_again() -> io::Error {
    // With musl, `std::env::args_os` is empty before `main`.
    let command_line = match std::fs::read("/proc/self/cmdline") {
        Ok(command_line) => command_line,
        Err(error) => return context("/proc", error),
    };
    let program = match filter::install().and_then(|()| std::env::current_exe()) {
        Ok(program) => program,
        Err(error) => return error,
    };
    let command_line = command_line.strip_suffix(&[0]).unwrap_or(&command_line);
    let mut arguments = command_line.split(|byte| *byte == 0).map(OsStr::from_bytes);
    let name = arguments.next().unwrap_or_default();
    let error = Command::new(&program).arg0(name).args(arguments).env(VARIABLE, "1").exec();
    context(&format!("cannot execute {}", program.display()), error)
}

/// Returns an error whose message starts with `what`.
fn context(what: &str, error: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("{what}: {error}"))
}
