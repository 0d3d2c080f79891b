//! Byte-exact tests of `produce` input and `consume` output.

use serde_json::{Value, json};

use crate::process::{KlammProcess, klamm_ok, klamm_with_stdin};

/// Returns all records of a topic as JSON, sorted by partition and offset.
fn records(at: &str, topic: &str) -> Vec<Value> {
    let lines = klamm_ok(&["consume", "--bootstrap-server", at, topic, "--exit", "--json"], "");
    let mut records: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    records.sort_by_key(|record| (record["partition"].as_i64(), record["offset"].as_i64()));
    records
}

#[test]
fn topic_can_be_copied_through_json() {
    let served = KlammProcess::start(&["--topic", "from:3", "--topic", "to:3", "--topic", "narrow:1"]);
    let at = served.bootstrap();
    let input = [
        json!({ "value": "plain" }),
        json!({ "partition": 2, "timestamp": 5, "key": "k", "value": null, "headers": [["h", "1"], ["h", null]] }),
        json!({ "partition": 2, "value_base64": "/wAK", "headers_base64": [["raw", "gA=="]] }),
    ];
    let input: String = input.iter().map(|line| format!("{line}\n")).collect();
    klamm_ok(&["produce", "--bootstrap-server", at, "from", "--json", "--header", "all=x"], &input);
    let from = records(at, "from");
    assert_eq!(from[0]["value"], "plain");
    assert_eq!(from[1]["headers"], json!([["all", "x"], ["h", "1"], ["h", null]]));
    assert_eq!(
        (&from[1]["value"], &from[1]["timestamp"], &from[1]["key"]),
        (&json!(null), &json!(5), &json!("k"))
    );
    assert_eq!((&from[2]["value_base64"], &from[2]["offset"]), (&json!("/wAK"), &json!(1)));
    assert_eq!(from[2]["headers_base64"], json!([["all", "eA=="], ["raw", "gA=="]]));

    let lines: String = from.iter().map(|record| format!("{record}\n")).collect();
    klamm_ok(&["produce", "--bootstrap-server", at, "to", "--json"], &lines);
    assert_eq!(records(at, "to"), from);

    let rejected =
        klamm_with_stdin(&["produce", "--bootstrap-server", at, "narrow", "--json"], lines.as_bytes());
    assert_eq!(rejected.status.code(), Some(2));
    assert_eq!(
        String::from_utf8_lossy(&rejected.stderr),
        "klamm: line 2: topic narrow has no partition 2 (partition count: 1); use --partition to send \
         all records to one partition (1 records were produced)\n"
    );
    assert_eq!(records(at, "narrow").len(), 1);
}

#[test]
fn binary_values_round_trip() {
    let served = KlammProcess::start(&["--topic", "bytes:1"]);
    let at = served.bootstrap();
    let input = b"caf\xe9\n\0\xff\xfe\n\n";
    assert!(klamm_with_stdin(&["produce", "--bootstrap-server", at, "bytes"], input).status.success());
    let output = klamm_with_stdin(&["consume", "--bootstrap-server", at, "bytes", "--exit", "--raw"], b"");
    assert_eq!(output.stdout, input);
}

#[test]
fn line_endings_and_encodings_produce_the_same_records() {
    let served = KlammProcess::start(&["--topic", "lines:1"]);
    let at = served.bootstrap();
    let text = "k1\tv1\nk2\t\u{e9}\nk3\tNULL\n";
    let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let wide: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for input in [text.as_bytes(), windows.as_bytes(), &wide] {
        let arguments =
            ["produce", "--bootstrap-server", at, "lines", "--key", "\\t", "--null-marker", "NULL"];
        assert!(klamm_with_stdin(&arguments, input).status.success());
    }
    let seen: Vec<_> = records(at, "lines")
        .into_iter()
        .map(|record| (record["key"].clone(), record["value"].clone()))
        .collect();
    let expected = [("k1", json!("v1")), ("k2", json!("\u{e9}")), ("k3", json!(null))];
    assert_eq!(seen, [&expected[..]; 3].concat().into_iter().map(|(k, v)| (json!(k), v)).collect::<Vec<_>>());
}
