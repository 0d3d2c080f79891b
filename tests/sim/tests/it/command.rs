//! Tests of `cargo xtask sim`, including its summary after an interruption.

use std::io::{BufRead as _, BufReader, Read as _};
use std::path::Path;
use std::process::{Command, Stdio};

/// The case that `cargo xtask sim --sensitivity` finds for `transaction.version=0`: a record
/// arrives after its transaction has ended, and the leader does not verify it.
const HANGING: &str = r#"
simulation seed=19 profile="transactions" breaks="T5" {
    cluster brokers=4 controllers=3 latency-us=5000 jitter-us=0 duration-ms=60000
    config "broker.heartbeat.interval.ms" "500"
    config "broker.session.timeout.ms" "3000"
    config "leader.imbalance.check.interval.seconds" "60"
    config "log.cleaner.backoff.ms" "2000"
    config "log.cleaner.enable" "false"
    config "log.flush.interval.messages" "50"
    config "log.retention.check.interval.ms" "3000"
    config "offsets.topic.num.partitions" "2"
    config "offsets.topic.replication.factor" "3"
    config "replica.fetch.wait.max.ms" "500"
    config "replica.lag.time.max.ms" "5000"
    config "transaction.abort.timed.out.transaction.cleanup.interval.ms" "1000"
    config "transaction.partition.verification.enable" "false"
    config "transaction.state.log.min.isr" "2"
    config "transaction.state.log.num.partitions" "2"
    config "transaction.state.log.replication.factor" "3"
    topic "t0" partitions=2 replicas=2 min-isr=2 unclean=#false segment-bytes=16384
    life "t0" compact=#true retention-ms=30000
    transactional "id-0" "t0" timeout-ms=3000 transactions=4 batches=2 batch=4 interval-us=1000000 aborts=50 rest-ms=4000 v2=#false hasty=#true
    transactional "id-1" "t0" timeout-ms=8000 transactions=19 batches=1 batch=1 interval-us=200000 aborts=20 rest-ms=4000 v2=#false hasty=#true
    request "Produce" "delay" percent=30 by-ms=300 to=3 id=8 at-ms=8948 lasts-ms=2000
}
"#;

/// Interrupts a long simulation after its first line of output. Returns the exit code and the last
/// line.
fn interrupted(signal: &str, arguments: &[&str]) -> (Option<i32>, String) {
    let mut child = Command::new(env!("CARGO_BIN_EXE_klamm-sim"))
        .args(["--seeds", "1..1000000"])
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
#[ignore = "run by `cargo xtask test --extended`"]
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
#[ignore = "run by `cargo xtask test --extended`"]
fn brief_run_ends_right_after_recovery() {
    let mut sim = Command::new(env!("CARGO_BIN_EXE_klamm-sim"));
    sim.args(["--json", "--seeds", "1", "--profile", "calm", "--minutes", "1", "--brief"]);
    let ran = sim.output().unwrap();
    assert!(ran.status.success(), "{ran:?}");
    let seed: serde_json::Value =
        serde_json::from_slice(ran.stdout.split(|byte| *byte == b'\n').next().unwrap()).unwrap();
    assert!((60.0..90.0).contains(&seed["simulated_seconds"].as_f64().unwrap()), "{seed}");
}

#[test]
fn sensitivity_warns_about_each_ignored_option() {
    let warned_options = |arguments: &[&str]| {
        let mut child = Command::new(env!("CARGO_BIN_EXE_klamm-sim"))
            .arg("--sensitivity")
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

/// Runs `cargo xtask sim` in `directory` with a legacy behavior that makes seeds 2 to 4 violate S4.
fn failing_sim(directory: &Path, arguments: &[&str]) -> (Option<i32>, String, String) {
    let mut sim = Command::new(env!("CARGO_BIN_EXE_klamm-sim"));
    sim.args(["--profile", "small", "--minutes", "1", "--legacy-behavior", "no_maximal_isr"]);
    let ran = sim.args(["--max-shrink-runs", "0"]).args(arguments).current_dir(directory).output().unwrap();
    (ran.status.code(), String::from_utf8(ran.stdout).unwrap(), String::from_utf8(ran.stderr).unwrap())
}

fn file_names(directory: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(directory).unwrap();
    let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

#[test]
fn simulation_stops_at_first_violation_by_default() {
    let directory = tempfile::tempdir().unwrap();
    let (code, stdout, _) = failing_sim(directory.path(), &["--seeds", "2..4", "--threads", "1"]);
    assert_eq!(code, Some(1), "{stdout}");
    assert!(stdout.starts_with("1 seed, 1 failed;"), "{stdout}");
    assert_eq!(file_names(directory.path()), ["klamm-sim-2.kdl"]);
}

#[test]
fn keep_going_reports_every_failing_seed_of_the_shard() {
    let directory = tempfile::tempdir().unwrap();
    let arguments = ["--seeds", "1..4", "--shard", "2/2", "--keep-going", "--threads", "1"];
    let (code, stdout, stderr) = failing_sim(directory.path(), &arguments);
    assert_eq!(code, Some(1), "{stderr}");
    assert!(stderr.contains("2/2 seed 4: FAILED (S4 violated)"), "{stderr}");
    let summary = stdout.lines().last().unwrap();
    assert!(summary.starts_with("2 seeds, 2 failed;"), "{summary}");
    assert!(summary.ends_with("failed seeds: 2 (S4), 4 (S4)"), "{summary}");
    assert_eq!(file_names(directory.path()), ["klamm-sim-2.kdl", "klamm-sim-4.kdl"]);
    let case = std::fs::read_to_string(directory.path().join("klamm-sim-4.kdl")).unwrap();
    assert!(case.contains(r#"simulation seed=4 profile="small" breaks="S4""#), "{case}");
}

#[test]
fn keep_going_stops_if_a_case_cannot_be_written() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::create_dir(directory.path().join("klamm-sim-2.kdl")).unwrap();
    let arguments = ["--seeds", "2..4", "--keep-going", "--threads", "1"];
    let (code, stdout, stderr) = failing_sim(directory.path(), &arguments);
    assert_ne!(code, Some(0));
    assert!(stderr.contains("cannot write the failing case to klamm-sim-2.kdl"), "{stderr}");
    assert!(stdout.starts_with("1 seed, 1 failed;"), "{stdout}");
}

#[test]
fn plan_prints_only_the_seeds_of_the_shard() {
    let (code, stdout, _) = failing_sim(Path::new("."), &["--plan", "--seeds", "10..17", "--shard", "2/3"]);
    let seeds = stdout.lines().filter_map(|line| line.strip_prefix("seed ")?.split(' ').next());
    assert_eq!((code, seeds.collect::<Vec<_>>()), (Some(0), vec!["11", "14", "17"]));
}

#[test]
fn invalid_shard_or_conflicting_option_is_rejected() {
    for (arguments, message) in [
        (&["--shard", "0/4"][..], "expected I/N with 1 <= I <= N"),
        (&["--shard", "5/4"], "expected I/N with 1 <= I <= N"),
        (&["--shard", "1/0"], "expected I/N with 1 <= I <= N"),
        (&["--shard", "2"], "expected I/N with 1 <= I <= N"),
        (&["--shard", "3/4", "--seeds", "1..2"], "the shard has none of the seeds 1..2"),
        (&["--keep-going", "--output", "case.kdl"], "cannot be used with '--output"),
    ] {
        let (code, _, stderr) = failing_sim(Path::new("."), arguments);
        assert!(code == Some(2) && stderr.contains(message), "{arguments:?}: {stderr}");
    }
}

/// Runs a seed that has a discarded ISR proposal. Returns the exit code and all output.
fn strict(arguments: &[&str]) -> (Option<i32>, String) {
    let directory = tempfile::tempdir().unwrap();
    let mut sim = Command::new(env!("CARGO_BIN_EXE_klamm-sim"));
    sim.args(["--seeds", "31", "--minutes", "1", "--brief", "--max-shrink-runs", "0"]);
    let ran = sim.args(arguments).current_dir(&directory).output().unwrap();
    (ran.status.code(), String::from_utf8([ran.stdout, ran.stderr].concat()).unwrap())
}

#[test]
#[ignore = "slow: simulates minutes of faults"]
fn strict_seed_fails_only_without_its_repair() {
    let (code, output) = strict(&["--profile", "strict"]);
    assert!(code == Some(0) && output.contains("checks switched off in 0 runs"), "{output}");
    let (code, output) = strict(&["--profile", "strict", "--without-repair", "isr.proposal"]);
    assert!(code == Some(1) && output.contains("DiscardedIsrProposal"), "{output}");
}

#[test]
fn without_repair_needs_the_strict_profile_and_a_known_name() {
    let (code, output) = strict(&["--without-repair", "isr.proposal"]);
    assert!(code == Some(2) && output.contains("requires --profile strict"), "{output}");
    let (code, output) = strict(&["--profile", "strict", "--without-repair", "isr"]);
    assert!(
        code == Some(2) && output.contains("expected one of compacted.epoch, isr.proposal, "),
        "{output}"
    );
}

#[test]
fn trace_shows_a_plan_from_its_first_event() {
    let plan =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../it/simulator/plans/downgrade-by-stale-coordinator.kdl");
    let shows_startup = |options: &[&str]| {
        let mut run = Command::new(env!("CARGO_BIN_EXE_klamm-sim"));
        let stdout = run.arg(plan).args(options).output().unwrap().stdout;
        String::from_utf8(stdout).unwrap().contains("topic created")
    };
    assert_eq!((shows_startup(&[]), shows_startup(&["--trace"])), (false, true));
}

#[test]
fn plan_with_transactions_is_replayed() {
    let dir = tempfile::tempdir().unwrap();
    let replay = |text: &str, options: &[&str]| {
        let file = dir.path().join("plan.kdl");
        std::fs::write(&file, text).unwrap();
        let ran = Command::new(env!("CARGO_BIN_EXE_klamm-sim")).arg(file).args(options).output().unwrap();
        (ran.status.code(), String::from_utf8(ran.stdout).unwrap())
    };
    let (code, out) = replay(HANGING, &[]);
    assert!(code == Some(1) && out.contains("T5 NoHangingTransaction violated"), "{out}");
    let verified = HANGING.replace(r#"verification.enable" "false""#, r#"verification.enable" "true""#);
    let (code, out) = replay(&verified, &[]);
    assert_eq!(code, Some(0), "{out}");
    assert!(out.contains("no invariant violated (T5 was violated when the file was written)"), "{out}");
    let (code, out) = replay(HANGING, &["--json"]);
    let reported: serde_json::Value = serde_json::from_str(&out).unwrap();
    assert_eq!(
        (code, reported["passed"].as_bool(), reported["invariant"].as_str()),
        (Some(1), Some(false), Some("T5"))
    );
    assert_eq!(replay("scenario A\n", &[]).0, Some(2));
}

#[test]
fn output_replaces_no_other_kind_of_file() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("out");
    std::fs::write(&file, "scenario A\n").unwrap();
    let (code, _, stderr) = failing_sim(directory.path(), &["--seeds", "2", "--output", "out"]);
    assert!(code == Some(2) && stderr.contains("it is not a simulator plan"), "{stderr}");
    assert_eq!(std::fs::read_to_string(file).unwrap(), "scenario A\n");
}
