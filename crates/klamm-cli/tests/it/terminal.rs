//! Tests of what reaches a terminal: no control characters of names and values, and the progress
//! of a long step.
#![cfg(target_os = "linux")]

use std::fs;
use std::io::Read as _;
use std::process::{Command, Stdio};

use crate::process::{KlammProcess, klamm_ok};

/// Sets the title of a terminal's window.
const COMMAND: &str = "\u{1b}]0;x\u{7}";
const ESCAPED: &str = r"\u{1b}]0;x\u{7}";

/// Returns a command that runs `klamm` with these arguments on a pseudo-terminal.
fn on_terminal(arguments: &[&str]) -> Command {
    let words = [&["exec", env!("CARGO_BIN_EXE_klamm")], arguments].concat();
    let mut script = Command::new("script");
    script
        .args(["--quiet", "--command", &shlex::try_join(words).unwrap(), "/dev/null"])
        .env_remove("NO_COLOR");
    // The end of the terminal must stop klamm, even if this process ignores SIGHUP.
    klamm_tests::process::reset_signals(&mut script);
    script
}

fn terminal_output(arguments: &[&str]) -> String {
    String::from_utf8(on_terminal(arguments).output().unwrap().stdout).unwrap()
}

fn assert_escaped(output: &str) {
    assert!(output.contains(ESCAPED) && !output.contains(COMMAND), "{output:?}");
}

#[test]
fn scenario_text_is_escaped_and_other_runs_keep_their_colors() {
    if klamm_tests::toolchain::skip("scenarios in a terminal", &["script"]) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("a.kdl").display().to_string();
    let run = |text: &str| {
        fs::write(&file, text.replace("TEXT", ESCAPED)).unwrap();
        terminal_output(&["scenario", "run", &file, "--trace"])
    };
    for lines in [
        r#"scenario A title="TEXT"; topic t"#,
        r#"scenario A; topic t; note "TEXT""#,
        r#"scenario A; topic t; producer p; produce p "TEXT"; expect { log 1 other; }"#,
        r#"scenario A; topic t; consumer c group="TEXT"; subscribe c t; poll c within=5s"#,
        r#"scenario A; topic t; produce "TEXT" a"#,
    ] {
        assert_escaped(&run(lines));
    }
    assert!(run("scenario A; topic t").contains("\u{1b}[32mPASSED"));
}

#[test]
fn group_id_is_escaped_in_traces_and_replays() {
    let dir = tempfile::tempdir().unwrap();
    let recording = dir.path().join("run.rec").display().to_string();
    // The trace has to fit into a pipe.
    let small = ["--brokers", "1", "--config", "offsets.topic.num.partitions=1"];
    let served = KlammProcess::start(
        &[&small[..], &["--topic", "t", "--trace", "--record", &recording, "--http", "0"]].concat(),
    );
    served.http(
        "localhost",
        "POST /v1/steps",
        &format!(r#"consumer c group="{ESCAPED}"; subscribe c t; poll c within=1s"#),
    );
    assert_escaped(&served.log());
    assert_escaped(&klamm_ok(&["trace", &recording], ""));
    assert!(!klamm_ok(&["replay", &recording], "").contains(COMMAND));
}

#[test]
fn consumed_values_are_escaped_only_on_a_terminal() {
    if klamm_tests::toolchain::skip("consume in a terminal", &["script"]) {
        return;
    }
    let served = KlammProcess::start(&["--topic", "t"]);
    klamm_ok(&["produce", "--bootstrap-server", served.bootstrap(), "t"], COMMAND);
    let text = ["consume", "--bootstrap-server", served.bootstrap(), "t", "--from-beginning", "--exit"];
    for arguments in [text.to_vec(), [&text[..], &["--raw"]].concat()] {
        assert_escaped(&terminal_output(&arguments));
        assert!(klamm_ok(&arguments, "").contains(COMMAND));
    }
}

#[test]
fn long_step_shows_its_line_and_the_cluster_time() {
    if klamm_tests::toolchain::skip("progress in a terminal", &["script"]) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("a.kdl").display().to_string();
    fs::write(&file, "scenario A\ntopic t\nexpect-always during=100d { partition leader=1; }").unwrap();
    let mut script = on_terminal(&["scenario", "run", &file]);
    let mut running = script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut start = [0; 24];
    let read = running.stdout.as_mut().unwrap().read_exact(&mut start);
    // The end of its terminal also ends klamm.
    running.kill().unwrap();
    running.wait().unwrap();
    read.unwrap();
    assert_eq!(String::from_utf8_lossy(&start), "\r\u{1b}[Krunning line 3, at +");
}
