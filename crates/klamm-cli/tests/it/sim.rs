//! Tests of `klamm sim`, including its summary after an interruption.

use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Command, Stdio};

/// Interrupts a long simulation after its first line of output. Returns the exit code and the last
/// line.
fn interrupted(signal: &str, arguments: &[&str]) -> (Option<i32>, String) {
    let mut child = Command::new(env!("CARGO_BIN_EXE_klamm"))
        .args(["sim", "--seeds", "1..1000000"])
        .args(arguments)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stdout = BufReader::new(child.stdout.take().unwrap());
    stdout.read_line(&mut String::new()).unwrap();
    let pid = child.id().to_string();
    assert!(Command::new("kill").args(["-s", signal, &pid]).status().unwrap().success());
    let mut rest = String::new();
    stdout.read_to_string(&mut rest).unwrap();
    (child.wait().unwrap().code(), rest.lines().last().unwrap_or_default().to_owned())
}

#[test]
fn interrupted_simulation_prints_its_summary() {
    let seeds = ["--json", "--profile", "small", "--minutes", "1", "--threads", "1"];
    let rules = ["--json", "--sensitivity", "--max-shrink-runs", "0"];
    for (signal, expected, arguments, progress_key) in
        [("INT", 130, &seeds[..], "seeds"), ("TERM", 143, &seeds, "seeds"), ("INT", 130, &rules, "tried")]
    {
        let (code, last) = interrupted(signal, arguments);
        assert_eq!(code, Some(expected), "{last}");
        let summary: serde_json::Value = serde_json::from_str(&last).unwrap();
        assert_eq!(
            (summary["type"].as_str(), summary["interrupted"].as_bool()),
            (Some("summary"), Some(true))
        );
        assert!(summary[progress_key].as_u64() >= Some(1), "{last}");
    }
}

#[test]
fn interrupted_sensitivity_run_reports_its_progress() {
    let (code, last) = interrupted("INT", &["--sensitivity"]);
    assert_eq!(code, Some(130), "{last}");
    assert!(last.starts_with("interrupted: ") && last.contains(" legacy behaviors in "), "{last}");
}

#[test]
fn brief_run_ends_right_after_recovery() {
    let mut sim = Command::new(env!("CARGO_BIN_EXE_klamm"));
    sim.args(["sim", "--json", "--seeds", "1", "--profile", "calm", "--minutes", "1", "--brief"]);
    let ran = sim.output().unwrap();
    assert!(ran.status.success(), "{ran:?}");
    let seed: serde_json::Value =
        serde_json::from_slice(ran.stdout.split(|byte| *byte == b'\n').next().unwrap()).unwrap();
    assert!((60.0..90.0).contains(&seed["simulated_seconds"].as_f64().unwrap()), "{seed}");
}

#[test]
fn sensitivity_warns_about_each_ignored_option() {
    let warned_options = |arguments: &[&str]| {
        let mut child = Command::new(env!("CARGO_BIN_EXE_klamm"))
            .args(["sim", "--sensitivity"])
            .args(arguments)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        // The warnings precede the table's header.
        BufReader::new(child.stdout.as_mut().unwrap()).read_line(&mut String::new()).unwrap();
        child.kill().unwrap();
        let stderr = String::from_utf8(child.wait_with_output().unwrap().stderr).unwrap();
        let warnings = stderr.lines().filter_map(|line| line.strip_prefix("warning: --sensitivity ignores "));
        warnings.map(|warning| warning.split_once(':').unwrap().0.to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(warned_options(&[]), [""; 0]);
    assert_eq!(
        warned_options(&[
            "--profile",
            "default",
            "--minutes",
            "2",
            "--threads",
            "2",
            "--output",
            "unused.kdl"
        ]),
        ["--profile", "--minutes", "--threads", "--output"]
    );
}
