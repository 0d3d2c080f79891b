//! Uses schemathesis to generate requests from the OpenAPI document and validate the responses
//! against it.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use klamm_tests::{TIMEOUT, process, toolchain, workspace};

use super::Api;

/// The pip requirement to install.
const PACKAGE: &str = "schemathesis==4.32.5";
/// The timeout for each installation command.
const INSTALL: Duration = Duration::from_secs(420);
/// The cluster's topic, and the steps for `POST /v1/steps/play`.
const SCENARIO: &str = r#"
scenario "API-1" title="a broker restarts"
topic orders replicas="1,2,3"
crash 3
start 3
"#;

/// Returns a Python interpreter with schemathesis installed. The environment is cached.
fn python() -> PathBuf {
    let (cache, home) = (workspace::cache(), workspace::cache().join("schemathesis"));
    let _lock = workspace::lock("schemathesis").unwrap();
    let stamp = home.join("installed");
    if std::fs::read_to_string(&stamp).is_ok_and(|installed| installed == PACKAGE) {
        return home.join("bin/python");
    }
    let mut venv = Command::new("python3");
    venv.args(["-m", "venv", "--clear"]).arg(&home);
    process::run("schemathesis-venv", venv, &cache.join("logs"), INSTALL).unwrap();
    let mut pip = Command::new(home.join("bin/pip"));
    pip.args(klamm_tests::clients::PIP_INSTALL).arg(PACKAGE);
    process::run("schemathesis-pip", pip, &cache.join("logs"), INSTALL).unwrap();
    std::fs::write(&stamp, PACKAGE).unwrap();
    home.join("bin/python")
}

#[test]
#[ignore = "slow: sends generated requests to every route"]
fn responses_match_openapi_document() {
    if toolchain::skip("control", &["python3"]) {
        return;
    }
    let mut python = Command::new(python());
    let page = super::report::page();
    let home = tempfile::tempdir().unwrap();
    let scenario = home.path().join("restart.kdl");
    std::fs::write(&scenario, SCENARIO).unwrap();
    let api = Api::start_in(
        &[("KLAMM_PAGE", page.path().as_os_str())],
        &["--scenario", scenario.to_str().unwrap(), "--report", "--schema-registry", "0"],
    );
    python.arg(workspace::root().join("tests/it/control/described.py")).arg(api.serve.http().unwrap());
    let output = process::run("described", python, &workspace::cache().join("logs"), 3 * TIMEOUT).unwrap();
    assert!(output.lines().last().is_some_and(|line| line.starts_with("OK ")), "{output}");
    // The cluster still works after all of those requests.
    api.post("/v1/reset");
    api.run_steps("producer p\nproduce p a to=orders-0");
    assert!(!api.serve.log().contains("panicked"), "{}", api.serve.log());
}
