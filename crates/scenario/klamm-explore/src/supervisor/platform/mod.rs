//! Everything that depends on the operating system. Each system's module exports the
//! same names.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

#[cfg(unix)]
pub use unix::*;
#[cfg(windows)]
pub use windows::*;

/// Locked by a thread that waits for a child process of its own while a [`Supervisor`] runs. On
/// Unix, the supervisor otherwise reaps every child.
pub static OTHER_CHILDREN: std::sync::Mutex<()> = std::sync::Mutex::new(());
