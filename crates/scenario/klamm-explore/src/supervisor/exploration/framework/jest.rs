//! Jest and Vitest, which have the same JSON report. A test's id is `FILE > GROUP > TITLE`, and a
//! group's is `FILE > GROUP > *`.

use std::ffi::OsString;
use std::path::Path;
use std::process::Command;
use std::{fs, io};

use crate::{Job, TestCase};
use serde_json::Value;

use super::{escape_regex, program, take_option};
use crate::supervisor::exploration::excerpt;

const REPORT: &str = "jest.json";
const SEPARATOR: &str = " > ";
/// The module for Jest's `--filter`, and the variable from which it reads the file to run.
const FILTER: &str = "klamm_jest_filter.cjs";
const FILE_VAR: &str = "KLAMM_JEST_FILE";

pub(super) fn install(root: &Path) -> io::Result<()> {
    fs::write(root.join(FILTER), include_str!("klamm_jest_filter.cjs"))
}

/// The runner, and how it is started.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Flavor {
    is_vitest: bool,
    /// Whether npm starts it, which passes on only the arguments after `--`.
    needs_dashes: bool,
}

impl Flavor {
    /// Recognizes a command that starts with the runner, or with a package manager whose script
    /// ends with it.
    pub(super) fn of(command: &[OsString]) -> Option<Self> {
        let runner = |name: &str| ["jest", "vitest"].contains(&name).then(|| name == "vitest");
        let name = program(&command[0]);
        if let Some(is_vitest) = runner(name) {
            return Some(Self { is_vitest, needs_dashes: false });
        }
        let script = command[1..]
            .iter()
            .find(|word| *word != "run")
            .filter(|_| ["npm", "yarn", "pnpm"].contains(&name))?;
        let manifest = fs::read("package.json").ok()?;
        let manifest: Value = serde_json::from_str(&klamm_common::text::decode(&manifest).ok()?).ok()?;
        let last = manifest["scripts"][script.to_str()?].as_str()?.rsplit(['&', '|', ';']).next()?;
        let is_vitest = last.split(' ').find_map(|word| runner(program(&word.into())))?;
        Some(Self { is_vitest, needs_dashes: name == "npm" && !command.contains(&"--".into()) })
    }

    /// Adds the given arguments to `command`, changed so that it runs a job and writes the report.
    pub(super) fn configure(
        self,
        command: &mut Command,
        given: &[OsString],
        job: &Job<'_>,
        root: &Path,
    ) -> io::Result<()> {
        if let Some(id) = job.test {
            // A package manager can start Jest in another directory.
            command.env(FILE_VAR, std::path::absolute(split_id(id).0)?);
        }
        command.args(self.arguments(given, job, root));
        Ok(())
    }

    fn arguments(self, given: &[OsString], job: &Job<'_>, root: &Path) -> Vec<OsString> {
        let (mut words, report) = (given.to_vec(), job.dir.join(REPORT));
        let mut added = Vec::from_iter(self.needs_dashes.then(|| "--".to_owned()));
        take_option(&mut words, &["--outputFile"]);
        // One test cannot meet a coverage threshold.
        words.retain(|word| {
            !["--coverage", "--forceExit", "--json", "--run"]
                .iter()
                .any(|flag| word.to_string_lossy().split('=').next() == Some(flag))
        });
        added.extend(
            match self.is_vitest {
                true => {
                    ["--run", "--coverage.enabled=false", "--reporter=default", "--reporter=json"].as_slice()
                }
                // A client that a test leaves open would keep Jest running, which is not a hang.
                false => ["--coverage=false", "--json", "--forceExit"].as_slice(),
            }
            .iter()
            .map(|word| (*word).to_owned()),
        );
        added.push(format!("--outputFile{}={}", if self.is_vitest { ".json" } else { "" }, report.display()));
        if let Some(id) = job.test {
            let (file, name) = split_id(id);
            if self.is_vitest {
                added.push(file.to_owned());
            } else {
                // A path would add to the command's own patterns, and `--testPathIgnorePatterns`
                // would replace the configured ones.
                take_option(&mut words, &["--filter"]);
                added.push(format!("--filter={}", root.join(FILTER).display()));
            }
            if !name.is_empty() {
                let selected = take_option(&mut words, &["-t", "--testNamePattern"]);
                let selected = selected.map(|pattern| format!("(?=.*(?:{pattern}))")).unwrap_or_default();
                let (name, end) = name
                    .strip_suffix('*')
                    .filter(|group| group.ends_with(SEPARATOR))
                    .map_or((name, "$"), |group| (group, ""));
                let name = escape_regex(name).replace(SEPARATOR, " (?:> )?");
                added.push(format!("--testNamePattern=^{selected} ?{name}{end}"));
            }
        }
        words.into_iter().chain(added.into_iter().map(OsString::from)).collect()
    }
}

/// Returns the file of an id, and the rest, which is empty if the id is that of a file.
fn split_id(id: &str) -> (&str, &str) {
    id.split_once(SEPARATOR).unwrap_or((id, ""))
}

/// Returns the tests of a run, or none if the runner did not finish its report.
pub(super) fn read(dir: &Path) -> Vec<TestCase> {
    let report = fs::read(dir.join(REPORT)).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok());
    tests(&report.unwrap_or_default(), &std::env::current_dir().unwrap_or_default())
}

fn tests(report: &Value, root: &Path) -> Vec<TestCase> {
    fn list(value: &Value) -> impl Iterator<Item = &Value> {
        value.as_array().into_iter().flatten()
    }
    // Vitest's times have fractions.
    let millis =
        |value: &Value| value.to_string().split('.').next().and_then(|whole| whole.parse::<u64>().ok());
    let mut tests = Vec::new();
    for file in list(&report["testResults"]) {
        let path = Path::new(file["name"].as_str().unwrap_or_default());
        let path = path.strip_prefix(root).unwrap_or(path).to_string_lossy().replace('\\', "/");
        for test in list(&file["assertionResults"]) {
            let (mut prefix, mut parents) = (format!("{path}{SEPARATOR}"), vec![path.clone()]);
            for group in
                list(&test["ancestorTitles"]).filter_map(Value::as_str).filter(|title| !title.is_empty())
            {
                prefix = format!("{prefix}{group}{SEPARATOR}");
                parents.insert(0, format!("{prefix}*"));
            }
            // Vitest keeps the messages of attempts that it retried, and Jest counts the attempts.
            let mut messages = list(&test["failureMessages"]).chain(list(&test["retryReasons"]));
            let message = messages.find_map(Value::as_str).or_else(|| {
                let is_retried = test["invocations"].as_u64() > Some(1);
                (test["status"] == "failed")
                    .then_some("it failed")
                    .or_else(|| is_retried.then_some("it passed only when it was retried"))
            });
            tests.push(TestCase {
                id: prefix + test["title"].as_str().unwrap_or_default(),
                parents,
                // Only a file's times are known, so each of its tests is tried alone.
                started_ms: millis(&file["startTime"]).unwrap_or(0),
                ended_ms: millis(&file["endTime"]).map_or(u64::MAX, |end| end + 1),
                failure: message.map(excerpt::without_stack),
                failed_ms: None,
                is_skipped: test["status"] != "passed" && test["status"] != "failed",
            });
        }
    }
    tests
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::json;

    use super::*;
    use crate::supervisor::exploration::framework::words;

    #[test]
    fn reported_test_and_its_group_can_be_selected() {
        let failed = json!({
            "ancestorTitles": ["orders"], "title": "paid (once)", "status": "failed",
            "failureMessages": ["\u{1b}[31mError: twice\u{1b}[0m\n    at Object.<anonymous> (a.js:1:1)"],
        });
        let results = json!([failed, { "title": "later", "status": "pending" }]);
        let file =
            json!({ "name": "/shop/a.test.js", "startTime": 1, "endTime": 2.5, "assertionResults": results });
        let [test, later] = &tests(&json!({ "testResults": [file] }), Path::new("/shop"))[..] else {
            panic!()
        };
        assert_eq!((test.failure.as_deref(), test.ended_ms), (Some("Error: twice"), 3));
        assert!(later.is_skipped && !test.is_skipped);

        let pattern = |id: &str| {
            let job = Job {
                test: Some(id),
                dir: Path::new("d"),
                limit: Duration::ZERO,
                deadline: None,
                worker: 0,
                may_fork: false,
                expectation: None,
            };
            Flavor::of(&words("jest"))
                .unwrap()
                .arguments(&words("-t paid"), &job, Path::new("r"))
                .pop()
                .unwrap()
        };
        assert_eq!(pattern(&test.id), r"--testNamePattern=^(?=.*(?:paid)) ?orders (?:> )?paid \(once\)$");
        assert_eq!(pattern(&test.parents[0]), "--testNamePattern=^(?=.*(?:paid)) ?orders (?:> )?");
    }
}
