//! Tests error messages.

use klamm_process::ErrorKind;
use std::time::Duration;

use klamm_process::Error;

use crate::local_binary;

#[test]
fn not_found_errors_include_hints() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("orders", 2, 3).start_blocking()?;
    let error = cluster.partition("order", 0).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::NotFound);
    assert!(
        error.to_string().starts_with("topic \"order\" does not exist; did you mean \"orders\"?"),
        "{error}"
    );
    let error = cluster.partition("orders", 2).unwrap_err();
    assert!(error.to_string().contains("its partitions are 0 to 1"), "{error}");
    let error = cluster.broker(4).unwrap_err();
    assert_eq!(error.to_string(), "broker 4 does not exist; the brokers are 1, 2, 3");
    let error = cluster.controller(1).unwrap_err();
    assert_eq!(error.to_string(), "controller 1 does not exist; the controllers are 100");
    let error = cluster.create_topic("large", 1, 4).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Rejected);
    let error = cluster.metric("UnderReplicatedPartition").unwrap_err();
    assert!(error.to_string().contains("UnderReplicatedPartitions"), "{error}");
    let error = cluster.run("crahs 1").unwrap_err();
    assert!(error.to_string().contains("crash"), "{error}");
    Ok(())
}

#[test]
fn failed_expectation_shows_actual_state() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("t", 1, 3).start_blocking()?;
    cluster.run("producer p\nproduce p a")?;
    let error = cluster.expect("partition t-0 log-end=7").unwrap_err();
    assert_eq!(error.kind(), ErrorKind::ExpectationFailed);
    let message = error.to_string();
    assert!(message.contains('7') && message.contains("actual"), "{message}");
    let error = cluster.wait_until_for(Duration::ZERO, |_| false).unwrap_err();
    assert!(error.to_string().contains("2: 0..1 high watermark 1"), "{error}");
    Ok(())
}

#[test]
fn startup_error_includes_reason() {
    let error = local_binary::cluster().config("min.insync.replica", "2").start_blocking().unwrap_err();
    assert!(error.to_string().contains("did you mean min.insync.replicas?"), "{error}");
    assert_eq!(error.kind(), ErrorKind::StartFailed);
}

#[test]
fn legacy_behavior_reaches_binary() {
    let error = local_binary::cluster().legacy_behavior("els=on").start_blocking().unwrap_err();
    assert!(error.to_string().contains("unknown legacy behavior \"els\""), "{error}");
}
