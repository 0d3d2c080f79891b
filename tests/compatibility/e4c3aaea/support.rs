//! The support code of d5856683, redirected to this release's fixtures.

use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

use crate::previous;
pub(crate) use crate::previous::{BINARY, Server, repository};

/// Returns a fixture of this release, or else the fixture of d5856683 with that name.
pub(crate) fn fixture(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("e4c3aaea/fixtures").join(name);
    if path.exists() { path } else { previous::fixture(name) }
}

/// Creates a temporary directory with the files in `inputs` and those written by e4c3aaea.
pub(crate) fn unpack() -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    succeed(Command::new("tar").arg("-xzf").arg(fixture("files.tar.gz")).arg("-C").arg(dir.path()));
    succeed(Command::new("cp").arg("-R").arg(fixture("inputs/.")).arg(dir.path()));
    dir
}

/// Returns a command that runs `klamm` in `dir`. Scripts that it starts find the binary in `KLAMM`.
pub(crate) fn klamm(dir: &Path, arguments: &str) -> Command {
    let mut command = previous::klamm(dir, arguments);
    command.env("KLAMM", &*BINARY).env("BROWSER", "true");
    for name in ["KLAMM_REPORT", "KLAMM_REPORT_DIR", "SCHEMA_REGISTRY_URL"] {
        command.env_remove(name);
    }
    command
}

/// Runs a command, requires exit code 0, and returns its standard output.
#[track_caller]
pub(crate) fn succeed(command: &mut Command) -> String {
    // This option halves the CPU time of a short-lived JVM.
    previous::succeed(command.env("_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1"))
}
