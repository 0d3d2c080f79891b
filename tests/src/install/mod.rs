//! Installs the release artifacts as a user would, in empty projects outside the repository, and
//! runs a short test in each: a quickstart as written ([`Guide`]), or one from `tests/install`.

mod dist_project;
mod examples;
mod go;
mod guide;
mod java;
mod javascript;
#[cfg(test)]
mod package_examples;
mod page;
mod project;
mod python;
mod recipes;
mod rust;
#[cfg(test)]
mod snippets;
mod transcript;

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;

pub use examples::{changed_examples, documented_examples};
pub use go::go_library;
pub use guide::Guide;
pub use java::{gradle, maven};
pub use javascript::{npm_git, npm_tarballs};
pub use page::{Block, Docs, Failure, blocks};
pub use python::{pip_git, pip_sdist, pip_wheel};
pub use rust::{cargo_add, cargo_install};
pub use transcript::Transcripts;

use crate::{process, toolchain, workspace};

/// The timeout for one step. Some steps build klamm from source.
const DEADLINE: Duration = Duration::from_secs(3_000);

/// The name and function of an installation method.
pub type Installation<'a> = (&'static str, &'a dyn Fn() -> Result<()>);

/// Calls `run` with each installation that needs only the release in `dist`. `go_module` is the
/// path of its Go module, if it has one.
pub fn from_dist(dist: &Path, go_module: Option<&str>, mut run: impl FnMut(Installation<'_>)) {
    match go_module {
        Some(module) => run(("a Go library and its user", &|| go_library(dist, module))),
        None => toolchain::report_skip("a Go library and its user", "the release was built without --home"),
    }
    run(("a Gradle project", &|| gradle(dist)));
    run(("a Maven project", &|| maven(dist)));
    run(("npm install of the tarballs", &|| npm_tarballs(dist)));
    run(("pip install of the wheel", &|| pip_wheel(dist)));
}

/// Calls `run` with each installation that compiles klamm, from the git URL or from `dist`.
pub fn from_source(dist: &Path, run: impl FnMut(Installation<'_>)) {
    let all: [Installation<'_>; 4] = [
        ("cargo add --git", &cargo_add),
        ("cargo install --git", &cargo_install),
        ("pip install from the git URL", &|| pip_git(None)),
        // Its files have a fixed, old time, so Cargo reuses whatever was compiled last. That must
        // be the build of this commit above, and not one of an earlier release.
        ("pip install of the source distribution", &|| pip_sdist(dist)),
    ];
    all.into_iter().for_each(run);
}

/// Returns this repository's git URL.
fn git_url() -> String {
    format!("file://{}", workspace::root().display())
}

/// Runs a command in a project and returns its stdout.
fn step(project: &Path, program: &str, arguments: &[&str]) -> Result<String> {
    step_with(project, None, program, arguments)
}

/// Like `step`, optionally setting `KLAMM` to a binary.
fn step_with(project: &Path, klamm: Option<&Path>, program: &str, arguments: &[&str]) -> Result<String> {
    let mut command = Command::new(program);
    command.args(arguments).current_dir(project);
    match klamm {
        Some(klamm) => command.env("KLAMM", klamm),
        // The project must use the binary that it installed.
        None => command.env_remove("KLAMM"),
    };
    // Share build artifacts between projects.
    command.env("CARGO_TARGET_DIR", workspace::root().join("target/install"));
    let called = Path::new(program).file_name().unwrap_or_default().display();
    let name = format!("install-{called}-{}-{:?}", std::process::id(), std::thread::current().id());
    process::run(&name, command, &workspace::cache().join("logs"), DEADLINE)
}
