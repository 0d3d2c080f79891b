//! Tests what a failed test prints. Each test runs itself again in a subprocess, where it fails.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, LazyLock, Mutex};

use super::api::{TestResult, blocking};
use super::builder;
use super::subprocess::{Run, is_subprocess, run_again};

fn with_crash() -> blocking::Cluster {
    let cluster = builder().topic("t", 1, 3).start_blocking().unwrap();
    cluster.broker(2).unwrap().crash().unwrap();
    cluster
}

#[test]
fn returned_error_gets_findings_and_a_report_and_is_not_hidden() -> TestResult {
    if is_subprocess() {
        let cluster = with_crash();
        let _lost = cluster.lose_ack("t")?;
        Err("the client's configuration is invalid")?;
    }
    let run = run_again(&[("KLAMM_REPORT", "1")], &[]);
    assert!(!run.passed);
    for expected in [
        "Error: the client's configuration is invalid\nat crates/klamm-process/tests/it/both_crates/",
        "also, 1 fault never fired",
        "crash",
        "klamm: set KLAMM_SEED=",
    ] {
        assert!(run.printed.contains(expected), "{expected}: {}", run.printed);
    }
    let reports = run.reports();
    let [report] = &reports[..] else { panic!("{reports:?}") };
    assert!(std::fs::read_to_string(report)?.contains("the client's configuration is invalid"));
    Ok(())
}

#[test]
fn error_of_another_type_gets_findings_and_the_seed() -> Result<(), Box<dyn std::error::Error>> {
    if is_subprocess() {
        let _cluster = with_crash();
        Err("no order arrived")?;
    }
    let run = run_again(&[("KLAMM_SEED", "42")], &[]);
    assert!(!run.passed);
    for expected in ["no order arrived", "crash", "klamm: set KLAMM_SEED=42 ", "return klamm::TestResult"] {
        assert!(run.printed.contains(expected), "{expected}: {}", run.printed);
    }
    Ok(())
}

#[test]
fn passing_test_prints_nothing_and_writes_no_report() -> TestResult {
    if is_subprocess() {
        let _cluster = with_crash();
        let handled: TestResult = Err("handled".into());
        assert!(handled.is_err());
        return Ok(());
    }
    for options in [&[][..], &["--nocapture"], &["--show-output"]] {
        let run = run_again(&[("KLAMM_REPORT", "1")], options);
        assert!(run.passed && !run.printed.contains("klamm:"), "{options:?}: {}", run.printed);
        assert!(!run.dir.path().join("klamm-report").exists());
    }
    Ok(())
}

#[test]
fn printed_seed_repeats_a_failure() {
    if is_subprocess() {
        let cluster = builder().topic("a", 5, 3).topic("b", 5, 3).topic("c", 5, 3).start_blocking().unwrap();
        let replicas = ["a", "b", "c"].map(|topic| cluster.partition(topic, 0).unwrap().replicas);
        panic!("placement {replicas:?} end");
    }
    let between = |run: &Run, start: &str, end: &str| {
        run.printed.split_once(start).unwrap().1.split_once(end).unwrap().0.to_owned()
    };
    let first = run_again(&[], &[]);
    let second = run_again(&[("KLAMM_SEED", &between(&first, "KLAMM_SEED=", " "))], &[]);
    assert_eq!(between(&first, "placement ", " end"), between(&second, "placement ", " end"));
    let invalid = run_again(&[("KLAMM_SEED", "seven")], &[]);
    assert!(invalid.printed.contains("KLAMM_SEED is \"seven\", but must be a number"), "{}", invalid.printed);
}

/// Runs the current test again, and checks that it leaves its findings, its seed and one report
/// with `message`. Returns its output.
fn assert_leaves_evidence(message: &str) -> String {
    let run = run_again(&[("CI", "1"), ("KLAMM_SEED", "42")], &[]);
    assert!(!run.passed);
    for expected in ["crash", "klamm: set KLAMM_SEED=42 ", "report was written"] {
        assert!(run.printed.contains(expected), "{expected}: {}", run.printed);
    }
    let reports = run.reports();
    let [report] = &reports[..] else { panic!("{reports:?}") };
    let html = std::fs::read_to_string(report).unwrap();
    let release = format!(r#""seed":"42","release":"{}""#, env!("CARGO_PKG_VERSION"));
    let command = format!(r#""--exact","{}"]"#, std::thread::current().name().unwrap());
    for expected in [message, &release, &command] {
        assert!(html.contains(expected), "{expected}: {}", run.printed);
    }
    run.printed
}

#[test]
fn cluster_in_a_static_mutex_reports() {
    static SHARED: LazyLock<Mutex<blocking::Cluster>> = LazyLock::new(|| Mutex::new(with_crash()));
    if is_subprocess() {
        let cluster = SHARED.lock().unwrap();
        cluster.restore().unwrap();
        panic!("no order arrived");
    }
    assert_leaves_evidence("no order arrived");
}

#[test]
fn cluster_that_another_thread_drops_reports() {
    /// Drops its reference on another thread, as a runtime drops its tasks.
    struct Task(Option<Arc<blocking::Cluster>>);
    impl Drop for Task {
        fn drop(&mut self) {
            let cluster = self.0.take();
            std::thread::spawn(|| drop(cluster)).join().unwrap();
        }
    }
    if is_subprocess() {
        let _task = Task(Some(Arc::new(with_crash())));
        panic!("no order arrived");
    }
    assert_leaves_evidence("no order arrived");
}

#[test]
fn stopped_cluster_reports_a_later_panic() {
    if is_subprocess() {
        with_crash().stop();
        panic!("no order arrived");
    }
    assert_eq!(assert_leaves_evidence("no order arrived").matches("KLAMM_SEED").count(), 1);
}

#[test]
fn dropped_cluster_reports_a_later_error() -> TestResult {
    if is_subprocess() {
        drop(with_crash());
        Err("deadline has elapsed")?;
    }
    assert_leaves_evidence("deadline has elapsed");
    Ok(())
}

#[test]
fn property_test_reports_its_failing_case_only() {
    if is_subprocess() {
        for case in 0..3 {
            let _ = catch_unwind(|| {
                let _cluster = with_crash();
                assert!(case > 0, "case {case} failed");
            });
        }
        panic!("minimal failing input");
    }
    assert_eq!(assert_leaves_evidence("case 0 failed").matches("KLAMM_SEED").count(), 1);
}

#[test]
fn caught_panic_leaves_no_report() {
    if is_subprocess() {
        let _cluster = with_crash();
        return assert!(catch_unwind(|| panic!("expected")).is_err());
    }
    let run = run_again(&[("CI", "1")], &[]);
    assert!(run.passed, "{}", run.printed);
    assert!(run.reports().is_empty());
}

#[test]
fn guard_reports_and_leaves_a_clean_cluster_to_the_next_test() {
    if is_subprocess() {
        let shared = builder().topic("t", 1, 3).start_blocking().unwrap();
        let failed = catch_unwind(AssertUnwindSafe(|| {
            let cluster = shared.for_test();
            cluster.broker(2).unwrap().crash().unwrap();
            let _unfired = cluster.lose_ack("t").unwrap();
            panic!("no order arrived");
        }));
        let cluster = shared.for_test();
        assert_eq!(cluster.partition("t", 0).unwrap().isr.len(), 3);
        cluster.produce("t", "a").unwrap();
        cluster.assert_no_findings();
        drop(cluster);
        panic!("only the first test failed: {}", failed.is_err());
    }
    let printed = assert_leaves_evidence("no order arrived");
    assert!(printed.contains("only the first test failed: true"), "{printed}");
}

#[test]
fn guards_take_turns_and_check_their_own_faults() {
    let shared = builder().topic("t", 1, 3).report(false).start_blocking().unwrap();
    std::thread::scope(|scope| {
        for _ in 0..2 {
            scope.spawn(|| {
                let cluster = shared.for_test();
                cluster.fail_over("t", 0).unwrap();
                assert_eq!(cluster.partition("t", 0).unwrap().isr.len(), 2);
            });
        }
        let unfired = scope.spawn(|| shared.for_test().lose_ack("t").is_ok()).join().unwrap_err();
        assert!(unfired.downcast_ref::<String>().unwrap().contains("1 fault never fired"));
    });
    let _guard = shared.for_test();
    assert!(catch_unwind(AssertUnwindSafe(|| drop(shared.for_test()))).is_err());
}
