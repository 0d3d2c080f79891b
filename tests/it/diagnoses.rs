//! Everyday failures with real clients. `klamm run` must make the cause of each evident, and a
//! fix that it prints must make the case pass. The cases are in `tests/clients/python/everyday`.

use std::process::Command;
use std::time::Duration;

use klamm_tests::{clients, process, serve, toolchain, workspace};
use serde_json::Value;

const DEADLINE: Duration = Duration::from_secs(240);
/// The number of cases that run at the same time. Most of them wait for a timeout.
const PARALLEL_CASES: usize = 4;

fn everyday(argument: &str) -> Command {
    let mut command = clients::extra_command("confluent-kafka", "everyday", argument).unwrap();
    command.env("KLAMM", serve::binary().unwrap());
    command
}

fn finish(name: &str, command: Command) -> process::Finished {
    let running =
        process::Running::start(&format!("everyday-{name}"), command, &workspace::cache().join("logs"));
    running.unwrap().finish(DEADLINE).unwrap()
}

fn cases() -> Vec<Value> {
    let log_name = format!("list-{}-{:?}", std::process::id(), std::thread::current().id());
    let list = finish(&log_name, everyday("--list")).stdout;
    list.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Returns the command of a client's part of the cases as JSON, without its arguments.
fn other_program(client: &str) -> String {
    let program = match client {
        "java" => "Relay",
        "franz-go" => "franz-everyday",
        "sarama" => "sarama-everyday",
        _ => "everyday.js",
    };
    let command = clients::extra_command(client, program, "").unwrap();
    let words = [command.get_program()].into_iter().chain(command.get_args());
    let mut words: Vec<_> = words.map(|word| word.to_str().unwrap()).collect();
    words.pop();
    serde_json::to_string(&words).unwrap()
}

fn check(case: &Value) {
    let name = case["name"].as_str().unwrap();
    let mut command = everyday("--check");
    command.arg(name).envs(case["needs"].as_str().map(|client| ("EVERYDAY_PROGRAM", other_program(client))));
    let checked = finish(name, command);
    assert!(checked.status.success(), "{}", checked.stderr);
}

fn check_all(programs: &[&str], is_wanted: fn(&Value) -> bool) {
    if toolchain::skip("everyday failures", programs) {
        return;
    }
    let cases: Vec<_> = cases().into_iter().filter(is_wanted).collect();
    assert!(!cases.is_empty());
    std::thread::scope(|scope| {
        for part in cases.chunks(cases.len().div_ceil(PARALLEL_CASES)) {
            scope.spawn(|| part.iter().for_each(check));
        }
    });
}

#[test]
fn every_fix_has_a_case_that_applies_it() {
    if toolchain::skip("everyday failures", &["python3"]) {
        return;
    }
    let cases = cases();
    for alternative in klamm_diagnosis::FIXES.iter().flat_map(|fix| fix.split(", or ")) {
        assert!(cases.iter().any(|case| case["fix"] == alternative), "no case applies: {alternative}");
    }
}

#[test]
fn permission_check_of_the_doctor_is_not_blamed_for_a_failure() {
    let (klamm, directory) = (serve::binary().unwrap(), tempfile::tempdir().unwrap());
    let mut command = Command::new(&klamm);
    command.args(["run", "--", "sh", "-c", r#""$0" doctor --for 0s; exit 1"#]).arg(&klamm);
    command.current_dir(directory.path());
    let output = finish("doctor", command).stderr;
    assert!(output.contains("clients: klamm") && !output.contains("probe"), "{output}");
}

#[test]
fn quick_failures_name_their_cause_and_its_fix() {
    check_all(&["python3"], |case| case["is_quick"] == true);
}

#[test]
#[ignore = "slow: waits for a real timeout in each case"]
fn everyday_failures_name_their_cause_and_its_fix() {
    check_all(&["python3"], |case| case["is_quick"] == false && case["needs"].is_null());
}

#[test]
#[ignore = "slow: waits for a real timeout in each case"]
fn everyday_failures_in_other_languages_name_their_fix() {
    check_all(&["python3", "go", "javac", "mvn", "node", "npm"], |case| !case["needs"].is_null());
}
