//! Detects how the test harness runs the current test.

use std::env;
use std::io::{self, Write as _};

/// The options with which the standard harness shows the output of every test.
const SHOW_OUTPUT: [&str; 3] = ["--nocapture", "--no-capture", "--show-output"];

/// Returns `true` if this is a test's thread, and what it prints is shown only if the test fails.
pub(crate) fn is_output_shown_only_on_failure() -> bool {
    if !is_test_thread() {
        return false;
    }
    // cargo-nextest passes `--nocapture`, and captures the output of the whole process.
    if env::var_os("NEXTEST").is_some() {
        return true;
    }
    let has_option = env::args_os().any(|argument| SHOW_OUTPUT.iter().any(|option| argument == *option));
    let has_variable = env::var_os("RUST_TEST_NOCAPTURE").is_some_and(|value| value != "0");
    !has_option && !has_variable
}

/// Returns whether the current thread runs a test.
pub(crate) fn is_test_thread() -> bool {
    std::thread::current().name().is_some_and(is_test_name)
}

/// Returns the words of the command that runs the current test, or none on any other thread.
pub(crate) fn rerun_command() -> Vec<String> {
    let thread = std::thread::current();
    let Some(test) = thread.name().filter(|name| is_test_name(name)) else { return Vec::new() };
    let mut words = vec!["cargo".to_owned(), "test".to_owned()];
    if let Ok(package) = env::var("CARGO_PKG_NAME") {
        words.extend(["-p".to_owned(), package]);
    }
    words.extend(["--", "--exact", test].map(str::to_owned));
    words.extend(ignored_test_options());
    words
}

/// Returns the harness's options that select ignored tests.
pub(crate) fn ignored_test_options() -> impl Iterator<Item = String> {
    env::args_os()
        .filter_map(|argument| argument.into_string().ok())
        .filter(|argument| matches!(argument.as_str(), "--ignored" | "--include-ignored"))
}

/// Returns whether a thread is named after a function, as the harness's are.
fn is_test_name(name: &str) -> bool {
    name != "main" && name.chars().all(|character| character.is_alphanumeric() || "_:#".contains(character))
}

/// Prints a warning past the harness's capture, so that a passing test shows it too.
pub fn warn_about_test(warning: &str) {
    let line = format!("klamm: warning: {}: {warning}", std::thread::current().name().unwrap_or("test"));
    #[cfg(feature = "virtual-time")]
    if crate::runner::send_warning_to_parent(&line) {
        return;
    }
    print_uncaptured(&line);
}

pub(crate) fn print_uncaptured(line: &str) {
    // Nothing else could report that stderr is closed.
    let _ = io::stderr().write_all(format!("{line}\n").as_bytes());
}
