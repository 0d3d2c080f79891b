//! Findings about reassignments.

use super::binary::{finding, gaps, kinds, report, report_with, subjects};
use super::client::produce;
use crate::control::Api;

#[test]
fn reassignment_stalled_by_a_throttle_is_reported() {
    let api = Api::start(&[
        "--brokers",
        "4",
        "--config",
        "min.insync.replicas=2",
        "--config",
        "log.retention.ms=-1",
    ]);
    let at = api.serve.bootstrap();
    api.run_steps(r#"create-topic t replicas="1,2,3""#);
    (0..5).for_each(|_| produce(at, "t", 0, 8_000));
    api.run_steps(
        r#"alter-config leader.replication.throttled.rate=10
        alter-config t leader.replication.throttled.replicas="*"
        reassign t-0 to="1,2,4""#,
    );
    let stalled = report_with(at, "0s", "reassignment-stalled");
    assert_eq!((kinds(&stalled), gaps(&stalled)), (vec!["reassignment-stalled"], vec![]));
    let subject = &subjects(&stalled, "reassignment-stalled")[0];
    assert!(
        subject.starts_with("t-0 to broker 4: ") && subject.contains(" MiB left, throttled to 10 B/s, "),
        "{subject}"
    );
    let command = finding(&stalled, "reassignment-stalled")["commands"][0].as_str().unwrap();
    assert!(
        command.ends_with("--entity-name 1 --add-config leader.replication.throttled.rate=52428800"),
        "{command}"
    );

    // At this rate the copy takes hours, so only sampling shows that it is not advancing.
    api.run_steps("alter-config leader.replication.throttled.rate=200");
    assert_eq!(kinds(&report(at, "0s")), [""; 0]);
    let sampled = report_with(at, "100ms", "reassignment-stalled");
    assert!(
        subjects(&sampled, "reassignment-stalled")[0].ends_with("it did not catch up while it was sampled")
    );
}
