//! Runs a release's `stored.txt`, in a directory with the files that the release wrote.
//!
//! | Line | Meaning |
//! |---|---|
//! | `start ARGS` | Starts `klamm serve`. `{dir}` is the directory. Later lines can use `{bootstrap}` and `{schema_registry}`. |
//! | `stop` | Shuts the server down. |
//! | `run CODE ARGS` | Runs `klamm`, and expects this exit code. |
//! | `METHOD STATUS PATH [BODY]` | Sends a request to the control API, or to a URL. |
//! | `= PATTERN` | Requires a JSON value in the previous output to match the pattern. |
//! | `~ TEXT` | Requires the previous output to contain the text. |
//!
//! In a pattern, `"<string>"`, `"<integer>"` and `"<any>"` match by type. An object may have
//! additional fields, and an array additional elements, in any order.

use std::fs;

use klamm_tests::serve::Serve;
use serde_json::Value;

use super::support::{fixture, klamm, request, start, unpack};

pub(super) fn run(commit: &str) {
    let directory = unpack(commit);
    let mut server: Option<Serve> = None;
    let mut output = String::new();
    for (line, number) in fs::read_to_string(fixture(commit, "stored.txt")).unwrap().lines().zip(1..) {
        let place = format!("{commit}/stored.txt:{number}: {line}");
        let mut line = line.to_owned();
        for key in ["bootstrap", "schema_registry"] {
            if let Some(address) = server.as_ref().and_then(|server| server.ready()[key].as_str()) {
                line = line.replace(&format!("{{{key}}}"), address);
            }
        }
        match first_word(&line) {
            ("" | "#", _) => {}
            ("start", arguments) => server = Some(start(directory.path(), arguments)),
            ("stop", _) => assert!(server.take().unwrap().stop().unwrap().success(), "{place}"),
            ("~", text) => assert!(output.contains(text), "{place}\nnot in:\n{output:.4000}"),
            ("=", pattern) => {
                let pattern = serde_json::from_str(pattern).expect(&place);
                let mut values = serde_json::Deserializer::from_str(&output).into_iter::<Value>();
                let is_found = values.any(|value| matches(&pattern, &value.expect(&place)));
                assert!(is_found, "{place}\nno match in:\n{output:.4000}");
            }
            ("run", rest) => {
                let (code, arguments) = first_word(rest);
                let finished = klamm(directory.path(), &shlex::split(arguments).expect(&place));
                output = finished.stdout;
                let expected = code.parse().expect(&place);
                assert_eq!(
                    finished.status.code(),
                    Some(expected),
                    "{place}\n{output:.4000}\n{}",
                    finished.stderr
                );
            }
            (method, rest) => {
                let (status, rest) = first_word(rest);
                let (path, body) = first_word(rest);
                let base = if path.starts_with('/') { server.as_ref().unwrap().http().unwrap() } else { "" };
                let response = request(method, &format!("{base}{path}"), body);
                output = response.as_str().expect(&place).to_owned();
                assert_eq!(response.status_code.to_string(), status, "{place}\n{output:.4000}");
            }
        }
    }
}

/// Splits a line into its first word and the rest.
fn first_word(line: &str) -> (&str, &str) {
    line.split_once(' ').unwrap_or((line, ""))
}

fn matches(pattern: &Value, value: &Value) -> bool {
    match (pattern, value) {
        (Value::Object(pattern), Value::Object(fields)) => {
            pattern.iter().all(|(key, pattern)| fields.get(key).is_some_and(|value| matches(pattern, value)))
        }
        (Value::Array(patterns), Value::Array(values)) => {
            patterns.iter().all(|pattern| values.iter().any(|value| matches(pattern, value)))
        }
        _ => match pattern.as_str() {
            Some("<any>") => true,
            Some("<string>") => value.is_string(),
            Some("<integer>") => value.is_i64() || value.is_u64(),
            _ => pattern == value,
        },
    }
}
