//! Tests real clients against a broker that presents an invalid certificate.

use std::time::Instant;

use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{clients, java, toolchain};
use serde_json::{Value, json};

use super::Api;

/// Each kind of invalid certificate, with Java's error message for it.
const INVALID_CERTIFICATES: [(&str, &str); 2] = [
    ("unknown-authority", "PKIX path building failed"),
    ("other-host", "No subject alternative names matching IP address 127.0.0.1 found"),
];

/// Starts a cluster with TLS. Also returns the path prefix of the client configuration files.
fn secured() -> (Api, String) {
    let api = Api::start(&["--brokers", "1", "--topic", "t:1", "--secure", "ssl"]);
    let files = api.serve.ready()["client_files"]["client"].as_str().unwrap().to_owned();
    (api, files)
}

/// Makes the broker present an invalid certificate while `during` runs, and asserts that the fault
/// fired.
fn with_invalid_certificate(api: &Api, what: &str, during: impl FnOnce()) {
    let fault =
        &api.request_ok("POST /v1/faults", &json!({ "step": format!("wrong-certificate 1 {what}") }))[0];
    assert_eq!(fault["armed"], true, "{fault}");
    during();
    let healed = api.request_ok(&format!("DELETE /v1/faults/{}", fault["id"]), &Value::Null);
    assert!(healed["armed"] == false && healed["fired"].as_u64() > Some(0), "{healed}");
}

#[test]
fn step_that_connects_to_a_paused_broker_completes_after_it_resumes() {
    let (api, _) = secured();
    let steps = "producer p\npause 1\nsend p a\nresume 1\nawait p\nexpect { result p a error=NONE; }";
    let outcome = api.request_ok("POST /v1/steps", &json!({ "steps": steps }));
    assert_eq!(outcome["passed"], true, "{outcome}");
}

#[test]
fn librdkafka_rejects_invalid_certificate() {
    if toolchain::skip("certificates", clients::find("confluent-kafka").unwrap().toolchain()) {
        return;
    }
    let (api, files) = secured();
    let settings = format!("{files}-librdkafka.json");
    let expect_client_error = |reason: &str, more: &[&str]| {
        let (started, arguments) =
            (Instant::now(), [&[api.serve.bootstrap(), &settings, reason], more].concat());
        let running =
            clients::start_extra("confluent-kafka", "confluent_certificate.py", &arguments).unwrap();
        let finished = running.finish(clients::DEADLINE).unwrap();
        eprintln!("{}", clients::check_result("certificate", &finished, started.elapsed()).unwrap());
    };
    // librdkafka reports the same error for both kinds.
    let rejected = "certificate verify failed";
    with_invalid_certificate(&api, "unknown-authority", || {
        expect_client_error(rejected, &[]);
        expect_client_error(rejected, &["ssl.endpoint.identification.algorithm=none"]);
    });
    expect_client_error("", &[]);
    with_invalid_certificate(&api, "other-host", || {
        expect_client_error(rejected, &[]);
        // A client without hostname verification accepts the certificate.
        expect_client_error("", &["ssl.endpoint.identification.algorithm=none"]);
    });
    expect_client_error("", &[]);
    api.serve.stop().unwrap();
}

#[test]
fn java_rejects_invalid_certificate() {
    if toolchain::skip("certificates", &java::PROGRAMS) {
        return;
    }
    let (api, files) = secured();
    let mut tools = Tools::start(api.serve.bootstrap()).unwrap();
    let arguments = ["--command-config", &format!("{files}.properties"), "--list"];
    for (what, reason) in INVALID_CERTIFICATES {
        with_invalid_certificate(&api, what, || {
            let response = tools.run(Tool::Topics, &arguments).unwrap();
            assert!(response.code != 0 && response.text.contains(reason), "{response:?}");
        });
        assert!(tools.ok(Tool::Topics, &arguments).unwrap().lines().any(|line| line == "t"));
    }
    api.serve.stop().unwrap();
}

#[test]
fn certificate_fault_requires_generated_certificates() {
    let api = Api::start(&["--brokers", "1"]);
    let error_message =
        |step: &str, status| api.request("POST /v1/faults", &json!({ "step": step })).expect_error(status).1;
    let message = error_message("wrong-certificate 1 other-host", 409);
    assert!(message.contains("start the cluster with --secure ssl"), "{message}");
    let message = error_message("wrong-certificate 1 expired", 422);
    assert!(message.contains("expected one of: unknown-authority, other-host"), "{message}");
    assert_eq!(api.get("/v1/faults"), json!([]));
}
