//! Builds and lints the studio, the web UI in `studio/`.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Result, bail};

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
    if let Some(program) = toolchain::missing(&PROGRAMS) {
        bail!("building the web UI requires `{program}`, which is not installed");
    }
    std::fs::create_dir_all(workspace::cache())?;
    let lock = std::fs::File::create(workspace::cache().join("studio.lock"))?;
    lock.lock()?;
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

/// Builds the engine and the web UI, and returns the path of `index.html`. The release variant also
/// writes `index.html.gz`.
///
/// # Errors
///
/// Fails if a program is missing or compilation fails.
pub fn build(audience: BuildVariant) -> Result<PathBuf> {
    // The tests of one process share the temporary file below.
    static BUILDING: Mutex<()> = Mutex::new(());
    let _guard = BUILDING.lock().unwrap_or_else(PoisonError::into_inner);
    install()?;
    let module = engine::build(audience)?;
    let page = module.with_file_name("index.html");
    // Write to a temporary file and rename it, for concurrent readers.
    let next = page.with_extension(format!("{}.next", std::process::id()));
    let (module, to) = (module.to_string_lossy(), next.to_string_lossy());
    let mut arguments = vec!["build.js", &*module, &*to];
    if audience == engine::RELEASE {
        arguments.push("--small");
    }
    run("build", "node", &arguments)?;
    if audience == engine::RELEASE {
        std::fs::rename(next.with_added_extension("gz"), page.with_added_extension("gz"))?;
    }
    std::fs::rename(&next, &page)?;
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
