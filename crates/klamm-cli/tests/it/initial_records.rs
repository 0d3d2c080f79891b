//! Tests of `--records`, and of the configuration in `--topic`.
#![cfg(unix)]

use std::fs;
use std::process::Command;

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");
const CONSUME: &str =
    r#"k() { "$KLAMM" "$@" --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS"; }; k consume t -e"#;

/// Runs a script on a cluster, in a directory with these files. Returns its output or klamm's
/// error.
fn run(files: &[(&str, &[u8])], options: &[&str], script: &str) -> Result<String, String> {
    let dir = tempfile::tempdir().unwrap();
    fs::create_dir(dir.path().join("schemas")).unwrap();
    for (name, bytes) in files {
        fs::write(dir.path().join(name), bytes).unwrap();
    }
    let mut command = Command::new(KLAMM);
    command.current_dir(dir.path()).env("KLAMM", KLAMM).env("KLAMM_REPORT", "0").arg("run").args(options);
    let output = command.args(["--", "sh", "-c", script]).output().unwrap();
    let [stdout, stderr] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    if output.status.success() { Ok(stdout) } else { Err(stderr) }
}

#[test]
fn lines_are_values_even_if_they_have_a_field_named_value() {
    let file = "\u{feff}{\"timestamp\":1,\"value\":2.5}\r\n\r\n[2]\r\n";
    let output =
        run(&[("f.jsonl", file.as_bytes())], &["--records", "t=f.jsonl"], &format!("{CONSUME} --raw"));
    assert_eq!(output.unwrap(), "{\"timestamp\":1,\"value\":2.5}\n[2]\n");
}

#[test]
fn lines_that_end_with_carriage_returns_are_not_silently_one_record() {
    let files = [("f", &b"a\rb\r"[..])];
    let error = run(&files, &["--records", "t=f"], "true").unwrap_err();
    assert!(error.contains("f: its lines end with CR alone"), "{error}");
    let output = run(&files, &[], r#""$KLAMM" produce t < f 2>&1"#).unwrap();
    assert!(output.contains("the input is one record, because its lines end with CR alone"), "{output}");
}

#[test]
fn dump_keeps_its_keys_partitions_and_tombstones() {
    let file = br#"{"topic":"x","partition":1,"offset":9,"key":"k","payload":null}"#;
    let output =
        run(&[("f", file)], &["--topic", "t:2", "--records", "t=f"], &format!("{CONSUME} --json")).unwrap();
    let record: serde_json::Value = serde_json::from_str(&output).unwrap();
    assert_eq!(
        (&record["partition"], &record["key"], record["value"].is_null()),
        (&1.into(), &"k".into(), true)
    );
    let error = run(&[("f", file)], &["--records", "t=f"], "true").unwrap_err();
    assert!(error.contains("f line 1: topic t has no partition 1"), "{error}");
}

#[test]
fn dump_of_kcat_keeps_binary_data() {
    let line = b"{\"topic\":\"t\",\"partition\":0,\"offset\":0,\"tstype\":\"create\",\"ts\":7,\"broker\":1,\
        \"headers\":[\"h\",\"\xfe\\u0002\"],\"key\":\"\xc3\xa9\",\"payload\":\"\\u0000\xc8\\\"\"}\n";
    for name in ["f.json", "f.txt"] {
        let output = run(&[(name, line)], &["--records", &format!("t={name}")], &format!("{CONSUME} --json"));
        let record: serde_json::Value = serde_json::from_str(&output.unwrap()).unwrap();
        assert_eq!(
            (&record["key"], &record["value_base64"], &record["headers_base64"][0][1], &record["timestamp"]),
            (&"é".into(), &"AMgi".into(), &"/gI=".into(), &7.into())
        );
    }
}

#[test]
fn elements_of_a_json_array_are_records() {
    for (name, file, expected) in [
        ("f.json", "[{\"id\":1}, {\"id\":1.50}]", "{\"id\":1}\n{\"id\":1.50}\n"),
        ("f.txt", "[\r\n  {\r\n    \"id\": \"a b\"\r\n  },\r\n  2\r\n]\r\n", "{\"id\": \"a b\"}\n2\n"),
        ("f.jsonl", "[{\"id\":1}]", "[{\"id\":1}]\n"),
    ] {
        let output = run(
            &[(name, file.as_bytes())],
            &["--records", &format!("t={name}")],
            &format!("{CONSUME} --raw"),
        );
        assert_eq!(output.unwrap(), expected, "{name}");
    }
    let file = b"[\n{\"key\": null, \"value\": null},\n\n{\"value\": 1}\n]";
    let error = run(&[("f.json", file)], &["--records", "t=f.json"], "true").unwrap_err();
    assert!(error.contains("f.json line 4: \"value\" must be a string"), "{error}");
    let error = run(&[("f.json", b"[\n\n1,\n]")], &["--records", "t=f.json"], "true").unwrap_err();
    assert!(error.contains("its JSON array is invalid at line 4, column 1"), "{error}");
}

#[test]
fn compressed_file_is_rejected() {
    let error = run(&[("f", b"\x1f\x8b\x08\0\0\0\0\0\0\x03")], &["--records", "t=f"], "true").unwrap_err();
    assert!(error.contains("f: it is compressed with gzip; decompress it first"), "{error}");
}

#[test]
fn records_are_encoded_with_the_schema_of_their_topic() {
    let schema = (
        "schemas/t-value.avsc",
        &br#"{"type":"record","name":"R","fields":[{"name":"n","type":"int"}]}"#[..],
    );
    let options = ["--schemas", "schemas", "--records", "t=f"];
    let output = run(&[schema, ("f", br#"{"n": 7}"#)], &options, &format!("{CONSUME} --json")).unwrap();
    assert!(output.contains(r#""value_decoded":{"n":7}"#), "{output}");
    let error = run(&[schema, ("f", b"{\"n\": 7}\n{\"n\": \"x\"}")], &options, "true").unwrap_err();
    assert!(error.contains("f line 2: the value does not match schema 1"), "{error}");
}

#[test]
fn topic_configuration_applies_to_the_records() {
    let file = "a".repeat(200);
    let error =
        run(&[("f", file.as_bytes())], &["--topic", "t:max.message.bytes=100", "--records", "t=f"], "true");
    assert!(error.unwrap_err().contains("f line 1: cannot write to t-0: MESSAGE_TOO_LARGE"));
}

#[test]
fn empty_or_oversized_file_is_rejected() {
    assert!(
        run(&[("f", b"\n")], &["--records", "t=f"], "true").unwrap_err().contains("f: it has no records")
    );
    let file = tempfile::NamedTempFile::new().unwrap();
    file.as_file().set_len(65 << 20).unwrap();
    let error = run(&[], &["--records", &format!("t={}", file.path().display())], "true").unwrap_err();
    assert!(error.contains("it exceeds 64 MiB"), "{error}");
}

/// Returns what klamm logs when it loads a file.
fn log_of(file: &str, options: &[&str]) -> String {
    run(&[("f", file.as_bytes())], &[&["--brokers=1"], options].concat(), "false").unwrap_err()
}

const OLD_RECORD: &str = r#"{"key":"k","value":"v","timestamp":1700000000000}"#;

/// Returns a script that advances the clock, and then expects this log start offset.
fn log_starts_after(time: &str, partition: &str, offset: i64) -> String {
    format!(
        "\"$KLAMM\" step 'advance {time}' 'expect {{ replica 1 of={partition} log-start={offset}; }}' >&2"
    )
}

#[test]
fn records_above_retention_bytes_get_a_warning_with_the_remedy() {
    for (topic, has_warning) in [("t", false), ("t:retention.bytes=0", true), ("t:retention.bytes=1", false)]
    {
        let log = log_of(OLD_RECORD, &["--topic", topic, "--records=t=f"]);
        assert_eq!(log.contains("--topic t:retention.bytes=-1"), has_warning, "{topic}: {log}");
    }
}

#[test]
fn age_of_loaded_records_counts_from_the_start() {
    let script = [
        r#""$KLAMM" produce other --json < f"#,
        &log_starts_after("10m", "other-0", 1),
        &log_starts_after("6d", "t-0", 0),
        r#""$KLAMM" consume t --exit --json"#,
        &log_starts_after("1d", "t-0", 1),
    ];
    let options = ["--brokers=1", "--http=0", "--topic=other", "--records=t=f"];
    let output = run(&[("f", OLD_RECORD.as_bytes())], &options, &script.join(" && ")).unwrap();
    assert!(output.contains(r#""timestamp":1700000000000"#), "{output}");
}

#[test]
fn loaded_records_expire_by_their_timestamps_on_request() {
    let options = ["--brokers=1", "--http=0", "--records=t=f", "--expire-by-timestamp"];
    run(&[("f", OLD_RECORD.as_bytes())], &options, &log_starts_after("1m", "t-0", 1)).unwrap();
}

#[test]
fn run_with_old_loaded_records_replays_exactly() {
    let script = format!(
        r#""$KLAMM" run --brokers 1 --http 0 --records t=f --record rec -- {} && "$KLAMM" replay rec"#,
        log_starts_after("1m", "t-0", 0)
    );
    run(&[("f", OLD_RECORD.as_bytes())], &["--brokers=1"], &script).unwrap();
}

#[test]
fn data_directory_keeps_the_time_of_the_first_start() {
    let start = r#""$KLAMM" run --brokers 1 --http 0 --data-dir d"#;
    let script = [
        format!("{start} --records t=f -- true"),
        format!("{start} -- {}", log_starts_after("1m", "t-0", 0)),
        // As if the first start had been long ago. The file is not loaded again.
        r#"echo '{"version":1,"topics":{"t":1700000000000}}' > d/load-times.json"#.to_owned(),
        format!("{start} --records t=f -- {}", log_starts_after("1m", "t-0", 1)),
    ];
    run(&[("f", OLD_RECORD.as_bytes())], &["--brokers=1"], &script.join(" && ")).unwrap();
}

#[test]
fn event_with_other_fields_than_a_dump_is_a_value() {
    let event = r#"{"id":"e1","headers":{"trace":"t"},"payload":{"order":7}}"#;
    let output = run(&[("f", event.as_bytes())], &["--records=t=f"], &format!("{CONSUME} --raw"));
    assert_eq!(output.unwrap().trim_end(), event);
}

#[test]
fn stated_format_overrides_the_guess() {
    let with_key = r#"{"key":"k","value":"v"}"#;
    for (option, line, value) in [("t:values=f", with_key, with_key), ("t:dump=f", r#"{"value":"v"}"#, "v")] {
        let output = run(&[("f", line.as_bytes())], &["--records", option], &format!("{CONSUME} --raw"));
        assert_eq!(output.unwrap().trim_end(), value);
    }
    assert!(log_of("a", &["--records=t:csv=f"]).contains("TOPIC:values=FILE or TOPIC:dump=FILE"));
}

#[test]
fn line_that_contradicts_the_guessed_format_is_reported() {
    let file = "{\"key\":\"a\"}\n{\"key\":\"b\",\"value\":\"v\"}";
    assert!(log_of(file, &["--records=t=f"]).contains("f line 2 resembles a dumped record"));
    assert!(!log_of(file, &["--records=t:values=f"]).contains("resembles"));
    assert!(
        log_of("{\"key\":\"b\",\"value\":\"v\"}\nplain", &["--records=t=f"])
            .contains("t:values in place of t")
    );
}

#[test]
fn offsets_and_gaps_of_a_dump_are_kept_on_request() {
    let dump = |offsets: &[i64]| {
        Vec::from_iter(offsets.iter().map(|offset| format!(r#"{{"offset":{offset},"payload":"v"}}"#)))
            .join("\n")
    };
    let load = |offsets, options| {
        run(&[("f", dump(offsets).as_bytes())], options, &format!("{CONSUME} | cut -f1 | xargs"))
    };
    let kept = load(&[2_147_483_647, 2_147_483_648, 2_147_483_650, 1 << 40], &["--records", "t:offsets=f"]);
    assert_eq!(kept.unwrap(), "0:2147483647 0:2147483648 0:2147483650 0:1099511627776\n");
    let moved = load(&[5, 9], &["--records", "t=f", "--start-offset", "t=4294967296"]);
    assert_eq!(moved.unwrap(), "0:4294967296 0:4294967297\n");
    let error = load(&[5, 5], &["--records", "t:offsets=f"]).unwrap_err();
    assert!(error.contains("f line 2: cannot continue t-0 at offset 5"), "{error}");
}

#[test]
fn indented_objects_are_records_and_another_encoding_is_named() {
    let load = |bytes| run(&[("f.json", bytes)], &["--records", "t=f.json"], &format!("{CONSUME} --raw"));
    assert_eq!(load(b"{\n  \"id\": 1\n}\n{\n  \"id\": 2\n}\n").unwrap(), "{\"id\": 1}\n{\"id\": 2}\n");
    assert!(load(b"{\"name\": \"Ann\xe9\"}\n").unwrap_err().contains("line 1: invalid UTF-8"));
}

#[test]
fn yaml_file_needs_a_stated_format() {
    let script = format!("{CONSUME} --raw");
    for name in ["seed.yaml", "seed.YML"] {
        let files = [(name, &b"- tea\n"[..])];
        let error = run(&files, &["--records", &format!("t={name}")], &script).unwrap_err();
        assert!(error.contains("YAML is not supported") && error.contains("t:values"), "{error}");
        assert_eq!(run(&files, &["--records", &format!("t:values={name}")], &script).unwrap(), "- tea\n");
    }
}
