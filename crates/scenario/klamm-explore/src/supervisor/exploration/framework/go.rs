//! `go test`. A test's id is its package and its name, such as `example.com/shop TestOrders/paid`.

use std::ffi::OsString;
use std::ops::Range;
use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};
use std::{fs, io};

use crate::{TestCase, TestResult};
use klamm_sorted::SortedMap;
use serde_json::Value;

use super::{escape_regex, take_option};
use crate::supervisor::exploration::excerpt;

const DAY_MS: i64 = 86_400_000;
/// The go command stamps an event when it reads it, a little after the test printed it.
const LAG_MS: u64 = 20;
/// The package that the go command reports for tests that are given as files.
const FILES_PACKAGE: &str = "command-line-arguments";

/// The flags of `go test` and `go build` that take no value.
const SWITCHES: [&str; 21] = [
    "a",
    "artifacts",
    "asan",
    "benchmem",
    "buildvcs",
    "c",
    "cover",
    "failfast",
    "fullpath",
    "i",
    "json",
    "linkshared",
    "modcacherw",
    "msan",
    "n",
    "race",
    "short",
    "trimpath",
    "v",
    "work",
    "x",
];

/// Returns the arguments after `go test`, changed so that they run a test without the cache.
pub(super) fn arguments(given: &[OsString], test: Option<&str>) -> Vec<OsString> {
    let (own, for_binary) =
        given.split_at(given.iter().position(|word| word == "-args").unwrap_or(given.len()));
    let mut words = own.to_vec();
    take_option(&mut words, &["-count", "--count"]);
    if let Some(id) = test {
        let (package, name) = id.split_once(' ').unwrap_or((id, ""));
        // Another package may have a test with the same name.
        let packages = packages(&words);
        if package != FILES_PACKAGE && !packages.is_empty() {
            words.splice(packages, [package.into()]);
        }
        if !name.is_empty() {
            let selected = take_option(&mut words, &["-run", "--run", "-test.run"]).unwrap_or_default();
            let mut levels: Vec<_> =
                name.split('/').map(|level| format!("^{}$", escape_regex(level))).collect();
            levels.extend(selected.split('/').skip(levels.len()).map(str::to_owned));
            words.push(format!("-run={}", levels.join("/")).into());
        }
    }
    words.extend(["-count=1".into(), "-json".into()]);
    words.extend_from_slice(for_binary);
    words
}

/// Returns the positions of the packages, which are the first words that belong to no flag.
fn packages(words: &[OsString]) -> Range<usize> {
    let flag =
        |index: usize| words[index].to_str()?.strip_prefix('-').map(|name| name.trim_start_matches('-'));
    let mut start = 0;
    while let Some(name) = (start < words.len()).then(|| flag(start)).flatten() {
        start += if name.contains('=') || SWITCHES.contains(&name) { 1 } else { 2 };
    }
    start..(start..words.len()).find(|index| flag(*index).is_some()).unwrap_or(words.len())
}

/// Replaces the events in the output with their text, and adds the tests and their subtests.
pub(super) fn read(log: &Path, result: &mut TestResult) -> io::Result<()> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let now_ms = i64::try_from(now.as_millis()).unwrap_or(i64::MAX);
    result.tests = tests(&String::from_utf8_lossy(&fs::read(log)?), now_ms);
    let text = |line: &str| match serde_json::from_str::<Value>(line) {
        Ok(event) if event["Action"].is_string() => event["Output"].as_str().unwrap_or_default().to_owned(),
        _ => format!("{line}\n"),
    };
    result.output = result.output.lines().map(text).collect();
    Ok(())
}

fn tests(events: &str, now_ms: i64) -> Vec<TestCase> {
    let mut running: SortedMap<String, (u64, String)> = SortedMap::new();
    let mut tests: Vec<TestCase> = Vec::new();
    for event in events.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok()) {
        let field = |name: &str| event[name].as_str();
        let (Some(package), Some(name)) = (field("Package"), field("Test")) else { continue };
        let Some(at_ms) = field("Time").and_then(|time| unix_ms(time, now_ms)) else { continue };
        let id = format!("{package} {name}");
        let (started_ms, output) =
            running.entry(id.clone()).or_insert_with(|| (at_ms.saturating_sub(LAG_MS), String::new()));
        output.push_str(field("Output").unwrap_or_default());
        let Some(action @ ("pass" | "fail" | "skip")) = field("Action") else { continue };
        // A test fails with its subtest, which has the message.
        let has_failed_subtest =
            tests.iter().any(|test| test.failure.is_some() && test.parents.contains(&id));
        let failure = (action == "fail" && !has_failed_subtest)
            .then(|| excerpt::go_failure(output).unwrap_or_else(|| format!("{name} failed")));
        let outer = name.rmatch_indices('/').map(|(end, _)| format!("{package} {}", &name[..end]));
        tests.push(TestCase {
            id,
            parents: outer.chain([package.to_owned()]).collect(),
            started_ms: *started_ms,
            ended_ms: at_ms,
            failure,
            failed_ms: None,
            is_skipped: action == "skip",
        });
    }
    tests
}

/// Converts an RFC 3339 time from the last 24 hours.
fn unix_ms(time: &str, now_ms: i64) -> Option<u64> {
    let (_, time) = time.split_once('T')?;
    let (clock, zone) = time.split_at(time.find(['Z', '+', '-'])?);
    let (clock, fraction) = clock.split_once('.').unwrap_or((clock, ""));
    let sexagesimal =
        |text: &str| text.split(':').try_fold(0, |sum, part| Some(sum * 60 + part.parse::<i64>().ok()?));
    let zone_minutes = match zone.split_at(1) {
        ("Z", _) => 0,
        (sign, offset) => sexagesimal(offset)? * if sign == "-" { -1 } else { 1 },
    };
    let millis: i64 = format!("{fraction:0<3}").get(..3)?.parse().ok()?;
    let of_day = (sexagesimal(clock)? - zone_minutes * 60) * 1000 + millis;
    u64::try_from(now_ms - (now_ms - of_day).rem_euclid(DAY_MS)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::supervisor::exploration::framework::words;

    #[test]
    fn one_test_is_selected_in_its_package() {
        let given = words("-count 5 -run Test/a/b -coverpkg ./... ./... -args -count 2");
        let expected = words(r"-coverpkg ./... shop -run=^TestA$/^a\.1$/b -count=1 -json -args -count 2");
        assert_eq!(arguments(&given, Some("shop TestA/a.1")), expected);
        let expected = words("-v -tags kafka shop/b -live yes -run=^TestA$ -count=1 -json");
        assert_eq!(arguments(&words("-v -tags kafka ./a ./b -live yes"), Some("shop/b TestA")), expected);
    }

    #[test]
    fn events_give_the_tests_and_subtests_with_their_times_and_messages() {
        let events = r#"
{"Time":"1970-01-02T01:00:01.5+01:00","Action":"run","Package":"p","Test":"TestA"}
{"Time":"1970-01-02T01:00:01.5+01:00","Action":"run","Package":"p","Test":"TestA/b"}
{"Time":"1970-01-02T00:00:02Z","Action":"output","Package":"p","Test":"TestA/b","Output":"    a_test.go:9: lost 2\n"}
{"Time":"1970-01-01T19:00:02.250001-05:00","Action":"fail","Package":"p","Test":"TestA/b"}
{"Time":"1970-01-02T00:00:03Z","Action":"fail","Package":"p","Test":"TestA"}"#;
        let subtest = TestCase {
            id: "p TestA/b".to_owned(),
            parents: vec!["p TestA".to_owned(), "p".to_owned()],
            started_ms: 86_401_500 - LAG_MS,
            ended_ms: 86_402_250,
            failure: Some("a_test.go:9: lost 2".to_owned()),
            ..TestCase::default()
        };
        let (id, parents) = ("p TestA".to_owned(), vec!["p".to_owned()]);
        let test = TestCase { id, parents, ended_ms: 86_403_000, failure: None, ..subtest.clone() };
        assert_eq!(tests(events, DAY_MS + 9000), [subtest, test]);
    }
}
