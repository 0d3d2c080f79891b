//! Manages ACLs with `kafka-acls`, and checks that they survive a cluster restart.

use klamm_common::config::STANDARD_AUTHORIZER;
use klamm_tests::serve::Serve;
use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{java, toolchain};

#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn acls_created_by_kafka_acls_survive_restart() {
    if toolchain::skip("ACLs", &java::PROGRAMS) {
        return;
    }
    let data = tempfile::tempdir().unwrap();
    let start = |super_users: &str| {
        let authorizer = format!("authorizer.class.name={STANDARD_AUTHORIZER}");
        let super_users = format!("super.users={super_users}");
        let data = data.path().to_str().unwrap();
        let arguments = ["--data-dir", data, "--config", &authorizer, "--config", &super_users];
        Serve::start(&[&arguments[..], &["--topic", "orders:1:3"]].concat()).unwrap()
    };
    let serve = start("User:ANONYMOUS");
    let mut tools = Tools::start(serve.bootstrap()).unwrap();
    let read = ["--operation", "Read", "--operation", "DescribeConfigs", "--topic", "ord"];
    let add = ["--add", "--allow-principal", "User:alice", "--resource-pattern-type", "prefixed"];
    tools.ok(Tool::Acls, &[&add[..], &read].concat()).unwrap();
    let see = ["--add", "--allow-principal", "User:ANONYMOUS", "--operation", "Describe", "--cluster"];
    tools.ok(Tool::Acls, &see).unwrap();
    let parts = [
        "resourceType=TOPIC, name=ord, patternType=PREFIXED",
        "(principal=User:alice, host=*, operation=READ, permissionType=ALLOW)",
        "(principal=User:alice, host=*, operation=DESCRIBE_CONFIGS, permissionType=ALLOW)",
    ];
    let has_all = |text: &str| parts.iter().all(|part| text.contains(part));
    tools
        .until(Tool::Acls, &["--list", "--topic", "orders", "--resource-pattern-type", "match"], has_all)
        .unwrap();
    assert!(serve.stop().unwrap().success());

    // The tool's principal now has only `Describe` permission.
    let serve = start("User:root");
    let mut tools = Tools::start(serve.bootstrap()).unwrap();
    tools.until(Tool::Acls, &["--list"], has_all).unwrap();
    let response = tools.run(Tool::Acls, &["--remove", "--force", "--topic", "ord"]).unwrap();
    assert!(response.text.contains("ClusterAuthorizationException"), "{response:?}");
    assert!(serve.stop().unwrap().success());
}
