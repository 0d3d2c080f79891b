//! Tests `Cluster::spawn`, and how a timeout describes the test's own runtime.
#![expect(unnameable_test_items, reason = "the outer test calls the inner one")]

use std::future::pending;
use std::net::TcpStream;
use std::process::ExitCode;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use tokio::sync::oneshot;

use super::api::{ApiKey, Cluster, Error, ErrorKind, TestResult, blocking};
use super::attribute::assert_fails;
use super::builder;
use super::subprocess::{is_subprocess, run_again};

/// A limit that outlasts the test runner's, so a wait with it must be ended by something else.
const FOREVER: Duration = Duration::from_hours(1);

/// Sends whether it could connect to a broker when it is dropped.
struct Client(String, mpsc::Sender<bool>);

impl Drop for Client {
    fn drop(&mut self) {
        self.1.send(TcpStream::connect(&self.0).is_ok()).unwrap();
    }
}

async fn serve(_client: Client) {
    pending().await
}

fn block_forever() -> ! {
    loop {
        std::thread::park();
    }
}

#[test]
fn error_of_a_service_fails_a_test_that_waits_for_something_else() -> ExitCode {
    #[klamm_macros::test(builder = builder(), topic("t", 1, 3), timeout = "1h")]
    async fn test(cluster: &Cluster) {
        cluster.broker(2).unwrap().crash().await.unwrap();
        let _lost = cluster.lose_ack("t").unwrap();
        cluster.spawn(async {
            eprintln!("starting");
            Err::<(), _>("No such configuration property")
        });
        pending::<()>().await;
    }
    assert_fails(test, &["No such configuration property", "services.rs:", "starting"])
}

#[test]
fn panic_of_a_service_fails_a_test_that_has_already_returned() -> ExitCode {
    #[klamm_macros::test(builder = builder())]
    fn test(cluster: &blocking::Cluster) {
        cluster.broker(2).unwrap().crash().unwrap();
        cluster.spawn(async { assert_eq!(1 + 1, 3, "an assertion in the service") });
    }
    assert_fails(test, &["an assertion in the service", "failed: "])
}

#[test]
fn failure_of_a_service_does_not_hide_the_error_of_the_test() -> ExitCode {
    #[klamm_macros::test(builder = builder())]
    fn test(cluster: &blocking::Cluster) -> Result<(), &'static str> {
        cluster.broker(2).unwrap().crash().unwrap();
        cluster.spawn(async { Err::<(), _>("the channel is closed") }).join_blocking().unwrap_err();
        Err("no order arrived")
    }
    assert_fails(test, &["no order arrived", "the channel is closed"])
}

#[test]
fn service_that_should_fail_and_does_not_fails_the_test() -> ExitCode {
    #[klamm_macros::test(builder = builder())]
    fn test(cluster: &blocking::Cluster) {
        cluster.broker(2).unwrap().crash().unwrap();
        cluster.spawn_expecting_failure(pending::<()>());
    }
    assert_fails(test, &["was expected to fail, but did not"])
}

#[klamm_macros::test(builder = builder(), brokers = 1)]
async fn expected_failure_passes_and_has_its_message(cluster: &Cluster) {
    let service = cluster.spawn_expecting_failure(async { Err::<(), _>("fenced") });
    assert_eq!(service.join().await.unwrap_err(), "\"fenced\"");
    assert_eq!(cluster.spawn(async { tokio::task::block_in_place(|| ()) }).join_blocking(), Ok(()));
}

/// Runs a wait during which a service fails, on a cluster without the attribute.
fn assert_wait_ends(wait: impl FnOnce(&blocking::Cluster) -> Result<(), Error>) {
    let test = std::panic::AssertUnwindSafe(|| {
        let cluster = builder().brokers(1).topic("t", 1, 1).start_blocking().unwrap();
        cluster.spawn(async {
            // The result is the same if the wait has not started by then.
            tokio::time::sleep(Duration::from_millis(50)).await;
            Err::<(), _>("broken")
        });
        let error = wait(&cluster).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::ExpectationFailed, "{error}");
        assert!(error.to_string().ends_with("failed: \"broken\""), "{error}");
    });
    // Dropping the cluster fails the test, although the wait's error was handled.
    let panic = std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    assert!(panic.starts_with("the service spawned at ") && panic.contains("this panic hides it"), "{panic}");
}

#[test]
fn every_wait_ends_when_a_service_fails() {
    if !is_subprocess() {
        let run = run_again(&[], &[]);
        return assert!(run.passed, "{}", run.printed);
    }
    assert_wait_ends(|cluster| cluster.wait_for_records_for(FOREVER, "t", 1).map(drop));
    assert_wait_ends(|cluster| cluster.wait_until_consuming_for(FOREVER, "g", "t"));
    assert_wait_ends(|cluster| cluster.wait_until_caught_up_for(FOREVER, "g"));
    assert_wait_ends(|cluster| cluster.wait_until_for(FOREVER, |_| false));
    assert_wait_ends(|cluster| cluster.wait_for_new_leader_for(FOREVER, "t", 0, 1).map(drop));
    assert_wait_ends(|cluster| cluster.lose_ack("t")?.wait_until_fired_blocking(1, FOREVER));
    assert_wait_ends(|cluster| cluster.breakpoint("after_append_before_ack").arm()?.reached_blocking());
    assert_wait_ends(|cluster| cluster.expect_within(FOREVER, "partition t-0 log-end=9"));
    assert_wait_ends(|cluster| {
        cluster.faults().on_client(ApiKey::Produce).wait_for_requests_blocking(1, FOREVER).map(drop)
    });
}

#[test]
fn service_stops_on_request_and_before_the_cluster() -> TestResult {
    let (sender, could_connect) = mpsc::channel();
    let cluster = builder().brokers(1).start_blocking()?;
    let start = || cluster.spawn(serve(Client(cluster.bootstrap_servers(), sender.clone())));
    start().stop();
    assert!(could_connect.try_recv()?);
    start();
    assert!(could_connect.try_recv().is_err());
    drop(cluster);
    assert!(could_connect.try_recv()?);
    Ok(())
}

#[test]
fn passing_test_shows_its_warnings_and_not_the_output_of_its_service() -> ExitCode {
    #[klamm_macros::test(builder = builder(), topic("invoices", 1, 3), topic("deleted", 1, 3), faults_may_not_fire)]
    async fn test(cluster: &Cluster) -> TestResult {
        let (started, has_started) = oneshot::channel();
        cluster.spawn(async move {
            eprintln!("the service's output");
            started.send(()).unwrap();
            block_forever()
        });
        has_started.await?;
        let _faults = [
            cluster.lose_ack("invoice")?,
            cluster.rebalance_mid_batch("biling")?,
            cluster.lose_ack("deleted")?,
            cluster.lose_ack("later")?,
        ];
        cluster.run("consumer c group=billing; commit c invoices-0 offset=0; create-topic later").await?;
        Ok(cluster.delete_topic("deleted").await?)
    }
    if is_subprocess() {
        return test();
    }
    let run = run_again(&[], &[]);
    assert!(run.passed && !run.printed.contains("the service's output"), "{}", run.printed);
    for warning in [
        "has not stopped within 2s",
        "never fired, and topic `invoice` does not exist; did you mean `invoices`?",
        "never fired, and group `biling` does not exist; did you mean `billing`?",
    ] {
        assert!(run.printed.contains(warning), "{warning}: {}", run.printed);
    }
    assert_eq!(run.printed.matches("klamm: warning: ").count(), 3, "{}", run.printed);
    ExitCode::SUCCESS
}

#[klamm_macros::test(builder = builder(), brokers = 1, topic("t", 1, 1), timeout = "60s")]
async fn background_load_does_not_starve_the_test(cluster: Arc<Cluster>) -> TestResult {
    let shop = Arc::clone(&cluster);
    tokio::spawn(async move { while shop.produce("t", "a").await.is_ok() {} });
    cluster.wait_for_records("t", 5).await?;
    Ok(())
}

#[test]
fn timeout_of_a_test_names_the_wait_and_the_blocked_runtime() -> ExitCode {
    #[klamm_macros::test(builder = builder(), timeout = "2s")]
    async fn test(cluster: &Cluster) -> TestResult {
        cluster.broker(2)?.crash().await?;
        tokio::spawn(async { block_forever() });
        Ok(cluster.wait_until_caught_up("billing").await?)
    }
    let expected =
        ["Its runtime is blocked", "after 2s in wait_until_caught_up(\"billing\")", "cluster.spawn("];
    assert_fails(test, &expected)
}

#[test]
fn timeout_of_a_test_that_is_not_blocked_names_only_the_wait() -> ExitCode {
    #[klamm_macros::test(builder = builder(), timeout = "2s")]
    async fn test(cluster: &Cluster) -> TestResult {
        cluster.broker(2)?.crash().await?;
        Ok(cluster.wait_until(|_| false).await?)
    }
    assert_fails(test, &["after 2s in wait_until(..); if it needs longer"])
}

#[klamm_macros::test(builder = builder(), brokers = 1)]
async fn blocking_wait_says_that_it_has_stopped_the_tasks(cluster: Arc<blocking::Cluster>) -> TestResult {
    let timeout = |cluster: &blocking::Cluster| {
        cluster.wait_until_caught_up_for(Duration::from_millis(7), "g").unwrap_err().to_string()
    };
    let without_tasks = timeout(&cluster);
    assert!(
        without_tasks.starts_with("timed out: expected group g to catch up within 7ms"),
        "{without_tasks}"
    );
    assert_eq!(without_tasks.matches("7ms").count(), 1, "{without_tasks}");
    assert!(!without_tasks.contains("runtime"), "{without_tasks}");

    tokio::spawn(pending::<()>());
    let with_task = timeout(&cluster);
    assert!(
        with_task.contains("blocked the test's runtime") && with_task.contains("multi_thread"),
        "{with_task}"
    );
    assert_eq!(tokio::task::spawn_blocking(move || timeout(&cluster)).await?, without_tasks);
    Ok(())
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod virtual_time {
    use super::*;

    #[klamm_macros::test(builder = builder(), brokers = 1, virtual_time)]
    async fn service_skips_its_waits(cluster: &Cluster) {
        let service = cluster.spawn(tokio::time::sleep(Duration::from_mins(11)));
        assert_eq!(service.join().await, Ok(()));
        assert!(cluster.clock().elapsed() >= Duration::from_mins(11));
    }

    #[klamm_macros::test(builder = builder(), brokers = 1, virtual_time)]
    async fn wait_says_that_its_runtime_was_blocked(cluster: &Cluster) {
        tokio::spawn(async { std::thread::sleep(Duration::from_secs(60)) });
        let error = cluster.wait_until_caught_up("g").await.unwrap_err().to_string();
        assert!(error.contains("The test's runtime was blocked for at least"), "{error}");
    }
}
