//! Paths, fixtures and child processes.

use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::LazyLock;

use serde_json::Value;
use tempfile::TempDir;

/// Returns a path in the repository.
pub(crate) fn repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

pub(crate) fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("d5856683/fixtures").join(name)
}

/// Unpacks the files written by d5856683 into a temporary directory.
pub(crate) fn unpack() -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    succeed(Command::new("tar").arg("-xzf").arg(fixture("files.tar.gz")).arg("-C").arg(dir.path()));
    dir
}

/// Runs a command, requires exit code 0, and returns its standard output.
#[track_caller]
pub(crate) fn succeed(command: &mut Command) -> String {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command:?}: {}\n{stdout}\n{stderr}", output.status);
    stdout
}

/// The `klamm` binary under test.
pub(crate) static BINARY: LazyLock<PathBuf> = LazyLock::new(|| {
    if let Some(path) = std::env::var_os("KLAMM_BINARY") {
        return path.into();
    }
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["build", "--package", "klamm-cli", "--message-format=json"]).current_dir(repository(""));
    let executable = |line: &str| {
        let message: Value = serde_json::from_str(line).ok()?;
        Some(PathBuf::from(message["executable"].as_str()?))
    };
    succeed(&mut cargo).lines().rev().find_map(executable).expect("cargo built no executable")
});

/// Returns a command that runs `klamm` in `dir`. Arguments are split at whitespace.
pub(crate) fn klamm(dir: &Path, arguments: &str) -> Command {
    let mut command = Command::new(&*BINARY);
    command.args(arguments.split_whitespace()).current_dir(dir);
    command
}

/// A `klamm serve` or `klamm proxy` process, which is killed when dropped.
pub(crate) struct Server {
    child: Child,
    /// The line of JSON that it printed at startup.
    pub(crate) ready: Value,
}

impl Server {
    pub(crate) fn start(dir: &Path, arguments: &str) -> Self {
        let mut command = klamm(dir, arguments);
        command.args(["--json", "--port", "0", "--exit-with-parent"]);
        let child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let mut server = Self { child, ready: Value::Null };
        let mut line = String::new();
        BufReader::new(server.child.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        server.ready = serde_json::from_str(&line).unwrap_or_else(|_| panic!("{command:?} did not start"));
        server
    }

    /// Sends SIGTERM and requires exit code 0.
    pub(crate) fn stop(mut self) {
        succeed(Command::new("kill").arg(self.child.id().to_string()));
        assert!(self.child.wait().unwrap().success());
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
