//! Compiles the Rust snippets of the guides and the reference, as part of an async test.
//!
//! This file or `crates/klamm/tests/it/guides.rs` repeats each snippet, and a test checks that none
//! is missing or differs.
#![expect(dead_code, unused_variables, clippy::unused_async, reason = "the snippets are only compiled")]

use std::time::Duration;

use klamm::fault::Peer;
use klamm::findings::FindingKind;
use klamm::security::Acl;
use klamm::{ApiKey, Cluster, ErrorCode, TestResult};

use super::page;

#[test]
fn every_rust_snippet_is_compiled() {
    let unindented = |code: &str| Vec::from_iter(code.lines().map(str::trim)).join("\n");
    let run = page::read("crates/klamm/tests/it/guides.rs").unwrap();
    let compiled = unindented(&(run + include_str!("snippets.rs")));
    for directory in ["docs/guides", "docs/reference"] {
        for entry in std::fs::read_dir(crate::workspace::root().join(directory)).unwrap() {
            let path = format!("{directory}/{}", entry.unwrap().file_name().display());
            if !path.ends_with(".md") {
                continue;
            }
            let text = page::read(&path).unwrap();
            if !text.contains("```rust") {
                continue;
            }
            for block in page::blocks(&text).unwrap() {
                let is_run_by_its_guide = block.file().is_some() && path.contains("quickstart");
                let is_compiled = is_run_by_its_guide || compiled.contains(&unindented(&block.code));
                assert!(
                    block.language != "rust" || is_compiled,
                    "{path}:{}: add this code to {}",
                    block.line,
                    file!()
                );
            }
        }
    }
}

async fn billing(bootstrap_servers: String) {}

fn place_and_check_orders(bootstrap_servers: &str) {}

#[rustfmt::skip]
async fn explore(cluster: &Cluster) -> TestResult {
    Cluster::builder().topic("orders", 1, 3).explore().ignore_client("test*").run(|cluster| {
        place_and_check_orders(&cluster.bootstrap_servers());
    })?;
    Ok(())
}

#[rustfmt::skip]
async fn faults(cluster: &Cluster) -> TestResult {
    // Rust
    let lost = cluster.lose_ack("orders")?;
    // Produce a record.
    assert_eq!(lost.fired(), 1);
    Ok(())
}

#[rustfmt::skip]
async fn faults_2(cluster: &Cluster) -> TestResult {
    // Rust
    let _fault = cluster.faults().on_client(ApiKey::Produce).first(3).error(ErrorCode::NotEnoughReplicas)?;
    Ok(())
}

#[rustfmt::skip]
async fn faults_3(cluster: &Cluster) -> TestResult {
    // Rust
    let slow = cluster.faults().on_client(ApiKey::Produce).delay_response(Duration::from_secs(2))?;
    // Produce a record.
    slow.heal();
    Ok(())
}

#[rustfmt::skip]
async fn faults_4(cluster: &Cluster) -> TestResult {
    // Rust
    cluster.broker(1)?.crash().await?;
    cluster.broker(1)?.expire_session()?;
    cluster.broker(1)?.restart().await?;
    Ok(())
}

#[rustfmt::skip]
async fn findings(cluster: &Cluster) -> TestResult {
    // Rust
    cluster.assert_no_findings();
    cluster.assert_no_findings_except(&[FindingKind::RecordsRedelivered]);
    let findings = cluster.findings()?.findings;
    Ok(())
}

#[rustfmt::skip]
async fn quickstart_rust(cluster: &Cluster) -> TestResult {
    let service = cluster.spawn(billing(cluster.bootstrap_servers()));
    cluster.wait_until_consuming("billing", "orders").await?;
    service.stop();

    let service = cluster.spawn_expecting_failure(billing(cluster.bootstrap_servers()));
    let _fault = cluster.reject_produce("invoices", klamm::ErrorCode::TopicAuthorizationFailed)?;
    cluster.wait_until_consuming("billing", "orders").await?;
    cluster.produce("orders", "a book").await?;
    let message = service.join().await.unwrap_err();
    assert!(message.contains("TopicAuthorizationFailed"));
    Ok(())
}

#[rustfmt::skip]
async fn schema_registry(cluster: &Cluster) -> TestResult {
    // Rust
    let fault = cluster.faults().on_schema_registry().path("/schemas/ids/").first(2).status(503)?;
    Ok(())
}

#[rustfmt::skip]
mod shared_cluster {
    use std::sync::LazyLock;

    use klamm::{Cluster, TestResult, blocking};

    static KAFKA: LazyLock<blocking::Cluster> =
        LazyLock::new(|| Cluster::builder().topic("orders", 1, 3).start_blocking().unwrap());

    #[test]
    fn failover() -> TestResult {
        let cluster = KAFKA.for_test();
        cluster.fail_over("orders", 0)?;
        Ok(())
    }

    #[tokio::test]
    async fn all_replicas_are_back() -> TestResult {
        // This form has the async methods.
        let cluster = Cluster::for_test(&KAFKA);
        cluster.produce("orders", "a book").await?;
        assert_eq!(cluster.partition("orders", 0)?.isr.len(), 3);
        Ok(())
    }
}

#[rustfmt::skip]
async fn security(cluster: &Cluster, may_write: Acl) -> TestResult {
    // Existing sessions continue until they reauthenticate.
    cluster.alter_user("alice", "new").await?;
    cluster.delete_user("alice").await?;
    // The next request that needs this ACL is denied.
    cluster.delete_acl(&may_write).await?;
    // Sessions expire (connections.max.reauth.ms).
    cluster.clock().advance(Duration::from_secs(3600));
    // Clients reconnect and authenticate again.
    let _reset = cluster.network().reset(1, Peer::Clients)?;
    let _slow = cluster.faults().on_client(ApiKey::SaslAuthenticate).delay_response(Duration::from_secs(5))?;
    Ok(())
}
