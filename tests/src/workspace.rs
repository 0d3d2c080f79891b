//! Paths in the repository, and locks on what tests share there.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::time::SystemTime;

use anyhow::{Context as _, Result};

/// The environment variable that passes [`run_id`] to the process of each test.
pub const RUN_VAR: &str = "KLAMM_TEST_RUN";

/// Returns the repository root.
pub fn root() -> PathBuf {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    here.parent().unwrap_or(here).to_path_buf()
}

/// Returns `tests/clients`, which has one directory per language.
pub fn clients() -> PathBuf {
    root().join("tests/clients")
}

/// `tests/clients/.cache`: everything that is fetched or built for the client programs; git ignores
/// it.
pub fn cache() -> PathBuf {
    clients().join(".cache")
}

/// Returns a command for the current `cargo` in the workspace.
pub fn cargo() -> Command {
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    // Cargo sets these for the program that it runs. The build script of `ring` watches them, so
    // passing them on would rebuild most of klamm after each build from a shell.
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            cargo.env_remove(&name);
        }
    }
    cargo.current_dir(root());
    cargo
}

/// Waits for a lock that all tests share, also across processes. Dropping the file releases it.
///
/// # Errors
///
/// Fails if the lock's file cannot be created or locked.
pub fn lock(name: &str) -> Result<File> {
    fs::create_dir_all(cache())?;
    let file = File::create(cache().join(format!("{name}.lock")))?;
    file.lock().with_context(|| format!("cannot lock {name}"))?;
    Ok(file)
}

/// Returns the id of this run of the tests. Without `cargo xtask test`, each process is one run.
pub fn run_id() -> &'static str {
    static ID: LazyLock<String> = LazyLock::new(|| {
        std::env::var(RUN_VAR).unwrap_or_else(|_| format!("{} {:?}", std::process::id(), SystemTime::now()))
    });
    &ID
}

/// Calls `build` unless it has succeeded in this run. Concurrent callers wait for the first.
///
/// # Errors
///
/// Fails if `build` fails.
pub fn once_per_run(name: &str, build: impl FnOnce() -> Result<()>) -> Result<()> {
    let _lock = lock(name)?;
    let stamp = cache().join(format!("{name}.run"));
    if fs::read_to_string(&stamp).is_ok_and(|id| id == run_id()) {
        return Ok(());
    }
    build()?;
    Ok(fs::write(stamp, run_id())?)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[test]
    fn build_is_repeated_only_after_a_failure_or_in_another_run() {
        const NAME: &str = "once-per-run-test";
        let builds = AtomicU32::new(0);
        let build = || {
            builds.fetch_add(1, Ordering::Relaxed);
            Ok(())
        };
        fs::create_dir_all(cache()).unwrap();
        fs::write(cache().join(format!("{NAME}.run")), "another run").unwrap();
        once_per_run(NAME, || anyhow::bail!("the build fails")).unwrap_err();
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| once_per_run(NAME, build).unwrap());
            }
        });
        assert_eq!(builds.into_inner(), 1);
    }
}
