//! Builds, lints and tests the studio, the web UI in `studio/`.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use crate::engine::{self, BuildVariant};
use crate::{clients, process, toolchain, workspace};

/// The programs that have to be on `PATH`.
pub const PROGRAMS: [&str; 2] = ["node", "npm"];

/// The timeout for an installation or tool.
const DEADLINE: Duration = Duration::from_secs(420);

fn directory() -> PathBuf {
    workspace::root().join("studio")
}

/// Runs a program in `studio/`.
fn run(name: &str, program: &str, arguments: &[&str]) -> Result<()> {
    let mut command = Command::new(program);
    command.args(arguments).current_dir(directory());
    process::run(&format!("studio-{name}"), command, &workspace::cache().join("logs"), DEADLINE).map(drop)
}

/// Installs the build dependencies if needed.
fn install() -> Result<()> {
    toolchain::require(&PROGRAMS).context("cannot build the web UI")?;
    let _lock = workspace::lock("studio")?;
    let pinned = ["package.json", "package-lock.json"].map(|name| directory().join(name));
    // The stamp is deleted together with the packages.
    clients::once(&directory().join("node_modules/.klamm-stamp"), &pinned, || {
        run("install", "npm", &["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"])
    })
}

/// Type-checks and lints the sources.
///
/// # Errors
///
/// Fails if either check reports a problem.
pub fn check() -> Result<()> {
    install()?;
    run("types", "node", &["node_modules/typescript/bin/tsc"])?;
    run("lint", "node", &["node_modules/@biomejs/biome/bin/biome", "ci", "--error-on-warnings"])
}

/// Lints the scripts in another directory, using its `biome.json`.
///
/// # Errors
///
/// Fails if the linter reports a problem.
pub fn lint(directory: &Path) -> Result<()> {
    install()?;
    let directory = directory.to_string_lossy();
    let rules = format!("--config-path={directory}");
    run(
        "lint-others",
        "node",
        &["node_modules/@biomejs/biome/bin/biome", "lint", "--error-on-warnings", &rules, &directory],
    )
}

/// Runs the unit tests, which need no browser and no engine.
///
/// # Errors
///
/// Fails if a test fails.
pub fn test() -> Result<()> {
    install()?;
    run("test", "node", &["test.js"])
}

/// The timeout for trying thousands of sequences of actions.
const TASKS_DEADLINE: Duration = Duration::from_secs(1150);

/// Runs `studio/tests/tasks/run.js` with these options. It compares the feedback of the course's
/// tasks with an oracle, and uses this `klamm` binary as the engine.
///
/// # Errors
///
/// Fails if a verdict or a hint is false.
pub fn test_tasks(klamm: &Path, options: &[&str]) -> Result<()> {
    install()?;
    let mut command = Command::new("node");
    command.arg("tests/tasks/run.js").arg(klamm).args(options).current_dir(directory());
    let name = format!("studio-tasks{}", options.concat());
    process::run(&name, command, &workspace::cache().join("logs"), TASKS_DEADLINE).map(drop)
}

/// Runs `studio/tests/messages/run.js`, which rebuilds the replicas' offsets from the messages that
/// the stage shows. It uses this `klamm` binary as the engine.
///
/// # Errors
///
/// Fails if an offset differs from the engine's, or a scene lists another message than it shows.
pub fn test_messages(klamm: &Path) -> Result<()> {
    install()?;
    run("messages", "node", &["tests/messages/run.js", &klamm.to_string_lossy()])
}

/// The committed files: the web UI without an engine, and the course with the scenarios.
const BUNDLE: [&str; 2] =
    ["crates/diagnosis/klamm-diagnosis/web-ui.html", "crates/tools/klamm-http/course.html"];

/// Writes the files of [`BUNDLE`] to these paths.
fn build_bundle([page, course]: &[PathBuf; 2]) -> Result<()> {
    install()?;
    run("bundle", "node", &["build.js", &page.to_string_lossy(), "--course", &course.to_string_lossy()])
}

/// Regenerates the committed web UI and course.
///
/// # Errors
///
/// Fails if a program is missing or compilation fails.
pub fn write_bundle() -> Result<()> {
    build_bundle(&BUNDLE.map(|file| workspace::root().join(file)))
}

/// Checks that the committed web UI and course were built from the current sources.
///
/// # Errors
///
/// Fails if one of them is stale, or cannot be built.
pub fn check_bundle() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let built = ["page.html", "course.html"].map(|name| directory.path().join(name));
    build_bundle(&built)?;
    for (committed, built) in BUNDLE.iter().zip(&built) {
        ensure!(
            std::fs::read(built)? == std::fs::read(workspace::root().join(committed))?,
            "{committed} does not match its sources in studio/, scenarios/ and docs/concepts/; run \
             `cargo xtask codegen web-ui`"
        );
    }
    Ok(())
}

/// The file next to the release variant's `index.html` that has the engine for the binary.
pub const ENGINE_FILE: &str = "engine.html.gz";

/// Builds the web UI with the engine once per run, and returns the path of `index.html`. The
/// release variant also writes [`ENGINE_FILE`].
///
/// # Errors
///
/// Fails if a program is missing or compilation fails.
pub fn build(variant: BuildVariant) -> Result<PathBuf> {
    install()?;
    let module = engine::build(variant)?;
    let page = module.with_file_name("index.html");
    let is_release = variant == engine::RELEASE;
    let name = if is_release { "build" } else { "build-test" };
    workspace::once_per_run(&format!("studio-{name}"), || {
        let engine_file = module.with_file_name(ENGINE_FILE);
        let [page, module, engine_file] = [&page, &module, &engine_file].map(|file| file.to_string_lossy());
        let mut arguments = vec!["build.js", &page, &module];
        arguments.extend(is_release.then_some(&*engine_file));
        run(name, "node", &arguments)
    })?;
    Ok(page)
}

/// Replaces a directory's contents with the site: the web UI from [`build`], the course and the
/// manual.
///
/// # Errors
///
/// Fails if a link is broken. The error includes the output's tail.
pub fn site(page: &Path, directory: &Path) -> Result<()> {
    run("site", "node", &["site.js", &page.to_string_lossy(), &directory.to_string_lossy()])
}
