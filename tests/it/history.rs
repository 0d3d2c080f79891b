//! Records what real clients send and poll during about a minute of mixed faults, and checks the
//! history against Kafka's guarantees.

use klamm_consistency::Counts;

use crate::history_harness::Harness;
use crate::history_nemesis::Nemesis;

/// Runs a client program under a seeded fault schedule and checks its history.
fn is_correct(client_name: &str, program: &'static str, late_ends: bool) {
    let nemesis = Nemesis::new(late_ends);
    let Some(mut harness) = Harness::start(client_name, program, nemesis.seed()) else { return };
    nemesis.run(&mut harness);
    let history = harness.end();
    let counts = klamm_consistency::count(&history);
    eprintln!("{counts}");
    let Counts { sent, acked, polled, committed, aborted, .. } = counts;
    assert!(acked >= 500 && acked * 10 >= sent * 8 && polled >= acked, "too little activity: {counts}");
    assert!(committed >= 30 && aborted >= 5, "too few transactions: {counts}");
    let found = klamm_consistency::check(&history);
    let violations: Vec<_> = found.iter().filter(|anomaly| anomaly.allowed.is_none()).collect();
    let listed: Vec<_> = violations.iter().take(20).map(|anomaly| format!("  {anomaly}\n")).collect();
    assert!(violations.is_empty(), "{} anomalies\n{}", violations.len(), listed.concat());
}

#[test]
#[ignore = "slow: runs a real client through a minute of faults"]
fn librdkafka_history_has_no_anomalies() {
    // librdkafka does not bump its epoch with every transaction, so a delayed EndTxn ends the next
    // transaction. The same happens with Kafka.
    is_correct("confluent-kafka", "confluent_history.py", false);
}

#[test]
#[ignore = "slow: runs a real client through a minute of faults"]
fn java_history_has_no_anomalies() {
    is_correct("java", "JavaHistory", true);
}
