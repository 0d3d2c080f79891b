//! Tests of `klamm view`: the files that it accepts, and how it starts the browser.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use serde_json::Value;

use crate::process::{KlammProcess, klamm, klamm_ok};

const HTML_PREFIX: &str =
    "<!--engine-->an engine<!--/engine--><script type=\"application/json\" id=\"start\">";

/// Runs `klamm` with an empty HTML template in place of the studio.
fn klamm_with_template(dir: &Path, arguments: &[&str], environment: &[(&str, &str)]) -> Output {
    let page = dir.join("studio.html");
    fs::write(&page, format!("{HTML_PREFIX}null</script>")).unwrap();
    let mut klamm = Command::new(env!("CARGO_BIN_EXE_klamm"));
    klamm.args(arguments).env("KLAMM_PAGE", page).envs(environment.iter().copied()).output().unwrap()
}

/// Runs a command with an output path appended, and returns the start data embedded in the HTML
/// that it writes.
pub(crate) fn start_data(dir: &Path, arguments: &[&str]) -> Value {
    let page = dir.join("page.html");
    let output = klamm_with_template(dir, &[arguments, &[page.to_str().unwrap()]].concat(), &[]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    read(&page)
}

fn read(page: &Path) -> Value {
    let text = fs::read_to_string(page).unwrap();
    let start_data = text.split_once(r#"id="start">"#).unwrap().1.split_once("</script>").unwrap().0;
    assert!(!start_data.contains('<'), "user input must be escaped: {start_data}");
    serde_json::from_str(start_data).unwrap()
}

const SCENARIO: &str = "scenario \"A\" title=\"a </script>\"\ntopic t replicas=1\n";

fn file(dir: &Path, name: &str, text: &str) -> String {
    let path = dir.join(name);
    fs::write(&path, text).unwrap();
    path.to_str().unwrap().to_owned()
}

#[test]
fn report_of_an_earlier_release_cannot_be_served() {
    let dir = tempfile::tempdir().unwrap();
    let report = file(dir.path(), "old.html", &format!("{HTML_PREFIX}{{}}</script>"));
    let output = klamm(&["view", "--serve", &report]);
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{error}");
    assert!(error.contains("an earlier release of klamm wrote the page; open it without --serve"), "{error}");
}

#[test]
fn recordings_scenarios_and_reports_can_be_viewed() {
    let dir = tempfile::tempdir().unwrap();
    let scenario = file(dir.path(), "a scenario", SCENARIO);
    let shown = start_data(dir.path(), &["view", &scenario, "--output"]);
    assert_eq!(shown, serde_json::json!({ "engine": "text", "name": scenario, "text": SCENARIO }));

    // A report written by klamm can be opened again.
    let report = dir.path().join("report.html");
    fs::rename(dir.path().join("page.html"), &report).unwrap();
    assert_eq!(start_data(dir.path(), &["view", report.to_str().unwrap(), "--output"]), shown);

    let recording = dir.path().join("run").to_str().unwrap().to_owned();
    assert!(KlammProcess::start(&["--brokers", "1", "--record", &recording]).signal("TERM").0.success());
    let shown = start_data(dir.path(), &["view", &recording, "--output"]);
    assert_eq!((&shown["engine"], &shown["name"]), (&"recorded".into(), &recording.as_str().into()));
    assert!(shown["overview"]["end"]["moment"].as_u64() > Some(0) && shown.get("said").is_none(), "{shown}");
}

#[test]
fn build_without_the_engine_shows_results_and_a_build_with_it_adds_the_engine() {
    let dir = tempfile::tempdir().unwrap();
    let (scenario, plain) = (file(dir.path(), "a.kdl", SCENARIO), dir.path().join("plain.html"));
    for command in [&["view", &scenario, "--output"][..], &["scenario", "run", &scenario, "--html"]] {
        klamm_ok(&[command, &[plain.to_str().unwrap()]].concat(), "");
        let shown = read(&plain);
        assert_eq!((&shown["engine"], &shown["reports"]["runs"][0]["id"]), (&"reports".into(), &"A".into()));
    }
    assert_eq!(start_data(dir.path(), &["view", plain.to_str().unwrap(), "--output"]), read(&plain));
    let html = fs::read_to_string(dir.path().join("page.html")).unwrap();
    assert!(html.starts_with("<!doctype html>") && html.contains("<!--engine-->an engine<!--/engine-->"));
}

#[test]
fn existing_report_opens_even_if_klamm_page_is_invalid() {
    let dir = tempfile::tempdir().unwrap();
    let html = format!("{HTML_PREFIX}{{}}</script>");
    let (report, copy) = (file(dir.path(), "report.html", &html), dir.path().join("copy.html"));
    let arguments = ["view", &report, "--output", copy.to_str().unwrap()];
    let output = klamm_with_template(dir.path(), &arguments, &[("KLAMM_PAGE", "/nowhere.html")]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(fs::read_to_string(copy).unwrap(), html);
}

#[test]
fn trace_is_shown_as_timeline_entries() {
    let dir = tempfile::tempdir().unwrap();
    let trace = dir.path().join("trace").to_str().unwrap().to_owned();
    assert!(KlammProcess::start(&["--brokers", "1", "--trace-file", &trace]).signal("TERM").0.success());
    let shown = start_data(dir.path(), &["view", &trace, "--output"]);
    let run = &shown["reports"]["runs"][0];
    assert_eq!((&shown["engine"], &run["id"]), (&"reports".into(), &trace.as_str().into()));
    let steps = run["steps"].as_array().unwrap();
    let texts: Vec<_> = steps.iter().map(|step| step["text"].as_str().unwrap()).collect();
    assert!(texts.iter().any(|text| text.contains("shut down gracefully")), "{texts:?}");
    let written = fs::read_to_string(&trace).unwrap().lines().count() - 1;
    let events = steps.iter().map(|step| step["trace"].as_array().unwrap().len());
    assert_eq!(events.sum::<usize>(), written, "every event is in a timeline entry");
}

#[test]
fn browser_is_started_with_the_html_file() {
    let dir = tempfile::tempdir().unwrap();
    let home = dir.path().to_str().unwrap();
    let scenario = file(dir.path(), "a.kdl", SCENARIO);
    let browser = file(dir.path(), "browser", "#!/bin/sh\necho \"$@\" >>\"$0.log\"\n");
    fs::set_permissions(&browser, fs::Permissions::from_mode(0o755)).unwrap();
    let view = |browser: &str| {
        let environment = [("BROWSER", browser), ("TMPDIR", home), ("PATH", home)];
        let output = klamm_with_template(dir.path(), &["view", &scenario], &environment);
        let page = PathBuf::from(String::from_utf8(output.stdout).unwrap().trim_end());
        assert_eq!(read(&page)["name"], scenario.as_str(), "the file outlives the process");
        (page.to_str().unwrap().to_owned(), output.status.code(), String::from_utf8(output.stderr).unwrap())
    };
    let (first, code, stderr) = view(&format!("{home}/none:{browser} --new %s --quiet"));
    assert_eq!((code, stderr.as_str()), (Some(0), ""));
    let (second, ..) = view(&browser);
    let log = fs::read_to_string(format!("{browser}.log")).unwrap();
    assert_eq!(log, format!("--new {first} --quiet\n{second}\n"));

    let (_, code, stderr) = view("");
    assert!(code == Some(2) && stderr.contains("BROWSER"), "{stderr}");
}

#[test]
fn unsupported_files_are_rejected_with_a_hint() {
    let dir = tempfile::tempdir().unwrap();
    let view_error = |path: &str| {
        let output = klamm(&["view", path, "--output", "/nowhere/at/all"]);
        assert_eq!((output.status.code(), output.stdout.len()), (Some(2), 0));
        String::from_utf8(output.stderr).unwrap()
    };
    for (name, text, expected) in [
        ("trace", "{\"klamm_trace\":9}\n", "has trace format 9"),
        ("notes", "buy milk", "is not a klamm recording, trace, report or scenario"),
        ("bytes", "\u{0}\u{1}", "is not a klamm recording, trace, report or scenario"),
        ("wrong.kdl", "scenario \"A\"\ncrahs 1\n", "did you mean `crash`?"),
        ("plan.kdl", "simulation seed=1 {\n}\n", "cargo xtask sim"),
        ("new", "KLAMMREC\u{9}\u{0}\u{0}\u{0}", "unsupported recording format 9"),
    ] {
        let stderr = view_error(&file(dir.path(), name, text));
        assert!(stderr.contains(expected), "{stderr}");
    }
    assert!(view_error("/nowhere").starts_with("klamm: cannot read /nowhere: "));
    assert!(view_error("/dev/zero").contains("is not a klamm recording"));
    let scenario = file(dir.path(), "a.kdl", SCENARIO);
    assert!(
        klamm_with_template(dir.path(), &["view", &scenario, "--output", "/nowhere/at/all"], &[])
            .stderr
            .starts_with(b"klamm: cannot write /nowhere/at/all: ")
    );
    assert!(klamm_ok(&["view", "--help"], "").contains("--output"));
}

#[test]
fn lesson_with_an_invalid_question_is_not_written() {
    let dir = tempfile::tempdir().unwrap();
    let [lesson, page] = ["a.kdl", "a.html"].map(|name| dir.path().join(name).display().to_string());
    let question = r#""Predict: Who?\n- [ ] 1\nNo.\n- [ ] 2\nNo.""#;
    fs::write(&lesson, format!("scenario A\ntopic t\n{question}\ncrash 1\n")).unwrap();
    let output = klamm(&["scenario", "run", &lesson, "--html", &page]);
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert!(
        String::from_utf8_lossy(&output.stderr).contains("line 3: It has 0 correct choices"),
        "{output:?}"
    );
    assert!(!fs::exists(&page).unwrap());
    // The scenario itself is valid.
    assert!(klamm(&["scenario", "run", &lesson]).status.success());
}
