//! Tests of `klamm serve --trace`, `--trace-file` and `klamm trace`.

use std::io::Read as _;

use crate::process::{KlammProcess, klamm, klamm_ok};

#[test]
fn trace_file_matches_the_replayed_recording() {
    let dir = tempfile::tempdir().unwrap();
    let path = |name: &str| dir.path().join(name).to_str().unwrap().to_owned();
    let (trace, record) = (path("run.trace"), path("run.rec"));
    let served = KlammProcess::start(&["--topic", "t:2:3", "--trace-file", &trace, "--record", &record]);
    let bootstrap = served.bootstrap().to_owned();
    klamm_ok(&["produce", "--bootstrap-server", &bootstrap, "t"], "a\nb\n");
    assert!(served.signal("TERM").0.success());

    let all = klamm_ok(&["trace", &trace], "");
    assert!(all.lines().next().unwrap().ends_with("s [100] started"), "{all}");
    let appended = klamm_ok(&["trace", &trace, "--topic", "t", "--kind", "Appended"], "");
    assert!(
        appended.lines().count() >= 3 && appended.lines().all(|line| line.contains(" log end ")),
        "{appended}"
    );
    assert_eq!(klamm_ok(&["trace", &record, "--topic", "t", "--kind", "Appended"], ""), appended);
    let none = klamm_ok(&["trace", &trace, "--topic", "t", "--partition", "7"], "");
    assert_eq!(none, "");
    // A truncated recording is rejected with the position, unless `--allow-truncated` is given.
    let bytes = std::fs::read(&record).unwrap();
    std::fs::write(&record, &bytes[..bytes.len() - 1]).unwrap();
    for command in ["trace", "replay"] {
        let rejected = klamm(&[command, &record]);
        let printed = String::from_utf8(rejected.stderr).unwrap();
        assert_eq!((rejected.status.code(), rejected.stdout.len()), (Some(2), 0), "{printed}");
        assert!(
            printed.contains(&format!("it ends at byte {}, in the middle of entry ", bytes.len() - 1)),
            "{printed}"
        );
        assert!(!klamm_ok(&[command, &record, "--allow-truncated"], "").is_empty());
    }
    // Passing a file twice yields every event twice, merged by time.
    let twice = klamm_ok(&["trace", &trace, &trace, "--node", "1"], "");
    let once = klamm_ok(&["trace", &trace, "--node", "1"], "");
    assert_eq!(twice.lines().count(), 2 * once.lines().count());

    // Explain why the leader's high watermark advanced.
    let moved = klamm_ok(&["trace", &trace, "--topic", "t", "--kind", "HighWatermarkMoved", "--json"], "");
    let moved: serde_json::Value = serde_json::from_str(moved.lines().next().unwrap()).unwrap();
    let id = moved["id"].to_string();
    let chain = klamm_ok(&["trace", &trace, "--why", &id], "");
    let (story, events) = chain.split_once("\n\n").unwrap();
    let lines: Vec<_> = events.lines().collect();
    assert!(
        lines.len() == 3 && lines[0].contains(" log end ") && lines[2].contains(" high watermark "),
        "{chain}"
    );
    let lines: Vec<_> = story.lines().collect();
    assert!(
        lines.len() == 3
            && lines[0].starts_with("Broker ")
            && lines[0].contains(" appended offset 0 to t-")
            && lines[2].starts_with("As a result, broker ")
            && lines[2].contains(" advanced the high watermark of t-"),
        "{chain}"
    );
    assert_eq!(klamm_ok(&["trace", &record, "--allow-truncated", "--why", &id], ""), chain);
    // Files from older releases have no sentences.
    let old = path("old.trace");
    let text = std::fs::read_to_string(&trace).unwrap();
    let bare = text.lines().map(|line| {
        let mut line: serde_json::Value = serde_json::from_str(line).unwrap();
        line.as_object_mut().unwrap().remove("sentence");
        format!("{line}\n")
    });
    std::fs::write(&old, bare.collect::<String>()).unwrap();
    assert_eq!(klamm_ok(&["trace", &old, "--why", &id], ""), events);
}

#[test]
fn trace_flag_prints_events_as_they_occur() {
    let mut served = KlammProcess::start(&["--brokers", "1", "--trace"]);
    let mut printed = String::new();
    let mut stderr = served.take_stderr();
    while !printed.contains("[1] running") {
        let mut piece = [0; 4096];
        let count = stderr.read(&mut piece).unwrap();
        assert!(count > 0, "{printed}");
        printed.push_str(&String::from_utf8_lossy(&piece[..count]));
    }
    assert!(printed.lines().next().unwrap().ends_with("s [100] started"), "{printed}");
}

#[test]
fn invalid_file_or_time_range_is_a_usage_error() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("cut.trace");
    let file = path.to_str().unwrap();
    let usage_error = |arguments: &[&str]| {
        let output = klamm(&[&["trace"], arguments].concat());
        assert_eq!(output.status.code(), Some(2));
        assert!(output.stdout.is_empty(), "nothing is printed for an invalid file");
        String::from_utf8(output.stderr).unwrap()
    };
    let event = "{\"id\":1,\"at\":0,\"kind\":\"Stalled\",\"text\":\"x\"}";
    std::fs::write(&path, format!("{{\"klamm_trace\":1}}\n{event}\n{}", &event[..9])).unwrap();
    let cut = "is truncated; use --allow-truncated to show its complete entries";
    assert_eq!(usage_error(&[file]), format!("klamm: {file}:3 {cut}\n"));
    assert_eq!(klamm_ok(&["trace", file, "--allow-truncated"], ""), "#1 0.000000s [-] x\n");
    std::fs::write(&path, "something else\n").unwrap();
    assert_eq!(usage_error(&[file]), format!("klamm: {file} is not a klamm trace or recording\n"));
    assert!(usage_error(&["nowhere"]).starts_with("klamm: cannot read nowhere: "));
    assert_eq!(
        usage_error(&[file, "--from", "2s", "--to", "1s"]),
        "klamm: --from 2.000000s is after --to 1.000000s\n"
    );
}
