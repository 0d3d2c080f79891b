//! Browser tests of the web UI and HTML reports, using Playwright with Chromium or Firefox.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};

use crate::{clients, process, toolchain, workspace};

/// The programs that have to be on `PATH`.
pub const PROGRAMS: [&str; 3] = ["chromium", "node", "npm"];

/// The same for the tests in Firefox.
pub const FIREFOX_PROGRAMS: [&str; 3] = ["firefox-esr", "node", "npm"];

/// The timeout for a whole script. Each of its waits has a shorter timeout, so this one only stops
/// a browser that hangs. The longest script keeps two cores busy for over a minute, and takes five
/// times as long while other tests run.
const DEADLINE: Duration = Duration::from_mins(15);

/// Runs `tests/browser/plain.js`, which uses the web UI of a `klamm` binary that has no WebAssembly
/// engine. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails. The error includes the output's tail.
pub fn test_plain_build(klamm: &Path) -> Result<String> {
    run("plain", &[klamm])
}

/// Runs `tests/browser/engine.js`, which compares the WebAssembly engine with the CLI's output for
/// the scenarios under `root`. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or the results differ. The error includes the output's tail.
pub fn run_scenarios(module: &Path, root: &Path, json: &Path) -> Result<String> {
    run("engine", &[module, root, json])
}

/// Runs `tests/browser/studio.js`, which operates the studio and saves the resulting scenario to
/// `mine`. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails. The error includes the output's tail.
pub fn test_studio(klamm: &Path, mine: &Path) -> Result<String> {
    run("studio", &[klamm, mine])
}

/// Runs `tests/browser/stage.js`, which checks the stage of free play. Returns the script's `OK`
/// line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails. The error includes the output's tail.
pub fn test_cluster_view(klamm: &Path) -> Result<String> {
    run("stage", &[klamm])
}

/// Runs `tests/browser/living_cluster.js`, which checks free play's traffic, chart, settings and
/// leaders. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails. The error includes the output's tail.
pub fn test_living_cluster(klamm: &Path) -> Result<String> {
    run("living_cluster", &[klamm])
}

/// Runs `tests/browser/served.js`, which watches a live cluster of this `klamm` binary in the web
/// UI. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails.
pub fn test_live_view(klamm: &Path) -> Result<String> {
    run("served", &[klamm])
}

/// Runs `tests/browser/served_course.js`, which tries the course and free play of this `klamm`
/// binary. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails.
pub fn test_served_course(klamm: &Path) -> Result<String> {
    run("served_course", &[klamm])
}

/// Runs `tests/browser/playback.js`, which plays messages, opens the experiments and exports a run
/// with this `klamm` binary as the engine. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails.
pub fn test_playback(klamm: &Path) -> Result<String> {
    run("playback", &[klamm])
}

/// Runs `tests/browser/console.js`, which drives each tab of the console against a cluster of this
/// `klamm` binary. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails.
pub fn test_console(klamm: &Path) -> Result<String> {
    run("console", &[klamm])
}

/// Runs `tests/browser/schemas.js`, which drives the Schema Registry's views in the console and in
/// a report. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails.
pub fn test_schemas(klamm: &Path) -> Result<String> {
    run("schemas", &[klamm])
}

/// Runs `tests/browser/recorded.js`, which views a recording. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails.
pub fn test_recording_view(klamm: &Path, recording: &Path) -> Result<String> {
    run("recorded", &[klamm, recording])
}

/// Runs `tests/browser/report.js`, which opens a failed test's HTML report. Returns the script's
/// `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails.
pub fn open_report(page: &Path) -> Result<String> {
    run("report", &[page])
}

/// Runs `tests/browser/branch.js`, which continues from the same report in the studio. Returns the
/// script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails.
pub fn test_branch(page: &Path) -> Result<String> {
    run("branch", &[page])
}

/// Runs `tests/browser/diagnosis.js` on a directory with the reports of `failing_shop.py` and of an
/// exploration. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails.
pub fn diagnose_reports(directory: &Path) -> Result<String> {
    run("diagnosis", &[directory])
}

/// Runs `tests/browser/course.js`, which steps through the whole course. Returns the script's `OK`
/// line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails. The error includes the output's tail.
pub fn test_course(klamm: &Path) -> Result<String> {
    run("course", &[klamm])
}

/// Runs `tests/browser/site.js`, which reads the static site and starts its course. Returns the
/// script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails. The error includes the output's tail.
pub fn test_site(site: &Path) -> Result<String> {
    run("site", &[site])
}

fn run(script: &str, arguments: &[&Path]) -> Result<String> {
    run_in("chromium", script, arguments)
}

/// Runs a script of `tests/browser` in a browser. Returns the script's `OK` line.
///
/// # Errors
///
/// Fails if a program is missing or a check fails.
pub fn run_in(browser: &str, script: &str, arguments: &[&Path]) -> Result<String> {
    let browser = toolchain::find(browser).with_context(|| format!("`{browser}` is not installed"))?;
    let home = workspace::cache().join("browser");
    workspace::once_per_run("browser", || clients::npm(&workspace::root().join("tests/browser"), &home))?;
    let started = Instant::now();
    let mut node = Command::new("node");
    node.arg(home.join(script).with_extension("js")).arg(browser).args(arguments);
    node.env("WORKSPACE_ROOT", workspace::root());
    let name = format!("{script}-{}", clients::unique());
    let finished =
        process::Running::start(&name, node, &workspace::cache().join("logs"))?.finish(DEADLINE)?;
    clients::check_result(script, &finished, started.elapsed())
}
