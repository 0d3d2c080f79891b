//! An empty project outside the repository, in which a page's commands run.

use std::fs::{self, File};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};
use tempfile::TempDir;

use super::DEADLINE;
use super::page::Docs;
use crate::process::{self, Finished, Running};
use crate::{java, wait_until, workspace};

/// The placeholder that the pages use for the path of the checkout.
const CHECKOUT: &str = "/path/to/klamm";
/// The prefix of the commands that run this test, so that running them here would recurse.
const XTASK_TEST: &str = "cargo xtask test";
/// The prefix of the commands that build and run the binary in a checkout.
const CARGO_RUN: &str = "cargo run ";
/// The command with which a quickstart builds the binary, unless the README's command has.
pub(super) const BUILD: &str = "(cd /path/to/klamm && cargo run -- --version)";
/// The command that puts that binary on the `PATH`.
pub(super) const EXPORT_PATH: &str = r#"export PATH="/path/to/klamm/target/debug:$PATH""#;
/// Cargo's target directory for all projects, and for the checkout that they build.
const TARGET_DIR: &str = "target/install";
/// The ports of `klamm serve` without options, which the client commands also use by default.
const DEFAULT_PORTS: [u16; 3] = [9092, 9093, 9094];

/// A temporary project, with its own directory for installed binaries.
pub(super) struct Project<'a> {
    /// Identifies the log files and the Maven repository.
    name: String,
    /// The binary that replaces the build in the commands that compile klamm.
    binary: Option<&'a Path>,
    /// The directory that [`EXPORT_PATH`] has added.
    exported: Option<PathBuf>,
    /// The server that a command has started, and the lock on its ports.
    server: Option<(Running, File)>,
    home: TempDir,
}

impl<'a> Project<'a> {
    /// Creates an empty directory for the page `name` of these docs.
    pub(super) fn new(docs: &Docs, name: &str, binary: Option<&'a Path>) -> Result<Self> {
        let name = if docs.is_current() { name.to_owned() } else { format!("released-{name}") };
        let project = Self { name, binary, exported: None, server: None, home: tempfile::tempdir()? };
        // The jars of an earlier run must not hide a failed installation.
        let installed_jars = project.maven_repository().join("klamm");
        if installed_jars.exists() {
            fs::remove_dir_all(installed_jars)?;
        }
        fs::create_dir(project.directory())?;
        fs::create_dir(project.home.path().join("bin"))?;
        Ok(project)
    }

    fn directory(&self) -> PathBuf {
        self.home.path().join("orders")
    }

    /// Returns Maven's local repository. Projects run in parallel and install jars into it, so
    /// each has its own.
    fn maven_repository(&self) -> PathBuf {
        workspace::root().join(TARGET_DIR).join("maven").join(&self.name)
    }

    /// Writes a file in the project.
    pub(super) fn save(&self, file: &str, code: &str) -> Result<()> {
        let path = self.directory().join(file);
        fs::create_dir_all(path.parent().context("the file has no directory")?)?;
        Ok(fs::write(path, resolve(code))?)
    }

    /// Runs a command of a page, and returns its stdout. A server keeps running until the project
    /// is dropped.
    pub(super) fn run(&mut self, line: &str) -> Result<String> {
        if line.starts_with(XTASK_TEST) {
            return Ok(String::new());
        }
        if line == EXPORT_PATH {
            self.exported = Some(match self.binary {
                Some(binary) => binary.parent().context("the binary has no directory")?.to_owned(),
                None => workspace::root().join(TARGET_DIR).join("debug"),
            });
            return Ok(String::new());
        }
        let mut line = line.to_owned();
        if let Some(binary) = self.binary {
            let binary = binary.display();
            if line.starts_with("cargo install ") {
                line = Self::install_prebuilt(&line, &binary.to_string())?;
            } else if line == BUILD {
                line = format!("{binary} --version");
            } else if line.starts_with(CARGO_RUN) {
                let (_, arguments) = line.split_once(" -- ").context("`cargo run` must have ` -- `")?;
                line = format!("{binary} {arguments}");
            }
        }
        if line.split(' ').any(|word| word == "serve" || word == "studio") {
            return self.serve(&line);
        }
        // Other tests use the build directory of the Java package too.
        let _alone = line.starts_with("mvn install ").then(java::package).transpose()?;
        Ok(self.try_run(&line)?.success(&line)?.stdout)
    }

    /// Runs a command that may fail.
    pub(super) fn try_run(&self, line: &str) -> Result<Finished> {
        self.start(&self.name, line)?.finish(DEADLINE)
    }

    /// Returns a command that has the effect of a `cargo install` command, without the build.
    fn install_prebuilt(line: &str, binary: &str) -> Result<String> {
        let (_, package) = line.split_once(" --path ").context("`cargo install` must end with --path")?;
        let package = workspace::root().join(resolve(package));
        ensure!(package == workspace::root().join("crates/klamm-cli"), "`{line}` does not install klamm-cli");
        Ok(format!("ln -sf {binary} \"$CARGO_INSTALL_ROOT/bin/klamm\""))
    }

    /// Starts a server on the default ports, and waits until it listens there. Later commands must
    /// not reach any other process on these ports.
    fn serve(&mut self, line: &str) -> Result<String> {
        self.server = None;
        let lock = workspace::lock("default-ports")?;
        for port in DEFAULT_PORTS {
            TcpListener::bind(("127.0.0.1", port))
                .with_context(|| format!("`{line}` needs port {port}; stop the process that uses it"))?;
        }
        let mut server = self.start(&format!("{}-server", self.name), line)?;
        let address = format!("127.0.0.1:{}", DEFAULT_PORTS[0]);
        let is_listening = wait_until(DEADLINE, || match server.try_wait() {
            Ok(None) => server.stdout().contains(&address).then_some(true),
            _ => Some(false),
        });
        if is_listening != Some(true) {
            bail!("`{line}` did not start a server on {address}\n{}", process::tail(&server.stderr()));
        }
        let banner = server.stdout();
        self.server = Some((server, lock));
        Ok(banner)
    }

    /// Starts a command. `name` identifies its log files.
    pub(super) fn start(&self, name: &str, line: &str) -> Result<Running> {
        let (root, home) = (workspace::root(), self.home.path());
        let is_for_checkout = line.starts_with(CARGO_RUN)
            || line.starts_with("cargo xtask ")
            || line.contains("--path crates/");
        let mut bash = Command::new("bash");
        bash.args(["-o", "pipefail", "-c", &resolve(line)]);
        bash.current_dir(if is_for_checkout { root.clone() } else { self.directory() });
        // The project must use the binary that it installed. A virtual environment, if there is
        // one, is active.
        let inherited = std::env::var_os("PATH").unwrap_or_default();
        let mut own = vec![home.join("bin"), self.directory().join(".venv/bin")];
        own.extend(self.exported.clone());
        bash.env("PATH", std::env::join_paths(own.into_iter().chain(std::env::split_paths(&inherited)))?);
        bash.env_remove("KLAMM").env("CARGO_INSTALL_ROOT", home).env("BROWSER", "true");
        // Share build artifacts between projects, but not with the user's own.
        bash.env("CARGO_TARGET_DIR", root.join(TARGET_DIR));
        bash.env("MAVEN_OPTS", format!("-Dmaven.repo.local={}", self.maven_repository().display()));
        Running::start(&format!("guide-{name}"), bash, &workspace::cache().join("logs"))
    }
}

/// Replaces the placeholder for the checkout.
fn resolve(text: &str) -> String {
    text.replace(CHECKOUT, &workspace::root().to_string_lossy())
}
