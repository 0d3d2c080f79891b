//! The steps for replication incidents, and the causes that their reports name.

use klamm_scenario::report::text::{Style, render};
use klamm_scenario::{Report, check};

use crate::steps::{assert_passes, failure_of, reports};

const HEAD: &str = "topic t replicas=\"1,2,3\"\nproducer p";
/// Leaves record "a" only on broker 1.
const LAST_REPLICA: &str = "topic t replicas=\"1,2\"\nproducer p\nstop 2\nproduce p a";

#[track_caller]
pub(crate) fn assert_shows(lines: &str, expected: &[&str]) -> String {
    let text = render(&reports(lines)[0], Style::default());
    for part in expected {
        assert!(text.contains(part), "missing: {part}\n{text}");
    }
    text
}

#[test]
fn replaced_disk_loses_flushed_records_and_disk_faults() {
    assert_shows(
        &format!(
            "{HEAD}\nproduce p a b\nstop 3\ndisk 3 full=#true may-not-fire=#true\nreplace-disk 3\nstart 3\nsettle\n\
             expect {{ log 3 a b; }}"
        ),
        &["broker 3 restarted without offsets 0 to 1", "because its disk was replaced", "PASSED"],
    );
}

#[test]
fn empty_disk_of_the_last_isr_member_truncates_the_other_replica() {
    assert_shows(
        "versions \"3.6\"\ntopic t replicas=\"1,2\"\nproducer p\nproduce p a\nsettle\nstop 2\nreplace-disk 1\nstart 1\n\
         advance 20s\nstart 2\nsettle",
        &[
            "broker 1 was still in the ISR",
            "lost: \"a\"",
            "broker 2 truncated offset 0",
            "the leader's epoch 0 ends at offset 0; offset 0 had been committed)",
        ],
    );
}

#[test]
fn restarted_leader_is_not_evidence_of_a_loss() {
    let lines = format!("{HEAD}\nproduce p a\npower-loss 1 survives=nothing\nstart 1\nadvance 30s");
    let text = assert_shows(
        &lines,
        &["broker 1 restarted without offset 0", "leader 1 -> 2", "broker 1 lost power"],
    );
    assert!(!text.contains("lost:"), "{text}");
}

#[test]
fn brokers_are_numbered_from_first_broker() {
    for first in [0, 1001] {
        let second = first + 1;
        assert_passes(&format!(
            "cluster first-broker={first}\ntopic t replicas=\"{second},{first}\"\nproducer p\nconsumer c group=g\n\
             subscribe c t\npoll c within=10s\nstop {second}\nproduce p a\npoll c within=10s\n\
             expect {{ partition leader={first}; consumed c a; }}"
        ));
    }
    assert!(check("a.kdl", "scenario A\ncluster first-broker=2147483647").is_err());
}

#[test]
fn size_counts_towards_limits_and_keeps_the_name() {
    let head = "topic t replicas=\"1\" max.message.bytes=1000\nproducer p";
    assert_passes(&format!(
        "{head}\nproduce p a size=900\nsend p b size=1000\nawait p b error=MESSAGE_TOO_LARGE\nexpect {{ log 1 a; }}"
    ));
    assert!(failure_of(&format!("{head}\nload p size=10000000\nadvance 1m")).contains("at most 256 MiB"));
    assert!(check("a.kdl", &format!("scenario A\n{head}\nproduce p count=300 size=1000000")).is_err());
}

#[test]
fn reassignment_completes_by_the_rule_of_its_release() {
    // The second target lowers the replication factor.
    for (target, expected) in [("2,3,4", [true, false, false, true]), ("2,3", [true, false, false, false])] {
        let runs = reports(&format!(
            "versions \"3.7\" \"3.8\" \"4.2\" \"4.3\"\ncluster brokers=4\n{HEAD}\nstop 3\n\
             reassign t-0 to=\"{target}\"\nadvance 10s\nexpect {{ partition removing=none; }}"
        ));
        assert_eq!(Vec::from_iter(runs.iter().map(Report::passed)), expected, "{target}");
    }
}

#[test]
fn stuck_reassignment_names_the_replica_that_it_waits_for() {
    assert_shows(
        "topic t replicas=\"3,1\"\nstop 3\nreassign t-0 to=\"3\"\nexpect { partition replicas=\"3\"; }",
        &[
            "ISR 1  removing 1",
            "why       The reassignment of t-0 to replica 3 waits for replica 3",
            "broker 3 shut down",
        ],
    );
}

#[test]
fn corrupt_batch_stops_consumers_and_followers() {
    // Byte 61 is the record's length, and byte 67 is its value.
    for byte in [61, 67] {
        let text = assert_shows(
            &format!(
                "{HEAD}\nconsumer c\nstop 3\nproduce p a b c\ndisk 1 rot=1 byte={byte}\nstart 3\nadvance 2s\n\
                 consume c error=CORRUPT_MESSAGE\nconsume c from=2\nexpect {{ partition isr=\"1,2,3\"; }}"
            ),
            &["0:a 1:(corrupt) 2:c", "CORRUPT_MESSAGE after 1 record, next offset 1"],
        );
        let (_, why) = text.split_once("why  ").unwrap();
        assert!(why.contains("offset 1 of t-0 is corrupt on the disk of broker 1"), "{why}");
    }
}

#[test]
fn passing_run_names_a_throttle_once() {
    for (role, broker) in [("leader", 1), ("follower", 2)] {
        let text = assert_shows(
            &format!(
                "config replica.fetch.max.bytes=1000\ntopic t replicas=\"1,2\" {role}.replication.throttled.replicas=\"*\"\n\
                 producer p\nalter-config broker={broker} {role}.replication.throttled.rate=100\nstop 2\n\
                 produce p count=20 size=1000\nstart 2\nadvance 10s\nadvance 10s"
            ),
            &[
                &format!("{role}.replication.throttled.rate is 100 bytes per second on broker {broker}"),
                "PASSED",
            ],
        );
        let (steps, summary) = text.split_once("Summary").unwrap();
        assert_eq!([steps, summary].map(|part| part.matches("blocked").count()), [1, 1], "{text}");
    }
}

#[test]
fn isr_change_names_only_the_faults_on_its_route() {
    assert_shows(
        &format!("{HEAD}\ncut 2 100\ncut 1 3\nproduce p a acks=1\nadvance 1m"),
        &[
            "from broker 2 within broker.session.timeout.ms (fault #0: cut 2 <-> 100)\n",
            "saw replica 3 lag for longer than the 30 s of replica.lag.time.max.ms (fault #1: cut 1 <-> 3)\n",
        ],
    );
}

#[test]
fn election_from_outside_the_isr_names_its_basis() {
    for (steps, basis) in [
        ("stop 1\nstart 1", "broker 1 was an eligible leader replica"),
        ("crash 1\nstart 1", "but was the last known leader"),
        (
            "stop 1\nstart 2\nadvance 5s\nelect unclean t-0",
            "the election was unclean: broker 2 was not in the ISR\n",
        ),
    ] {
        assert_shows(&format!("{LAST_REPLICA}\n{steps}\nadvance 20s"), &[basis]);
    }
}

#[test]
fn leader_without_a_controller_is_named() {
    assert_shows(
        &format!("{HEAD}\ncut 1 100\nadvance 20s"),
        &["Broker 1 still considers itself the leader of t-0", "was injected: cut 1 <-> 100"],
    );
}

#[test]
fn output_of_a_step_is_bounded_without_trace() {
    for lines in [
        format!("{HEAD}\nload p\nexpect-eventually within=20s {{ partition leader=2; }}"),
        format!("{HEAD} retries=100\nnot-enough-replicas t\nproduce p count=10"),
        "topic t partitions=200 replicas=\"1,2,3\"\nstop 1".to_owned(),
    ] {
        let report = &reports(&lines)[0];
        let [short, full] =
            [false, true].map(|trace| render(report, Style { trace, colour: false }).lines().count());
        assert!(short < 120 && full > 500, "{short} and {full} lines for {lines}");
    }
}

#[test]
fn halt_is_not_called_a_shutdown() {
    let text = assert_shows(
        "topic t replicas=\"1\"\nproducer p\ndisk 1 full=#true\nsend p a\nadvance 20s",
        &["No space left on device", "(broker 1 halted "],
    );
    assert!(!text.contains("shut down"), "{text}");
}

#[test]
fn missing_controller_is_named() {
    assert_shows(&format!("{HEAD}\ncrash 100 1\nadvance 20s"), &["blocked   There is no active controller"]);
}

#[test]
fn broker_with_a_new_disk_can_miss_its_election_from_kafka_3_7() {
    let steps = "topic t replicas=\"1\"\nreplace-disk 1\nstart 1\nadvance 20s";
    assert_passes(&format!("versions \"3.6\"\n{steps}\nexpect {{ partition leader=1; }}"));
    assert_shows(
        &format!(
            "{steps}\nexpect {{ partition leader=none; }}\nelect preferred t-0\nexpect {{ partition leader=1; }}"
        ),
        &["Broker 1 has a new disk", "PASSED"],
    );
}

#[test]
fn broker_can_be_started_after_a_disk_fault_halts_it() {
    assert_shows(
        "topic t replicas=\"1\"\nproducer p\ndisk 1 full=#true of=t-0\nsend p a\nadvance 20s\nheal\n\
         start 1\nsettle\nproduce p b",
        &["PASSED"],
    );
}

#[test]
fn replaced_disks_are_not_expected_to_provide_a_clean_leader() {
    assert_shows(
        &format!(
            "config min.insync.replicas=2\n{HEAD}\nreplace-disk 1\nreplace-disk 2\nreplace-disk 3\n\
             advance 15s"
        ),
        &[
            "broker.session.timeout.ms (broker 1 crashed",
            "Broker 2 has an empty disk, and such a broker leaves the ELR",
            "The partition needs an unclean election",
        ],
    );
}

#[test]
fn only_the_elr_member_with_its_disk_is_expected_to_lead() {
    assert_shows(
        &format!(
            "config min.insync.replicas=2\n{HEAD}\nstop 1\nstop 2\nstop 3\nreplace-disk 3\n\
             advance 15s\nstart 2"
        ),
        &["Broker 3 has an empty disk", "because broker 2 is back after it shut down"],
    );
}

#[test]
fn election_does_not_cite_an_unrelated_earlier_outage() {
    assert_shows(
        "topic t replicas=\"1\"\nrestart 1\nsettle\npause 1\nadvance 15s\nresume 1\nadvance 5s",
        &["because broker 1 is available;"],
    );
}

#[test]
fn trace_marks_a_follower_without_a_leader() {
    assert_shows(
        "topic t replicas=\"1,2\"\nstop 2\nstop 1\nstart 2\n\
         expect { happened BecameFollower \"(no leader)\"; }",
        &["PASSED"],
    );
}

#[test]
fn cut_has_fired_if_any_of_its_links_has() {
    assert_passes(
        "topic t replicas=\"1,2,3\"\ncut 3 1 2 100\nadvance 15s\nexpect { partition t-0 isr=\"1,2\"; }",
    );
    let failure = failure_of("topic t replicas=\"1,2,3\"\ncut 3 1 100\ncut 3 2\nadvance 15s");
    assert!(failure.contains("of line 4") && failure.contains("never fired"), "{failure}");
}
