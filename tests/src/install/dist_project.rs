//! An empty project that must get klamm from a release's files alone.

use std::ffi::OsString;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result};
use tempfile::TempDir;

use super::DEADLINE;
use crate::{process, workspace};

/// The `klamm` on the project's `PATH`. It hides an installed binary, which a package without its
/// own binary would use.
const DECOY: &str = "#!/bin/sh\necho 'the package has not installed a klamm binary' >&2\nexit 1\n";

/// A temporary directory, and the environment of its commands.
pub(super) struct DistProject {
    name: &'static str,
    directory: TempDir,
    environment: Vec<(&'static str, OsString)>,
}

impl DistProject {
    /// Creates an empty project. `name` identifies its log files.
    pub(super) fn new(name: &'static str) -> Result<Self> {
        // Gradle names a project after its directory, and rejects the default prefix `.tmp`.
        let directory = TempDir::with_prefix("orders")?;
        let mut project = Self { name, directory, environment: Vec::new() };
        project.save(".bin/klamm", DECOY)?;
        project.run("chmod", &["+x", ".bin/klamm"])?;
        let inherited = std::env::var_os("PATH").unwrap_or_default();
        let path = [project.path(".bin")].into_iter().chain(std::env::split_paths(&inherited));
        project.set("PATH", std::env::join_paths(path)?);
        // The packages extract the binary to this directory.
        project.set("XDG_CACHE_HOME", project.path(".cache"));
        Ok(project)
    }

    pub(super) fn path(&self, file: &str) -> PathBuf {
        self.directory.path().join(file)
    }

    /// Sets an environment variable for all later commands.
    pub(super) fn set(&mut self, variable: &'static str, value: impl Into<OsString>) {
        self.environment.push((variable, value.into()));
    }

    pub(super) fn save(&self, file: &str, text: &str) -> Result<()> {
        let path = self.path(file);
        fs::create_dir_all(path.parent().context("the file has no directory")?)?;
        Ok(fs::write(path, text)?)
    }

    /// Copies a file of the repository into the project.
    pub(super) fn copy(&self, source: &str, file: &str) -> Result<()> {
        let text = fs::read_to_string(workspace::root().join(source)).with_context(|| source.to_owned())?;
        self.save(file, &text)
    }

    /// Runs a command and returns its stdout.
    pub(super) fn run(&self, program: &str, arguments: &[&str]) -> Result<String> {
        let mut command = Command::new(program);
        command.args(arguments).current_dir(self.directory.path());
        command.env_remove("KLAMM").env_remove("KLAMM_RELEASE_SHA256").envs(self.environment.iter().cloned());
        let name = format!("install-{}-{}", self.name, std::process::id());
        process::run(&name, command, &workspace::cache().join("logs"), DEADLINE)
    }
}
