//! Windows. Console events take the place of signals, and are reported with the signals' numbers.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, io};

use tokio::signal::windows::{CtrlBreak, CtrlC, CtrlClose, ctrl_break, ctrl_c, ctrl_close};

mod supervisor;
mod system;
mod tree;

pub use supervisor::Supervisor;
pub use system::Parent;
pub use tree::{ProcessTree, connect_to_input, detach, reply_to_input, shell};

/// The separator of the commands in the `BROWSER` variable.
pub const LIST_SEPARATOR: char = ';';

const SIGINT: i32 = 2;
const SIGTERM: i32 = 15;
/// The extensions of the files that can be started as a process, in the order of `PATHEXT`.
const PROGRAM_EXTENSIONS: [&str; 4] = ["com", "exe", "bat", "cmd"];

/// Creates a directory below klamm's state directory, which is in the user's local application data
/// unless `XDG_STATE_HOME` is set.
pub fn create_state_dir(relative: &Path) -> io::Result<PathBuf> {
    let bases = ["XDG_STATE_HOME", "LOCALAPPDATA"].into_iter().filter_map(env::var_os);
    let base = bases.map(PathBuf::from).find(|path| path.is_absolute());
    let dir = base.ok_or_else(|| io::Error::other("LOCALAPPDATA is not set"))?.join("klamm").join(relative);
    std::fs::create_dir_all(&dir)?;
    Ok(dir)
}

/// The console events that request a shutdown: Ctrl-C, Ctrl-Break and closing the window.
pub struct StopSignals {
    interrupt: CtrlC,
    terminate: CtrlBreak,
    close: CtrlClose,
}

impl StopSignals {
    /// Installs the event handlers. No event is lost after this call.
    pub fn install() -> io::Result<Self> {
        Ok(Self { interrupt: ctrl_c()?, terminate: ctrl_break()?, close: ctrl_close()? })
    }

    /// Waits for an event, and returns the number of the equivalent signal.
    pub async fn recv(&mut self) -> i32 {
        tokio::select! {
            _ = self.interrupt.recv() => SIGINT,
            _ = self.terminate.recv() => SIGTERM,
            _ = self.close.recv() => SIGTERM,
        }
    }
}

/// Returns a future that completes when the console window is closed.
pub fn hangup() -> io::Result<impl Future<Output = ()>> {
    let mut close = ctrl_close()?;
    Ok(async move { _ = close.recv().await })
}

/// Returns a command for a program that the user has named. Unlike [`Command::new`], this also
/// finds batch files, such as `mvn.cmd` for `mvn`.
pub fn command(program: &OsStr) -> Command {
    let program = Path::new(program);
    let directories = match program.components().count() {
        1 => env::split_paths(&env::var_os("PATH").unwrap_or_default()).collect(),
        _ => vec![PathBuf::new()],
    };
    let mut candidates = directories.iter().flat_map(|directory| {
        PROGRAM_EXTENSIONS.map(|extension| directory.join(program).with_added_extension(extension))
    });
    // `cmd.exe` needs backslashes in the path of a batch file.
    let found = candidates.find(|file| file.is_file()).and_then(|file| resolve_path(&file).ok());
    Command::new(found.map_or_else(|| OsString::from(program), OsString::from))
}

/// Opens a file with the user's default application. This needs no command to launch.
pub fn open_file(file: &Path, _launch: impl FnOnce(Command) -> bool) -> bool {
    resolve_path(file).is_ok_and(|file| system::shell_open(&file))
}

/// Opens a URL in the default browser, and returns whether that succeeded.
pub fn open_url(url: &str, _launch: impl FnOnce(Command) -> bool) -> bool {
    system::shell_open(Path::new(url))
}

/// Returns the absolute path of a file, in a form that other programs accept. Many reject the
/// `\\?\` prefix of a canonical path.
pub fn resolve_path(path: &Path) -> io::Result<PathBuf> {
    std::path::absolute(path)
}
