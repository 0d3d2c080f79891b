//! Combined nodes, broker ids, disk capacities and skipped offsets.

use klamm_scenario::check;

use crate::incidents::assert_shows;
use crate::steps::assert_passes;

const COMBINED: &str = "cluster combined=#true\ntopic t\nproducer p";

/// The rule is what Apache Kafka 4.4.0 did for each of these subsets.
#[test]
fn availability_of_combined_nodes_depends_on_their_majority() {
    for count in [2, 3] {
        for (subset, how) in (1..(1 << count) - 1).flat_map(|subset| [(subset, "crash"), (subset, "stop")]) {
            let (ended, running): (Vec<i32>, Vec<i32>) =
                (1..=count).partition(|id| subset >> (id - 1) & 1 == 1);
            let has_quorum = running.len() > ended.len();
            let isr = if has_quorum || how == "stop" { running.clone() } else { (1..=count).collect() };
            let steps = Vec::from_iter(ended.iter().map(|id| format!("{how} {id}"))).join("\n");
            let (leader, isr) = (isr[0], Vec::from_iter(isr.iter().map(i32::to_string)).join(","));
            let quorum = if has_quorum {
                "create-topic u replication-factor=1".to_owned()
            } else {
                format!("expect {{ controller {} active=#false; }}", 99 + running[0])
            };
            assert_passes(&format!(
                "cluster brokers={count} combined=#true\ntopic t\n{steps}\nadvance 25s\nexpect {{ partition t-0 leader={leader} isr=\"{isr}\"; }}\n{quorum}"
            ));
        }
    }
}

#[test]
fn faults_of_a_broker_id_affect_its_controller() {
    for (fault, recovery) in [
        ("crash 1 2", "start 2"),
        ("power-loss 1 2", "start 2"),
        ("power-loss 1 2 silent=#true", "start 2"),
        ("pause 1 2", "resume 2"),
        ("crash 1\ncut 2 3", "heal"),
        ("crash 1\npartition-network \"2\" \"3\"", "heal"),
        ("crash 1\ndisk 2 full=#true", "heal\nstart 2"),
    ] {
        assert_passes(&format!(
            "{COMBINED}\n{fault}\nadvance 40s\nexpect {{ controller 102 active=#false leader=none; }}\n{recovery}\nadvance 40s\nproduce p a"
        ));
    }
}

#[test]
fn controller_ids_and_recipes_affect_one_role() {
    assert_passes(&format!("{COMBINED}\ncrash 100\nadvance 30s\nexpect {{ partition leader=1; }}"));
    assert_passes(&format!(
        "{COMBINED}\nfail-over t-0\nfail-over t-0\nproduce p a\nexpect {{ controller 100 101 up=#true; }}"
    ));
    assert_passes(&format!("{COMBINED}\nrolling-restart\nexpect {{ never NodeStopped node=100; }}"));
    assert_passes(&format!(
        "{COMBINED}\npause 1 2\nresume 101\nadvance 30s\nexpect {{ partition leader=3; }}"
    ));
    assert_passes(&format!("{COMBINED}\npause 1\ncrash 100\nresume 1\nproduce p a"));
}

#[test]
fn restart_brings_both_roles_back() {
    assert_passes(
        "cluster brokers=2 combined=#true\nrestart 1\nadvance 30s\nrestart 2\nadvance 30s\ncreate-topic t\nexpect { happened NodeStopped node=100; happened NodeStopped node=101; }",
    );
}

#[test]
fn brokers_have_any_ids_and_controllers_avoid_them() {
    for (cluster, first, controller) in [
        ("broker-ids=\"27,11,25\"", 11, 100),
        ("{ broker 11; broker 25; }", 11, 100),
        ("broker-ids=\"7,100,300\"", 7, 301),
        ("first-broker=99", 99, 102),
        ("broker-ids=1000000000", 1_000_000_000, 100),
    ] {
        assert_passes(&format!(
            "cluster {cluster}\ntopic t\nproducer p\nproduce p a\nexpect {{ partition leader={first}; controller {controller} active=#true; }}"
        ));
    }
    for cluster in [
        "broker-ids=\"1,1\"",
        "broker-ids=none",
        "broker-ids=\"4,5\" brokers=3",
        "brokers=2 { broker 3; }",
        "combined=#true controllers=4",
    ] {
        assert!(check("a.kdl", &format!("scenario A\ncluster {cluster}")).is_err(), "{cluster}");
    }
}

#[test]
fn deleted_segments_free_the_capacity() {
    let scenario = |segment_bytes: u32, then: &str| {
        format!(
            "cluster brokers=1\nconfig log.retention.check.interval.ms=5000 log.segment.delete.delay.ms=1000\n\
         topic t retention.bytes=1000000 segment.bytes={segment_bytes}\nproducer p\ndisk 1 capacity=5000000\n\
         load p every=1s size=50000\nadvance 3m\nend-load p\n{then}"
        )
    };
    assert_passes(&scenario(1 << 20, "expect { broker 1 up=#true; }"));
    // Kafka 4.4.0 on a full tmpfs also halts, fails to start, and recovers on a larger one.
    let down = "expect { broker 1 up=#false; }";
    let incident = scenario(
        1 << 30,
        &format!(
            "{down}\nstart 1\n{down}\ndisk 1 capacity=9000000\nstart 1\nadvance 20s\nproducer q\nproduce q a offset=99"
        ),
    );
    assert_passes(&incident);
    assert_shows(&incident, &["The disk of node 1 stores 5000000 bytes, and its capacity is 5000000."]);
}

#[test]
fn capacity_of_one_log_directory_leaves_the_other_online() {
    assert_passes(
        "cluster brokers=1\nconfig log.dirs=\"/a,/b\"\ntopic t partitions=2\nproducer p\nproducer q\ndisk 1 capacity=200000 path=\"/b\"\n\
         load p every=1s size=50000 to=t-0\nload q every=1s size=50000 to=t-1\nadvance 20s\n\
         expect { broker 1 up=#true; happened LogDirectoryOffline \"/b\"; }",
    );
}

#[test]
fn skipped_offsets_are_replicated_and_survive_a_crash() {
    assert_passes(
        "topic t\nproducer p\nconsumer c reset=earliest\nskip-offsets t-0 3000000000\nproduce p a offset=3000000000\nskip-offsets t-0 3000000005\n\
         produce p b offset=3000000005\nskip-offsets t-0 9000000000\nproduce p c offset=9000000000\nfail-over t-0\nstart 1\nsettle\n\
         produce p d offset=9000000001\nassign c t-0\nrepeat 3 { poll c; }\nexpect { same-logs 1 2 3; consumed c a b c d; }",
    );
}

#[test]
fn start_offset_survives_an_immediate_failover() {
    assert_passes("topic t\nproducer p\nskip-offsets t-0 500\nfail-over t-0\nproduce p a offset=500");
}
