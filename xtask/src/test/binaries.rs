//! Builds the test binaries, and lists their tests.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use klamm_tests::workspace;
use serde_json::Value;

use crate::check;

/// The start of the reason with which a slow test is ignored.
const SLOW: &str = "slow: ";

/// A test binary.
pub(super) struct Binary {
    /// The name of its package.
    pub(super) package: String,
    /// The package's directory, which Cargo uses as the working directory.
    home: PathBuf,
    file: PathBuf,
}

impl Binary {
    /// Returns the names of the tests that the options select.
    fn names(&self, options: &[&str]) -> Result<Vec<String>> {
        let listed = Command::new(&self.file).args(["--list", "--format", "terse"]).args(options).output()?;
        ensure!(listed.status.success(), "cannot list the tests of {}", self.file.display());
        let lines = String::from_utf8(listed.stdout)?;
        Ok(lines.lines().filter_map(|line| line.strip_suffix(": test")).map(str::to_owned).collect())
    }

    /// Returns the reason of each ignored test, by its name. A list of tests has no reasons, so
    /// this starts a run that selects only the ignored ones.
    fn ignore_reasons(&self) -> Result<BTreeMap<String, String>> {
        let ignored = self.names(&["--ignored"])?;
        let mut reasons = BTreeMap::new();
        if ignored.is_empty() {
            return Ok(reasons);
        }
        let run = Command::new(&self.file).args(["--color=never", "--exact"]).args(&ignored).output()?;
        for line in String::from_utf8(run.stdout)?.lines() {
            if let Some(result) = line.strip_prefix("test ")
                && let Some((name, reason)) = result.split_once(" ... ignored")
            {
                let name = name.trim_end_matches(" - should panic");
                reasons.insert(name.to_owned(), reason.trim_start_matches(", ").to_owned());
            }
        }
        for name in ignored {
            ensure!(reasons.contains_key(&name), "{} does not report {name} as ignored", self.file.display());
        }
        Ok(reasons)
    }
}

/// The command that runs a test in CI. Each test is in exactly one suite.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Suite {
    /// `cargo test`
    Cargo,
    /// `cargo xtask test --extended`
    Extended,
    /// `cargo xtask test --slow`
    Slow,
}

impl Suite {
    fn of(ignore_reason: Option<&str>, is_default_member: bool) -> Self {
        match ignore_reason {
            Some(reason) if reason.starts_with(SLOW) => Self::Slow,
            None if is_default_member => Self::Cargo,
            _ => Self::Extended,
        }
    }
}

/// A test that a binary contains.
pub(super) struct ListedTest<'a> {
    pub(super) binary: &'a Binary,
    pub(super) name: String,
    pub(super) suite: Suite,
}

/// The result of building the tests.
#[derive(Default)]
pub(super) struct Binaries {
    tests: Vec<Binary>,
    /// The `klamm` binary, if its package is selected. Otherwise the tests that need it build it.
    klamm: Option<PathBuf>,
    /// Whether a selected package can have doc tests.
    pub(super) has_library: bool,
}

/// Returns the name in a package id, such as `path+file:///a/tests#klamm-tests@0.1.0`. Cargo omits
/// the name if it is that of the directory.
fn package_name(id: &str) -> Option<&str> {
    let (url, fragment) = id.rsplit_once('#')?;
    fragment.split_once('@').map(|(name, _)| name).or_else(|| url.rsplit('/').next())
}

/// Returns the names of the packages that plain `cargo test` selects.
fn default_members() -> Result<Vec<String>> {
    let output = workspace::cargo().args(["metadata", "--no-deps", "--format-version=1"]).output()?;
    let metadata: Value = serde_json::from_slice(&output.stdout).context("cargo metadata")?;
    let ids = metadata["workspace_default_members"].as_array().context("Cargo lists no default members")?;
    Ok(ids.iter().filter_map(Value::as_str).filter_map(package_name).map(str::to_owned).collect())
}

impl Binaries {
    /// Builds the tests that a `cargo test` command selects.
    pub(super) fn build(mut build: Command) -> Result<Self> {
        // `--all-targets` would also build the unit tests of a library with `test = false`.
        build.args(["--tests", "--benches", "--examples"]);
        build.args(["--no-run", "--message-format=json-render-diagnostics"]);
        let built = build.stderr(Stdio::inherit()).output().context("cargo")?;
        ensure!(built.status.success(), "the tests do not build");
        let mut binaries = Self::default();
        for line in String::from_utf8(built.stdout)?.lines() {
            let message: Value = serde_json::from_str(line).with_context(|| line.to_owned())?;
            let Some(file) = message["executable"].as_str() else { continue };
            // A benchmark is built only to check it.
            if message["profile"]["test"] == true && message["target"]["kind"][0] != "bench" {
                let package = message["package_id"].as_str().and_then(package_name);
                let home =
                    message["manifest_path"].as_str().and_then(|manifest| Path::new(manifest).parent());
                let (package, home) =
                    package.zip(home).with_context(|| format!("unknown package in {line}"))?;
                binaries.tests.push(Binary {
                    package: package.to_owned(),
                    home: home.to_owned(),
                    file: file.into(),
                });
                binaries.has_library |= message["target"]["doctest"] == true;
            } else if message["target"]["name"] == "klamm" {
                binaries.klamm = Some(file.into());
            }
        }
        binaries.tests.sort_by(|a, b| (&a.package, &a.file).cmp(&(&b.package, &b.file)));
        Ok(binaries)
    }

    /// Returns all tests, including the ignored ones.
    pub(super) fn list(&self) -> Result<Vec<ListedTest<'_>>> {
        let mut tests = Vec::new();
        let default_members = default_members()?;
        for binary in &self.tests {
            let is_default_member = default_members.contains(&binary.package);
            let reasons = binary.ignore_reasons()?;
            for name in binary.names(&[])? {
                let suite = Suite::of(reasons.get(&name).map(String::as_str), is_default_member);
                tests.push(ListedTest { binary, name, suite });
            }
        }
        Ok(tests)
    }

    /// Returns the command that runs one test.
    pub(super) fn command(&self, binary: &Binary, test: &str) -> Command {
        let mut command = Command::new(&binary.file);
        command.args(["--include-ignored", "--exact", test]);
        command.current_dir(&binary.home).env("CARGO_MANIFEST_DIR", &binary.home);
        command.env(workspace::RUN_VAR, workspace::run_id());
        command.envs(self.klamm.as_ref().map(|klamm| ("KLAMM_BINARY", klamm)));
        // The projects that a test builds are not subject to this workspace's lints.
        command.env_remove(check::WRAPPER_VAR);
        // Container images often set this variable. pip compiles nothing either, so each Python
        // process would compile pytest and the clients again.
        command.env_remove("PYTHONDONTWRITEBYTECODE");
        if std::env::var_os("MAVEN_OPTS").is_none() {
            // The optimizing compiler would use much of the CPU time of Maven's short runs.
            command.env("MAVEN_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC");
        }
        command
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn xtask_runs_the_tests_that_cargo_test_omits() {
        assert_eq!(Suite::of(None, true), Suite::Cargo);
        assert_eq!(Suite::of(None, false), Suite::Extended);
        assert_eq!(Suite::of(Some("needs bash"), true), Suite::Extended);
        assert_eq!(Suite::of(Some("slow: starts Apache Kafka"), true), Suite::Slow);
        assert_eq!(Suite::of(Some("slow: starts Apache Kafka"), false), Suite::Slow);
    }

    /// This test is ignored so that it can find its own reason.
    #[test]
    #[ignore = "run by `cargo xtask test --extended`"]
    fn ignore_reason_is_read_from_the_binary() {
        let file = std::env::current_exe().unwrap();
        let reasons = Binary { package: String::new(), home: PathBuf::new(), file }.ignore_reasons().unwrap();
        let own_reason = &reasons["test::binaries::tests::ignore_reason_is_read_from_the_binary"];
        assert_eq!(own_reason, "run by `cargo xtask test --extended`");
    }

    #[test]
    fn cargo_test_omits_the_packages_that_need_other_languages() {
        let members = default_members().unwrap();
        assert!(members.iter().any(|member| member == "klamm-core-tests"), "{members:?}");
        assert!(!members.iter().any(|member| crate::test::CLIENT_PACKAGES.contains(&member.as_str())));
    }

    #[test]
    fn package_name_is_in_the_fragment_or_the_directory() {
        assert_eq!(package_name("path+file:///a@b/tests#klamm-tests@0.1.0"), Some("klamm-tests"));
        assert_eq!(package_name("path+file:///a@b/crates/kafka/klamm-log#0.1.0"), Some("klamm-log"));
    }

    #[test]
    fn property_tests_get_a_seed_from_cargo() {
        assert!(std::env::var("PROPTEST_RNG_SEED").is_ok_and(|seed| seed.parse::<u64>().is_ok()));
    }
}
