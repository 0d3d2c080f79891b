//! Rejects a method that the docs name although rustdoc hides it, because it looks safe to delete.

use std::fs;

use klamm_tests::install::Docs;
use klamm_tests::workspace;

use super::names::user_pages;
use super::rust::{CRATES, source_files};

/// Returns each hidden method in the forms `node.crash(` and `Node::crash(`.
fn hidden_calls(source: &str) -> Vec<String> {
    let mut calls = Vec::new();
    let (mut owner, mut is_hidden) = ("", false);
    for line in source.lines() {
        if line.starts_with("impl") {
            let last_word = line.trim_end_matches(" {").rsplit(' ').next().unwrap_or_default();
            owner = last_word.split('<').next().unwrap_or_default();
        }
        if is_hidden && let Some((_, signature)) = line.split_once(" fn ") {
            let name = signature.split(['(', '<']).next().unwrap_or_default();
            calls.extend([format!("{}.{name}(", owner.to_lowercase()), format!("{owner}::{name}(")]);
        }
        is_hidden = line == "    #[doc(hidden)]" || (is_hidden && line.starts_with("    #["));
    }
    calls
}

#[test]
fn docs_name_no_hidden_method() {
    let mut calls = Vec::new();
    for directory in CRATES {
        for path in source_files(&workspace::root().join(directory)).unwrap() {
            calls.extend(hidden_calls(&fs::read_to_string(path).unwrap()));
        }
    }
    let docs = Docs::current();
    let mut named = Vec::new();
    for page in user_pages(&docs).unwrap() {
        let text = docs.read(&page).unwrap();
        named.extend(calls.iter().filter(|call| text.contains(*call)).map(|call| format!("{page}: {call})")));
    }
    assert!(
        named.is_empty(),
        "remove `#[doc(hidden)]` from these methods, or do not document them: {named:#?}"
    );
}

#[test]
fn hidden_methods_are_found() {
    let source = "impl<'a> Node<'a> {\n    #[doc(hidden)]\n    #[must_use]\n    pub fn crash(self) {}\n    pub fn up() {}\n}";
    assert_eq!(hidden_calls(source), ["node.crash(", "Node::crash("]);
}
