//! Linux and macOS.

use std::ffi::OsStr;
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::os::unix::process::parent_id;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use tokio::signal::unix::{Signal, SignalKind, signal};

mod descendants;
mod proc;
mod supervisor;
mod system;
mod terminal;
mod tree;

pub use supervisor::Supervisor;
pub use tree::{ProcessTree, connect_to_input, detach, reply_to_input, shell};

/// The separator of the commands in the `BROWSER` variable.
pub const LIST_SEPARATOR: char = ':';

/// Creates a directory below klamm's state directory, as the XDG Base Directory Specification
/// defines it. Only the user can access it.
pub fn create_state_dir(relative: &Path) -> io::Result<PathBuf> {
    let configured = std::env::var_os("XDG_STATE_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
    let base = configured.or_else(|| Some(std::env::home_dir()?.join(".local/state")));
    let dir = base.ok_or_else(|| io::Error::other("HOME is not set"))?.join("klamm").join(relative);
    std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&dir)?;
    Ok(dir)
}

/// The signals that request a shutdown: SIGINT and SIGTERM.
pub struct StopSignals {
    interrupt: Signal,
    terminate: Signal,
}

impl StopSignals {
    /// Installs the signal handlers. No signal is lost after this call.
    pub fn install() -> io::Result<Self> {
        // By default, exceeding the file size limit kills the process without a message. With a
        // handler, which stays installed, the write fails instead.
        drop(signal(SignalKind::from_raw(libc::SIGXFSZ))?);
        Ok(Self { interrupt: signal(SignalKind::interrupt())?, terminate: signal(SignalKind::terminate())? })
    }

    /// Waits for a signal, and returns its number.
    pub async fn recv(&mut self) -> i32 {
        tokio::select! {
            _ = self.interrupt.recv() => libc::SIGINT,
            _ = self.terminate.recv() => libc::SIGTERM,
        }
    }
}

/// Installs a handler for SIGHUP, unless `nohup` ignores it, and returns a future that completes
/// when the terminal is closed.
pub fn hangup() -> io::Result<impl Future<Output = ()>> {
    let hangup = (!system::is_ignored(libc::SIGHUP)).then(|| signal(SignalKind::hangup())).transpose()?;
    Ok(async {
        match hangup {
            Some(mut hangup) => _ = hangup.recv().await,
            None => std::future::pending().await,
        }
    })
}

/// The process that started this one.
pub struct Parent(u32);

impl Parent {
    pub fn current() -> io::Result<Self> {
        Ok(Self(parent_id()))
    }

    pub fn has_exited(&self) -> bool {
        parent_id() != self.0
    }

    /// Waits until the parent may have exited. A pidfd avoids the timer, which would end each skip
    /// of virtual time.
    pub async fn wait(&self, poll_interval: Duration) {
        #[cfg(target_os = "linux")]
        if let Ok(process) = system::open_process(self.0) {
            // After the parent's exit, its id could belong to another process.
            if self.has_exited() || process.readable().await.is_ok() {
                return;
            }
        }
        tokio::time::sleep(poll_interval).await;
    }
}

/// Returns a command for a program that the user has named.
pub fn command(program: &OsStr) -> Command {
    Command::new(program)
}

/// Opens a file with the user's default application. `launch` runs a command and returns whether it
/// succeeded.
pub fn open_file(file: &Path, launch: impl FnOnce(Command) -> bool) -> bool {
    let mut opener = Command::new(if cfg!(target_os = "macos") { "open" } else { "xdg-open" });
    opener.arg(file);
    launch(opener)
}

/// Opens a URL in the default browser, and returns whether that succeeded.
pub fn open_url(url: &str, launch: impl FnOnce(Command) -> bool) -> bool {
    open_file(Path::new(url), launch)
}

/// Returns the absolute path of a file, in a form that other programs accept.
pub fn resolve_path(path: &Path) -> io::Result<PathBuf> {
    path.canonicalize()
}
