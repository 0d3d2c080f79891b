//! Rejects an item of the Rust API that rustdoc hides, unless `#[klamm::test]` needs it.

use std::fs;

use klamm_tests::workspace;

use super::rust::{CRATES, source_files};

/// The sources of the items that both crates export.
const SHARED: [&str; 2] = ["crates/kafka/klamm-types/src", "crates/support/klamm-test-support/src"];

/// Returns the first line of each hidden item, apart from the functions for generated code.
fn hidden_items(source: &str) -> Vec<&str> {
    let (mut items, mut is_hidden) = (Vec::new(), false);
    for line in source.lines().map(str::trim) {
        if line.starts_with("#[") {
            is_hidden |= line == "#[doc(hidden)]";
        } else if std::mem::take(&mut is_hidden) && !line.contains(" fn __") {
            items.push(line);
        }
    }
    items
}

#[test]
fn only_the_entry_points_of_the_attribute_are_hidden() {
    for directory in CRATES.into_iter().chain(SHARED) {
        for path in source_files(&workspace::root().join(directory)).unwrap() {
            let source = fs::read_to_string(&path).unwrap();
            assert_eq!(hidden_items(&source), [""; 0], "show or remove these items of {}", path.display());
        }
    }
}

#[test]
fn hidden_items_are_found() {
    let source = "#[doc(hidden)]\n#[must_use]\npub fn crash() {}\npub fn up() {}\n#[doc(hidden)]\npub fn __runner() {}";
    assert_eq!(hidden_items(source), ["pub fn crash() {}"]);
}
