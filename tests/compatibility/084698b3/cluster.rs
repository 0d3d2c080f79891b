//! A short run of a real cluster through the additions to each Rust crate.

use std::time::Duration;

use crate::support::{fixture, rerun_alone};

const TIMEOUT: Duration = Duration::from_secs(60);

/// Expands to the same test for either crate, because one is a drop-in replacement for the other.
macro_rules! wait_for_records_and_group {
    ($klamm:ident) => {
        use $klamm::{ApiKey, Cluster, Error, ProducerRecord};

        let cluster = Cluster::builder()
            .scenario(fixture("inputs/application.kdl"))
            .variant("second")
            .config("group.initial.rebalance.delay.ms", "0")
            .config("offsets.topic.num.partitions", "1")
            .start_blocking()?;
        assert_eq!(cluster.brokers().len(), 3);
        assert_eq!(cluster.topics()?, ["orders"]);
        cluster.play_scenario()?;

        cluster.produce("orders", ProducerRecord::new("book").header("source", "shop"))?;
        let records = cluster.wait_for_records("orders", 2)?;
        assert_eq!((records[1].partition, records[1].offset), (0, 1));
        assert_eq!(records[1].header_str("source"), Some("shop"));
        assert_eq!(records[1].header("missing"), None);
        let result = cluster.wait_for_records_for(Duration::ZERO, "orders", 3);
        assert!(matches!(result, Err(Error::Timeout { after: Duration::ZERO, .. })), "{result:?}");

        let result = cluster.wait_until_consuming_for(Duration::ZERO, "billing", "orders");
        assert!(matches!(result, Err(Error::Timeout { .. })), "{result:?}");
        cluster.run(
            "consumer m group=billing reset=earliest; subscribe m orders; poll m at-least=2 within=60s",
        )?;
        cluster.wait_until_consuming_for(TIMEOUT, "billing", "orders")?;
        let result = cluster.wait_until_caught_up_for(Duration::ZERO, "billing");
        assert!(matches!(result, Err(Error::Timeout { .. })), "{result:?}");
        cluster.run("commit m")?;
        cluster.wait_until_caught_up("billing")?;

        let fault =
            cluster.faults().on_client(ApiKey::DeleteTopics).delay(Duration::from_millis(1))?.into_owned();
        assert!(fault.is_armed());
        fault.heal();
        assert!(!fault.is_armed());

        cluster.skip_offsets("orders", 0, 3_000_000_000)?;
        assert_eq!(cluster.produce("orders", "tea")?.offset, 3_000_000_000);
        cluster.delete_topic("orders")?;
        assert!(cluster.topics()?.is_empty());
    };
}

#[test]
fn embedded_cluster_waits_for_records_and_group() -> klamm::TestResult {
    wait_for_records_and_group!(klamm);
    Ok(())
}

#[test]
fn process_cluster_waits_for_records_and_group() -> klamm_process::TestResult {
    if !rerun_alone("cluster::process_cluster_waits_for_records_and_group") {
        wait_for_records_and_group!(klamm_process);
    }
    Ok(())
}
