//! Runs Kafka's tools with `--bootstrap-controller`.

use anyhow::Result;
use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{java, toolchain};

/// Panics unless `text` contains all of `parts`.
#[track_caller]
fn assert_contains_all(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in:\n{text}");
    }
}

#[test]
fn kafka_tools_work_with_bootstrap_controller() -> Result<()> {
    if toolchain::skip("bootstrap-controller", &java::PROGRAMS) {
        return Ok(());
    }
    let cluster = klamm::Cluster::builder().brokers(1).controllers(3).start_blocking()?;
    let mut tools = Tools::at_controllers(&cluster.bootstrap_controllers())?;

    let leader = cluster.active_controller().expect("a new cluster has an active controller");
    let status = tools.ok(Tool::MetadataQuorum, &["describe", "--status"])?;
    assert_contains_all(&status, &[&format!("LeaderId:               {leader}")]);
    let addresses = [100, 101, 102].map(|id| cluster.controller(id).map(|controller| controller.address()));
    let addresses = addresses.into_iter().collect::<Result<Vec<_>, _>>()?;
    for address in &addresses {
        assert_contains_all(&status, &[&format!("\"endpoints\": [\"CONTROLLER://{address}\"]")]);
    }

    let cluster_id = cluster.engine().inspect(|world| world.cluster_id().to_string());
    assert_contains_all(&tools.ok(Tool::Cluster, &["cluster-id"])?, &[&cluster_id]);
    let endpoints = tools.ok(Tool::Cluster, &["list-endpoints"])?;
    assert_eq!(endpoints.matches("controller").count(), 3, "{endpoints}");
    assert_contains_all(
        &tools.ok(Tool::Features, &["describe"])?,
        &["Feature: metadata.version", "FinalizedVersionLevel: 4."],
    );

    let everywhere = ["--entity-type", "brokers", "--entity-default"];
    let alter = ["--alter", "--add-config", "log.retention.ms=1234567"];
    tools.ok(Tool::Configs, &[&everywhere[..], &alter].concat())?;
    let describe = [&everywhere[..], &["--describe"]].concat();
    tools.until(Tool::Configs, &describe, |text| text.contains("log.retention.ms=1234567"))?;

    // After a failover, the tools find the new active controller.
    cluster.controller(leader)?.crash()?;
    cluster.clock().advance(std::time::Duration::from_secs(10));
    cluster.wait_until(|world| world.active_controller().is_some_and(|active| active != leader))?;
    let next = cluster.active_controller().expect("another controller is active").to_string();
    tools.until(Tool::MetadataQuorum, &["describe", "--status"], |text| {
        text.lines().any(|line| line.starts_with("LeaderId:") && line.ends_with(&next))
    })?;
    let output = tools.run(Tool::Topics, &["--list"])?;
    assert_eq!(output.code, 1, "kafka-topics supports only brokers: {output:?}");
    cluster.stop();
    Ok(())
}
