//! The `klamm` binary as a process: `klamm serve --json`.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::sync::OnceLock;
use std::time::Duration;

use anyhow::{Context, Result, bail};

use crate::process::{self, Running};
use crate::{TIMEOUT, wait_until, workspace};

/// A running `klamm serve`; dropping it kills the process.
#[derive(Debug)]
pub struct Serve {
    process: Running,
    ready: serde_json::Value,
}

impl Serve {
    /// Starts `klamm serve --json --port 0` with extra `arguments` and waits until it accepts
    /// connections.
    ///
    /// # Errors
    ///
    /// Fails if the binary cannot be built, exits or times out. The error includes its stderr.
    pub fn start(arguments: &[&str]) -> Result<Self> {
        Self::start_in(&[], arguments)
    }

    /// As [`Serve::start`], with these variables in its environment.
    ///
    /// # Errors
    /// As [`Serve::start`].
    pub fn start_in(environment: &[(&str, &OsStr)], arguments: &[&str]) -> Result<Self> {
        Self::start_binary(&binary()?, environment, arguments)
    }

    /// As [`Serve::start_in`], with another binary.
    ///
    /// # Errors
    /// As [`Serve::start`].
    pub fn start_binary(binary: &Path, environment: &[(&str, &OsStr)], arguments: &[&str]) -> Result<Self> {
        let mut command = Command::new(binary);
        command.args(["serve", "--json", "--port", "0"]).args(arguments).envs(environment.iter().copied());
        let name = format!("klamm-{}-{:?}", std::process::id(), std::thread::current().id());
        let mut process = Running::start(&name, command, &workspace::cache().join("logs"))?;
        let line = wait_until(TIMEOUT, || {
            let output = process.stdout();
            if output.contains('\n') {
                return Some(output);
            }
            (!matches!(process.try_wait(), Ok(None))).then(String::new)
        })
        .unwrap_or_default();
        let Ok(ready) = serde_json::from_str::<serde_json::Value>(line.trim()) else {
            bail!(
                "klamm serve printed {line:?} instead of one line of JSON\n{}",
                process::tail(&process.stderr())
            );
        };
        ready["bootstrap"].as_str().context("no bootstrap address in the line of JSON")?;
        Ok(Self { process, ready })
    }

    /// `host:port,…`, every broker.
    pub fn bootstrap(&self) -> &str {
        self.ready["bootstrap"].as_str().unwrap_or_default()
    }

    /// Returns the control API's URL, or `None` without `--http`.
    pub fn http(&self) -> Option<&str> {
        self.ready["http"].as_str()
    }

    /// Returns the JSON line printed at startup.
    pub fn ready(&self) -> &serde_json::Value {
        &self.ready
    }

    /// Returns the bootstrap servers of the named listener.
    pub fn listener(&self, name: &str) -> Option<&str> {
        self.ready["listeners"][name].as_str()
    }

    /// Returns the log output so far.
    pub fn log(&self) -> String {
        self.process.stderr()
    }

    /// Kills the process with SIGKILL.
    ///
    /// # Errors
    ///
    /// Fails if the exit status cannot be read.
    pub fn kill(self) -> Result<()> {
        self.process.kill()
    }

    /// The process id.
    pub fn pid(&self) -> u32 {
        self.process.pid()
    }

    /// Shuts down gracefully and returns the exit status.
    ///
    /// # Errors
    ///
    /// Fails if the shutdown times out.
    pub fn stop(self) -> Result<ExitStatus> {
        self.process.terminate(TIMEOUT)?.context("klamm serve did not stop on SIGTERM")
    }
}

/// Returns the `klamm` binary, built once per process unless `KLAMM_BINARY` is set.
///
/// # Errors
///
/// Fails if compilation fails.
pub fn binary() -> Result<PathBuf> {
    static BUILT: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    let built = BUILT.get_or_init(|| build().map_err(|error| format!("{error:#}")));
    built.clone().map_err(anyhow::Error::msg)
}

fn build() -> Result<PathBuf> {
    if let Some(given) = std::env::var_os("KLAMM_BINARY") {
        return Ok(given.into());
    }
    let mut cargo = workspace::cargo();
    // `--examples` enables the features of the dev-dependencies, so that Cargo reuses the build of
    // `cargo test`.
    cargo.args(["build", "--bins", "--examples", "--message-format=json"]);
    let logs = workspace::cache().join("logs");
    let messages =
        process::run(&format!("build-{}", std::process::id()), cargo, &logs, Duration::from_secs(900))?;
    klamm_executable(&messages).context("cargo build reported no `klamm` executable")
}

/// Finds the `klamm` binary in Cargo's JSON messages, which list the artifacts in any order.
fn klamm_executable(messages: &str) -> Option<PathBuf> {
    messages.lines().find_map(|line| {
        let message: serde_json::Value = serde_json::from_str(line).ok()?;
        let executable = message["executable"].as_str()?;
        (message["target"]["name"] == "klamm").then(|| executable.into())
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn example_is_not_taken_for_the_binary() {
        let example = r#"{"target": {"name": "demo"}, "executable": "/demo"}"#;
        let binary = r#"{"target": {"name": "klamm"}, "executable": "/klamm"}"#;
        assert_eq!(
            super::klamm_executable(&[example, binary, example].join(
                "
"
            )),
            Some("/klamm".into())
        );
    }
}
