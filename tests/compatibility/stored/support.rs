//! Unpacks a release's files, and runs the binary on them.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use klamm_tests::process::{Finished, Running};
use klamm_tests::serve::{self, Serve};
use klamm_tests::{TIMEOUT, workspace};
use tempfile::TempDir;

/// Returns the path of a file in a release's directory.
pub(super) fn fixture(commit: &str, name: &str) -> PathBuf {
    workspace::root().join("tests/compatibility/releases").join(commit).join(name)
}

/// Returns the paths of the files in a directory that have this extension, in order.
pub(super) fn files_with_extension(directory: &Path, extension: &str) -> Vec<PathBuf> {
    let mut paths = Vec::from_iter(fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()));
    paths.retain(|path| path.extension() == Some(OsStr::new(extension)));
    paths.sort();
    paths
}

/// Creates a temporary directory with the files that a release wrote, and those in `inputs`.
pub(super) fn unpack(commit: &str) -> TempDir {
    let directory = TempDir::with_prefix(commit).unwrap();
    let inputs = workspace::root().join("tests/compatibility/inputs/.");
    for command in [
        Command::new("tar").arg("-xzf").arg(fixture(commit, "files.tar.gz")),
        Command::new("cp").arg("-R").arg(inputs).arg("."),
    ] {
        assert!(command.current_dir(&directory).status().unwrap().success(), "{command:?}");
    }
    directory
}

/// Runs `klamm` in a directory. The scripts that it starts find the binary in `KLAMM`.
pub(super) fn klamm(directory: &Path, arguments: &[impl AsRef<OsStr>]) -> Finished {
    let binary = serve::binary().unwrap();
    let mut command = Command::new(&binary);
    command.args(arguments).current_dir(directory).env("KLAMM", &binary).env("KLAMM_REPORT", "0");
    let logs = tempfile::tempdir().unwrap();
    Running::start("klamm", command, logs.path()).unwrap().finish(2 * TIMEOUT).unwrap()
}

/// Runs `klamm`, requires exit code 0, and returns its stdout.
#[track_caller]
pub(super) fn klamm_ok(directory: &Path, arguments: &[&str]) -> String {
    let Finished { status, stdout, stderr, .. } = klamm(directory, arguments);
    assert!(status.success(), "klamm {arguments:?}: {status}\n{stdout}\n{stderr}");
    stdout
}

/// Starts `klamm serve --http 0`. `{dir}` in an argument stands for the directory.
pub(super) fn start(directory: &Path, arguments: &str) -> Serve {
    let directory = directory.to_str().unwrap();
    let arguments = Vec::from_iter(arguments.split_whitespace().map(|word| word.replace("{dir}", directory)));
    let mut all = vec!["--http", "0"];
    all.extend(arguments.iter().map(String::as_str));
    Serve::start(&all).unwrap()
}

/// Sends an HTTP request. A body that starts with `{` is sent as JSON.
pub(super) fn request(method: &str, url: &str, body: &str) -> minreq::Response {
    let mut request = minreq::Request::new(minreq::Method::Custom(method.into()), url);
    if !body.is_empty() {
        let content_type = if body.starts_with('{') { "application/json" } else { "text/plain" };
        request = request.with_header("Content-Type", content_type).with_body(body);
    }
    request.with_timeout(TIMEOUT.as_secs()).send().unwrap()
}
