//! Runs generated scripts in klamm and in bash. klamm must make the same calls of Kafka's tools, or
//! warn. It needs bash 5.1 or later, and GNU's utilities.

mod generator;

use std::fs;
use std::ops::Range;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Command, Stdio};

use klamm_import::compose::from_compose_file;

use self::generator::Generator;
use crate::scripts::calls;

const COMPOSE: &str = "
kafka: {image: apache/kafka}
init: {image: apache/kafka, volumes: ['.:/setup'], working_dir: /setup, command: bash init.sh}";
const FUNCTIONS: &str = r#"new() { kafka-topics --create --topic "$@"; }
send() { kafka-console-producer --topic records; }
"#;
const FILES: [(&str, &str); 9] = [
    ("lines.txt", "a:1:x\n\n# comment\n  b , c:2  \nlast"),
    ("windows.txt", "a:1\r\nb 2\r\n"),
    ("data/a.json", "{\"a\": [1, 2]}\n"),
    ("data/b.json", "2\n3\n"),
    ("data/.hidden.json", "4\n"),
    ("out0.txt", ""),
    ("out1.txt", "a\n"),
    ("vars.env", "# Settings\nX=1\na=from-file\n"),
    (
        "child.sh",
        "#!/bin/bash\nfalse | true\nkafka-topics --create --topic \"$?\" \"$@\" \"${a-}\" \"${b-}\" \"${X-}\"\n[ $# = 1 ]\nexit\n",
    ),
];
/// The programs for bash, which behave like the tools of [`calls`].
const PROGRAMS: [(&str, &str); 5] = [
    (
        "kafka-topics",
        r#"case $1 in
            --list) echo old ;;
            --describe) [ "$3" = old ] ;;
            *) IFS='|'; printf '%s\0' "kafka-topics|$*" >> "$CALLS"; [ "$3" != old ] ;;
        esac"#,
    ),
    (
        "kafka-console-producer",
        r#"IFS='|'; input=$(cat; echo .); printf '%s\0' "kafka-console-producer|$*${input%.}" >> "$CALLS""#,
    ),
    ("kafka-configs", "true"),
    ("succeeds", "echo x"),
    ("fails", "false"),
];

fn make_executable(path: &Path) {
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
}

fn calls_of_bash(project: &Path, programs: &Path) -> Vec<String> {
    let log = tempfile::NamedTempFile::new().unwrap();
    make_executable(&project.join("child.sh"));
    let status = Command::new("timeout")
        .args(["60", "bash", "init.sh"])
        .current_dir(project)
        .env_clear()
        .env("PATH", format!("{}:{}", programs.display(), std::env::var("PATH").unwrap()))
        .env("LC_ALL", "C.UTF-8")
        .env("CALLS", log.path())
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .unwrap();
    assert_ne!(
        status.code(),
        Some(124),
        "bash does not end: {}",
        fs::read_to_string(project.join("init.sh")).unwrap()
    );
    String::from_utf8_lossy(&fs::read(log).unwrap()).split_terminator('\0').map(str::to_owned).collect()
}

/// The results for the scripts inside the subset, or for those that may leave it.
#[derive(Debug, Default)]
struct Counts {
    scripts: usize,
    /// The scripts that had to match bash exactly, and their calls.
    without_warning: usize,
    compared_calls: usize,
}

/// Checks the scripts of some seeds. Those of the odd ones may leave the subset.
fn compare(test: &str, seeds: Range<u64>) {
    if klamm_tests::toolchain::skip(test, &["bash", "timeout"]) {
        return;
    }
    let programs = tempfile::tempdir().unwrap();
    for (name, text) in PROGRAMS {
        fs::write(programs.path().join(name), format!("#!/bin/sh\n{text}\n")).unwrap();
        make_executable(&programs.path().join(name));
    }
    let (mut inside, mut outside, mut failures) = (Counts::default(), Counts::default(), Vec::new());
    for seed in seeds {
        let leaves_subset = seed % 2 == 1;
        let script = FUNCTIONS.to_owned() + &Generator::new(seed, leaves_subset).expand("script", 0);
        let project = crate::directory(COMPOSE, &[&FILES[..], &[("init.sh", &script)]].concat());
        let cluster = from_compose_file(&project.path().join("compose.yml"), &crate::options(&[])).unwrap();
        let (applied, mut warnings) = calls(&cluster);
        let expected = calls_of_bash(project.path(), programs.path());

        // These report what happens in bash too, so they excuse no difference.
        warnings.retain(|warning| {
            !warning.ends_with("failed: rejected") && !warning.contains("exits with an error")
        });
        let assumes =
            warnings.iter().any(|warning| warning.contains("assuming") || warning.contains("does not run"));
        // klamm also assumes that a change that it has reported instead of applied succeeds.
        let rejected = |calls: &[String]| calls.iter().filter(|call| call.contains("--topic|old")).count();
        let assumes = assumes || rejected(&expected) > rejected(&applied);
        let mut remaining = expected.iter();
        let is_subsequence = applied.iter().all(|call| remaining.any(|own| own == call));
        // Without an assumption, it applies nothing that bash does not.
        if warnings.is_empty() && applied != expected || !assumes && !is_subsequence {
            let same = applied.iter().zip(&expected).take_while(|(ours, theirs)| ours == theirs).count();
            let (ours, theirs) = (applied.get(same), expected.get(same));
            let script = &script[FUNCTIONS.len()..];
            failures.push(format!(
                "seed {seed}:\n{script}\ncall {same} of bash: {theirs:?}\nof klamm: {ours:?}\n{warnings:?}\n"
            ));
        }
        let counts = if leaves_subset { &mut outside } else { &mut inside };
        counts.scripts += 1;
        if warnings.is_empty() {
            counts.without_warning += 1;
            counts.compared_calls += expected.len();
        }
    }
    eprintln!("inside the subset: {inside:?}\npartly outside: {outside:?}");
    failures.sort_by_key(String::len);
    assert!(
        failures.is_empty(),
        "{} scripts differ; the shortest:\n{}",
        failures.len(),
        failures[..failures.len().min(5)].join("\n")
    );
    // An interpreter that always warns would pass otherwise.
    assert!(inside.without_warning * 4 >= inside.scripts * 3, "{inside:?}");
}

#[test]
fn generated_scripts_match_bash_or_warn() {
    compare("generated_scripts_match_bash_or_warn", 0..100);
}

/// `KLAMM_TEST_SEEDS` sets the first seed.
#[test]
#[ignore = "slow: starts bash for each script"]
fn five_thousand_scripts_match_bash_or_warn() {
    let first = std::env::var("KLAMM_TEST_SEEDS")
        .map_or(100, |seed| seed.split("..").next().unwrap().parse().unwrap());
    compare("five_thousand_scripts_match_bash_or_warn", first..first + 5000);
}
