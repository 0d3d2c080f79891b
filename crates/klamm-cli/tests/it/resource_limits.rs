//! Tests of `klamm serve` and `klamm proxy` at the limits of file size, open files and memory.
#![cfg(target_os = "linux")]

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Command, Stdio};

use klamm_wire::api::{RequestHeader, decode_response, encode_request};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{ProduceRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, BatchBuilder, Request};

use crate::process::{KlammProcess, klamm, klamm_ok};

const SERVE: [&str; 8] = ["serve", "--json", "--port", "0", "--brokers", "1", "--topic", "t:1:1"];

/// Returns a command that runs `klamm` under a `ulimit` option.
fn limited(limit: &str) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", &format!("ulimit {limit} && exec \"$@\""), "sh", env!("CARGO_BIN_EXE_klamm")]);
    command
}

/// Produces records of 1 MB until one fails, and returns how many were acknowledged, at most `max`.
fn produce_megabytes(served: &KlammProcess, max: usize) -> usize {
    let mut batch = BatchBuilder::new();
    let now = i64::try_from(std::time::UNIX_EPOCH.elapsed().unwrap().as_millis()).unwrap();
    batch.push(now, None, Some(&vec![b'x'; 1_000_000]), &[]);
    let data = PartitionProduceData::default().with_records(Some(batch.build().unwrap().to_bytes()));
    let topic = TopicProduceData::default().with_name(TopicName("t".into())).with_partition_data(vec![data]);
    let request = ProduceRequest::default().with_acks(1).with_timeout_ms(30_000).with_topic_data(vec![topic]);
    let header =
        RequestHeader { api_key: ApiKey::Produce, api_version: 9, correlation_id: 0, client_id: None };
    let request = encode_request(&header, &Request::Produce(request)).unwrap();
    let mut stream = TcpStream::connect(served.bootstrap()).unwrap();
    let mut produce = || {
        stream.write_all(&request).ok()?;
        let mut length = [0; 4];
        stream.read_exact(&mut length).ok()?;
        let mut frame = vec![0; u32::from_be_bytes(length) as usize];
        stream.read_exact(&mut frame).ok()?;
        let (_, response) = decode_response(ApiKey::Produce, 9, frame.into()).unwrap();
        let ResponseKind::Produce(response) = response else { panic!("{response:?}") };
        (response.responses[0].partition_responses[0].error_code == 0).then_some(())
    };
    (0..max).take_while(|_| produce().is_some()).count()
}

/// Returns the words that follow `key` in a file under `/proc/PID`.
fn proc_entry(process: &KlammProcess, file: &str, key: &str) -> Vec<String> {
    let text = std::fs::read_to_string(format!("/proc/{}/{file}", process.line["pid"])).unwrap();
    let line = text.lines().find_map(|line| line.strip_prefix(key)).unwrap();
    line.split_whitespace().map(str::to_owned).collect()
}

/// Returns a memory limit that leaves 40 MiB for the logs.
fn tight_memory_limit() -> String {
    let idle: usize = proc_entry(&KlammProcess::run(&SERVE), "status", "VmRSS:")[0].parse().unwrap();
    format!("{}M", idle / 1024 + 40)
}

#[test]
fn failed_write_is_logged_with_its_path_and_os_error() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().to_str().unwrap();
    let served = KlammProcess::spawn(limited("-f 200"), &[&SERVE[..], &["--data-dir", path]].concat());
    assert_eq!(produce_megabytes(&served, 2), 0);
    let log = served.log();
    assert!(log.contains(&format!("disk error on node 1: {path}/node-1/")), "{log}");
    assert!(log.contains("t-0/00000000000000000000.log: File too large (os error 27); raise"), "{log}");
    assert!(log.contains("node 1 has stopped after a disk error"), "{log}");
}

#[test]
fn start_with_too_few_file_descriptors_names_the_cause() {
    // Each limit fails a different step of the startup, until one is high enough.
    for limit in (12..100).step_by(2) {
        let dir = tempfile::tempdir().unwrap();
        let mut command = limited(&format!("-n {limit}"));
        command.args(SERVE).arg("--data-dir").arg(dir.path());
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        if child.stdout.as_mut().unwrap().read(&mut [0]).unwrap() > 0 {
            child.kill().unwrap();
            child.wait().unwrap();
            return assert!(limit > 20, "the test needs lower limits");
        }
        let output = child.wait_with_output().unwrap();
        let log = String::from_utf8(output.stderr).unwrap();
        let error = log.lines().last().unwrap_or_default();
        assert!(error.starts_with("klamm: ") && error.contains("Too many open files"), "{limit}: {log}");
        assert!(!log.contains("panicked"), "{limit}: {log}");
    }
    panic!("the cluster never started");
}

#[test]
fn proxy_raises_its_file_limit() {
    let served = KlammProcess::run(&SERVE);
    let proxy =
        KlammProcess::spawn(limited("-Sn 64"), &["proxy", "--json", "--upstream", served.bootstrap()]);
    let limits = proc_entry(&proxy, "limits", "Max open files");
    assert_eq!(limits[0], limits[1]);
}

#[test]
fn memory_limit_acts_as_a_full_disk_and_the_recording_replays() {
    let limit = tight_memory_limit();
    let dir = tempfile::tempdir().unwrap();
    let recording = dir.path().join("run.rec");
    let recording = recording.to_str().unwrap();
    let served = KlammProcess::run(&[&SERVE[..], &["--max-memory", &limit, "--record", recording]].concat());
    let acknowledged = produce_megabytes(&served, 200);
    assert!((1..100).contains(&acknowledged), "{acknowledged}");
    let log = served.log();
    assert!(log.contains(&format!("the memory limit of {}iB is reached", limit.replace('M', " M"))), "{log}");
    assert!(log.contains("--data-dir") && log.contains("log.retention.bytes"), "{log}");
    // This also fails if the replay diverges.
    let trace = klamm_ok(&["trace", recording], "");
    assert!(trace.contains("No space left on device") && trace.contains("[1] stopped"), "{trace}");
}

#[test]
fn cluster_has_room_again_after_a_reset_at_the_memory_limit() {
    let limit = tight_memory_limit();
    let served = KlammProcess::run(&[&SERVE[..], &["--max-memory", &limit, "--http", "0"]].concat());
    for _ in 0..2 {
        let acknowledged = produce_megabytes(&served, 200);
        assert!((20..150).contains(&acknowledged), "{acknowledged}");
        let response = served.http("klamm", "POST /v1/reset", "");
        assert!(response.starts_with("HTTP/1.1 200"), "{response}");
    }
}

#[test]
fn start_on_an_unwritable_disk_fails_immediately() {
    let dir = tempfile::tempdir().unwrap();
    let mut serve = limited("-f 1");
    // The limit of 512 bytes admits the small files, but not the metadata log.
    let output = serve.args(["serve", "--port", "0", "--data-dir"]).arg(dir.path()).output().unwrap();
    let log = String::from_utf8(output.stderr).unwrap();
    let error = log.lines().last().unwrap_or_default();
    assert!(error.starts_with("klamm: node ") && error.contains("File too large"), "{log}");
    assert!(error.contains(dir.path().to_str().unwrap()) && !log.contains("timed out"), "{log}");
}

#[test]
fn memory_limit_below_the_initial_usage_is_rejected() {
    let output = klamm(&["serve", "--port", "0", "--max-memory", "1M"]);
    let error = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(error.starts_with("klamm: --max-memory: the memory limit of 1 MiB is too low"), "{error}");
}

#[test]
fn html_report_of_a_long_scenario_needs_little_memory() {
    let dir = tempfile::tempdir().unwrap();
    let scenario = dir.path().join("a.kdl");
    std::fs::write(&scenario, "scenario A\ntopic t\nproducer p\nrepeat 500 { produce p a; }").unwrap();
    // With a seed, the report has the results instead of the source.
    let mut run = Command::new(env!("CARGO_BIN_EXE_klamm"));
    run.args(["scenario", "run", "--quiet", "--seed", "1"]).arg(&scenario).args(["--html", "/dev/stdout"]);
    let mut running = run.stdout(Stdio::piped()).spawn().unwrap();
    let mut stdout = running.stdout.take().unwrap();
    // The process waits with the rest of the report, so its peak can still be read.
    stdout.read_exact(&mut vec![0; 1 << 20]).unwrap();
    let status = std::fs::read_to_string(format!("/proc/{}/status", running.id())).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    let peak_kib: u64 = peak.trim_end_matches("kB").trim().parse().unwrap();
    let rest = std::io::copy(&mut stdout, &mut std::io::sink()).unwrap();
    assert!(running.wait().unwrap().success() && rest > 10 << 20, "{rest} bytes");
    assert!(peak_kib < 200 << 10, "{peak_kib} KiB");
}
