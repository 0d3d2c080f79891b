//! Tests the doctor with restricted ACLs: it reports the missing permissions, and does not treat
//! them as cluster problems.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use klamm_net::client::blocking::{ClientSecurityConfig, Cluster};
use klamm_wire::messages::CreateAclsRequest;
use klamm_wire::messages::create_acls_request::AclCreation;
use serde_json::{Value, json};

use crate::process::{KlammProcess, klamm, klamm_ok};
use crate::sasl::ConfigFiles;

/// A scenario that leaves a transaction open.
const OPEN: &str = r#"
scenario "OPEN" title="a transaction that nobody ends"
topic numbers replicas="1"
producer p transactional-id=p
transaction p init
transaction p begin
produce p one
"#;

/// Grants alice `Read` on all topics, which implies `Describe`.
fn allow_reading_topics(at: &str, admin: &str) {
    let security = ClientSecurityConfig::read(Path::new(admin)).unwrap();
    // Topic, literal, Read, Allow.
    let acl = AclCreation::default()
        .with_resource_type(2)
        .with_resource_name("*".to_owned().into())
        .with_resource_pattern_type(3)
        .with_principal("User:alice".to_owned().into())
        .with_host("*".to_owned().into())
        .with_operation(3)
        .with_permission_type(3);
    let request = CreateAclsRequest::default().with_creations(vec![acl]);
    let response = Cluster::connect_with(at, security).unwrap().send(3, &request).unwrap();
    assert_eq!(response.results[0].error_code, 0, "{response:?}");
}

#[test]
fn missing_permissions_are_reported_as_gaps_not_findings() {
    let served = KlammProcess::start(
        &[
            &["--brokers", "2", "--user", "admin:secret", "--user", "alice:secret"][..],
            &["--config", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"],
            &["--config", "super.users=User:admin"],
        ]
        .concat(),
    );
    let files = ConfigFiles::new();
    let config_for = |name: &str| {
        let text = format!(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username={name}\nsasl.password=secret\n"
        );
        files.write(name, &text)
    };
    let (at, admin, alice) = (served.bootstrap(), config_for("admin"), config_for("alice"));
    let scenario = files.write("open.kdl", OPEN);
    klamm_ok(&["scenario", "run", &scenario, "--bootstrap-server", at, "--command-config", &admin], "");
    let diagnose = || -> Value {
        let arguments =
            ["doctor", "--json", "--for", "0s", "--bootstrap-server", at, "--command-config", &alice];
        serde_json::from_slice(&klamm(&arguments).stdout).unwrap()
    };
    let report = diagnose();
    assert_eq!((&report["level"], &report["findings"]), (&"incomplete".into(), &json!([])), "{report}");
    let gaps = report["skipped_checks"].as_array().unwrap();
    let reasons: BTreeSet<_> = gaps.iter().map(|gap| gap["why"].as_str().unwrap().to_owned()).collect();
    let missing = |resource| format!("this client lacks Describe permission on {resource}");
    assert_eq!(reasons, ["all topics", "the cluster"].map(missing).into());

    allow_reading_topics(at, &admin);
    let hidden = json!({
        "area": "transactions",
        "what": "hanging transactions",
        "why": "this client lacks Describe permission on all transactional ids",
    });
    let started_at = Instant::now();
    loop {
        let report = diagnose();
        let findings = report["findings"].as_array().unwrap();
        assert!(findings.iter().all(|finding| finding["kind"] != "transaction-hangs"), "{report}");
        if report["skipped_checks"].as_array().unwrap().contains(&hidden) {
            break;
        }
        assert!(started_at.elapsed() < Duration::from_secs(30), "{report}");
    }
}
