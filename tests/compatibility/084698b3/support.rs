//! The support code of e4c3aaea, redirected to this release's fixtures.

use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

use crate::support_e4c3aaea;
pub(crate) use crate::support_e4c3aaea::{BINARY, Server, repository, succeed};

/// Returns a fixture of this release, or else the fixture that e4c3aaea uses.
pub(crate) fn fixture(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("084698b3/fixtures").join(name);
    if path.exists() { path } else { support_e4c3aaea::fixture(name) }
}

/// Creates a temporary directory with the files written by 084698b3, and the files in `inputs` of
/// this release and of e4c3aaea.
pub(crate) fn unpack() -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    succeed(Command::new("tar").arg("-xzf").arg(fixture("files.tar.gz")).arg("-C").arg(dir.path()));
    for inputs in [support_e4c3aaea::fixture("inputs/."), fixture("inputs/.")] {
        succeed(Command::new("cp").arg("-R").arg(inputs).arg(dir.path()));
    }
    dir
}

/// Returns a command that runs `klamm` in `dir`. Scripts that it starts find the binary in `KLAMM`.
pub(crate) fn klamm(dir: &Path, arguments: &str) -> Command {
    let mut command = support_e4c3aaea::klamm(dir, arguments);
    for name in ["KLAMM_BOOTSTRAP_SERVERS", "KLAMM_EXPLORE_DIR", "KLAMM_FAST", "KLAMM_HTTP_URL", "KLAMM_SEED"]
    {
        command.env_remove(name);
    }
    command
}

/// Runs a test again in a process of its own, with `KLAMM` set. Returns `false` in that process.
///
/// `klamm-process` reads `KLAMM`, and setting a variable is only safe for a new process.
pub(crate) fn rerun_alone(name: &str) -> bool {
    const MARKER: &str = "KLAMM_COMPATIBILITY_ALONE";
    if std::env::var_os(MARKER).is_some() {
        return false;
    }
    let mut test = Command::new(std::env::current_exe().unwrap());
    let output = succeed(test.args(["--exact", name]).env(MARKER, "1").env("KLAMM", &*BINARY));
    assert!(output.contains("1 passed"), "{output}");
    true
}
