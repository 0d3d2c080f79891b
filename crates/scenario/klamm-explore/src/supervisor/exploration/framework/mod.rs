//! Adapters for test runners: they list a command's tests, rerun one, and read why it failed.

use std::ffi::OsString;
use std::io;
use std::path::Path;
use std::process::Command;

use crate::{Job, TestResult};

use self::timed_output::TimedOutput;
use super::deployment::{Deployment, TEST_LOG, read_tail};
use super::wakeup::Channel;

mod cargo;
mod go;
mod gradle;
mod jest;
mod nextest;
pub(super) mod pytest;
mod timed_output;

/// The test runner of a command. The numbers are positions in the command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Framework {
    /// pytest, whose arguments start at this position.
    Pytest(usize),
    /// `go test`, whose arguments start at this position.
    Go(usize),
    Jest(jest::Flavor),
    /// Cargo, whose arguments start at this position.
    Cargo(usize, cargo::Harness),
    Gradle,
    Maven,
    /// Any other command, which is rerun as a whole.
    Other,
}

/// The pipes to a running command, if its runner needs any.
#[derive(Default)]
pub(super) struct Pipes {
    /// The channel for requests, if the process can run one test after another.
    pub(super) requests: Option<Channel>,
    pub(super) output: Option<TimedOutput>,
}

/// Returns the name of the program that a word of a command may be.
pub fn program(word: &OsString) -> &str {
    let path = Path::new(word);
    let is_launcher = path
        .extension()
        .is_some_and(|extension| ["exe", "cmd", "bat", "js", "mjs"].iter().any(|known| extension == *known));
    let name = if is_launcher { path.file_stem() } else { path.file_name() };
    name.and_then(|name| name.to_str()).unwrap_or_default()
}

impl Framework {
    pub(super) fn of(command: &[OsString]) -> Self {
        let find = |(index, word)| match program(word) {
            // The plugin could not be imported if the command replaced its search path.
            _ if word.to_string_lossy().starts_with("PYTHONPATH=") => Some(Self::Other),
            // These pass only some variables to the tests.
            "tox" | "nox" | "docker" | "bazel" => Some(Self::Other),
            // In `uv run --with pytest pytest`, the first one is a package.
            "pytest" | "py.test" if index == 0 || command[index - 1] != "--with" => {
                Some(Self::Pytest(index + 1))
            }
            "go" if command.get(index + 1).is_some_and(|next| next == "test") => Some(Self::Go(index + 2)),
            "cargo" => cargo::Harness::of(&command[index..]).map(|harness| Self::Cargo(index + 1, harness)),
            "gradle" | "gradlew" => Some(Self::Gradle),
            "mvn" | "mvnw" => Some(Self::Maven),
            _ => jest::Flavor::of(&command[index..]).map(Self::Jest),
        };
        command.iter().enumerate().find_map(find).unwrap_or(Self::Other)
    }

    /// Returns whether simultaneous runs would overwrite each other's files.
    pub(super) const fn shares_build_directory(self) -> bool {
        matches!(self, Self::Gradle | Self::Maven)
    }

    /// Returns whether one test of the command can be run alone.
    pub(super) const fn selects_tests(self) -> bool {
        matches!(self, Self::Pytest(_) | Self::Go(_) | Self::Jest(_) | Self::Cargo(..))
    }

    /// Returns whether the output must be converted before it can be shown.
    pub(super) const fn prints_events(self) -> bool {
        matches!(self, Self::Go(_))
    }

    /// Returns whether each test has its own process group, which only the runner can end.
    pub(super) const fn detaches_tests(self) -> bool {
        matches!(self, Self::Cargo(_, cargo::Harness::Nextest))
    }

    /// Writes the files that the runner loads into the exploration's temporary directory.
    pub(super) fn install(self, root: &Path) -> io::Result<()> {
        match self {
            Self::Pytest(_) => pytest::install(root),
            Self::Jest(_) => jest::install(root),
            Self::Gradle => gradle::install(root),
            _ => Ok(()),
        }
    }

    /// Adds the arguments of `words` to `command`, changed so that it runs a job.
    pub(super) fn configure(
        self,
        command: &mut Command,
        words: &[OsString],
        job: &Job<'_>,
        root: &Path,
        deployment: &Deployment<'_>,
    ) -> io::Result<Pipes> {
        let mut pipes = Pipes::default();
        match self {
            Self::Pytest(start) => {
                command.args(&words[1..start]).args(["-p", pytest::MODULE]).args(&words[start..]);
                pipes.requests = pytest::configure(command, job, root, deployment.wakeup)?;
            }
            Self::Go(start) => {
                command.args(&words[1..start]).args(go::arguments(&words[start..], job.test));
                let log = deployment.open_log(TEST_LOG)?;
                command.stdout(log.try_clone()?).stderr(log);
            }
            Self::Jest(flavor) => flavor.configure(command, &words[1..], job, root)?,
            Self::Cargo(start, harness) => {
                command.args(&words[1..start]).args(harness.arguments(&words[start..], job.test));
                command.envs(harness.variables().iter().copied());
                if !deployment.shows_output()? {
                    pipes.output = Some(TimedOutput::attach(command, deployment.open_log(TEST_LOG)?)?);
                }
            }
            Self::Gradle => {
                command.args(&words[1..]).args(gradle::arguments(root));
            }
            Self::Maven | Self::Other => {
                command.args(&words[1..]);
            }
        }
        Ok(pipes)
    }

    /// Returns the output and the tests of a finished run.
    pub(super) fn read(self, dir: &Path, log: &Path, timed: Option<TimedOutput>) -> io::Result<TestResult> {
        let lines = timed.map(TimedOutput::finish).unwrap_or_default();
        let mut result = TestResult { output: read_tail(log)?, ..TestResult::default() };
        match self {
            Self::Pytest(_) => pytest::read(dir, &mut result),
            Self::Go(_) => go::read(log, &mut result)?,
            Self::Jest(_) => result.tests = jest::read(dir),
            Self::Cargo(_, harness) => result.tests = harness.tests(&lines),
            Self::Gradle | Self::Maven | Self::Other => {}
        }
        Ok(result)
    }
}

/// Removes an option with any of these names from `words`, and returns its last value.
fn take_option(words: &mut Vec<OsString>, names: &[&str]) -> Option<String> {
    take_options(words, names).pop()
}

/// Removes an option with any of these names from `words`, and returns all its values.
fn take_options(words: &mut Vec<OsString>, names: &[&str]) -> Vec<String> {
    let mut values = Vec::new();
    while let Some(index) = words
        .iter()
        .position(|word| names.iter().any(|name| word.to_string_lossy().split('=').next() == Some(name)))
    {
        let word = words.remove(index).to_string_lossy().into_owned();
        if let Some((_, value)) = word.split_once('=') {
            values.push(value.to_owned());
        } else if index < words.len() {
            values.push(words.remove(index).to_string_lossy().into_owned());
        }
    }
    values
}

/// Escapes text for a regular expression of Go or JavaScript.
fn escape_regex(text: &str) -> String {
    let escape = |c: char| if r"\.+*?()|[]{}^$".contains(c) { format!("\\{c}") } else { c.to_string() };
    text.chars().map(escape).collect()
}

#[cfg(test)]
fn words(line: &str) -> Vec<OsString> {
    line.split(' ').map(OsString::from).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runner_is_found_after_a_launcher() {
        for (line, expected) in [
            (".venv/bin/pytest -q", Framework::Pytest(1)),
            ("uv run --with pytest pytest", Framework::Pytest(5)),
            ("python -m pytest go", Framework::Pytest(3)),
            ("env PYTHONPATH=. pytest", Framework::Other),
            ("python pytest.py", Framework::Other),
            ("go test ./...", Framework::Go(2)),
            ("go run .", Framework::Other),
            ("cargo +nightly test -p shop", Framework::Cargo(1, cargo::Harness::Libtest)),
            ("nice cargo nextest run", Framework::Cargo(2, cargo::Harness::Nextest)),
            ("cargo run test", Framework::Other),
            ("./gradlew test", Framework::Gradle),
        ] {
            assert_eq!(Framework::of(&words(line)), expected, "{line}");
        }
    }
}
