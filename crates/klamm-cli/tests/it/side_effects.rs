//! Tests of the side effects in the results of `klamm explore`. The command of `--feed` is the
//! application, and the broker rejects its second record.
#![cfg(unix)]

use std::fs;
use std::process::Command;

use serde_json::Value;

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");
/// A service that exits with each error that it reads from a pipe.
const SERVICE: &str = r#"read -r error <"$KLAMM_RUN_DIR/errors"; printf '%s\n\tat main\n' "$error"; exit 3"#;
const FUNCTIONS: &str = r#"
cd "$KLAMM_RUN_DIR"; read -r line
send() { echo "k|$line" | "$KLAMM" produce --key '|' "$@"; }
"#;
/// Sends a rejected record after the next one, and with another header.
const RESEND_LATER: &str = r#"
if ! send out -H tenant=t1; then echo "$line" >held
elif [ -e held ]; then read -r line <held; rm held; send out -H tenant=t1 -H resent=yes
fi"#;

struct Explored {
    json: Value,
    junit: String,
}

fn explore(feed: &str, options: &[&str]) -> Explored {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("lines"), "a\nb\nc\nd\ne\nf\n").unwrap();
    let mut command = Command::new(KLAMM);
    command.current_dir(dir.path()).env("KLAMM", KLAMM).env("KLAMM_REPORT", "0");
    command.args([
        "explore",
        "--topic=out:1:3",
        "--topic=dlq:1:3",
        "--records=lines",
        "--json",
        "--junit=junit",
    ]);
    command.args(["--faults=non-retriable-error", "--startup-timeout=2s", "--service", SERVICE]);
    command.args(["--setup", r#"mkfifo "$KLAMM_RUN_DIR/errors""#, "--feed", &format!("{FUNCTIONS}{feed}")]);
    let output = command.args(options).output().unwrap();
    let json = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    Explored { json, junit: fs::read_to_string(dir.path().join("junit")).unwrap() }
}

impl Explored {
    #[track_caller]
    fn assert(&self, code: i32, parts: &[&str]) {
        let text = self.json["text"].as_str().unwrap();
        assert!(self.json["exit_code"] == code && parts.iter().all(|part| text.contains(part)), "{text}");
        assert!(!text.contains("no harm") && !text.contains("Kafka permits"), "{text}");
    }
}

#[test]
fn dead_letter_is_counted_as_such_and_keeps_its_class() {
    let explored = explore("send out || send dlq", &[]);
    explored
        .assert(0, &["1 dead letter went to dlq instead of out: b.", "PASSED: 1 fault caused dead letters."]);
    assert_eq!(explored.json["accepted"][0]["class"], "duplicate");
    assert_eq!(explored.json["runs"][0]["verdict"], "accepted");
    assert_eq!(explored.json["side_effects"][0]["kind"], "dead-letters");
}

#[test]
fn exit_of_a_service_that_recovers_is_listed_with_its_error() {
    let explored = explore("send out || { echo 'NameError: loger' >errors; false; }", &[]);
    let sentence = "The service exited with code 3: NameError: loger";
    explored.assert(0, &["with service exits in 1 run", sentence]);
    assert_eq!(explored.json["runs"][0]["verdict"], "passed");
    assert!(explored.junit.contains(&format!("<system-out>{sentence}</system-out>")), "{}", explored.junit);
}

#[test]
fn lost_header_fails_unless_it_is_ignored() {
    let feed = "send out -H tenant=t1 || send out -H resent=yes";
    let explored = explore(feed, &[]);
    explored.assert(1, &["b lacked the header tenant.", "Pass --ignore-header tenant if"]);
    assert_eq!(explored.json["failures"][0]["class"], "changed");
    explore(feed, &["--ignore-header=tenant"]).assert(0, &["b had the new header resent=yes."]);
}

#[test]
fn added_header_and_order_are_reported_and_fail_only_if_they_are_required() {
    let [order, headers] = ["for the key k, b came after c.", "b had the new header resent=yes."];
    let reported = explore(RESEND_LATER, &[]);
    reported.assert(0, &[order, headers, "--require-same order makes this a failure"]);
    assert!(!reported.json["warnings"].to_string().contains("record-not-retried"), "{}", reported.json);
    let strict = explore(RESEND_LATER, &["--require-same=headers,order"]);
    strict.assert(1, &[order, headers]);
    assert_eq!(strict.json["failures"][0]["class"], "changed");
}
