//! Decides whether a panic in a destructor could discard an error that the test is returning.
//!
//! A destructor cannot see that value, and the harness provides only the test's name. The return
//! type therefore comes from the source code of the test's package.

use std::backtrace::Backtrace;
use std::path::{Path, PathBuf};
use std::{env, fs};

use crate::harness::is_test_thread;

/// Returns `true` if the current test may be returning the error of a `Result` other than
/// [`TestResult`](crate::TestResult).
pub(crate) fn may_return_other_error() -> bool {
    let thread = std::thread::current();
    let Some(test) = thread.name().filter(|_| is_test_thread()) else { return false };
    let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    let mut sources = Vec::new();
    for dir in ["src", "tests"] {
        read_sources(&package.join(dir), &mut sources);
    }
    returns_other_result(&sources, test) && !is_dropped_before_return()
}

/// Returns `true` if the test is calling `drop` or `catch_unwind`, and so is not returning.
fn is_dropped_before_return() -> bool {
    let backtrace = Backtrace::force_capture().to_string();
    // The harness calls the test through this function.
    let (test_frames, _) = backtrace.split_once("__rust_begin_short_backtrace").unwrap_or_default();
    test_frames.contains("mem::drop") || test_frames.contains("catch_unwind")
}

fn read_sources(dir: &Path, sources: &mut Vec<String>) {
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = entry.path();
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            read_sources(&path, sources);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            sources.extend(fs::read_to_string(path));
        }
    }
}

fn returns_other_result(sources: &[String], test: &str) -> bool {
    // The cases of rstest and test-case are in a module that is named after their function.
    for function in test.rsplit("::").take(2) {
        let start = format!("fn {function}(");
        let mut is_found = false;
        for source in sources {
            for rest in source.split(&start).skip(1) {
                is_found = true;
                let signature = rest.split('{').next().unwrap_or_default();
                let (_, returned) = signature.rsplit_once("->").unwrap_or_default();
                let is_test_result = returned.contains("TestResult") && !source.contains("type TestResult");
                if returned.contains("Result") && !is_test_result {
                    return true;
                }
            }
        }
        if is_found {
            break;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_result_other_than_test_result_is_recognized() {
        for (source, test, expected) in [
            ("async fn bills() -> anyhow::Result<()> {", "orders::bills", true),
            ("fn bills(\n#[case] count: u32,\n) -> Result<(), Error> {", "bills::case_1", true),
            ("type TestResult = io::Result<()>; fn bills() -> TestResult {", "bills", true),
            ("fn bills() -> klamm::TestResult {", "bills", false),
            ("fn orders() -> io::Result<()> {} fn bills() { || -> Result<(), ()> {", "orders::bills", false),
            ("generate_test!(bills);", "bills", false),
        ] {
            assert_eq!(returns_other_result(&[source.to_owned()], test), expected, "{source}");
        }
    }
}
