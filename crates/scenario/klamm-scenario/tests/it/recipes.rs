//! The steps that inject a common failure.

use crate::steps::{assert_passes, failure_of};

const TOPIC: &str = "topic t replicas=\"1,2,3\"\nproducer p\n";
const OPEN_TRANSACTION: &str =
    "producer tp transactional-id=x\ntransaction tp init\ntransaction tp begin\nproduce tp a\n";

/// Returns steps in which member `m` of group `g` reads the records `a b c`.
fn group_reads(protocol: &str) -> String {
    format!(
        "{TOPIC}consumer m group=g reset=earliest protocol={protocol}\nproduce p a b c\nsubscribe m t\npoll m at-least=3\n"
    )
}

#[test]
fn lost_ack_duplicates_a_record_unless_the_producer_is_idempotent() {
    for (idempotent, log) in [("#false", "a a"), ("#true", "a")] {
        assert_passes(&format!(
            "{TOPIC}producer q retries=5 idempotence={idempotent}\nlose-ack t\nproduce q a within=1s\nexpect {{ log 1 {log}; }}"
        ));
    }
}

#[test]
fn only_the_selected_produce_is_rejected() {
    assert_passes(&format!(
        "{TOPIC}producer q\nreject-produce t client=q nth=2\nproduce p a\nproduce q b\nproduce p c\n\
         produce q d error=INVALID_RECORD\nexpect {{ log 1 a b c; }}"
    ));
}

#[test]
fn unreplicated_record_is_lost_only_with_acks_1() {
    for (acks, log) in [("1", "a"), ("all", "a b")] {
        assert_passes(&format!(
            "{TOPIC}producer q retries=5 acks={acks}\nproduce p a\nsettle\nlose-unreplicated-records t-0\n\
             produce q b within=1s\nstart 1\nsettle\nexpect {{ partition leader=2; log 1 2 3 {log}; }}"
        ));
    }
}

#[test]
fn rebalance_mid_batch_rejects_the_first_commit_that_advances_an_offset() {
    for protocol in ["classic", "consumer"] {
        assert_passes(&format!(
            "{}commit m\nrebalance-mid-batch g\ncommit m\nproduce p d\npoll m at-least=1\n\
             commit m error=UNKNOWN_MEMBER_ID\npoll m at-least=1 within=10s\nexpect {{ consumed m a b c d d; }}",
            group_reads(protocol)
        ));
    }
}

#[test]
fn redeliver_rewinds_a_running_group() {
    for protocol in ["classic", "consumer"] {
        assert_passes(&format!(
            "{}commit m\nredeliver g records=2\npoll m at-least=2 within=10s\nexpect {{ consumed m a b c b c; }}",
            group_reads(protocol)
        ));
    }
}

#[test]
fn redeliver_does_not_count_transaction_markers() {
    assert_passes(&format!(
        "{TOPIC}consumer m group=g reset=earliest\n{OPEN_TRANSACTION}transaction tp commit\nsubscribe m t\npoll m within=2s\n\
         commit m t-0 offset=2\nredeliver g\npoll m at-least=1 within=10s\nexpect {{ consumed m a a; }}"
    ));
}

#[test]
fn timed_out_transaction_is_aborted() {
    for step in ["time-out-transaction", "time-out-next-transaction"] {
        assert_passes(&format!(
            "{TOPIC}consumer c isolation=read_committed\n{OPEN_TRANSACTION}{step} x\n\
             transaction tp commit error=INVALID_TXN_STATE within=1s\nproduce p b\nconsume c\nexpect {{ consumed c b; }}"
        ));
    }
}

#[test]
fn compact_removes_an_expired_tombstone_although_nothing_is_dirty() {
    assert_passes(
        "topic t cleanup.policy=compact\nproducer p\nproduce p a key=k\nproduce p gone key=k tombstone=#true\n\
         produce p b key=other\nroll t-0\ncompact t-0\nexpect { log 1 2 3 \"(null)\" b; }\n\
         advance 25h\ncompact t-0\nexpect { log 1 2 3 b; }",
    );
}

#[test]
fn compact_and_retention_reach_followers_whose_high_watermark_lags() {
    for (config, step) in [("cleanup.policy=compact", "compact"), ("retention.bytes=0", "apply-retention")] {
        assert_passes(&format!(
            "topic t {config}\nproducer p\nproduce p a key=k\nproduce p b key=k\nroll t-0\n{step} t-0\n\
             expect {{ log 1 2 3 {}; }}",
            if step == "compact" { "b" } else { "" }
        ));
    }
}

#[test]
fn compact_without_an_effect_states_the_reason() {
    for (config, steps, reason) in [
        ("", "", "only its active segment"),
        ("min.compaction.lag.ms=60000", "roll t-0", "newer than min.compaction.lag.ms"),
        ("", "hold-fetches 3\nadvance 1s\nproduce p b key=k acks=1\nroll t-0", "not replicated yet"),
    ] {
        let report = assert_passes(&format!(
            "topic t cleanup.policy=compact {config}\nproducer p\nproduce p a key=k\n{steps}\ncompact t-0"
        ));
        let mut results = report.entries.iter().flat_map(|entry| &entry.client_results);
        assert!(results.any(|result| result.text.contains(reason)), "{reason}");
    }
}

#[test]
fn clients_continue_after_their_coordinator_moves() {
    let report = assert_passes(&format!(
        "{}move-group-coordinator g\ncommit m\n{OPEN_TRANSACTION}move-transaction-coordinator x\n\
         transaction tp commit within=1s",
        group_reads("classic")
    ));
    let events: Vec<_> =
        report.entries.iter().flat_map(|entry| &entry.trace).map(ToString::to_string).collect();
    for topic in ["__consumer_offsets", "__transaction_state"] {
        let is_move = |event: &String| event.contains(topic) && event.contains("moved by a fault");
        assert!(events.iter().any(is_move), "{events:#?}");
    }
}

#[test]
fn added_broker_can_take_over_a_partition() {
    assert_passes(&format!(
        "{TOPIC}produce p a\nadd-broker 4\nreassign t-0 to=\"4,2,3\"\n\
         expect-eventually within=10s {{ partition leader=4; }}\nproduce p b\nexpect {{ log 4 a b; }}"
    ));
}

#[test]
fn recipe_that_cannot_apply_fails_with_the_reason() {
    let group = "consumer m group=g\nsubscribe m t\npoll m\n";
    let cases = [
        ("topic t replicas=1\nlose-unreplicated-records t-0".to_owned(), "replication factor of at least 2"),
        (format!("{TOPIC}consumer m group=g\nredeliver g"), "unknown group g; there are no groups"),
        (format!("{TOPIC}{group}redeliver g"), "it has not consumed a record yet"),
        (
            format!("{}commit m\nhold-fetches 1 2 3\nredeliver g", group_reads("classic")),
            "cannot replicate its offsets",
        ),
        (
            format!("{}commit m\ncut 1 2 3\ncut 2 3\nredeliver g", group_reads("classic")),
            "cannot replicate its offsets",
        ),
        (format!("{TOPIC}{OPEN_TRANSACTION}time-out-transaction y"), "known transactional ids: x"),
        (
            format!("{TOPIC}{OPEN_TRANSACTION}transaction tp commit\ntime-out-transaction x"),
            "it has no open transaction",
        ),
        (format!("cluster brokers=1\ntopic t\n{group}move-group-coordinator g"), "has one replica"),
        ("topic t cleanup.policy=compact\ninsert-tombstone t-0".to_owned(), "pass a key"),
        (
            "topic t replicas=\"1,2\" min.insync.replicas=2\nstop 2\ninsert-poison-pill t-0".to_owned(),
            "broker 1 responded with NOT_ENOUGH_REPLICAS",
        ),
    ];
    for (steps, reason) in cases {
        let failure = failure_of(&steps);
        assert!(failure.contains(reason), "{failure}");
    }
}

#[test]
fn recipe_that_never_fires_fails_the_scenario() {
    for step in [
        "lose-ack t",
        "lose-unreplicated-records t-0",
        "rebalance-mid-batch g",
        "time-out-next-transaction x",
    ] {
        let failure = failure_of(&format!("{TOPIC}consumer m group=g\n{step}"));
        assert!(failure.ends_with("it never fired: no request matched"), "{failure}");
    }
}

#[test]
fn healed_recipe_does_not_fire() {
    assert_passes(&format!(
        "{TOPIC}lose-unreplicated-records t-0 may-not-fire=#true\nheal\nproduce p a\nexpect {{ partition leader=1; }}"
    ));
}

#[test]
fn brokers_come_back_with_their_records_when_the_outage_is_healed() {
    assert_passes(&format!(
        "{TOPIC}produce p a\nbrokers-down as=outage\nexpect {{ broker 1 2 3 up=#false; }}\nadvance 1s\n\
         heal outage\nsettle within=5s\nproduce p b\nexpect {{ log 1 2 3 a b; }}"
    ));
}

#[test]
fn unresponsive_brokers_handle_the_request_after_the_heal() {
    assert_passes(&format!(
        "{TOPIC}produce p a\nbrokers-unresponsive\nsend p b\nadvance 5s\nexpect {{ log 1 a; }}\nheal\n\
         await p b\nexpect {{ log 1 a b; }}"
    ));
}

#[test]
fn unresponsive_brokers_hold_the_requests_of_every_client() {
    assert_passes(&format!(
        "{TOPIC}producer q\nbrokers-unresponsive\nsend p a\nsend q b\nadvance 5s\nexpect {{ log 1; }}\nheal\nawait q b"
    ));
}

#[test]
fn partition_has_no_leader_until_the_fault_is_healed() {
    let head = "cluster controllers=3\ntopic t partitions=2 replicas=\"1,2,3\" unclean.leader.election.enable=#true\n\
                producer p\nproduce p a to=t-0\nremove-leader t-0 as=f\nadvance 1s\n";
    for meanwhile in [
        "produce p rejected to=t-0 broker=1 error=NOT_LEADER_OR_FOLLOWER",
        "restart 1\nadvance 6m",
        "elect unclean t-0 error=ELIGIBLE_LEADERS_NOT_AVAILABLE",
        "crash 100 101 102\nstart 100 101 102\nadvance 15s\nrestart 2\nadvance 15s",
        "remove-leader t-0 as=g\nheal g",
    ] {
        assert_passes(&format!(
            "{head}{meanwhile}\nexpect {{ partition t-0 leader=none; broker 1 2 3 up=#true; }}\n\
             produce p b to=t-0 error=LEADER_NOT_AVAILABLE\nproduce p other to=t-1\nheal f\nsettle\n\
             produce p c to=t-0\nexpect {{ log 1 2 3 a c of=t-0; }}"
        ));
    }
}

#[test]
fn explanation_names_the_fault_that_removed_the_leader() {
    let text = format!("scenario \"A\"\n{TOPIC}remove-leader t-0\nexpect {{ partition t-0 leader=1; }}");
    let reports = klamm_scenario::run("a.kdl", &text, klamm_scenario::Options::default()).unwrap();
    let explanation = reports[0].entries[2].failures[0].explanation.as_ref().unwrap();
    assert!(explanation.contains("A fault has removed its leader."), "{explanation}");
}

#[test]
fn removed_leader_is_elected_once_the_controller_is_back() {
    for (away, back) in [("crash 100", "start 100"), ("pause 100", "resume 100")] {
        assert_passes(&format!(
            "{TOPIC}remove-leader t-0 as=f\n{away}\nheal f\n{back}\nadvance 5s\nproduce p a"
        ));
    }
}

#[test]
fn broker_with_stale_metadata_misses_the_very_next_change_and_stays_unfenced() {
    for controllers in [1, 3] {
        assert_passes(&format!(
            "cluster controllers={controllers}\n{TOPIC}stale-metadata 1\nmove-leader t-0 2\ncreate-topic u replicas=\"2\"\n\
             advance 1m\nexpect {{ broker 1 fenced=#false; replica 1 of=t-0 leader-epoch=0; replica 2 of=t-0 leader-epoch=1; }}\n\
             metadata u broker=1 error=UNKNOWN_TOPIC_OR_PARTITION\nmetadata u broker=2\nheal\n\
             expect-eventually within=1s {{ replica 1 of=t-0 leader-epoch=1; }}\nmetadata u broker=1"
        ));
    }
}

#[test]
fn version_limit_applies_to_one_api_of_one_broker() {
    assert_passes(&format!(
        "{TOPIC}consumer c\nproduce p a\nlimit-api-version 1 Produce 7 as=f\nproduce p b error=DISCONNECTED\n\
         consume c\nmove-leader t-0 2\nsettle\nproduce p c\nexpect {{ fired f times=1; consumed c a; }}"
    ));
    for version in [2, 99] {
        let failure = failure_of(&format!("{TOPIC}limit-api-version 1 Produce {version}"));
        assert!(failure.contains("use a limit from 3 to "), "{failure}");
    }
}

#[test]
fn request_fault_for_one_group_spares_the_others() {
    assert_passes(&format!(
        "{TOPIC}consumer m group=g\nconsumer n group=h\nassign m t-0\nassign n t-0\n\
         fault OffsetCommit group=g first=1 error=GROUP_AUTHORIZATION_FAILED\ncommit n t-0 offset=0\n\
         commit m t-0 offset=0 error=GROUP_AUTHORIZATION_FAILED\ncommit m t-0 offset=0"
    ));
    let errors = klamm_scenario::check("a.kdl", "scenario \"A\"\nfault Fetch group=g do=hold").unwrap_err();
    assert!(errors.render(false).contains("Fetch requests do not name a group"));
}

#[test]
fn too_few_replicas_reject_only_acks_all() {
    assert_passes(&format!(
        "{TOPIC}producer q acks=1\nnot-enough-replicas t\nproduce p a error=NOT_ENOUGH_REPLICAS\nproduce q b\n\
         heal\nproduce p c\nexpect {{ log 1 b c; }}"
    ));
}

#[test]
fn rolling_restart_moves_the_leader_and_keeps_the_records() {
    assert_passes(&format!(
        "{TOPIC}produce p a\nrolling-restart\nexpect {{ partition leader-epoch=2 isr=\"1,2,3\"; log 1 2 3 a; }}"
    ));
}

#[test]
fn rolling_restart_under_a_load_loses_no_record() {
    for every in ["1ms", "100ms", "500ms", "2s"] {
        assert_passes(&format!(
            "topic t replicas=\"1,2,3\" min.insync.replicas=2\nproducer p java-defaults=#true\nload p every={every}\n\
             rolling-restart\nexpect {{ partition isr=\"1,2,3\"; }}\nend-load p\nexpect {{ load p failed=0 lost=0; }}"
        ));
    }
}

#[test]
fn rolling_restart_leaves_the_partitions_without_traffic_settled() {
    assert_passes(
        "topic t replicas=\"1,2,3\"\ntopic idle replicas=\"3,2,1\"\nproducer p java-defaults=#true\n\
         produce p a b to=idle-0\nload p to=t-0\nrolling-restart\n\
         expect { replica 1 2 3 of=idle-0 log-end=2 high-watermark=2; }",
    );
}

#[test]
fn rolling_restart_under_a_load_starts_the_broker_that_the_high_watermark_needs() {
    assert_passes(
        "topic t replicas=\"1,2\" min.insync.replicas=2\nproducer p java-defaults=#true\nload p\nadvance 1s\n\
         crash 2\nadvance 1s\nrolling-restart\nend-load p\nexpect { load p failed=0 lost=0; }",
    );
}

#[test]
fn settle_waits_for_the_end_of_a_load_that_ends_in_time() {
    assert_passes(&format!(
        "{TOPIC}load p during=5s\nadvance 1s\nsettle\nexpect {{ load p at-least=50; same-logs 1 2 3; }}"
    ));
}

#[test]
fn settle_under_a_load_waits_for_a_replica_that_is_behind() {
    let steps = format!("{TOPIC}producer q acks=1\nload q\nadvance 1s\nhold-fetches 3\nadvance 1s\n");
    failure_of(&format!("{steps}settle"));
    assert_passes(&format!(
        "{steps}advance 1m\nrelease-fetches\nsettle\nexpect {{ partition isr=\"1,2,3\"; }}"
    ));
}

#[test]
fn topic_is_recreated_although_a_client_auto_creates_it() {
    assert_passes(
        "config auto.create.topics.enable=#true\ntopic t partitions=2 replicas=\"1,2,3\"\nconsumer m group=g\n\
         assign m t-0\npoll m wait=#false\nadvance 1s\nrecreate-topic t\nexpect { topic t partitions=2; }",
    );
}

#[test]
fn recreated_topic_is_empty() {
    assert_passes(&format!(
        "{TOPIC}produce p a\nrecreate-topic t\nproducer q\nproduce q b\nexpect {{ log 1 2 3 b; }}"
    ));
}

#[test]
fn fetch_fault_without_a_sender_matches_followers_only_in_an_old_reduction() {
    let passes = |comment: &str, sender: &str| {
        let text =
            format!("{comment}\nscenario A\n{TOPIC}fault Fetch {sender} topic=t delay=1ms\nadvance 2s");
        klamm_scenario::run("a.kdl", &text, klamm_scenario::Options::default()).unwrap()[0].passed()
    };
    assert!(!passes("", ""));
    assert!(passes("", "from=any"));
    assert!(passes(
        "// This repeats what the clients did in a recording. It does not test the application.",
        ""
    ));
}

#[test]
fn compaction_without_an_effect_fails_a_file_only_on_request() {
    let steps = "topic t cleanup.policy=compact\nproducer p\nproduce p a b key=k\ncompact t-0";
    assert_passes(steps);
    let failure = failure_of(&format!("{steps} may-not-fire=#false"));
    assert!(failure.contains("it never fired: it had no effect"), "{failure}");
}
