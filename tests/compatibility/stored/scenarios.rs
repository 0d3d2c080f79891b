//! The scenarios that each release included, and the keywords that it added.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use klamm_tests::{releases, workspace};

use super::support::{files_with_extension, fixture, klamm, klamm_ok};

/// Returns the scenario files in the subdirectories of `scenarios`.
fn included(root: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(root.join("scenarios")).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(files_with_extension(&path, "kdl"));
        }
    }
    files
}

/// Runs each distinct text once, except today's scenarios, which `klamm-scenario` tests.
#[test]
fn included_scenarios_of_every_release_pass() {
    let current = included(&workspace::root());
    let mut seen = BTreeSet::from_iter(current.iter().map(|path| fs::read(path).unwrap()));
    let mut failures = Vec::new();
    for release in releases::ALL {
        let export = release.export(&["scenarios"]).unwrap();
        let mut files = included(export.path());
        assert!(!files.is_empty(), "{release:?} has no scenarios");
        files.retain(|path| seen.insert(fs::read(path).unwrap()));
        if files.is_empty() {
            continue;
        }
        let mut arguments = vec!["scenario", "run", "--quiet"];
        arguments.extend(files.iter().map(|path| path.to_str().unwrap()));
        let run = klamm(export.path(), &arguments);
        if !run.status.success() {
            failures.push(format!("{release:?}:\n{}{}", run.stdout, run.stderr));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// `keywords.txt` has a preamble, a blank line, and one case per line. Each case is checked as a
/// file of its own. A case that starts with `scenario` is a whole file and gets no preamble.
#[test]
fn every_keyword_property_and_value_is_accepted() {
    let directory = tempfile::tempdir().unwrap();
    // The second release lists the keywords of the first.
    for release in &releases::ALL[1..] {
        let text = fs::read_to_string(fixture(release.commit, "keywords.txt")).unwrap();
        let (preamble, cases) = text.split_once("\n\n").unwrap();
        for (case, line) in cases.lines().zip(preamble.lines().count() + 2..) {
            let preamble = if case.starts_with("scenario ") { "" } else { preamble };
            let path = directory.path().join(format!("{}-line-{line}.kdl", release.commit));
            fs::write(path, format!("{preamble}\n{case}\n")).unwrap();
        }
    }
    klamm_ok(directory.path(), &["scenario", "check", "."]);
}
