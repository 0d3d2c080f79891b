//! Checks that a program which follows the last release's user docs works with the current build.
//!
//! The docs are read from the release's commit. An example that today's docs have unchanged is left
//! to the tests of those docs. `exceptions.txt` lists the intended breaks.

mod declarations;
mod exceptions;
mod hidden;
mod mentions;
mod names;
mod rust;

use anyhow::Result;
use klamm_tests::install::{self, Docs, Failure, Guide, Transcripts};
use klamm_tests::{java, releases, serve, toolchain};
use tempfile::TempDir;

use self::exceptions::Check;

/// Returns a copy of the last release's docs, snippets and doc tests. Its pages depend on today's
/// version, as a project does after an upgrade.
fn export() -> TempDir {
    let crates = ["crates/klamm", "crates/klamm-process"];
    let pages = ["README.md", "docs/guides", "docs/reference", "packages/*/README.md", "tests/src/install"];
    let release = releases::LAST.export(&[&crates[..], &pages].concat()).unwrap();
    let docs = Docs::at(release.path());
    for page in docs.pages().unwrap() {
        let upgraded = docs.read(&page).unwrap().replace(releases::LAST.name, env!("CARGO_PKG_VERSION"));
        std::fs::write(release.path().join(page), upgraded).unwrap();
    }
    release
}

fn failure_of_page(page: &str, result: Result<()>) -> Option<Failure> {
    result.err().map(|error| Failure { place: page.to_owned(), message: format!("{error:#}") })
}

fn follow(check: Check, guides: &[Guide]) {
    let (release, binary) = (export(), serve::binary().unwrap());
    let docs = Docs::at(release.path());
    let mut failures = Vec::new();
    for guide in guides {
        failures.extend(failure_of_page(guide.page, guide.follow_released(&docs, &binary)));
    }
    check.assert_only_exceptions_fail(&failures);
}

#[test]
fn shell_examples_print_what_their_pages_show() {
    if !toolchain::skip("the released examples", &["bash", "curl", "openssl", "python3"]) {
        let release = export();
        let failures = install::changed_examples(&Docs::at(release.path()), &serve::binary().unwrap());
        Check::Example.assert_only_exceptions_fail(&failures.unwrap());
    }
}

#[test]
fn rust_snippets_and_doc_tests_compile() {
    Check::Rust.assert_only_exceptions_fail(&rust::compile(export().path()).unwrap());
}

#[test]
fn documented_names_exist() {
    Check::Name.assert_only_exceptions_fail(&names::missing(export().path()).unwrap());
}

#[test]
fn command_line_quickstart_runs_as_written() {
    follow(Check::Quickstart, &[Guide::COMMAND_LINE]);
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn guides_of_the_packages_run_as_written() {
    let programs = [&java::PROGRAMS[..], &["go", "node", "npm", "python3"]].concat();
    if !toolchain::skip("the released guides", &programs) {
        follow(Check::Guide, &[Guide::PYTHON, Guide::JAVASCRIPT, Guide::JAVA, Guide::QUARKUS, Guide::GO]);
    }
}

#[test]
#[ignore = "slow: compiles the crates and librdkafka in an empty project"]
fn guides_of_the_crates_run_as_written() {
    follow(Check::RustGuide, &[Guide::RUST_PROCESS, Guide::README, Guide::RUST]);
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn transcripts_are_true() {
    let programs = [&java::PROGRAMS[..], &["curl", "pg_isready", "python3"]].concat();
    if toolchain::skip("the released transcripts", &programs) {
        return;
    }
    let (release, binary) = (export(), serve::binary().unwrap());
    let docs = Docs::at(release.path());
    let mut failures = Vec::new();
    for guide in Transcripts::ALL {
        failures.extend(failure_of_page(&guide.page(), guide.follow_released(&docs, &binary)));
    }
    Check::Transcript.assert_only_exceptions_fail(&failures);
}
