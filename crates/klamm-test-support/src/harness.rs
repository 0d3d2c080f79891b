//! Detects whether the test harness hides the output of a test that passes.

use std::env;

/// The options with which the standard harness shows the output of every test.
const SHOW_OUTPUT: [&str; 3] = ["--nocapture", "--no-capture", "--show-output"];

/// Returns `true` if this is a test's thread, and what it prints is shown only if the test fails.
pub fn is_output_shown_only_on_failure() -> bool {
    let thread = std::thread::current();
    if !thread.name().is_some_and(is_test_name) {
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

/// Returns whether a thread is named after a function, as the harness's are.
fn is_test_name(name: &str) -> bool {
    name != "main" && name.chars().all(|character| character.is_alphanumeric() || "_:#".contains(character))
}
