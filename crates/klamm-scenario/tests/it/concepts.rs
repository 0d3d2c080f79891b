//! Checks that the output shown in `docs/concepts/` matches what the scenarios in the repository
//! print.
//!
//! A marker such as `<!-- scenario acks/X.kdl run="Kafka 4.4, plain" from="…" to="…" -->` is
//! followed by that scenario's output. The excerpt starts at the first line that contains `from`,
//! and ends before the next line that contains `to`, or before the verdict.

use std::path::{Path, PathBuf};

use klamm_scenario::report::text::{Style, render};
use klamm_scenario::{Options, run};
use klamm_sorted::SortedMap;

const MARKER: &str = "<!-- scenario ";
const END: &str = "<!-- end -->\n";

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The cached output of each scenario, by file and run.
#[derive(Default)]
struct Outputs(SortedMap<String, Vec<(String, String)>>);

impl Outputs {
    fn of(&mut self, file: &str, wanted: Option<&str>) -> &str {
        let reports = self.0.entry(file.to_owned()).or_insert_with(|| {
            let text = read(&root().join("scenarios").join(file));
            let reports = run(file, &text, Options::default());
            let reports = reports.unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false)));
            reports.iter().map(|report| (report.name(), render(report, Style::default()))).collect()
        });
        let names: Vec<_> = reports.iter().map(|(name, _)| name.clone()).collect();
        let found = reports.iter().find(|(name, _)| wanted.is_none_or(|wanted| wanted == name));
        &found.unwrap_or_else(|| panic!("{file} has no run {wanted:?}; it has {names:?}")).1
    }
}

/// Returns the value of `name="…"` in a marker.
fn attribute<'a>(marker: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = marker.split_once(&format!(" {name}=\""))?;
    rest.split_once('"').map(|(value, _)| value)
}

/// Returns the excerpt that a marker selects.
fn excerpt(marker: &str, outputs: &mut Outputs) -> String {
    let file = marker.split_whitespace().next().unwrap_or_default();
    let lines: Vec<_> = outputs.of(file, attribute(marker, "run")).lines().collect();
    let find = |text: &str, after: usize| {
        let found = lines.iter().skip(after).position(|line| line.contains(text)).map(|at| at + after);
        found.unwrap_or_else(|| panic!("the output of {file} has no line with {text:?}"))
    };
    let from = attribute(marker, "from").map_or(0, |text| find(text, 0));
    let to = attribute(marker, "to").map_or(lines.len() - 1, |text| find(text, from + 1));
    let shown = &lines[from..to];
    let indent = |line: &&&str| line.len() - line.trim_start().len();
    let common =
        shown.iter().filter(|line| !line.trim().is_empty()).map(|line| indent(&line)).min().unwrap_or(0);
    let shown: Vec<_> = shown.iter().map(|line| line.get(common..).unwrap_or_default().trim_end()).collect();
    format!("```text\n{}\n```\n", shown.join("\n"))
}

/// Returns the page with up-to-date excerpts.
fn regenerated(page: &str, outputs: &mut Outputs) -> String {
    let mut regenerated = String::new();
    let mut rest = page;
    while let Some((before, after)) = rest.split_once(MARKER) {
        let (marker, after) = after.split_once(" -->\n").expect("a marker ends at the end of its line");
        let after = if after.trim_start().starts_with("```text") {
            after.split_once(END).expect("an excerpt is followed by an end marker").1
        } else {
            after
        };
        regenerated.push_str(&format!("{before}{MARKER}{marker} -->\n\n{}{END}", excerpt(marker, outputs)));
        rest = after;
    }
    regenerated + rest
}

/// To regenerate the pages: `KLAMM_WRITE_DOCS=1 cargo test -p klamm-scenario concepts`.
#[test]
#[expect(
    clippy::disallowed_methods,
    reason = "the test checks files in the repository, and rewrites them on request"
)]
fn concept_pages_match_scenario_output() {
    let mut outputs = Outputs::default();
    let mut shown = 0;
    let mut pages: Vec<_> =
        std::fs::read_dir(root().join("docs/concepts")).unwrap().map(|entry| entry.unwrap().path()).collect();
    pages.sort();
    for path in pages {
        let page = read(&path);
        let expected = regenerated(&page, &mut outputs);
        shown += expected.matches(MARKER).count();
        if std::env::var("KLAMM_WRITE_DOCS").is_ok() {
            crate::replace(&path, &expected);
        } else {
            assert!(
                page == expected,
                "{} is out of date; run KLAMM_WRITE_DOCS=1 cargo test -p klamm-scenario concepts",
                path.display()
            );
        }
    }
    assert!(shown >= 7, "every page has an excerpt");
}
