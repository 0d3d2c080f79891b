//! Tests injecting faults and checking that they fired.

use klamm_process::ErrorKind;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use klamm_process::fault::Peer;
use klamm_process::{ApiKey, Error, ErrorCode};

use crate::local_binary;

/// Runs a closure and returns its panic message.
fn panic_message(f: impl FnOnce()) -> String {
    *catch_unwind(AssertUnwindSafe(f)).unwrap_err().downcast::<String>().unwrap()
}

#[test]
fn idempotent_producer_writes_once_after_lost_acknowledgement() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("orders", 1, 3).start_blocking()?;
    let lost = cluster.faults().on(ApiKey::Produce).topic("orders").nth(1).close_after()?;
    cluster.run("producer shop idempotence=#true retries=5\nproduce shop book")?;
    assert_eq!((lost.fired(), lost.is_armed()), (1, false));
    let values: Vec<_> = cluster.records("orders", 0)?.into_iter().filter_map(|it| it.value).collect();
    assert_eq!(values, ["book"]);
    Ok(())
}

#[test]
fn error_fault_fails_requests_until_healed() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("t", 1, 3).start_blocking()?;
    let leader = cluster.partition("t", 0)?.leader.expect("a new topic has leaders");
    let produces = cluster.faults().on(ApiKey::Produce).from_clients().to(leader);
    let fault = produces.error(ErrorCode::NotEnoughReplicas)?;
    cluster.run("producer p acks=all retries=0\nproduce p a error=NOT_ENOUGH_REPLICAS")?;
    fault.heal();
    cluster.run("produce p b")
}

#[test]
fn unfired_fault_panics() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("t", 1, 3).start_blocking()?;
    let _ = cluster.faults().on(ApiKey::Produce).topic("t").drop_response()?;
    let _ = cluster.faults().on(ApiKey::Fetch).client_id("nobody").may_not_fire().drop_request()?;
    assert!(cluster.expect("partition t-0 high-watermark=7").is_err());
    let message = panic_message(|| drop(cluster));
    assert!(
        message.starts_with(
            "1 fault never fired:\n  fault #0 (drop the response to every Produce request for t)"
        ),
        "{message}"
    );
    assert!(message.contains(&format!(", injected at {}:", file!())), "{message}");
    // The panic includes the last error, in case the test returned early with it.
    assert!(message.contains("high watermark"), "{message}");
    Ok(())
}

#[test]
fn unfired_fault_is_distinguished_from_an_equal_one_that_may_not_fire() -> Result<(), Error> {
    for is_first_required in [true, false] {
        let cluster = local_binary::cluster().brokers(1).start_blocking()?;
        let optional = || cluster.faults().on(ApiKey::Produce).may_not_fire().drop_request().map(drop);
        if !is_first_required {
            optional()?;
        }
        let (line, _) = (line!(), cluster.faults().on(ApiKey::Produce).drop_request()?);
        optional()?;
        let message = panic_message(|| drop(cluster));
        assert!(message.starts_with("1 fault never fired"), "{message}");
        assert!(message.contains(&format!(", injected at {}:{line}:", file!())), "{message}");
    }
    Ok(())
}

#[test]
fn unfired_fault_does_not_hide_test_panic() {
    let message = panic_message(|| {
        let cluster = local_binary::cluster().start_blocking().unwrap();
        let _ = cluster.faults().on_any_request().client_id("nobody").drop_response().unwrap();
        panic!("{}", "an order is lost");
    });
    assert_eq!(message, "an order is lost");
}

#[test]
fn node_and_network_faults_can_be_injected_and_healed() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("t", 1, 3).start_blocking()?;
    let cut = cluster.network().cut(3, Peer::Anyone)?;
    cluster.clock().advance(Duration::from_secs(35));
    cluster.expect_within(Duration::from_secs(10), "partition t-0 isr=\"1,2\"")?;
    cluster.network().heal();
    assert!(!cut.is_armed());
    let _ = cluster.broker(2)?.pause()?;
    cluster.broker(2)?.resume()?;
    let _ = cluster.broker(2)?.skew(-5_000)?;
    let _ = cluster.broker(1)?.slow(Duration::from_millis(1))?;
    cluster.clock().advance(Duration::from_secs(1));
    cluster.faults().heal_all();
    assert_eq!(cluster.faults().list().iter().filter(|fault| fault.armed).count(), 0);
    Ok(())
}

#[test]
fn proxy_injects_faults_in_front_of_existing_cluster() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("t", 1, 3).start_blocking()?;
    let proxy = local_binary::cluster().upstream(cluster.bootstrap_servers()).start_blocking()?;
    assert_ne!(proxy.bootstrap_servers(), cluster.bootstrap_servers());
    assert_eq!(proxy.partition("t", 0)?.leader, cluster.partition("t", 0)?.leader);
    let lost = proxy.faults().on(ApiKey::Produce).drop_response()?.may_not_fire();
    assert!(lost.is_armed());
    assert_eq!(proxy.broker(1)?.crash().unwrap_err().kind(), ErrorKind::Rejected);
    Ok(())
}

#[test]
fn breakpoint_holds_request_until_released() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("t", 1, 3).start_blocking()?;
    let held = cluster.breakpoint("after_append_before_ack").partition("t", 0).arm()?;
    let _ = cluster.breakpoint("coordinator_loading").may_not_fire().arm()?;
    cluster.run("producer p\nsend p a")?;
    held.reached_blocking()?;
    assert_eq!(held.held(), 1);
    held.release();
    cluster.run("await p a")
}
