//! Tests the list of the clients' requests, and the waits for requests and faults.

use std::io::Write as _;
use std::process::{Command, Stdio};
use std::time::Duration;

use klamm_tests::TIMEOUT;

use super::api::{ApiKey, Error};
use super::builder;

#[test]
fn held_request_is_listed_with_its_fault() -> Result<(), Error> {
    let cluster = builder().brokers(1).topic("t", 1, 1).start_blocking()?;
    assert_eq!(cluster.faults().on_any_request().requests()?, []);
    let writes = cluster.faults().on_client(ApiKey::Produce).partition("t", 0);
    let held = writes.clone().hold()?;
    let mut produce = Command::new(klamm_tests::serve::binary().unwrap());
    produce.args(["produce", "t", "--bootstrap-server", &cluster.bootstrap_servers()]);
    let mut producer = produce.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap();
    producer.stdin.take().unwrap().write_all(b"tea\n").unwrap();
    let fired = held.wait_until_fired_blocking(1, TIMEOUT);
    let sent = writes.wait_for_requests_blocking(1, TIMEOUT);
    held.heal();
    producer.wait().unwrap();
    let request = fired.and(sent)?.remove(0);
    assert_eq!((request.outcome.as_str(), request.faults[0].id), ("pending", held.id().0));
    assert_eq!(request.partitions, ["t-0"]);
    assert_eq!(writes.requests()?[0].outcome, "responded");
    let timeout_state = || writes.wait_for_requests_blocking(2, Duration::ZERO).unwrap_err().to_string();
    assert!(timeout_state().contains("the clients sent 1;"), "{}", timeout_state());
    cluster.clear_findings();
    assert!(timeout_state().contains("the clients sent 0;"), "{}", timeout_state());
    assert_eq!(writes.requests()?, []);
    Ok(())
}

#[test]
fn waits_time_out_if_only_followers_fetch() -> Result<(), Error> {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    let (fetches, timeout) = (cluster.faults().on_client(ApiKey::Fetch), Duration::from_millis(20));
    let fault = fetches.clone().close_before()?.may_not_fire();
    cluster.clock().advance(Duration::from_secs(2));
    for (error, expected) in [
        (fault.wait_until_fired_blocking(1, timeout).unwrap_err(), "never fired: no request matched"),
        (fetches.wait_for_requests_blocking(1, timeout).unwrap_err(), "the clients sent 0"),
    ] {
        assert!(matches!(&error, Error::Timeout { state, .. } if state.contains(expected)), "{error}");
    }
    let error = fetches.clone().to(9).wait_for_requests_blocking(1, TIMEOUT).unwrap_err();
    assert!(error.to_string().contains("broker 9 does not exist"), "{error}");
    assert!(fetches.nth(1).requests().unwrap_err().to_string().contains("apply only to faults"));
    Ok(())
}
