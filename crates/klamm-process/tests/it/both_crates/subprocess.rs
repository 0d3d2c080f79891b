//! Runs the current test again in a subprocess, where it can fail.

use std::process::Command;

use tempfile::TempDir;

use super::builder;

/// The environment variable that is set in the subprocess.
const SUBPROCESS: &str = "KLAMM_TEST_SUBPROCESS";

pub(super) fn is_subprocess() -> bool {
    std::env::var_os(SUBPROCESS).is_some()
}

pub(super) struct Run {
    pub(super) passed: bool,
    pub(super) printed: String,
    pub(super) dir: TempDir,
}

impl Run {
    /// Returns the files in the report directory, apart from its `.gitignore`.
    pub(super) fn reports(&self) -> Vec<std::path::PathBuf> {
        let entries = std::fs::read_dir(self.dir.path().join("klamm-report")).into_iter().flatten();
        entries.map(|entry| entry.unwrap().path()).filter(|file| !file.ends_with(".gitignore")).collect()
    }
}

/// Runs the current test in a subprocess.
pub(super) fn run_again(environment: &[(&str, &str)], options: &[&str]) -> Run {
    // The builder selects the binary, which the subprocess must not build again.
    let _ = builder();
    let dir = tempfile::tempdir().unwrap();
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", std::thread::current().name().unwrap()]).args(options).current_dir(&dir);
    for variable in ["CI", "KLAMM_REPORT", "KLAMM_REPORT_DIR", "KLAMM_SEED", "NEXTEST", "RUST_TEST_NOCAPTURE"]
    {
        command.env_remove(variable);
    }
    command.envs(std::env::var_os("KLAMM").map(|binary| ("KLAMM_BINARY", binary)));
    let output = command.env(SUBPROCESS, "1").envs(environment.iter().copied()).output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(printed.contains("running 1 test"), "{printed}");
    Run { passed: output.status.success(), printed, dir }
}
