//! Broker keys that change when something happens, and those without effect.

use crate::steps::assert_passes;

#[test]
fn broker_without_controlled_shutdown_leads_until_its_session_expires() {
    assert_passes(
        r#"config controlled.shutdown.enable=#false
        topic t replicas="1,2,3"
        stop 1
        expect { broker 1 up=#false; partition t-0 leader=1; }
        expect-eventually within=10s { partition t-0 leader=2; }"#,
    );
}

#[test]
fn producer_waits_for_a_connection_and_administrative_steps_do_not() {
    assert_passes(
        "cluster brokers=1\nconfig max.connections=1\ntopic t\nproducer p\nproducer q\nproduce p a\n\
         send q b\nadvance 5s\nexpect { partition t-0 log-end=1; }\n\
         alter-config max.connections=2\nexpect-eventually within=5s { partition t-0 log-end=2; }",
    );
}

#[test]
fn broker_exits_if_it_cannot_start_in_time() {
    for key in ["initial.broker.registration.timeout.ms", "server.max.startup.time.ms"] {
        assert_passes(&format!(
            "config {key}=20000\ncrash 1 100\nstart 1\nadvance 19s\nexpect {{ broker 1 up=#true; }}\n\
             advance 2s\nexpect {{ broker 1 up=#false; broker 2 up=#true; }}"
        ));
    }
}

#[test]
fn producers_expire_at_the_check_interval() {
    assert_passes(
        "config producer.id.expiration.ms=5000 producer.id.expiration.check.interval.ms=1000\n\
         topic t\nproducer p\nproduce p a\nproduce p gap sequence=5 error=OUT_OF_ORDER_SEQUENCE_NUMBER\n\
         advance 7s\nproduce p b sequence=5 offset=1",
    );
}

#[test]
fn log_start_offset_survives_a_crash_only_after_its_checkpoint() {
    for (interval, elapsed, log_start) in [(1_000, "2s", 1), (600_000, "2m", 0)] {
        assert_passes(&format!(
            "cluster brokers=1\nconfig log.flush.start.offset.checkpoint.interval.ms={interval}\n\
             topic t\nproducer p\nproduce p a b\ndelete-records t-0 before=1\nadvance {elapsed}\n\
             crash 1\nstart 1\nsettle\nexpect {{ replica 1 log-start={log_start}; }}"
        ));
    }
}

#[test]
fn keys_without_effect_cause_a_warning() {
    let report = assert_passes(
        "config num.io.threads=2 max.connections=100\ntopic t\nadvance 1s\n\
         alter-config max.connections.per.ip=1 max.connections=50",
    );
    let results = report.entries.iter().flat_map(|entry| &entry.client_results);
    let warnings = Vec::from_iter(results.filter_map(|result| result.text.strip_prefix("warning: ")));
    assert_eq!(warnings, ["ignored by klamm: num.io.threads", "ignored by klamm: max.connections.per.ip"]);
}
