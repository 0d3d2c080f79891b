//! Tests of `klamm doctor` and `klamm lag`.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use crate::process::{KlammProcess, klamm, klamm_ok};

/// Runs klamm and returns its exit code, stdout and stderr.
fn run_klamm(arguments: &[&str]) -> (Option<i32>, String, String) {
    let output = klamm(arguments);
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    (output.status.code(), text(output.stdout), text(output.stderr))
}

/// Starts a fake broker that responds to the first request of each connection with `response`, then
/// closes the connection or stays silent.
fn fake_broker(response: &'static [u8], closes: bool) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        let mut open = Vec::new();
        while let Ok((mut stream, _)) = listener.accept() {
            let _ = stream.read(&mut [0; 1024]);
            let _ = stream.write_all(response);
            if !closes {
                open.push(stream);
            }
        }
    });
    address
}

#[test]
fn connection_failures_are_explained() {
    let doctor = |address: &str| {
        let (code, out, err) = run_klamm(&["doctor", "--timeout", "500ms", "--bootstrap-server", address]);
        assert_eq!((code, out.as_str(), err.lines().count()), (Some(2), "", 1), "{err}");
        err
    };
    assert!(doctor("127.0.0.1:1").starts_with("klamm: cannot connect to a broker at 127.0.0.1:1: "));
    assert!(doctor("nothing").starts_with("klamm: cannot connect to a broker at nothing: "));
    let tls = doctor(&fake_broker(b"\x15\x03\x03\0\x02\x02\x50", true));
    assert!(tls.contains(
        "did not respond like a Kafka broker: the listener requires TLS: pass --command-config a file"
    ));
    assert!(
        doctor(&fake_broker(b"", true))
            .contains("the broker closed the connection: it requires TLS, or is older")
    );
    assert!(doctor(&fake_broker(b"", false)).ends_with("timed out after 500ms waiting for a response\n"));
    assert!(
        doctor(&fake_broker(b"HTTP/1.1 400 Bad Request\r\n\r\n", true)).contains("invalid response size")
    );
    // An ApiVersions v0 response: correlation id, no error, and one API.
    let old = b"\0\0\0\x10\0\0\0\x01\0\0\0\0\0\x01\0\x03\0\0\0\0";
    assert!(doctor(&fake_broker(old, false)).contains("older than Kafka 0.10"));
    let new = b"\0\0\0\x10\0\0\0\x01\0\0\0\0\0\x01\0\x03\0\x63\0\x64";
    assert!(
        doctor(&fake_broker(new, false)).contains("supports Metadata versions 99 to 100, but this client")
    );
    // A SASL listener responds to ApiVersions, then closes the connection on the next request.
    let sasl = b"\0\0\0\x10\0\0\0\x01\0\0\0\0\0\x01\0\x03\0\0\0\x0d";
    assert!(doctor(&fake_broker(sasl, true)).contains("it may require SASL authentication"));
}

#[test]
fn threshold_errors_report_the_line() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("limits.kdl");
    std::fs::write(&file, "lag-records 5\nlag-record 6\n").unwrap();
    let file = file.to_str().unwrap();
    let (code, _, err) = run_klamm(&["doctor", "--thresholds", file]);
    assert_eq!(code, Some(2));
    assert!(err.starts_with(&format!("klamm: {file}: line 2: unknown threshold \"lag-record\"")), "{err}");
    let (code, _, err) = run_klamm(&["doctor", "--thresholds", "/nowhere"]);
    assert_eq!((code, err.starts_with("klamm: cannot read /nowhere: ")), (Some(2), true), "{err}");
}

#[test]
fn report_has_an_exit_code_and_a_score() {
    let served = KlammProcess::start(&["--config", "min.insync.replicas=2", "--topic", "orders:6:3"]);
    let at = ["--bootstrap-server", served.bootstrap()];
    let (code, out, err) = run_klamm(&[&["doctor"], &at[..]].concat());
    assert_eq!((code, err.as_str()), (Some(0), ""), "{out}");
    assert_eq!(out, "healthy, 100 of 100\nbrokers 3, topics 1, partitions 6, groups 0\n");

    klamm_ok(&[&["topics", "create", "alone:1:1"], &at[..]].concat(), "");
    let (code, out, err) = run_klamm(&[&["doctor"], &at[..]].concat());
    assert_eq!((code, err.as_str()), (Some(1), ""), "{out}");
    assert!(out.starts_with("at risk, 90 of 100 (durability -10)\n"), "{out}");
    assert!(out.contains("\nWARNING  1 topic with replication factor 1\n  alone  1 partition\n"), "{out}");
    assert!(out.contains("\n  $ echo '{\"partitions\":[{\"partition\":0,"), "{out}");

    let (code, out, _) = run_klamm(&[&["doctor", "--json"], &at[..]].concat());
    let report: Value = serde_json::from_str(&out).unwrap();
    assert_eq!((code, &report["score"], &report["level"]), (Some(1), &90.into(), &"at risk".into()));
    assert_eq!((&report["lost"]["durability"], &report["skipped_checks"]), (&10.into(), &json!([])));
    assert_eq!(report["findings"][0]["kind"], "one-replica");
    assert_eq!(report["findings"][0]["subjects"], json!([{ "name": "alone", "detail": "1 partition" }]));
}

#[test]
fn watch_prints_only_changes() {
    let served = KlammProcess::start(&["--config", "min.insync.replicas=2"]);
    let at = ["--bootstrap-server", served.bootstrap()];
    let mut watch = Command::new(env!("CARGO_BIN_EXE_klamm"))
        .args(["doctor", "--watch", "--every", "50ms"])
        .args(at)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(watch.stdout.take().unwrap()).lines().map(Result::unwrap);
    assert_eq!(lines.next().unwrap(), "healthy, 100 of 100");
    assert_eq!(lines.next().unwrap(), "brokers 3, topics 0, partitions 0, groups 0");
    klamm_ok(&[&["topics", "create", "alone:1:1"], &at[..]].concat(), "");
    assert_eq!(lines.next().unwrap(), "+ warning: 1 topic with replication factor 1: alone");
    klamm_ok(&[&["topics", "delete", "alone"], &at[..]].concat(), "");
    assert_eq!(lines.next().unwrap(), "- warning: 1 topic with replication factor 1: alone");
    watch.kill().unwrap();
    watch.wait().unwrap();
}

/// A scenario that commits a group offset through a transactional producer.
const COMMIT: &str = r#"
scenario "COMMIT" title="a position of three records, one of them read"
topic numbers replicas="1"
producer p transactional-id=p
transaction p init
transaction p begin
produce p one two three
send-offset p numbers-0 group=readers offset=1
transaction p commit
"#;

#[test]
fn lag_is_shown_by_group_topic_and_partition() {
    let served = KlammProcess::start(&["--brokers", "1", "--topic", "other"]);
    let at = ["--bootstrap-server", served.bootstrap()];
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("commit.kdl");
    std::fs::write(&file, COMMIT).unwrap();
    klamm_ok(&[&["scenario", "run", file.to_str().unwrap()], &at[..]].concat(), "");
    let lag = |arguments: &[&str]| {
        let (code, out, err) = run_klamm(&[&["lag", "--for", "100ms"], arguments, &at[..]].concat());
        let lines = out.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
        (code, lines.collect::<Vec<_>>(), err)
    };
    let table = [
        "GROUP TYPE STATE MEMBERS LAG GROWTH",
        "readers classic Empty 0 3 0",
        "",
        "GROUP TOPIC PARTITION COMMITTED END LAG GROWTH STATUS MEMBER",
        "readers numbers 0 1 4 3 0 ok",
    ];
    for arguments in [&[][..], &["--group", "readers"], &["--topic", "numbers:0"]] {
        assert_eq!(lag(arguments), (Some(0), table.map(str::to_owned).into(), String::new()));
    }
    assert_eq!(lag(&["--topic", "other"]).1, ["GROUP TYPE STATE MEMBERS LAG GROWTH"]);
    let partition = json!({
        "topic": "numbers", "partition": 0, "committed": 1, "end": 4, "lag": 3, "growth": 0.0, "member": null,
        "start": 0, "last_stable": 4, "status": "ok",
    });
    let group = json!({
        "group": "readers", "type": "classic", "state": "Empty", "members": 0, "coordinator": 1, "lag": 3, "growth": 0.0,
        "known_lag": 3, "error": null, "partitions": [partition],
    });
    let (_, out, _) = run_klamm(&[&["lag", "--json"], &at[..]].concat());
    assert_eq!(serde_json::from_str::<Value>(&out).unwrap(), group);

    for (arguments, expected) in [
        (["--group", "nobody"], "group nobody does not exist"),
        (["--topic", "nothing"], "topic nothing does not exist"),
        (["--topic", "numbers:7"], "topic numbers has no partition 7 (partition count: 1)"),
        (
            ["--topic", "numbers:x"],
            "invalid --topic \"numbers:x\": partitions must be numbers, as in orders:0,2",
        ),
    ] {
        assert_eq!(lag(&arguments), (Some(1), vec![], format!("klamm: {expected}\n")));
    }
}
