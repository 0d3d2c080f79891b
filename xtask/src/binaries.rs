//! Runs the workspace's test binaries in parallel, because many are dominated by one long test.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::time::Instant;

use anyhow::{Context as _, bail, ensure};
use serde_json::Value;

use crate::slow::Selection;

/// A test binary.
struct Binary {
    /// The crate directory, which cargo uses as the working directory.
    home: PathBuf,
    file: PathBuf,
}

/// Builds and runs the tests. Those of the crate in `alone` run last, with no others in parallel.
///
/// # Errors
///
/// Fails if the build or any test fails.
pub(crate) fn run(mut build: Command, alone: &Path, selection: Selection) -> anyhow::Result<()> {
    build.args(["--no-run", "--message-format=json-render-diagnostics"]).stderr(Stdio::inherit());
    let built = build.output().context("cargo")?;
    ensure!(built.status.success(), "the tests do not build");
    let mut binaries = Vec::new();
    let mut klamm = None;
    for line in String::from_utf8(built.stdout)?.lines() {
        let message: Value = serde_json::from_str(line).with_context(|| line.to_owned())?;
        let (Some(file), Some(manifest)) =
            (message["executable"].as_str(), message["manifest_path"].as_str())
        else {
            continue;
        };
        if message["profile"]["test"] == true {
            let home = Path::new(manifest).parent().unwrap_or(alone).to_owned();
            binaries.push(Binary { home, file: file.into() });
        } else if message["target"]["name"] == "klamm" {
            klamm = Some(PathBuf::from(file));
        }
    }
    let (last, parallel): (Vec<_>, Vec<_>) = binaries.into_iter().partition(|binary| binary.home == alone);
    let klamm = klamm.context("cargo did not build the klamm binary")?;
    let workers = std::thread::available_parallelism().map_or(1, usize::from).min(parallel.len());
    let mut failed = run_in_parallel(parallel, &klamm, workers, selection)?;
    failed.extend(run_in_parallel(last, &klamm, 1, selection)?);
    ensure!(failed.is_empty(), "failed: {}", failed.join(", "));
    Ok(())
}

/// Runs `workers` binaries at a time with a prebuilt `klamm`, and returns the names of those that
/// failed. Prints each one's output when it exits.
fn run_in_parallel(
    binaries: Vec<Binary>,
    klamm: &Path,
    workers: usize,
    selection: Selection,
) -> anyhow::Result<Vec<String>> {
    let waiting = Mutex::new(binaries.into_iter());
    let next = || waiting.lock().ok()?.next();
    let worker = || {
        let mut failed = Vec::new();
        while let Some(binary) = next() {
            let started = Instant::now();
            let mut run = Command::new(&binary.file);
            run.current_dir(&binary.home).env("CARGO_MANIFEST_DIR", &binary.home);
            run.env("KLAMM_BINARY", klamm).args(selection.arguments());
            run.envs(proptest_seed(|name| std::env::var_os(name).is_some()));
            if workers == 1 && std::env::var_os("RUST_TEST_THREADS").is_none() {
                // Real-client tests mostly wait, so use more threads than CPUs.
                let cpus = std::thread::available_parallelism().map_or(1, usize::from);
                run.env("RUST_TEST_THREADS", (2 * cpus).to_string());
            }
            let [home, file] = [&binary.home, &binary.file].map(|path| path.file_name().unwrap_or_default());
            let name = format!("{} {}", home.display(), file.display());
            // A file instead of a pipe, which a test's child process could keep open.
            let log = tempfile::NamedTempFile::new()?;
            run.stderr(log.reopen()?);
            if workers == 1 {
                run.stdout(Stdio::inherit());
            }
            let ran = run.output().with_context(|| name.clone())?;
            let stderr = std::fs::read(log.path())?;
            std::io::stdout().write_all(&[ran.stdout.as_slice(), &stderr].concat())?;
            crate::skipped::record_from(&String::from_utf8_lossy(&stderr));
            let passed = ran.status.success();
            eprintln!("==> {name}: {} after {:.0?}", if passed { "ok" } else { "FAILED" }, started.elapsed());
            if !passed {
                failed.push(name);
            }
        }
        anyhow::Ok(failed)
    };
    std::thread::scope(|scope| {
        let workers: Vec<_> = (0..workers).map(|_| scope.spawn(worker)).collect();
        let mut failed = Vec::new();
        for worker in workers {
            match worker.join() {
                Ok(names) => failed.extend(names?),
                Err(_) => bail!("a thread that runs tests panicked"),
            }
        }
        Ok(failed)
    })
}

/// Returns the environment variable that makes property tests reproducible in CI, unless the caller
/// has chosen a seed.
fn proptest_seed(is_set: impl Fn(&str) -> bool) -> Option<(&'static str, &'static str)> {
    const SEED: &str = "PROPTEST_RNG_SEED";
    (is_set("CI") && !is_set(SEED)).then_some((SEED, "9092"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proptest_seed_is_fixed_only_in_ci() {
        assert_eq!(proptest_seed(|name| name == "CI"), Some(("PROPTEST_RNG_SEED", "9092")));
        assert_eq!(proptest_seed(|_| false), None);
        assert_eq!(proptest_seed(|_| true), None, "the caller's seed takes precedence");
    }
}
