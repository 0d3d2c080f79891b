//! Services with real clients under `klamm run --scenario`. Each passes, and fails with one of
//! these bugs:
//!
//! - `rising-offsets` exits if an offset is not higher than the previous one.
//! - `short-timeout` exits if a send takes 1.5 s, and `fatal-commit` if a commit fails.
//! - `endless-retry` never gets past a tombstone, and `unchecked-send` ignores a send's result.
//! - `latest`, `acks-1` and `no-idempotence` are settings of the client.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::process::Command;
use std::time::Duration;

use klamm_tests::process::Running;
use klamm_tests::{clients, serve, toolchain, workspace};

const DEADLINE: Duration = Duration::from_secs(420);

/// A scenario, and the bug that it reveals.
struct Case {
    scenario: &'static str,
    role: &'static str,
    bug: &'static str,
    options: &'static [&'static str],
}

const CASES: &[Case] = &[
    Case { scenario: "APP-01", role: "relay", bug: "rising-offsets", options: &[] },
    Case { scenario: "APP-02", role: "relay", bug: "short-timeout", options: &["--topic=invoices:1:1"] },
    Case { scenario: "APP-03", role: "relay", bug: "fatal-commit", options: &[] },
    Case { scenario: "APP-04", role: "relay", bug: "fatal-commit", options: &[] },
    Case { scenario: "APP-05", role: "relay", bug: "latest", options: &[] },
    Case { scenario: "APP-06", role: "relay", bug: "endless-retry", options: &[] },
    Case { scenario: "APP-07", role: "source", bug: "acks-1", options: &[] },
    Case { scenario: "APP-08", role: "source", bug: "unchecked-send", options: &["--variant=rejected"] },
    Case {
        scenario: "APP-08",
        role: "source",
        bug: "no-idempotence",
        options: &["--variant=lost-ack", "--guarantee=exactly-once"],
    },
    Case { scenario: "APP-08", role: "source", bug: "short-timeout", options: &["--variant=outage"] },
    Case { scenario: "ACK-08", role: "source", bug: "short-timeout", options: &[] },
    Case {
        scenario: "ELE-03",
        role: "source",
        bug: "short-timeout",
        options: &["--topic=orders:1:4:min.insync.replicas=3"],
    },
    Case { scenario: "GRP-10", role: "relay", bug: "short-timeout", options: &[] },
    Case { scenario: "TOP-02", role: "relay", bug: "latest", options: &[] },
    Case { scenario: "LOG-07", role: "relay", bug: "endless-retry", options: &[] },
];

fn check(client: &str, program: &'static str, is_wanted: fn(&Case) -> bool) {
    if toolchain::skip("a service under a scenario", clients::find(client).unwrap().toolchain()) {
        return;
    }
    for case in CASES.iter().filter(|case| is_wanted(case)) {
        for (bug, code) in [("none", 0), (case.bug, 1)] {
            let service = clients::extra_command(client, program, case.role).unwrap();
            let mut klamm = Command::new(serve::binary().unwrap());
            klamm.args(["run", "--scenario", case.scenario]).args(case.options);
            if !case.options.iter().any(|option| option.starts_with("--topic=orders")) {
                klamm.arg("--rename-topic=orders");
            }
            if !case.options.iter().any(|option| option.starts_with("--topic")) {
                klamm.arg("--topic=invoices:1:3");
            }
            klamm.arg("--").arg(service.get_program()).args(service.get_args()).args(["orders", bug]);
            klamm.env("KLAMM_REPORT", "0");
            let name = format!("application-{client}-{}-{}-{code}", case.scenario, case.bug);
            let running = Running::start(&name, klamm, &workspace::cache().join("logs")).unwrap();
            let finished = running.finish(DEADLINE).unwrap();
            assert_eq!(finished.status.code(), Some(code), "{name}: {}", finished.stderr);
        }
    }
}

/// Returns whether only klamm's verdict reveals the bug, because the service keeps running.
fn is_silent(case: &Case) -> bool {
    matches!(case.bug, "latest" | "acks-1" | "unchecked-send" | "no-idempotence")
}

#[test]
fn silent_bugs_of_librdkafka_fail() {
    check("confluent-kafka", "billing.py", is_silent);
}

#[test]
#[ignore = "slow: runs a service many times"]
fn all_other_bugs_of_librdkafka_fail() {
    check("confluent-kafka", "billing.py", |case| !is_silent(case));
}

#[test]
#[ignore = "slow: runs a service many times"]
fn all_bugs_of_java_fail() {
    check("java", "Billing", |_| true);
}

#[test]
#[ignore = "slow: runs a service many times"]
fn all_bugs_of_franz_go_fail() {
    check("franz-go", "franz-billing", |_| true);
}
