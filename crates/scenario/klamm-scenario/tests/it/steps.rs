//! Steps and expectations, for cases that no file in `scenarios/` covers.

use klamm_scenario::report::text::{Style, render};
use klamm_scenario::{Options, Report, check, check_portable, run};

pub(crate) fn reports(lines: &str) -> Vec<Report> {
    let text = format!("scenario \"A\"\n{lines}\n");
    run("a.kdl", &text, Options::default())
        .unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false)))
}

pub(crate) fn assert_passes(lines: &str) -> Report {
    let report = reports(lines).remove(0);
    assert!(report.passed(), "{}", render(&report, Style::default()));
    report
}

/// Returns the failure of the step that fails.
pub(crate) fn failure_of(lines: &str) -> String {
    let report = reports(lines).remove(0);
    let failures = &report.entries.last().unwrap().failures;
    assert_eq!(failures.len(), 1, "{}", render(&report, Style::default()));
    format!("{}: expected {}, actual {}", failures[0].subject, failures[0].expected, failures[0].actual)
}

#[test]
fn durations_can_be_quoted() {
    let report = assert_passes(
        "cluster latency=\"1ms\"\ntopic t\nproducer p request-timeout=\"5s\"\nadvance \"15s\"\n\
         at \"20s\" { produce p \"30s\"; }\nexpect-eventually within=\"1s\" { partition t-0 log-end=1; }",
    );
    assert_eq!(report.entries[1].at, std::time::Duration::from_secs(15));
    // A string stays a string where the step takes no duration.
    assert_passes("topic t replicas=\"1\"\nproducer p\nproduce p \"1000ms\"\nexpect { log 1 \"1000ms\"; }");
}

#[test]
fn share_consumer_opens_a_new_session_after_a_restart() {
    // Only the first acknowledgement makes the broker store the group's start offset.
    let head = "cluster brokers=1\ntopic t\nproducer p retries=100\nshare-consumer s group=q\nshare-join s t\n\
                share-poll s\nproduce p first a b\nshare-poll s\nacknowledge s accept first\nrestart 1\n";
    for steps in [
        "",
        "share-poll s error=SHARE_SESSION_NOT_FOUND",
        "acknowledge s accept a error=SHARE_SESSION_NOT_FOUND",
        "acknowledge s accept a error=SHARE_SESSION_NOT_FOUND\nacknowledge s accept b error=NETWORK_EXCEPTION",
    ] {
        assert_passes(&format!(
            "{head}{steps}\nproduce p c\nshare-poll s\nexpect {{ acquired s a b c deliveries=1; }}\nacknowledge s accept\n\
             share-poll s\nexpect {{ acquired s; }}"
        ));
    }
}

#[test]
fn share_consumer_waits_for_a_loading_coordinator() {
    assert_passes(
        "topic t\nshare-consumer s group=q\nshare-join s t\n\
         fault ShareGroupHeartbeat first=3 error=COORDINATOR_LOAD_IN_PROGRESS\n\
         share-poll s error=COORDINATOR_LOAD_IN_PROGRESS\nshare-poll s",
    );
}

#[test]
fn list_offsets_checks_leader_response() {
    let head = "topic t\nproducer p\nconsumer c\nproduce p a b\n";
    let report = assert_passes(&format!("{head}list-offsets c t-0 offset=2"));
    assert_eq!(
        report.entries.last().unwrap().client_results.iter().map(|result| &result.text).collect::<Vec<_>>(),
        ["c looks up t-0 latest: 2"]
    );
    assert_eq!(
        failure_of(&format!("{head}list-offsets c time=earliest offset=1")),
        "offset lookup for t-0 (earliest): expected offset 1, actual offset 0"
    );
    assert_eq!(
        failure_of(&format!("{head}list-offsets c broker=2")),
        "offset lookup for t-0 (latest): expected success, actual NOT_LEADER_OR_FOLLOWER"
    );
    // The consumer gets the leader from another broker.
    assert_passes(&format!(
        "{head}consumer q request-timeout=2s\nmove-leader t-0 2\npause 1\nlist-offsets q offset=2"
    ));
}

#[test]
fn silent_power_loss_makes_a_producer_time_out_and_ends_at_the_start() {
    let head = "topic t replicas=\"1,2,3\"\nproducer p request-timeout=3s\nproduce p a";
    let failed = "expect { result p b error=DISCONNECTED; }";
    assert_passes(&format!("{head}\npower-loss 1\nsend p b\nadvance 2s\n{failed}"));
    let silent = format!("{head}\npower-loss 1 silent=#true\nsend p b");
    assert!(failure_of(&format!("{silent}\nadvance 2s\n{failed}")).ends_with("actual PENDING"));
    assert_passes(&format!(
        "{silent}\nadvance 14s\n{failed}\nstart 1\n\
         expect-eventually within=10s {{ partition t-0 isr=\"1,2,3\" leader=2; }}"
    ));
}

#[test]
fn create_topic_without_wait_completes_later() {
    let lines = "pause 100\ncreate-topic late wait=#false\nadvance 1s\nexpect { topic late exists=#false; }\nresume 100\n\
                 expect-eventually within=5s { topic late exists=#true; }";
    assert_passes(lines);
}

#[test]
fn commit_without_wait_completes_later() {
    for generation in ["", "generation=1"] {
        let lines = format!(
            "topic t\ntopic u\nconsumer m group=g\nsubscribe m t\npoll m within=5s\n\
             fault OffsetCommit nth=1 delay=3s as=late\ncommit m t-0 offset=3 {generation} wait=#false\n\
             advance 1s\nexpect {{ committed g t-0; }}\nexpect-eventually within=3s {{ committed g t-0 3; }}"
        );
        assert_passes(&lines);
    }
}

#[test]
fn load_runs_in_background_of_steps() {
    let report = assert_passes(
        "topic t\nproducer p\nload p every=10ms during=1s prefix=x\nadvance 10s\nend-load p\n\
         expect { load p at-least=100 failed=0 lost=0; partition log-end=100; }",
    );
    let text: Vec<_> =
        report.entries.iter().flat_map(|entry| &entry.client_results).map(|result| &result.text).collect();
    assert_eq!(text, ["p's load: 1 record acknowledged", "p's load: 99 records acknowledged"]);
}

#[test]
fn lost_load_records_are_counted() {
    let lost = failure_of(
        "config unclean.leader.election.enable=#true\ntopic t replicas=\"1,2\"\nproducer p acks=1\ncut 1 2\nload p every=100ms during=1s\n\
         advance 15s\nend-load p\nexpect-eventually within=1m { partition isr=1; }\ncrash 1\n\
         expect-eventually within=1m { partition leader=2; }\nexpect { load p lost=0; }",
    );
    assert_eq!(lost, "p's load: expected acknowledged and lost 0, actual acknowledged and lost 10");
}

#[test]
fn load_is_bounded_while_brokers_are_unresponsive() {
    let report = assert_passes(
        "topic t\nproducer p retries=1000 delivery-timeout=60s\nproduce p a\npause 1 2 3\nload p every=1ms during=30s\nadvance 40s\n\
         resume 1 2 3\nend-load p\nexpect { load p at-least=100 failed=0; }",
    );
    assert!(report.passed());
}

#[test]
fn missing_event_is_reported_with_similar_events() {
    let lines =
        "topic t\nproducer p\nproduce p a\nexpect { happened HighWatermarkMoved \"0 -> 2\" of=t-0 node=1; }";
    let text = failure_of(lines);
    assert!(
        text.contains("0 times; similar events:\n+0.000s [1] HighWatermarkMoved: t-0 high watermark 0 -> 1"),
        "{text}"
    );
    let never = failure_of("topic t\nexpect { happened LogTruncated; }");
    assert!(never.ends_with("actual 0 times"), "{never}");
}

#[test]
fn report_shows_paused_and_waiting_brokers() {
    let report = assert_passes("topic t\npause 1\nresume 1\ncrash 3\nstart 3\nadvance 1s\nadvance 20s");
    let rendered = render(&report, Style::default());
    for line in
        ["broker 1: paused\n", "broker 1: up\n", "broker 3: waiting for the controller\n", "broker 3: up\n"]
    {
        assert!(rendered.contains(line), "{line}{rendered}");
    }
}

#[test]
fn producer_resets_sequences_after_gap() {
    // The first batch is dropped. The second reveals the gap, and both are resent in the next
    // epoch.
    let lines = "topic t\nproducer p retries=5 request-timeout=2s\nproduce p a offset=0\nfault Produce nth=1 do=drop\nsend p b\nsend p c\n\
                 await p b c within=20s\nexpect { log 1 \"a@0\" \"b@0\" \"c@0\"; }";
    assert_passes(lines);
}

#[test]
fn invalid_load_and_offset_steps_are_rejected_before_running() {
    let error_for = |lines: &str| {
        let text = format!("scenario \"A\"\ntopic t\nproducer p\nconsumer c group=g\n{lines}\n");
        let diagnostics = check("wrong.kdl", &text).expect_err(lines);
        let diagnostic = diagnostics.iter().next().unwrap().clone();
        format!("{}; {}", diagnostic.message, diagnostic.help.unwrap_or_default())
    };
    for (lines, text) in [
        ("load p every=1us", "a load is limited to 1000 records per second; "),
        ("topic u\nload p", "missing partition; name a topic, as in topic=t, or one partition, as in to=t-0"),
        ("end-load p", "`p` has no background load; start one first with `load p`"),
        (
            "producer x transactional-id=X\nload x",
            "`x` is a transactional producer; use a separate producer without `transactional-id` for \
             the load",
        ),
        (
            "list-offsets c time=latset",
            "`time` must be earliest, latest, max-timestamp, or an age, such as 30s; did you mean \
             `latest`?",
        ),
        (
            "commit c t-0 offset=1 wait=#false error=NONE",
            "`error` cannot be checked with `wait=#false`; remove `wait=#false`, or check the effect \
             with a later expectation",
        ),
    ] {
        assert_eq!(error_for(lines), text, "{lines}");
    }
}

#[test]
fn load_and_list_offsets_are_portable() {
    let portable = |expects: &str| {
        let lines = format!("load p\nlist-offsets c offset=0\nend-load p\nexpect {{ load p {expects}; }}");
        check_portable("a.kdl", &format!("scenario \"A\"\ntopic t\nproducer p\nconsumer c\n{lines}\n"))
    };
    assert!(portable("at-least=1 failed=0").is_ok());
    let diagnostics = portable("lost=0").unwrap_err();
    assert_eq!(diagnostics.iter().next().unwrap().message, "a client cannot observe a load's `lost`");
}

#[test]
fn response_faults_accept_their_old_names() {
    let outcome = |action: &str| {
        let lines = format!("topic t\nproducer p\nfault Produce nth=1 {action} as=f\nsend p a\nadvance 5s");
        let report = reports(&lines).remove(0);
        (report.passed(), report.entries.into_iter().map(|entry| entry.client_results).collect::<Vec<_>>())
    };
    for (name, old) in [
        ("do=drop-response", "do=drop-answer"),
        ("do=hold-response", "do=hold-answer"),
        ("delay-response=1s", "delay-answer=1s"),
        ("truncate-response=4", "truncate=4"),
        ("corrupt-response=4", "corrupt=4"),
    ] {
        assert_eq!(outcome(name), outcome(old), "{name}");
    }
}

#[test]
fn fail_over_elects_the_next_replica_immediately() {
    let head = "topic t replicas=\"2,3,1\"\nproducer p\nproduce p a\n";
    let report = assert_passes(&format!("{head}fail-over t-0"));
    let [.., before, after] = &report.entries[..] else { panic!("too few entries") };
    assert_eq!(after.client_results, ["t-0 failed over from broker 2 to broker 3".to_owned().into()]);
    assert_eq!(after.at, before.at);
    assert_passes(&format!(
        "{head}fail-over t-0\nstart 2\nsettle\nexpect {{ partition leader=3; log 2 a; }}"
    ));
    assert_passes(&format!("{head}pause 2\nfail-over t-0\nstart 2\npause 2"));
}

#[test]
fn fail_over_fails_if_no_replica_takes_over() {
    assert_eq!(
        failure_of("topic t replicas=\"1,2\"\nstop 2\nfail-over t-0"),
        "failover of t-0: expected a new leader, actual cannot fail over t-0: no replica can take over from \
         broker 1; wait until another replica is running and in the ISR"
    );
    assert_eq!(
        failure_of("topic t replicas=\"1,2\"\ncut 2 100\nfail-over t-0"),
        "failover of t-0: expected a new leader, actual broker 1 has crashed, but no replica took over \
         within 30.000s"
    );
}

#[test]
fn start_of_a_broker_that_fail_over_did_not_crash_fails() {
    assert!(
        failure_of("topic t replicas=\"1,2\"\nfail-over t-0\nstart 2").contains("node 2 is already running")
    );
}

#[test]
fn request_fault_may_name_a_partition_that_is_created_later() {
    assert_passes(
        "fault Produce of=late-0 error=INVALID_RECORD\ncreate-topic late\nproducer p\n\
         produce p a error=INVALID_RECORD",
    );
    assert!(check("a.kdl", "scenario \"A\"\ntopic t\nfault Produce of=never-0 do=drop\n").is_err());
}

#[test]
fn alter_config_is_sent_to_the_broker_that_it_names() {
    // Only broker 2 gets the lower limit, so only its partition rejects the record.
    assert_passes(
        "topic t replicas=\"2\"\ntopic u replicas=\"1\"\nproducer p\n\
         alter-config broker=2 message.max.bytes=10\n\
         produce p a to=t-0 error=MESSAGE_TOO_LARGE\nproduce p b to=u-0",
    );
    assert_eq!(
        failure_of("crash 3\nalter-config broker=3 log.cleaner.threads=2"),
        "the result: expected success, actual DISCONNECTED: broker 3 did not respond"
    );
}

#[test]
fn failed_log_expectations_name_offsets_and_epochs() {
    let head = "topic t\nproducer p\nproduce p a b\nmove-leader t-0 2\nproduce p c\nsettle\n";
    assert_eq!(
        failure_of(&format!("{head}expect {{ log 1 \"a@0\" \"b@0\" x; }}")),
        "log of t-0 on broker 1: expected a b (epoch 0), x, \
         actual a b (epoch 0, offsets 0 to 1), c (epoch 1, offset 2)"
    );
    assert_eq!(
        failure_of(&format!("{head}expect {{ replica 2 epochs=\"0@0\"; }}")),
        "replica of t-0 on broker 2: expected epochs 0 from offset 0, \
         actual epochs 0 from offset 0, 1 from offset 2"
    );
}

#[test]
fn broker_that_stops_before_it_has_metadata_keeps_its_log_start_offsets() {
    assert_passes(
        "cluster brokers=1
         topic t replicas=\"1\"
         producer p
         produce p a b c
         delete-records t-0 before=2
         stop 1
         cut 1 100 as=cable
         start 1
         advance 2m
         stop 1
         heal cable
         start 1
         expect-eventually within=30s { partition t-0 leader=1; }
         expect { replica 1 log-start=2; }",
    );
}

#[test]
fn remove_voter_requires_a_voter_of_a_dynamic_quorum() {
    let head = "cluster controllers=3\n";
    let failure = failure_of(&format!("{head}remove-voter 102"));
    assert!(failure.contains("UNSUPPORTED_VERSION") && failure.contains("upgrade-feature"), "{failure}");
    assert_passes(&format!(
        "{head}upgrade-feature kraft.version 1\nremove-voter 102\nadvance 5s\nremove-voter 102 error=VOTER_NOT_FOUND"
    ));
    let errors = check("a.kdl", "scenario \"A\"\nremove-voter 1\n").unwrap_err().render(false);
    assert!(errors.contains("node 1 is a broker"), "{errors}");
}

#[test]
fn upgrade_feature_rejects_an_unsupported_level() {
    assert_passes("upgrade-feature kraft.version 9 error=INVALID_UPDATE_VERSION");
    let errors =
        check("a.kdl", "scenario \"A\"\nupgrade-feature kraft.version 40000\n").unwrap_err().render(false);
    assert!(errors.contains("feature level 40000 is too high"), "{errors}");
}

#[test]
fn repeated_read_follows_a_load_until_the_next_read() {
    assert_passes(
        "topic t\nproducer p\nconsumer c\nconsume c every=500ms\nload p every=1s during=3s prefix=n first=7\nadvance 5s\n\
         expect { consumed c n7 n8 n9; }\nconsume c\nproduce p a\nadvance 5s\nexpect { consumed c n7 n8 n9; }",
    );
    let errors = check("a.kdl", "scenario a\ntopic t\nconsumer c\nconsume c every=1ms").unwrap_err();
    assert!(errors.render(false).contains("must be at least 10ms"));
}
