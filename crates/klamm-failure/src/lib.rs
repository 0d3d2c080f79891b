//! Support for the report that a failed Rust test writes: whether it is enabled, the test's panic
//! message, and the file's location. The crate that owns the cluster provides the content.

mod name;
mod said;

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use self::name::Name;
pub use self::said::last as last_panic;

/// The environment variable that enables or disables reports. It overrides [`CI`].
const WISH: &str = "KLAMM_REPORT";
/// The environment variable that CI systems set. It enables reports, because a failure there is
/// hard to reproduce.
const CI: &str = "CI";
/// The environment variable that sets the report directory.
const FOLDER: &str = "KLAMM_REPORT_DIR";

/// The report to write for a cluster if its test fails.
#[derive(Debug)]
pub struct Report {
    test: String,
    name: Name,
}

/// Returns `true` if reports are enabled. An explicit setting takes precedence over the
/// environment.
pub fn is_wanted(said: Option<bool>) -> bool {
    let variable = |name| env::var_os(name).map(|value| value.to_string_lossy().into_owned());
    decide(said, variable(WISH).as_deref(), variable(CI).as_deref())
}

fn decide(said: Option<bool>, wish: Option<&str>, ci: Option<&str>) -> bool {
    let is_on = |value: &str| !matches!(value, "0" | "false");
    let set = |value: Option<&str>| value.filter(|value| !value.is_empty()).map(is_on);
    said.or_else(|| set(wish)).or_else(|| set(ci)).unwrap_or(false)
}

impl Report {
    /// Creates the report for a cluster started by the current thread's test. From now on,
    /// [`last_panic`] returns the message of each thread's latest panic.
    pub fn of_this_test() -> Self {
        said::listen();
        let thread = std::thread::current();
        let test = thread.name().unwrap_or("cluster").to_owned();
        Self { name: Name::take(&test), test }
    }

    /// Returns the test's name.
    pub fn test(&self) -> &str {
        &self.test
    }

    /// Writes a report file with the given extension and returns its absolute path. An earlier
    /// report of the same test is replaced.
    ///
    /// # Errors
    ///
    /// Returns an error that includes the path if the file cannot be written.
    pub fn file(&self, ending: &str, bytes: &[u8]) -> io::Result<PathBuf> {
        let folder = env::var_os(FOLDER).filter(|folder| !folder.is_empty());
        let folder = folder.map_or_else(|| PathBuf::from("klamm-report"), PathBuf::from);
        let file = folder.join(format!("{}.{ending}", self.name.as_str()));
        let named = |error: io::Error| io::Error::other(format!("cannot write {}: {error}", file.display()));
        replace(&folder, &file, bytes).map_err(named)?;
        std::path::absolute(&file)
    }
}

/// Writes a file atomically, so that concurrent writers or a kill never leave a partial file.
fn replace(folder: &Path, file: &Path, bytes: &[u8]) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let part = file.with_added_extension(format!("{}.part", std::process::id()));
    let written = fs::write(&part, bytes).and_then(|()| fs::rename(&part, file));
    if written.is_err() {
        // If the temporary file cannot be removed, it was never created.
        let _ = fs::remove_file(&part);
    }
    written
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_author_decides_before_the_environment() {
        for (said, wish, ci, is_wanted) in [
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
            assert_eq!(decide(said, wish, ci), is_wanted, "{said:?} {wish:?} {ci:?}");
        }
    }
}
