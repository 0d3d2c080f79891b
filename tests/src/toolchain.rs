//! Detects installed toolchains.
//!
//! Locally, a missing toolchain skips the tests that need it. With `CI=true` it fails them, so that
//! a misconfigured machine cannot pass.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::Command;

/// The full path of `program` on `PATH`.
pub fn find(program: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path).map(|dir| dir.join(program)).find(|candidate| candidate.is_file())
}

/// Whether this run is a continuous-integration run (`CI=true`).
pub fn in_ci() -> bool {
    std::env::var("CI").is_ok_and(|value| value == "true" || value == "1")
}

/// Whether this machine has a program on `PATH`; or, for `NAME.pc`, the headers of the C library
/// that pkg-config knows as NAME.
pub fn has(program: &str) -> bool {
    let Some(library) = program.strip_suffix(".pc") else { return find(program).is_some() };
    Command::new("pkg-config").args(["--exists", library]).status().is_ok_and(|status| status.success())
}

/// Returns the first of `programs` that is not installed.
pub fn missing<'a>(programs: &[&'a str]) -> Option<&'a str> {
    programs.iter().copied().find(|program| !has(program))
}

/// Returns whether to skip a test because one of `programs` is missing, and logs that to stderr.
///
/// # Panics
///
/// Panics if a program is missing and `CI=true`.
pub fn skip(test: &str, programs: &[&str]) -> bool {
    let Some(program) = missing(programs) else { return false };
    assert!(!in_ci(), "{test}: `{program}` is not installed, and CI=true requires every toolchain");
    report_skip(test, &format!("`{program}` is not installed"));
    true
}

/// Reports a skipped test on stderr, where `cargo xtask test` collects it for its summary.
pub fn report_skip(test: &str, reason: &str) {
    // Unlike `eprintln!`, this bypasses the test harness's output capture.
    let _ = std::io::stderr().write_all(format!("SKIPPED: {test}: {reason}\n").as_bytes());
}
