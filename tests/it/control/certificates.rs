//! Tests real clients against a broker that presents an invalid certificate.

use std::time::Instant;

use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{clients, java, toolchain};
use serde_json::{Value, json};

use super::Api;

/// Each kind of invalid certificate, with Java's error message for it.
const WRONG: [(&str, &str); 2] = [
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
fn while_wrong(api: &Api, what: &str, during: impl FnOnce()) {
    let fault = &api.done("POST /v1/faults", &json!({ "step": format!("wrong-certificate 1 {what}") }))[0];
    assert_eq!(fault["armed"], true, "{fault}");
    during();
    let healed = api.done(&format!("DELETE /v1/faults/{}", fault["id"]), &Value::Null);
    assert!(healed["armed"] == false && healed["fired"].as_u64() > Some(0), "{healed}");
}

#[test]
fn librdkafka_refuses_a_wrong_certificate() {
    if toolchain::skip("certificates", clients::find("confluent-kafka").unwrap().toolchain()) {
        return;
    }
    let (api, files) = secured();
    let settings = format!("{files}-librdkafka.json");
    let hears = |reason: &str, more: &[&str]| {
        let (started, arguments) =
            (Instant::now(), [&[api.serve.bootstrap(), &settings, reason], more].concat());
        let running =
            clients::start_beside("confluent-kafka", "confluent_certificate.py", &arguments).unwrap();
        let finished = running.finish(clients::DEADLINE).unwrap();
        eprintln!("{}", clients::judge("certificate", &finished, started.elapsed()).unwrap());
    };
    // librdkafka reports the same error for both kinds.
    let refused = "certificate verify failed";
    while_wrong(&api, "unknown-authority", || {
        hears(refused, &[]);
        hears(refused, &["ssl.endpoint.identification.algorithm=none"]);
    });
    hears("", &[]);
    while_wrong(&api, "other-host", || {
        hears(refused, &[]);
        // A client without hostname verification accepts the certificate.
        hears("", &["ssl.endpoint.identification.algorithm=none"]);
    });
    hears("", &[]);
    api.serve.stop().unwrap();
}

#[test]
fn java_refuses_a_wrong_certificate() {
    if toolchain::skip("certificates", &java::PROGRAMS) {
        return;
    }
    let (api, files) = secured();
    let mut tools = Tools::start(api.serve.bootstrap()).unwrap();
    let arguments = ["--command-config", &format!("{files}.properties"), "--list"];
    for (what, reason) in WRONG {
        while_wrong(&api, what, || {
            let answer = tools.run(Tool::Topics, &arguments).unwrap();
            assert!(answer.code != 0 && answer.text.contains(reason), "{answer:?}");
        });
        assert!(tools.ok(Tool::Topics, &arguments).unwrap().lines().any(|line| line == "t"));
    }
    api.serve.stop().unwrap();
}

#[test]
fn a_cluster_without_certificates_of_klamms_own_shows_no_wrong_one() {
    let api = Api::start(&["--brokers", "1"]);
    let said =
        |step: &str, status| api.request("POST /v1/faults", &json!({ "step": step })).refused(status).1;
    let message = said("wrong-certificate 1 other-host", 409);
    assert!(message.contains("start the cluster with --secure ssl"), "{message}");
    let message = said("wrong-certificate 1 expired", 422);
    assert!(message.contains("expected one of: unknown-authority, other-host"), "{message}");
    assert_eq!(api.get("/v1/faults"), json!([]));
}
