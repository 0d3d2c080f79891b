//! Tests the HTML report that a failed test requests.

use std::io::Write as _;
use std::process::{Command, Stdio};

use klamm_tests::serve::binary;
use klamm_tests::{TIMEOUT, process};
use serde_json::{Value, json};
use tempfile::NamedTempFile;

use super::Api;

/// The placeholder in the studio's HTML that receives the initial state.
const START: &str = r#"<script type="application/json" id="start">null</script>"#;

/// Creates a minimal HTML file that stands in for the studio.
pub(super) fn page() -> NamedTempFile {
    let mut page = NamedTempFile::new().unwrap();
    write!(page, "<title>a page</title>{START}").unwrap();
    page
}

/// Starts a cluster with reports enabled.
fn reporting(page: &NamedTempFile) -> Api {
    Api::start_in(&[("KLAMM_PAGE", page.path().as_os_str())], &["--topic", "orders:1:3", "--report"])
}

/// Returns the output of `klamm replay` for the report's recording.
fn replayed(api: &Api) -> String {
    let recording = api.request_raw("GET /v1/report/recording", "", b"");
    assert_eq!(recording.status, 200, "{recording:?}");
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join("life.klamm");
    std::fs::write(&file, &recording.body).unwrap();
    let mut replay = Command::new(binary().unwrap());
    replay.arg("replay").arg(&file);
    process::run("replay", replay, home.path(), TIMEOUT).unwrap()
}

#[test]
fn report_contains_cluster_history_so_far() {
    let page = page();
    let api = reporting(&page);
    api.run_steps("producer p\nproduce p a b\ncrash 1\nadvance 12s");
    let failure_message = "expected </script> 3";
    let response =
        api.request("POST /v1/report", &json!({ "name": "orders survive", "message": failure_message }));
    let html = String::from_utf8(response.body).unwrap();
    assert!(response.head.to_lowercase().contains("content-type: text/html"), "{}", response.head);
    let start = html.strip_prefix("<title>a page</title>").unwrap();
    let (start, parts) = start.split_once('>').unwrap().1.split_once("</script>").unwrap();
    assert!(!start.contains('<'), "markup is escaped: {start}");
    let start: Value = serde_json::from_str(start).unwrap();
    assert_eq!((&start["name"], &start["said"]), (&"orders survive".into(), &failure_message.into()));
    assert_eq!(start["overview"]["partitions"][0]["records"], 2, "{start}");
    assert!(parts.contains(r#"id="part-recording">H4s"#), "{parts}");

    assert_eq!(start["actions"][0]["text"], "producer p\nproduce p a b\ncrash 1\nadvance 12s");

    // Recording continues, so each report shows the current state.
    let row = |state: &str| state.lines().find(|line| line.contains("orders-0")).unwrap().to_owned();
    let after_two = replayed(&api);
    api.run_steps("produce p c d e");
    let after_five = replayed(&api);
    assert!(row(&after_two).contains('2') && row(&after_five).contains('5'), "{after_two}\n{after_five}");
    // A reset starts a new recording.
    api.post("/v1/reset");
    assert_ne!(row(&replayed(&api)), row(&after_five));
}

#[test]
fn unavailable_report_returns_error_with_reason() {
    let request_report =
        |api: &Api| api.request("POST /v1/report", &json!({ "name": "t" })).expect_error(409);
    let api = Api::start(&["--brokers", "1"]);
    let (error, message) = request_report(&api);
    assert!(error == "REPORT_OFF" && message.contains("--report"), "{message}");
    assert_eq!(api.request("GET /v1/report/recording", &Value::Null).expect_error(409).0, "REPORT_OFF");

    let page = page();
    std::fs::write(page.path(), "another page").unwrap();
    let api = reporting(&page);
    let (error, message) = request_report(&api);
    assert!(error == "PAGE_MISSING" && message.contains("is not klamm's studio"), "{message}");
    assert!(replayed(&api).contains("orders-0"), "the recording is still available");

    let mut produce = Command::new(binary().unwrap());
    produce.args(["produce", "--bootstrap-server", api.serve.bootstrap(), "orders"]);
    let mut produce = produce.stdin(Stdio::piped()).spawn().unwrap();
    let line = [vec![b'x'; 900_000], vec![b'\n']].concat();
    let mut lines = produce.stdin.take().unwrap();
    (0..40).for_each(|_| lines.write_all(&line).unwrap());
    drop(lines);
    assert!(produce.wait().unwrap().success());
    let (error, message) = api.request("GET /v1/report/recording", &Value::Null).expect_error(409);
    assert!(error == "REPORT_TOO_LARGE" && message.contains("32 MiB"), "{message}");
    let reduced = api.request("POST /v1/report", &json!({ "name": "t", "message": "a <b> is lost" }));
    let html = String::from_utf8(reduced.body).unwrap();
    for expected in ["a &lt;b&gt; is lost", "exceeded 32 MiB", "orders-0"] {
        assert!(reduced.status == 200 && html.contains(expected), "{expected}: {html}");
    }
    api.post("/v1/reset");
    assert_eq!(request_report(&api).0, "PAGE_MISSING", "a reset starts a new recording");
}
