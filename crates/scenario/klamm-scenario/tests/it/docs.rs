//! Checks that `docs/reference/scenario-steps.md` matches the grammar table, and that the examples
//! in the scenario reference are valid.

use std::path::PathBuf;

use klamm_scenario::syntax::grammar::{Scope, keywords};
use klamm_scenario::{Options, parse, run};

use crate::reference::reference;

const BEGIN: &str = "<!-- reference: generated; regenerate with KLAMM_WRITE_DOCS=1 -->\n";

fn page() -> (PathBuf, String) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../../docs/reference/scenario-steps.md");
    let text = read(&path);
    (path, text)
}

fn read(path: &PathBuf) -> String {
    std::fs::read_to_string(path).unwrap()
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the test rewrites the page on request")]
fn reference_matches_grammar() {
    let (path, text) = page();
    let (head, _) = text.split_once(BEGIN).expect("the page has the marker that starts the reference");
    let expected = format!("{head}{BEGIN}\n{}", reference());
    if std::env::var("KLAMM_WRITE_DOCS").is_ok() {
        crate::replace(&path, &expected);
    } else {
        assert!(
            text == expected,
            "docs/reference/scenario-steps.md is out of date; run this test with KLAMM_WRITE_DOCS=1"
        );
    }
}

#[test]
fn every_documented_example_parses() {
    let (path, steps) = page();
    let text = steps + read(&path.with_file_name("scenarios.md")).as_str();
    let mut count = 0;
    for block in text.split("```kdl\n").skip(1) {
        let example = block.split("```").next().unwrap();
        if let Err(diagnostics) = parse("example", example) {
            panic!("{example}\n{}", diagnostics.render(false));
        }
        count += 1;
    }
    assert!(count >= keywords().count(), "{count}");
}

/// The keywords that require a cluster with real listeners.
const NEED_LISTENERS: [&str; 2] = ["wrong-certificate", "schema-registry-fault"];

#[test]
fn every_keyword_example_runs() {
    for keyword in keywords().filter(|keyword| !NEED_LISTENERS.contains(&keyword.name)) {
        assert!(keyword.example.contains(keyword.name), "{}: {}", keyword.name, keyword.example);
        let text = complete_scenario(keyword.scope, keyword.example);
        match run(keyword.name, &text, Options::default()) {
            Err(diagnostics) => panic!("{text}\n{}", diagnostics.render(false)),
            Ok(reports) => {
                for report in reports {
                    // An example's expectations may depend on earlier steps, but it must always be
                    // able to run.
                    let problem = report
                        .entries
                        .iter()
                        .flat_map(|entry| &entry.failures)
                        .find(|failure| failure.subject == "the cluster");
                    assert!(problem.is_none(), "{text}\n{problem:?}");
                }
            }
        }
    }
}

/// Wraps an example in a scenario that declares everything it refers to.
fn complete_scenario(scope: Scope, example: &str) -> String {
    let has = |keyword: &str| example.lines().any(|line| line.trim_start().starts_with(keyword));
    let mut text = String::new();
    if !has("scenario ") {
        text.push_str("scenario \"X\" title=\"an example\"\n");
    }
    if scope == Scope::Step && example.contains("profile \"") {
        text.push_str("versions \"4.4\"\n");
    }
    if scope != Scope::Cluster && !has("topic ") {
        text.push_str("topic t\n");
    }
    if !has("producer ") {
        text.push_str("producer p\n");
    }
    if !has("consumer ") {
        text.push_str("consumer c\nconsumer grouped group=g\n");
    }
    // Header lines must come first.
    if scope == Scope::Head || scope == Scope::Cluster || example.contains("variants ") {
        let (first, rest): (Vec<_>, Vec<_>) = text.lines().partition(|line| line.starts_with("scenario"));
        return format!("{}\n{example}\n{}\nadvance 1s\n", first.join("\n"), rest.join("\n"));
    }
    text.push_str(example);
    text.push('\n');
    text
}
