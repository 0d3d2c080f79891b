//! What `klamm` and `klamm-process` share. Most of it supports the report that a failed test
//! writes: whether it is enabled, the test's panic or error, and the file's location. The crate
//! that owns the cluster provides the content. [`TestRunner`] runs the tests of `#[klamm::test]`,
//! and [`Monitor`] has a test's services and pending calls. [`fault`] has the builders of faults.

pub mod api;
mod blocked_runtime;
mod exit_failures;
pub mod fault;
mod harness;
mod monitor;
mod name;
mod not_found;
mod panic_hook;
mod platform;
mod producer_record;
mod reporter;
mod return_type;
mod runner;
#[cfg(feature = "tokio")]
mod service;
mod source;
mod test_error;
mod test_guard;
mod usage;

use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::{env, fs, io};

pub use self::harness::warn_about_test;
pub use self::monitor::{Monitor, Registration};
use self::name::Name;
pub use self::not_found::{unknown_node, unknown_user};
pub use self::producer_record::{Payload, ProducerRecord, RecordMetadata};
pub use self::reporter::Reporter;
pub use self::runner::{TestOutcome, TestRunner, TestedCluster};
#[cfg(feature = "tokio")]
pub use self::service::{Expectation, Service, ServiceOutcome};
pub use self::source::{panic_location, source_code};
pub use self::test_error::{TestError, TestResult, fail_test};
pub use self::test_guard::{TestGuard, TestLock};
pub use self::usage::Evidence;

/// The environment variable that enables or disables reports. It overrides [`CI`].
const REPORT_VAR: &str = "KLAMM_REPORT";
/// The environment variable that CI systems set. It enables reports, because a failure there is
/// hard to reproduce.
const CI: &str = "CI";
/// The environment variable that sets the report directory.
const REPORT_DIR_VAR: &str = "KLAMM_REPORT_DIR";

/// The report to write for a cluster if its test fails.
#[derive(Debug)]
pub struct Report {
    test_name: String,
    rerun_command: Vec<String>,
    name: Name,
}

/// Returns `true` if reports are enabled. An explicit setting takes precedence over the
/// environment.
pub fn is_enabled(explicit: Option<bool>) -> bool {
    let variable = |name| env::var_os(name).map(|value| value.to_string_lossy().into_owned());
    decide(explicit, variable(REPORT_VAR).as_deref(), variable(CI).as_deref())
}

/// What a cluster leaves behind when its test fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReportMode {
    /// Nothing. The cluster needs no recording.
    Off,
    /// The findings and the seed, in the test's output.
    Summary,
    /// The summary and an HTML report.
    Html,
}

impl ReportMode {
    /// Returns the mode for a builder's setting. It is `Off` only if reports are explicitly
    /// disabled.
    pub fn resolve(explicit: Option<bool>) -> Self {
        let report_var = env::var_os(REPORT_VAR).map(|value| value.to_string_lossy().into_owned());
        if is_enabled(explicit) {
            Self::Html
        } else if decide(explicit, report_var.as_deref(), Some("true")) {
            Self::Summary
        } else {
            Self::Off
        }
    }
}

/// The line that ends a failed test's summary if reports are disabled.
pub const ENABLE_REPORT_HINT: &str = "set KLAMM_REPORT=1 for an HTML report";

/// The line that follows the list of the faults that never fired.
pub const MAY_NOT_FIRE_HINT: &str = "If that is expected, call may_not_fire() on the fault, or give the cluster the option faults_may_not_fire.";

/// Locks a mutex and ignores poisoning. A panic cannot leave this crate's data inconsistent.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn decide(explicit: Option<bool>, report_var: Option<&str>, ci: Option<&str>) -> bool {
    let is_on = |value: &str| !matches!(value, "0" | "false");
    let set = |value: Option<&str>| value.filter(|value| !value.is_empty()).map(is_on);
    explicit.or_else(|| set(report_var)).or_else(|| set(ci)).unwrap_or(false)
}

impl Report {
    /// Creates the report for a cluster of the current thread's test.
    pub fn for_current_test() -> Self {
        let thread = std::thread::current();
        Self { rerun_command: harness::rerun_command(), ..Self::named(thread.name().unwrap_or("cluster")) }
    }

    /// Creates a report with the given name, for anything other than a Rust test.
    pub fn named(name: &str) -> Self {
        Self { name: Name::reserve(name), rerun_command: Vec::new(), test_name: name.to_owned() }
    }

    /// Returns the words of the command that runs the test again, or none if that is not known.
    pub fn rerun_command(&self) -> &[String] {
        &self.rerun_command
    }

    /// Returns the test's name.
    pub fn test_name(&self) -> &str {
        &self.test_name
    }

    /// Returns the name of the report's file with the given extension.
    pub fn file_name(&self, extension: &str) -> String {
        format!("{}.{extension}", self.name.as_str())
    }

    /// Writes a report file with the given extension and returns its absolute path. An earlier
    /// report of the same test is replaced.
    ///
    /// # Errors
    ///
    /// Returns an error that includes the path if the file cannot be written.
    pub fn write_file(&self, extension: &str, bytes: &[u8]) -> io::Result<PathBuf> {
        let dir = env::var_os(REPORT_DIR_VAR).filter(|dir| !dir.is_empty());
        let dir = dir.map_or_else(|| PathBuf::from("klamm-report"), PathBuf::from);
        let file = dir.join(self.file_name(extension));
        let with_path =
            |error: io::Error| io::Error::other(format!("cannot write {}: {error}", file.display()));
        write_atomically(&dir, &file, bytes).map_err(with_path)?;
        std::path::absolute(&file)
    }
}

/// Writes a file atomically, so that concurrent writers or a kill never leave a partial file.
fn write_atomically(dir: &Path, file: &Path, bytes: &[u8]) -> io::Result<()> {
    // A directory that already exists may be the user's, with files that belong in git.
    if !dir.exists() {
        fs::create_dir_all(dir)?;
        fs::write(dir.join(".gitignore"), "*\n")?;
    }
    let temp_file = file.with_added_extension(format!("{}.part", std::process::id()));
    let written = fs::write(&temp_file, bytes).and_then(|()| fs::rename(&temp_file, file));
    if written.is_err() {
        // If the temporary file cannot be removed, it was never created.
        let _ = fs::remove_file(&temp_file);
    }
    written
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn explicit_setting_overrides_environment() {
        for (explicit, report_var, ci, is_enabled) in [
            (None, None, None, false),
            (None, None, Some("true"), true),
            (None, None, Some("false"), false),
            (None, None, Some(""), false),
            (None, Some("0"), Some("1"), false),
            (None, Some("1"), None, true),
            (None, Some(""), Some("1"), true),
            (Some(false), Some("1"), Some("1"), false),
            (Some(true), Some("0"), None, true),
        ] {
            assert_eq!(decide(explicit, report_var, ci), is_enabled, "{explicit:?} {report_var:?} {ci:?}");
        }
    }
}
