//! New keywords, properties and values of the scenario language.

use std::fs;

use crate::support::{fixture, klamm, succeed};

/// `keywords.txt` has a preamble, a blank line, and one case per line. Each case is checked as a
/// file of its own. A case that starts with `scenario` is a whole file and gets no preamble.
#[test]
fn every_keyword_property_and_value_is_accepted() {
    let dir = tempfile::tempdir().unwrap();
    let text = fs::read_to_string(fixture("keywords.txt")).unwrap();
    let (preamble, cases) = text.split_once("\n\n").unwrap();
    for (index, case) in cases.lines().enumerate() {
        let preamble = if case.starts_with("scenario ") { "" } else { preamble };
        fs::write(dir.path().join(format!("{index}.kdl")), format!("{preamble}\n{case}\n")).unwrap();
    }
    succeed(&mut klamm(dir.path(), "scenario check ."));
}
