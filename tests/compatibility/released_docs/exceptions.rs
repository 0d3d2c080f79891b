//! Compares a check's failures with `exceptions.txt`, and that file with the changelog.

use std::fs;

use klamm_tests::install::Failure;
use klamm_tests::{releases, workspace};

const FILE: &str = "tests/compatibility/exceptions.txt";
const UPGRADE_STEPS: &str = "### Upgrade steps";

/// A test of the released docs.
#[derive(Debug, Clone, Copy)]
pub(super) enum Check {
    Example,
    Rust,
    Name,
    Quickstart,
    Guide,
    RustGuide,
    Transcript,
}

impl Check {
    const ALL: [Self; 7] = [
        Self::Example,
        Self::Rust,
        Self::Name,
        Self::Quickstart,
        Self::Guide,
        Self::RustGuide,
        Self::Transcript,
    ];

    /// Returns the first word of this check's exceptions.
    const fn keyword(self) -> &'static str {
        match self {
            Self::Example => "example",
            Self::Rust => "rust",
            Self::Name => "name",
            Self::Quickstart => "quickstart",
            Self::Guide => "guide",
            Self::RustGuide => "rust-guide",
            Self::Transcript => "transcript",
        }
    }

    /// Asserts that each failure has an exception, and that each exception is valid and needed.
    #[track_caller]
    pub(super) fn assert_only_exceptions_fail(self, failures: &[Failure]) {
        let read = |path: &str| fs::read_to_string(workspace::root().join(path)).unwrap();
        let changelog = read("CHANGELOG.md");
        let problems = self.problems(failures, &read(FILE), &upgrade_steps(&changelog, releases::LAST.name));
        assert!(problems.is_empty(), "\n{}\n", problems.join("\n\n"));
    }

    fn problems(self, failures: &[Failure], exceptions: &str, steps: &[&str]) -> Vec<String> {
        let mut problems = Vec::new();
        let mut excepted = Vec::new();
        for line in exceptions.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let Some(exception) = Exception::parse(line) else {
                problems.push(format!("{FILE}: `{line}` is invalid; write `CHECK PLACE => TITLE`"));
                continue;
            };
            if !steps.contains(&exception.step) {
                problems.push(format!(
                    "{FILE}: CHANGELOG.md has no upgrade step for `{line}`; add `- **{}.** …` under `{UPGRADE_STEPS}`",
                    exception.step
                ));
            }
            if exception.keyword == self.keyword() {
                excepted.push(exception.place);
                if !failures.iter().any(|failure| failure.place == exception.place) {
                    problems.push(format!("{FILE}: `{line}` is not needed; delete it"));
                }
            }
        }
        for Failure { place, message } in failures {
            if !excepted.contains(&place.as_str()) {
                problems.push(format!(
                    "{place} of release {} no longer works: {message}\nRestore the behavior, or write an upgrade \
                     step and add this line to {FILE}:\n{} {place} => TITLE",
                    releases::LAST.name,
                    self.keyword()
                ));
            }
        }
        problems
    }
}

/// A line of the exceptions file.
struct Exception<'a> {
    keyword: &'a str,
    place: &'a str,
    /// The title of its upgrade step.
    step: &'a str,
}

impl<'a> Exception<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let (keyword, rest) = line.split_once(' ')?;
        let (place, step) = rest.split_once(" => ")?;
        let is_known = Check::ALL.iter().any(|check| check.keyword() == keyword);
        is_known.then(|| Self { keyword, place: place.trim(), step: step.trim().trim_end_matches('.') })
    }
}

/// Returns the titles of the upgrade steps since a release. A step is a bold title and a text.
fn upgrade_steps<'a>(changelog: &'a str, release: &str) -> Vec<&'a str> {
    let (newer, _) = changelog.split_once(&format!("\n## {release}\n")).expect("the release has no section");
    let mut titles = Vec::new();
    for section in newer.split(UPGRADE_STEPS).skip(1) {
        // The steps can be grouped under further headings of a lower level.
        let section = section.split("\n### ").next().unwrap_or_default();
        for entry in section.split("\n- **").skip(1) {
            if let Some((title, text)) = entry.split_once("**")
                && !text.trim().is_empty()
            {
                titles.push(title.trim_end_matches('.'));
            }
        }
    }
    titles
}

fn problems_with(exceptions: &str) -> Vec<String> {
    let failure = Failure { place: "a.md:3".to_owned(), message: "it fails".to_owned() };
    Check::Example.problems(&[failure], exceptions, &["New default"])
}

#[test]
fn exception_with_an_upgrade_step_allows_its_failure() {
    assert_eq!(problems_with("# A comment\nexample a.md:3 => New default\nname b => New default"), [""; 0]);
}

#[test]
fn missing_invalid_and_unneeded_exceptions_are_reported() {
    for (exceptions, expected) in [
        ("", "example a.md:3 => TITLE"),
        ("name a.md:3 => New default", "example a.md:3 => TITLE"),
        ("example a.md:3 => Other", "has no upgrade step"),
        ("example a.md:3", "is invalid"),
        ("sample a.md:3 => New default", "is invalid"),
        ("example a.md:3 => New default\nexample a.md:9 => New default", "is not needed"),
    ] {
        let problems = problems_with(exceptions);
        assert!(
            problems.first().is_some_and(|problem| problem.contains(expected)),
            "{exceptions}: {problems:?}"
        );
    }
}

#[test]
fn only_upgrade_steps_since_the_last_release_count() {
    let changelog = "## Unreleased\n\n### Upgrade steps\n\n- **One.** Do\n  this.\n- **Empty.**\n- **Two `b`.** Do that.\n\n\
                     #### Group\n\n- **Three.** Do more.\n\n\
                     ### Added\n\n- **Feature.** New.\n\n## 0.6.0\n\n### Upgrade steps\n\n- **Old.** Done.\n";
    assert_eq!(upgrade_steps(changelog, "0.6.0"), ["One", "Two `b`", "Three"]);
}
