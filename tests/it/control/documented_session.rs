//! Runs the example session in `docs/reference/control-api.md` as written.

use std::process::Command;

use klamm_tests::ports::ReservedPorts;
use klamm_tests::serve::binary;
use klamm_tests::{TIMEOUT, process, toolchain, workspace};

#[test]
fn documented_session_runs_as_written() {
    if toolchain::skip("control", &["bash", "curl"]) {
        return;
    }
    let page = std::fs::read_to_string(workspace::root().join("docs/reference/control-api.md")).unwrap();
    let session = page.split("## A session").nth(1).unwrap().split("```sh\n").nth(1).unwrap();
    let session = session.split("```").next().unwrap();
    // Use free ports, because other tests run clusters concurrently.
    let mut reserved = ReservedPorts::default();
    let free = reserved.reserve().unwrap();
    let session = session
        .replace("klamm serve", "klamm serve --port 0 --exit-with-parent")
        .replace("8080", &free.to_string());
    let binary = binary().unwrap();
    let path =
        std::env::join_paths([binary.parent().unwrap(), "/usr/bin".as_ref(), "/bin".as_ref()]).unwrap();
    let mut bash = Command::new("bash");
    bash.args(["-c", &session]).env("PATH", path);
    let output = process::run("session", bash, &workspace::cache().join("logs"), TIMEOUT).unwrap();
    let responses: Vec<_> = output.lines().filter(|line| line.starts_with(['{', '['])).collect();
    assert_eq!(responses.len(), 8, "{output}");
    assert!(responses.iter().all(|response| !response.contains("\"error\"")), "{output}");
    for response in &responses[3..=4] {
        let outcome: serde_json::Value = serde_json::from_str(response).unwrap();
        assert_eq!(outcome["passed"], true, "{output}");
    }
    assert!(responses[6].contains("it never fired"), "{output}");
}
