//! Runs a transcript of commands and HTTP requests in a directory with the unpacked fixtures.
//!
//! | Line | Meaning |
//! |---|---|
//! | `start ARGS` | Starts a server. Later lines can use `{bootstrap}`, `{http}` and `{control}`. |
//! | `stop` | Shuts down the server that was started last. |
//! | `run CODES ARGS [<<< STDIN]` | Runs `klamm` and expects one of the comma-separated exit codes. |
//! | `METHOD STATUSES PATH [BODY]` | Sends a request. A body that starts with `{` is sent as JSON. |
//! | `= PATTERN` | Requires a line of the previous output to match the JSON pattern. |
//!
//! In a pattern, `"<string>"`, `"<integer>"`, `"<number>"`, `"<boolean>"` and `"<any>"` match by
//! type. An object may have additional fields, and an array additional elements, in any order.

use std::io::Write as _;
use std::path::Path;
use std::process::Stdio;

use serde_json::Value;

use crate::support::{Server, fixture, klamm, unpack};

pub(crate) fn run(name: &str) {
    let dir = unpack();
    let mut servers: Vec<Server> = Vec::new();
    let mut output = String::new();
    for (line, number) in std::fs::read_to_string(fixture(name)).unwrap().lines().zip(1..) {
        let place = format!("{name}:{number}: {line}");
        let mut line = line.to_owned();
        let ready = servers.last().map(|server| server.ready.clone()).unwrap_or_default();
        for key in ["bootstrap", "http", "control"] {
            if let Some(address) = ready[key].as_str() {
                line = line.replace(&format!("{{{key}}}"), address);
            }
        }
        match split(&line, " ") {
            ("" | "#", _) => {}
            ("start", arguments) => {
                let server = Server::start(dir.path(), arguments);
                output = server.ready.to_string();
                servers.push(server);
            }
            ("stop", _) => servers.pop().unwrap().stop(),
            ("=", pattern) => {
                let pattern = serde_json::from_str(pattern).unwrap();
                let mut values = serde_json::Deserializer::from_str(&output).into_iter::<Value>();
                let found = values.any(|value| matches(&pattern, &value.expect(&place)));
                assert!(found, "{place}\nno match in:\n{output:.4000}");
            }
            (verb, rest) => {
                let (expected, rest) = split(rest, " ");
                let (code, stdout, stderr) = match verb {
                    "run" => execute(dir.path(), rest),
                    method => request(method, ready["http"].as_str().unwrap(), rest),
                };
                let is_expected = expected.split(',').any(|expected| expected.parse() == Ok(code));
                assert!(is_expected, "{place}\ngot {code}:\n{stdout:.4000}\n{stderr}");
                output = stdout;
            }
        }
    }
}

fn split<'a>(text: &'a str, separator: &str) -> (&'a str, &'a str) {
    text.split_once(separator).unwrap_or((text, ""))
}

fn execute(dir: &Path, line: &str) -> (i32, String, String) {
    let (arguments, input) = split(line, " <<< ");
    let mut command = klamm(dir, arguments);
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    // A command that exits early closes the pipe. Its exit code reports the failure.
    let _ = writeln!(child.stdin.take().unwrap(), "{input}");
    let output = child.wait_with_output().unwrap();
    let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
    (output.status.code().unwrap_or(-1), text(&output.stdout), text(&output.stderr))
}

fn request(method: &str, address: &str, line: &str) -> (i32, String, String) {
    let (path, body) = split(line, " ");
    let mut request = minreq::Request::new(minreq::Method::Custom(method.into()), format!("{address}{path}"));
    if !body.is_empty() {
        let content_type = if body.starts_with('{') { "application/json" } else { "text/plain" };
        request = request.with_header("Content-Type", content_type).with_body(body);
    }
    let response = request.with_timeout(120).send().unwrap();
    (response.status_code.into(), String::from_utf8_lossy(response.as_bytes()).into_owned(), String::new())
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
            Some("<number>") => value.is_number(),
            Some("<boolean>") => value.is_boolean(),
            _ => pattern == value,
        },
    }
}
