//! Runs `klamm serve` under callgrind, whose instruction counts are independent of machine load.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use klamm_tests::process::Running;
use klamm_tests::{TIMEOUT, wait_until};

/// Keeps glibc from copying with `rep movsb`, for which valgrind counts an instruction per byte. A
/// struct that grows past the threshold would otherwise seem to cost twenty times as much to move.
const GLIBC_TUNABLES: &str =
    "glibc.cpu.x86_rep_movsb_threshold=0x40000000:glibc.cpu.x86_rep_stosb_threshold=0x40000000";

/// Profiles a cluster from startup to shutdown while running `load`, which receives
/// `bootstrap.servers`.
pub(crate) fn profile(klamm: &Path, load: impl FnOnce(&str) -> Result<()>) -> Result<String> {
    let directory = tempfile::tempdir()?;
    let profile = directory.path().join("callgrind.out");
    let mut command = Command::new("valgrind");
    command.args(["--tool=callgrind", "--demangle=no"]).env("GLIBC_TUNABLES", GLIBC_TUNABLES);
    command.arg(format!("--callgrind-out-file={}", profile.display()));
    command.arg(klamm).args(["serve", "--json", "--port", "0"]);
    let process = Running::start("klamm", command, directory.path()).context("is valgrind installed?")?;
    let line = wait_until(TIMEOUT, || Some(process.stdout()).filter(|output| output.contains('\n')))
        .with_context(|| format!("klamm did not start: {}", process.stderr()))?;
    let line: serde_json::Value = serde_json::from_str(&line)?;
    load(line["bootstrap"].as_str().context("no bootstrap address in klamm's output")?)?;
    ensure!(
        process.terminate(TIMEOUT)?.is_some_and(|status| status.success()),
        "klamm did not shut down gracefully"
    );
    Ok(std::fs::read_to_string(profile)?)
}
