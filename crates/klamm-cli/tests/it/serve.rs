//! Tests of `klamm serve`, from startup to shutdown.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};

use klamm_world::recording::{Recorded, RecordingReader, RecordingWriter};

use crate::process::{KlammProcess, klamm, klamm_ok};

#[test]
fn prints_addresses_as_one_line_of_json() {
    let served = KlammProcess::start(&["--brokers", "2"]);
    let line = &served.line;
    let brokers = line["brokers"].as_array().unwrap();
    assert_eq!(brokers.len(), 2);
    let mut addresses = Vec::new();
    for (id, broker) in (1..).zip(brokers) {
        assert_eq!(broker["id"], id);
        let address = format!("{}:{}", broker["host"].as_str().unwrap(), broker["port"]);
        TcpStream::connect(&address).unwrap();
        addresses.push(address);
    }
    assert_eq!(served.bootstrap(), addresses.join(","));
    TcpStream::connect(line["bootstrap_controllers"].as_str().unwrap()).unwrap();
    assert!(line["pid"].as_u64().is_some());
    let (status, rest) = served.signal("TERM");
    assert_eq!((status.code(), rest.as_str()), (Some(0), ""));
}

#[test]
fn brokers_use_consecutive_ports_and_release_them() {
    // Find three consecutive free ports, above the range that other tests use.
    let first = (30_000..32_000_u16)
        .step_by(7)
        .find(|port| (0..3).all(|i| TcpListener::bind(("127.0.0.1", port + i)).is_ok()))
        .unwrap();
    let served = KlammProcess::start_at(&first.to_string(), &[]);
    let ports: Vec<_> =
        served.line["brokers"].as_array().unwrap().iter().map(|b| b["port"].as_u64().unwrap()).collect();
    let first = u64::from(first);
    assert_eq!(ports, [first, first + 1, first + 2]);
    let (status, _) = served.signal("INT");
    assert_eq!(status.code(), Some(0));
    for port in ports {
        TcpListener::bind(("127.0.0.1", u16::try_from(port).unwrap())).unwrap();
    }
}

#[test]
fn ctrl_c_closes_the_logs_quickly_without_a_working_controller() {
    for action in ["crash", "pause"] {
        let dir = tempfile::tempdir().unwrap();
        let served = KlammProcess::start(&["--http", "0", "--data-dir", dir.path().to_str().unwrap()]);
        let response = served.http("klamm", &format!("POST /v1/nodes/100/{action}"), "");
        assert!(response.starts_with("HTTP/1.1 200"), "{response}");
        let started_at = std::time::Instant::now();
        assert_eq!(served.signal("INT").0.code(), Some(0));
        // A broker is killed if it has not stopped after ten seconds.
        assert!(started_at.elapsed().as_secs() < 10, "{action}");
        assert!(dir.path().join("node-1/logs/.kafka_cleanshutdown").exists(), "{action}");
    }
}

#[test]
fn controllers_use_the_given_ports() {
    let first = (32_000..34_000_u16)
        .step_by(7)
        .find(|port| (0..3).all(|i| TcpListener::bind(("127.0.0.1", port + i)).is_ok()))
        .unwrap();
    let port = first.to_string();
    let served = KlammProcess::start(&["--brokers", "1", "--controllers", "3", "--controller-port", &port]);
    let all = [0, 1, 2].map(|i| format!("127.0.0.1:{}", first + i)).join(",");
    assert_eq!(served.line["bootstrap_controllers"], all);

    let error_for_port = |port: &str| {
        let output = klamm(&["serve", "--port", "0", "--controllers", "3", "--controller-port", port]);
        assert_eq!(output.status.code(), Some(2));
        String::from_utf8_lossy(&output.stderr).into_owned()
    };
    let stderr = error_for_port(&port);
    assert!(stderr.contains("choose another --controller-port"), "{stderr}");
    let stderr = error_for_port("65534");
    assert!(
        stderr.contains("3 controllers need consecutive ports from 65534, which exceeds port 65535"),
        "{stderr}"
    );
}

#[test]
fn creates_the_topics_given_on_the_command_line() {
    let served = KlammProcess::start(&[
        "--topic",
        "orders:6:3",
        "--topic",
        "payments:2:1",
        "--config",
        "num.partitions=4",
    ]);
    let listed = klamm_ok(&["topics", "--bootstrap-server", served.bootstrap()], "");
    let rows: Vec<Vec<&str>> = listed.lines().skip(1).map(|line| line.split_whitespace().collect()).collect();
    assert_eq!(rows, [["orders", "6", "3", "0"], ["payments", "2", "1", "0"]]);
}

#[test]
fn topics_without_a_replication_factor_get_the_configured_default() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("records");
    std::fs::write(&file, "a\n").unwrap();
    let records = format!("loaded={}", file.display());
    for (config, expected) in [
        ("num.partitions=1", "3"),
        ("default.replication.factor=1", "1"),
        ("default.replication.factor=2", "2"),
        ("default.replication.factor=5", "3"),
    ] {
        let served = KlammProcess::start(&["--config", config, "--topic", "flag", "--records", &records]);
        klamm_ok(&["topics", "create", "command", "--bootstrap-server", served.bootstrap()], "");
        let listed = klamm_ok(&["topics", "--bootstrap-server", served.bootstrap()], "");
        let replicas =
            Vec::from_iter(listed.lines().skip(1).filter_map(|line| line.split_whitespace().nth(2)));
        assert_eq!(replicas, [expected; 3], "{config}\n{listed}");
    }
}

#[test]
fn plugin_fails_the_start_unless_it_is_accepted() {
    for key in ["replica.selector.class", "client.quota.callback.class", "create.topic.policy.class.name"] {
        let class = format!("{key}=com.example.Plugin");
        let output = klamm(&["run", "--config", &class, "--accept", "other", "--", "true"]);
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.code() == Some(2) && error.ends_with(&format!("add --accept {key}\n")),
            "{error}"
        );
        let log = KlammProcess::start(&["--brokers", "1", "--config", &class, "--accept", key]).log();
        assert_eq!(log, format!("klamm: server properties: ignored by klamm: {key}\n"));
    }
}

#[test]
fn scenario_with_a_plugin_is_invalid() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "scenario \"A\"\nconfig replica.selector.class=\"com.example.Plugin\"\ntopic t")
        .unwrap();
    let output = klamm(&["scenario", "run", file.path().to_str().unwrap()]);
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(2) && error.contains("klamm cannot load"), "{output:?}");
}

#[test]
fn properties_with_combined_voters_give_combined_nodes() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("server.properties");
    for (voters, options, brokers, keeps_quorum) in [
        (3, &[][..], 3, false),
        (3, &["--dedicated-controllers"], 3, true),
        (3, &["--controllers", "1"], 3, true),
        (1, &[], 3, true),
        (5, &[], 5, true),
        (5, &["--brokers", "4"], 4, false),
    ] {
        let voters = Vec::from_iter((1..=voters).map(|id| format!("{id}@node{id}:9093"))).join(",");
        std::fs::write(&file, format!("process.roles=broker,controller\ncontroller.quorum.voters={voters}"))
            .unwrap();
        let served = KlammProcess::start(
            &[&["--http", "0", "--properties", file.to_str().unwrap()], options].concat(),
        );
        assert_eq!(served.line["brokers"].as_array().unwrap().len(), brokers);
        let leader = if keeps_quorum { 3 } else { 1 };
        let steps = format!(
            "create-topic t replicas=\"1,2,3\"; crash 1 2; advance 1m; expect {{ partition leader={leader}; }}"
        );
        let response = served.http("localhost", "POST /v1/steps", &steps);
        let has_passed = response.contains("\"passed\":true") && !response.contains("\"passed\":false");
        assert!(has_passed, "{voters} {options:?}: {response}");
    }
}

#[test]
fn brokers_without_a_rack_are_reported() {
    let log = KlammProcess::start(&["--racks", "a,b"]).log();
    assert_eq!(
        log,
        "klamm: server properties: broker.rack: 2 racks for 3 brokers, so broker 3 has no rack\n"
    );
}

#[test]
fn ready_line_lists_every_startup_warning() {
    let dir = tempfile::tempdir().unwrap();
    let on_disk = ["--brokers", "1", "--data-dir", dir.path().to_str().unwrap()];
    let first = KlammProcess::start(&[&on_disk[..], &["--topic", "t:1:1"]].concat());
    assert_eq!(first.line["warnings"], serde_json::json!([]));
    first.signal("TERM");

    let changed = ["--topic", "t:2:1", "--config", "num.io.threads=2"];
    let second = KlammProcess::start(&[&on_disk[..], &changed].concat());
    let warnings: Vec<String> = serde_json::from_value(second.line["warnings"].clone()).unwrap();
    let [properties, topic] = &warnings[..] else { panic!("{warnings:?}") };
    assert_eq!(properties, "server properties: ignored by klamm: num.io.threads");
    assert!(topic.starts_with("topic t "), "{topic}");
    let log = second.log();
    assert!(log.contains(properties) && log.contains(topic), "{log}");
}

#[test]
fn advertises_the_given_host() {
    let served = KlammProcess::start(&["--brokers", "1", "--advertise", "localhost"]);
    assert!(served.bootstrap().starts_with("localhost:"), "{}", served.bootstrap());
}

#[test]
fn recording_replays_to_the_same_final_state() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("recording");
    let file = file.to_str().unwrap();
    let served = KlammProcess::start(&["--topic", "orders:1:3", "--record", file]);
    klamm_ok(&["produce", "--bootstrap-server", served.bootstrap(), "orders"], "one\ntwo\nthree\n");
    let (status, _) = served.signal("TERM");
    assert_eq!(status.code(), Some(0));
    let state = klamm_ok(&["replay", file], "");
    assert!(state.contains("orders"), "{state}");
    assert_eq!(state, klamm_ok(&["replay", file], ""), "two replays differ");

    // Flip one bit of a record's value, which does not affect the cluster's behavior.
    let mut recording = std::fs::read(file).unwrap();
    let at = recording.windows(5).position(|bytes| bytes == b"three").unwrap();
    recording[at] ^= 1;
    std::fs::write(file, recording).unwrap();
    let page = format!("{file}.html");
    for command in [&["replay", file][..], &["findings", file], &["view", "--output", &page, file]] {
        let output = klamm(command);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{stderr}");
        assert!(stderr.contains(" of the recording is corrupt: "), "{stderr}");
    }
}

#[test]
fn diverging_replay_reports_the_time_interval() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("recording");
    let path = file.to_str().unwrap();
    let served =
        KlammProcess::start(&["--config", "num.partitions=4", "--topic", "old:1:3", "--record", path]);
    // A digest may be taken at the very moment a topic is created, and the reported interval starts
    // at a digest. Create another topic between the two.
    klamm_ok(&["topics", "--bootstrap-server", served.bootstrap(), "create", "between:1:3"], "");
    klamm_ok(&["produce", "--bootstrap-server", served.bootstrap(), "new"], "one\n");
    assert!(served.signal("TERM").0.success());
    let matching = klamm(&["replay", path]);
    assert_eq!((matching.status.code(), &*matching.stderr), (Some(0), &b""[..]));

    // Simulate a release that creates topics differently from the one that made the recording.
    let recording = std::fs::read(&file).unwrap();
    let mut reader = RecordingReader::start(&recording[..]).unwrap();
    let mut settings = reader.settings().clone();
    settings.config.insert("num.partitions".to_owned(), "5".to_owned());
    let mut writer = RecordingWriter::start_with_digests(Vec::new(), &settings).unwrap();
    while let Some((now, recorded)) = reader.next_recorded().unwrap() {
        match recorded {
            Recorded::Input(input) => writer.input(now, &input).unwrap(),
            Recorded::Digest(digest) => writer.digest(now, digest).unwrap(),
        }
    }
    std::fs::write(&file, writer.get_ref()).unwrap();
    let diverged = klamm(&["replay", path]);
    let (state, stderr) =
        (String::from_utf8_lossy(&diverged.stdout), String::from_utf8_lossy(&diverged.stderr));
    assert_eq!(diverged.status.code(), Some(1), "{stderr}");
    assert!(state.contains("new-4"), "the state is still printed: {state}");
    let prefix = format!("klamm: {path}: the replay diverges from the recorded run between ");
    assert!(stderr.starts_with(&prefix) && stderr.lines().count() == 1, "{stderr}");
    assert!(stderr.contains(&format!("recorded with klamm {},", env!("CARGO_PKG_VERSION"))), "{stderr}");

    // The suggested command shows the topic that differs.
    let command = stderr.split('`').nth(1).unwrap().strip_prefix("klamm ").unwrap();
    let shown = klamm(&command.split(' ').collect::<Vec<_>>());
    assert_eq!(shown.status.code(), Some(1));
    let shown = String::from_utf8_lossy(&shown.stdout);
    assert!(shown.contains("new") && !shown.contains("old"), "{shown}");
}

#[test]
fn client_protocol_errors_are_logged() {
    let served = KlammProcess::start(&["--brokers", "1", "--config", "connections.max.idle.ms=1000"]);
    let send_until_closed = |sent: &[u8], half_close: bool| {
        let mut client = TcpStream::connect(served.bootstrap()).unwrap();
        client.write_all(sent).unwrap();
        if half_close {
            client.shutdown(Shutdown::Write).unwrap();
        }
        assert_eq!(client.read(&mut [0]).unwrap(), 0, "the broker closes the connection");
    };
    send_until_closed(b"GET / HTTP/1.1\r\n\r\n", false);
    send_until_closed(b"\0\0\x01\0\0\x12", true);
    send_until_closed(b"", false);
    // A Produce v3 request with acks=0 and no records, for partition 0 of "t".
    let produce = b"\0\0\0\x25\0\0\0\x03\0\0\0\x01\xff\xff\xff\xff\0\0\0\0\0\0\0\0\0\x01\0\x01t\0\0\0\x01\0\0\0\0\xff\xff\xff\xff";
    send_until_closed(produce, false);
    // A clean disconnect is not logged.
    send_until_closed(b"", true);

    let log = served.log();
    let lines: Vec<_> = log.lines().collect();
    let expected = ["invalid request", "disconnected in the middle of a request", "idle", "acks=0"];
    assert_eq!(lines.len(), expected.len(), "{log}");
    for (line, expected) in lines.iter().zip(expected) {
        assert!(line.contains("WARN") && line.contains(expected), "{line}");
    }
}

#[test]
fn failed_start_reports_only_its_cause() {
    let home = tempfile::tempdir().unwrap();
    let dir = home.path().to_str().unwrap();
    KlammProcess::start(&["--data-dir", dir]).signal("TERM");
    std::fs::write(home.path().join("node-1/logs/meta.properties"), "").unwrap();
    let output = klamm(&["serve", "--port", "0", "--data-dir", dir]);
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(printed.contains("meta.properties") && !printed.contains("in time"), "{printed}");
}

#[test]
fn damaged_metadata_log_that_loses_a_topic_is_rejected_unchanged() {
    let home = tempfile::tempdir().unwrap();
    let dir = home.path().to_str().unwrap();
    KlammProcess::start(&["--data-dir", dir, "--topic", "orders"]).signal("TERM");
    let segment = home.path().join("node-100/logs/__cluster_metadata-0/00000000000000000000.log");
    let mut bytes = std::fs::read(&segment).unwrap();
    let name = bytes.windows(6).position(|window| window == b"orders").unwrap();
    bytes[name] ^= 1;
    std::fs::write(&segment, &bytes).unwrap();
    let output = klamm(&["run", "--data-dir", dir, "--", "true"]);
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success(), "{printed}");
    assert!(printed.contains("the metadata log is damaged") && printed.contains("orders-0"), "{printed}");
    assert_eq!(std::fs::read(&segment).unwrap(), bytes);
}
