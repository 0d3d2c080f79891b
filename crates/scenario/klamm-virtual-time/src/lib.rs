//! Runs an unmodified process tree in virtual time.
//!
//! While any thread of the tree can run, time passes normally. When all of them sleep, a supervisor
//! process moves the tree's clocks to the next timer. It does not do that while the tree may be
//! waiting for something outside, such as a connection to another process.
//!
//! This works on Linux on x86-64, with ptrace and seccomp. `linux/mod.rs` describes the parts.

#![warn(missing_docs)]

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod linux;

use std::fmt;
use std::process::Command;
use std::time::Duration;

const UNSUPPORTED_PLATFORM: &str = "it requires Linux on x86-64";

/// The reason why a process cannot run in virtual time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unavailable(String);

impl fmt::Display for Unavailable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Unavailable {}

/// Something that the tree may be waiting for and that runs in real time, which prevents skipping.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Hold {
    /// The id of the process that waits, if one is known.
    pub process: Option<u32>,
    /// A clause such as "python3 has a connection to 10.0.0.1:80, which is outside".
    pub description: String,
    /// A clause that states what the user can do, if there is anything.
    pub remedy: Option<&'static str>,
}

impl fmt::Display for Hold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.description)?;
        self.remedy.map_or(Ok(()), |remedy| write!(f, "; {remedy}"))
    }
}

/// A message from the supervisor to the user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Note {
    /// Time is not skipped at all.
    Hold(Hold),
    /// A program gains little from virtual time, or cannot work in it. The text has the cause and
    /// the remedy.
    Limit(String),
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Hold(hold) => write!(f, "time is not skipped while {hold}"),
            Self::Limit(text) => f.write_str(text),
        }
    }
}

/// The settings of the supervisor.
#[derive(Debug, Clone, Copy)]
pub struct Settings {
    /// The total time for which a [`Hold`] must last before it is reported.
    pub report_after: Duration,
    /// Whether to skip while a thread waits for a UDP datagram, unless it is a DNS response.
    pub ignores_udp: bool,
}

impl Default for Settings {
    fn default() -> Self {
        // A shorter hold, such as a DNS query, is not worth a note.
        Self { report_after: Duration::from_secs(1), ignores_udp: false }
    }
}

/// Puts this process and all of its future descendants into virtual time.
///
/// Unless the process is in virtual time already, this starts a supervisor and executes the program
/// again with the same arguments and the same process id, so that the next call returns `Ok`. Call
/// it before the program starts a thread or has any other effect. When this process exits, its
/// remaining descendants are killed.
///
/// `report` is called in the supervisor's process, once for each [`Note`].
///
/// # Errors
///
/// Returns an error if the platform lacks what the supervisor needs. The process then continues in
/// real time.
pub fn enter(settings: Settings, report: impl FnMut(&Note)) -> Result<(), Unavailable> {
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    return linux::enter(settings, linux::Reporter::new(settings.report_after, report));
    #[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
    {
        drop((settings, report));
        check_platform()
    }
}

/// Returns a command that starts this program again, and makes it [`enter`] virtual time before its
/// `main`. It prints the notes to its stderr. If it cannot enter, it runs in real time, and
/// [`startup_error`] returns the reason there.
///
/// # Errors
///
/// Returns an error if the platform has no virtual time, or the program's path is unknown.
pub fn current_program() -> Result<Command, Unavailable> {
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    return match std::env::current_exe() {
        Ok(program) => Ok(linux::startup::command(&program)),
        Err(error) => Err(Unavailable(format!("cannot find the path of this program: {error}"))),
    };
    #[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
    Err(Unavailable(UNSUPPORTED_PLATFORM.to_owned()))
}

/// Returns the reason why a process that was started with [`current_program`] is in real time.
pub fn startup_error() -> Option<Unavailable> {
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    return linux::startup::error().cloned();
    #[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
    None
}

/// Checks the operating system and the architecture. [`enter`] can still fail.
///
/// # Errors
///
/// Returns an error on every platform but Linux on x86-64.
pub fn check_platform() -> Result<(), Unavailable> {
    if cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        Ok(())
    } else {
        Err(Unavailable(UNSUPPORTED_PLATFORM.to_owned()))
    }
}

/// Returns the time that has been skipped so far, or `None` if this process is in real time.
pub fn skipped() -> Option<Duration> {
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    return linux::skipped();
    #[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
    None
}
