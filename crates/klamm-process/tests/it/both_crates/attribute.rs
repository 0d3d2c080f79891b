//! Tests `#[klamm::test]`. A test that must fail is an inner function, which runs in a subprocess.
#![expect(unnameable_test_items, reason = "the outer test calls the inner one")]

use std::net::TcpStream;
use std::panic::catch_unwind;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::api::{Cluster, TestResult, blocking};
use super::builder;
use super::subprocess::{Run, is_subprocess, run_again};

/// Runs `test` in a subprocess with reports, and checks that it fails with this output. Returns the
/// result for the outer test.
pub(super) fn assert_fails(test: fn() -> ExitCode, expected: &[&str]) -> ExitCode {
    if is_subprocess() {
        return test();
    }
    let run = run_again(&[("KLAMM_REPORT", "1"), ("KLAMM_SEED", "42")], &[]);
    assert!(!run.passed, "{}", run.printed);
    for expected in expected.iter().chain(&["crash"]) {
        assert!(run.printed.contains(expected), "{expected}: {}", run.printed);
    }
    assert_eq!(run.printed.matches("klamm: set KLAMM_SEED=42 ").count(), 1, "{}", run.printed);
    assert!(report(&run).contains(expected[0]), "the report lacks the failure");
    ExitCode::SUCCESS
}

/// Returns the only report, which must have the test's name.
fn report(run: &Run) -> String {
    let reports = run.reports();
    let [report] = &reports[..] else { panic!("{reports:?}") };
    let name = std::thread::current().name().unwrap().replace("::", "-");
    assert_eq!(report.file_name().unwrap().to_str().unwrap(), format!("{name}.html"));
    std::fs::read_to_string(report).unwrap()
}

#[klamm_macros::test(
    builder = builder().brokers(2),
    topic("orders", 2, 2),
    topic("payments", 1, 1, config("retention.ms", "1000"), config("max.message.bytes", "100")),
    config("auto.create.topics.enable", "false"),
    seed = 7
)]
async fn options_are_applied_to_the_builder(cluster: &Cluster) -> TestResult {
    assert_eq!(cluster.brokers().len(), 2);
    assert_eq!(cluster.topics()?, ["orders", "payments"]);
    assert_eq!(cluster.seed(), 7);
    assert!(cluster.produce("payments", "x".repeat(200)).await.is_err());
    cluster.produce("orders", super::api::ProducerRecord::new("x".repeat(200)).partition(1)).await?;
    assert_eq!(
        cluster.produce("orders", super::api::ProducerRecord::new("a book").partition(0)).await?.offset,
        0
    );
    Ok(())
}

#[klamm_macros::test(builder = builder(), topic("orders", 1, 3))]
fn synchronous_test_gets_a_blocking_cluster(cluster: &blocking::Cluster) {
    assert_eq!(cluster.produce("orders", "a book").unwrap().offset, 0);
}

#[klamm_macros::test(builder = builder(), topic("orders", 1, 3), flavor = "multi_thread", worker_threads = 3)]
async fn cluster_moves_into_a_task_of_a_multi_threaded_runtime(cluster: Arc<Cluster>) -> TestResult {
    assert_eq!(tokio::runtime::Handle::current().metrics().num_workers(), 3);
    let produced = tokio::spawn(async move { cluster.produce("orders", "a book").await }).await??;
    assert_eq!(produced.offset, 0);
    Ok(())
}

#[test]
fn tasks_are_dropped_before_the_cluster() {
    static COULD_CONNECT: AtomicBool = AtomicBool::new(false);
    struct Service(String);
    impl Drop for Service {
        fn drop(&mut self) {
            COULD_CONNECT.store(TcpStream::connect(&self.0).is_ok(), Ordering::Relaxed);
        }
    }
    #[klamm_macros::test(builder = builder(), brokers = 1)]
    async fn test(cluster: &Cluster) {
        let service = Service(cluster.bootstrap_servers());
        tokio::spawn(async move {
            let _service = service;
            std::future::pending::<()>().await;
        });
    }
    assert_eq!(test(), ExitCode::SUCCESS);
    assert!(COULD_CONNECT.load(Ordering::Relaxed));
}

#[test]
fn task_that_never_stops_neither_blocks_the_test_nor_hides_an_unfired_fault() -> ExitCode {
    #[klamm_macros::test(builder = builder(), topic("t", 1, 3))]
    async fn test(cluster: Arc<Cluster>) -> TestResult {
        cluster.broker(2)?.crash().await?;
        let _lost = cluster.lose_ack("t")?;
        let (started, has_started) = tokio::sync::oneshot::channel();
        tokio::task::spawn_blocking(move || {
            started.send(cluster.seed()).unwrap();
            loop {
                std::thread::park();
            }
        });
        has_started.await?;
        Ok(())
    }
    assert_fails(test, &["1 fault never fired", "has not stopped"])
}

#[test]
fn error_of_any_type_is_reported_before_an_unfired_fault() -> ExitCode {
    #[klamm_macros::test(builder = builder(), topic("t", 1, 3))]
    async fn test(cluster: &Cluster) -> Result<(), Box<dyn std::error::Error>> {
        cluster.broker(2)?.crash().await?;
        let _lost = cluster.lose_ack("t")?;
        Err("no order arrived".into())
    }
    assert_fails(test, &["no order arrived", "\"no order arrived\"\nalso, 1 fault never fired"])
}

#[test]
fn test_error_is_reported_once() -> ExitCode {
    #[klamm_macros::test(builder = builder())]
    fn test(cluster: &blocking::Cluster) -> TestResult {
        cluster.broker(2)?.crash()?;
        Err("no order arrived")?
    }
    assert_fails(test, &["no order arrived"])
}

#[test]
fn panic_is_reported_with_its_line() -> ExitCode {
    #[klamm_macros::test(builder = builder())]
    async fn test(cluster: &Cluster) {
        cluster.broker(2).unwrap().crash().await.unwrap();
        panic!("no order {}", "was billed");
    }
    assert_fails(test, &["no order was billed", "attribute.rs:"])
}

#[test]
fn async_test_that_hangs_is_reported() -> ExitCode {
    #[klamm_macros::test(builder = builder(), timeout = "2s")]
    async fn test(cluster: &Cluster) {
        cluster.broker(2).unwrap().crash().await.unwrap();
        std::future::pending::<()>().await;
    }
    assert_fails(test, &["the test timed out after 2s"])
}

#[test]
fn test_that_blocks_its_thread_is_reported() -> ExitCode {
    #[klamm_macros::test(builder = builder(), timeout = "2s")]
    fn test(cluster: &blocking::Cluster) {
        cluster.broker(2).unwrap().crash().unwrap();
        loop {
            std::thread::park();
        }
    }
    assert_fails(test, &["the test timed out after 2s"])
}

#[klamm_macros::test(builder = builder())]
#[should_panic(expected = "broker 7 does not exist")]
async fn expected_panic_passes(cluster: &Cluster) {
    cluster.broker(7).unwrap();
}

/// The harness fails such a test if it returns.
#[test]
fn test_that_should_panic_returns_after_any_other_failure() {
    #[klamm_macros::test(builder = builder(), timeout = "1ms")]
    #[should_panic]
    async fn times_out(_: &Cluster) {
        std::future::pending::<()>().await;
    }
    #[klamm_macros::test(builder = builder(), config("no.such.property", "1"))]
    #[should_panic]
    fn does_not_start(_: &blocking::Cluster) {
        panic!("expected");
    }
    #[klamm_macros::test(builder = builder(), topic("t", 1, 3))]
    #[should_panic = "expected"]
    fn has_unfired_fault(cluster: &blocking::Cluster) {
        let _lost = cluster.lose_ack("t").unwrap();
        panic!("expected");
    }
    if !is_subprocess() {
        return assert!(run_again(&[], &[]).passed);
    }
    for test in [times_out, does_not_start, has_unfired_fault] {
        assert!(catch_unwind(test).is_ok());
    }
}

#[test]
fn passing_test_and_expected_panic_leave_no_report() {
    #[klamm_macros::test(builder = builder())]
    async fn passes(cluster: &Cluster) {
        cluster.broker(2).unwrap().crash().await.unwrap();
        assert!(tokio::spawn(async { panic!("handled") }).await.is_err());
    }
    if is_subprocess() {
        assert_eq!(passes(), ExitCode::SUCCESS);
        return assert!(catch_unwind(expected_panic_passes).is_err());
    }
    let run = run_again(&[("KLAMM_REPORT", "1")], &["--nocapture"]);
    assert!(run.passed && !run.printed.contains("klamm: "), "{}", run.printed);
    assert!(!run.dir.path().join("klamm-report").exists());
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod virtual_time {
    use std::time::{Duration, Instant};

    use super::*;

    /// In real time, this would outlast the timeout of the test runner.
    #[klamm_macros::test(builder = builder(), topic("t", 1, 1), brokers = 1, virtual_time)]
    async fn test_and_cluster_skip_their_waits(cluster: &Cluster) -> TestResult {
        let start = Instant::now();
        assert!(klamm_virtual_time::skipped().is_some());
        tokio::time::sleep(Duration::from_mins(11)).await;
        assert!(start.elapsed() >= Duration::from_mins(11));
        assert!(cluster.clock().elapsed() >= Duration::from_mins(11));
        assert_eq!(cluster.produce("t", "a").await?.offset, 0);
        Ok(())
    }

    #[klamm_macros::test(builder = builder(), virtual_time)]
    #[should_panic(expected = "first line\nsecond line")]
    #[ignore = "checks that an ignored test can be selected"]
    fn ignored_test_passes_with_its_expected_panic(_: &blocking::Cluster) {
        assert!(klamm_virtual_time::skipped().is_some());
        panic!("first line\nsecond line");
    }

    #[test]
    fn timeout_is_in_virtual_time_and_the_output_is_kept() -> ExitCode {
        #[klamm_macros::test(builder = builder(), virtual_time, timeout = "20s")]
        async fn test(cluster: &Cluster) {
            cluster.broker(2).unwrap().crash().await.unwrap();
            eprint!("is virtual: {}", klamm_virtual_time::skipped().is_some());
            std::future::pending::<()>().await;
        }
        assert_fails(test, &["the test timed out after 20s", "is virtual: true"])
    }

    #[test]
    fn process_that_exits_early_fails_the_test() -> ExitCode {
        #[klamm_macros::test(builder = builder(), virtual_time)]
        fn test(_: &blocking::Cluster) {
            std::process::exit(0);
        }
        if is_subprocess() {
            return test();
        }
        let run = run_again(&[], &[]);
        assert!(!run.passed && run.printed.contains("ended without a result"), "{}", run.printed);
        ExitCode::SUCCESS
    }
}
