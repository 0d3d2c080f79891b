//! Tests the faults that name generated ids with a wildcard.

use super::api::blocking::Cluster;
use super::api::{ApiKey, ErrorCode, TestResult};
use super::builder;

fn cluster() -> Cluster {
    let cluster = builder().brokers(1).topic("t", 1, 1).start_blocking().unwrap();
    for id in ["totals-4f1c-1", "totals-4f1c-2", "audit"] {
        cluster.run(&format!("producer {id} transactional-id={id}; transaction {id} init")).unwrap();
    }
    cluster
}

#[test]
fn wildcard_selects_a_client_and_a_transactional_id() -> TestResult {
    let cluster = cluster();
    let timeout = cluster.time_out_next_transaction("totals-*")?;
    let by_client =
        cluster.faults().on(ApiKey::Produce).client_id("*-2").nth(1).error(ErrorCode::InvalidRecord)?;
    cluster.run("transaction audit begin; produce audit a; transaction audit commit")?;
    assert_eq!((timeout.fired(), by_client.fired()), (0, 0));

    cluster.run("transaction totals-4f1c-1 begin; produce totals-4f1c-1 b")?;
    assert!(cluster.run("transaction totals-4f1c-1 commit").is_err());
    cluster.run("transaction totals-4f1c-2 begin; produce totals-4f1c-2 c error=INVALID_RECORD")?;
    assert_eq!((timeout.fired(), by_client.fired()), (1, 1));
    Ok(())
}

#[test]
fn wildcard_selects_a_group() -> TestResult {
    let cluster = cluster();
    cluster.produce("t", "a")?;
    let rebalance = cluster.rebalance_mid_batch("billing-*")?;
    let rejection = cluster.faults().on(ApiKey::OffsetCommit).group("other-*").nth(1);
    let rejection = rejection.error(ErrorCode::OffsetMetadataTooLarge)?;
    cluster
        .run("consumer c group=billing-9a reset=earliest; subscribe c t; poll c stop-after=1 within=10s")?;
    assert!(cluster.run("commit c").is_err());
    cluster.run("consumer d group=other-7; commit d t-0 offset=0 error=OFFSET_METADATA_TOO_LARGE")?;
    assert_eq!((rebalance.fired(), rejection.fired()), (1, 1));
    Ok(())
}

#[test]
fn immediate_fault_needs_a_wildcard_with_one_match() -> TestResult {
    let cluster = cluster();
    for id in ["totals-4f1c-1", "totals-4f1c-2"] {
        cluster.run(&format!("transaction {id} begin; produce {id} a"))?;
    }
    let error = cluster.time_out_transaction("totals-*").unwrap_err().to_string();
    assert!(error.contains("several transactional ids") && error.contains("totals-4f1c-2"), "{error}");
    cluster.run("transaction totals-4f1c-1 commit")?;
    cluster.time_out_transaction("totals-*")?;
    assert!(cluster.run("transaction totals-4f1c-2 commit").is_err());
    Ok(())
}

#[test]
fn unfired_fault_lists_the_ids_that_clients_have_used() -> TestResult {
    let cluster = cluster();
    let _ = cluster.time_out_next_transaction("total-*")?;
    let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| drop(cluster))).unwrap_err();
    let message = panic.downcast::<String>().unwrap();
    assert!(message.contains("known transactional ids: audit, totals-4f1c-1, totals-4f1c-2"), "{message}");
    Ok(())
}
