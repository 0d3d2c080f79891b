//! Records what real clients send and poll during about a minute of mixed faults, and checks the
//! history against Kafka's guarantees.

use klamm_tests::history::{self, Counts};

use crate::history_stage::Stage;
use crate::history_troubles::Troubles;

/// Runs a client program under a seeded fault schedule and checks its history.
fn is_correct(neighbour: &str, program: &'static str, late_ends: bool) {
    let troubles = Troubles::new(late_ends);
    let Some(mut stage) = Stage::begin(neighbour, program, troubles.seed()) else { return };
    troubles.befall(&mut stage);
    let history = stage.end();
    let counts = history::count(&history);
    eprintln!("{counts}");
    let Counts { sent, acked, polled, committed, aborted, .. } = counts;
    assert!(acked >= 500 && acked * 10 >= sent * 8 && polled >= acked, "too little activity: {counts}");
    assert!(committed >= 30 && aborted >= 5, "too few transactions: {counts}");
    let found = history::check(&history);
    let wrong: Vec<_> = found.iter().filter(|anomaly| anomaly.allowed.is_none()).collect();
    let listed: Vec<_> = wrong.iter().take(20).map(|anomaly| format!("  {anomaly}\n")).collect();
    assert!(wrong.is_empty(), "{} anomalies\n{}", wrong.len(), listed.concat());
}

#[test]
fn librdkafka() {
    // librdkafka does not bump its epoch with every transaction, so a delayed EndTxn ends the next
    // transaction. The same happens with Kafka.
    is_correct("confluent-kafka", "confluent_history.py", false);
}

#[test]
fn java() {
    is_correct("java", "JavaHistory", true);
}
