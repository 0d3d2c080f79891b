//! A short run of a real cluster through the additions to each Rust crate.

use std::time::Duration;

use crate::support::{klamm, rerun_alone, succeed, unpack};

const TIMEOUT: Duration = Duration::from_secs(60);

/// Expands to the same test for either crate, because one is a drop-in replacement for the other.
macro_rules! list_requests_on_shared_cluster {
    ($klamm:ident) => {
        use $klamm::{ApiKey, Cluster, Error, ErrorCode, ErrorKind};

        let shared = Cluster::builder().brokers(1).topic("orders", 1, 1).report(true).start_blocking()?;
        let cluster = shared.for_test();
        let writes = cluster.faults().on_client(ApiKey::Produce).topic("orders");
        let fault = writes.clone().nth(1).error_after(ErrorCode::RequestTimedOut)?;
        let error = fault.wait_until_fired_blocking(1, Duration::ZERO).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Timeout);

        let dir = unpack();
        let mut produce = klamm(dir.path(), "produce orders --acks 1 --bootstrap-server");
        produce.arg(cluster.bootstrap_servers()).stdin(std::fs::File::open(dir.path().join("book.txt"))?);
        succeed(&mut produce);
        fault.wait_until_fired_blocking(1, TIMEOUT)?;
        let sent = writes.wait_for_requests_blocking(2, TIMEOUT)?;
        assert_eq!(sent, writes.requests()?);
        assert_eq!((sent[0].api.as_str(), sent[0].client.as_str(), sent[0].broker), ("Produce", "klamm", 1));
        assert_eq!((sent[0].outcome.as_str(), sent[0].faults[0].id), ("responded", fault.id().0));
        assert_eq!(sent[0].topics, ["orders"]);
        assert_eq!(sent[0].partitions, ["orders-0"]);
        assert_eq!(sent[0].errors, ["REQUEST_TIMED_OUT"]);
        assert_eq!(cluster.records("orders", 0)?.len(), 2);
        assert_eq!(writes.clone().transactional_id("checkout").requests()?, []);
        let error = writes.wait_for_requests_blocking(3, Duration::ZERO).unwrap_err();
        assert!(matches!(error, Error::Timeout { after: Duration::ZERO, .. }), "{error}");
        assert_eq!(writes.clone().nth(1).requests().unwrap_err().kind(), ErrorKind::InvalidInput);
        assert_eq!(cluster.partition("missing", 0).unwrap_err().kind(), ErrorKind::NotFound);
        drop(cluster);

        let cluster = shared.for_test();
        assert_eq!(cluster.faults().on_client(ApiKey::Produce).requests()?, []);
        drop(cluster);
        shared.replace_disk(1)?;
        shared.wait_until(|world| !world.is_up(1))?;
    };
}

#[test]
fn embedded_cluster_lists_requests() -> klamm::TestResult {
    list_requests_on_shared_cluster!(klamm);
    Ok(())
}

#[test]
fn process_cluster_lists_requests() -> klamm_process::TestResult {
    if !rerun_alone("cluster::process_cluster_lists_requests") {
        list_requests_on_shared_cluster!(klamm_process);
    }
    Ok(())
}
