//! Reports that start from a client's symptom, and follow it to its cause.

use crate::incidents::assert_shows;

const GROUP: &str = "topic t\nproducer p\nproduce p a\nconsumer m group=billing reset=earliest request-timeout=5s\nsubscribe m t";

#[test]
fn offline_offsets_partition_leaves_a_group_without_a_coordinator() {
    assert_shows(
        &format!(
            "config offsets.topic.replication.factor=1\n{GROUP}\npoll m at-least=1\ncommit m\n\
             expect {{ group billing coordinator=3; }}\ncrash 3\nadvance 15s\ncommit m error=REQUEST_TIMED_OUT"
        ),
        &[
            "Group billing has no coordinator, because __consumer_offsets-9 has no leader.",
            "broker 3 crashed",
            "m: did not complete within default.api.timeout.ms",
        ],
    );
}

#[test]
fn offsets_partition_below_min_isr_is_named() {
    assert_shows(
        &format!(
            "config min.insync.replicas=3\n{}\npoll m at-least=1\nstop 1\nadvance 5s",
            GROUP.replace("topic t", "topic t replicas=\"2,3\"")
        ),
        &[
            "Group billing cannot commit offsets or complete a rebalance, because only replicas",
            "broker 1 shut down",
        ],
    );
}

#[test]
fn offsets_topic_that_needs_more_brokers_is_named() {
    assert_shows(
        &format!("cluster brokers=1\nconfig offsets.topic.replication.factor=3\n{GROUP}\npoll m within=30s"),
        &["__consumer_offsets does not exist", "offsets.topic.replication.factor=3"],
    );
}

#[test]
fn rejected_assignor_is_explained() {
    assert_shows(
        &format!(
            "{GROUP}\npoll m at-least=1\nconsumer n group=billing assignor=cooperative-sticky\nsubscribe n t\n\
             poll n error=INCONSISTENT_GROUP_PROTOCOL"
        ),
        &["supports cooperative-sticky, and the group supports range"],
    );
}

#[test]
fn consumer_that_starts_at_the_end_says_so() {
    assert_shows(
        "topic t\nproducer p\nproduce p a b\nconsumer m group=g\nsubscribe m t\npoll m",
        &["m: has no committed offset for t-0, and skips to offset 2"],
    );
}

#[test]
fn unreachable_leader_is_named_once() {
    let text = assert_shows(
        "topic t replicas=\"1,2,3\"\nproducer p java-defaults=#true\nproduce p a\ncut 1 clients\nproduce p b error=REQUEST_TIMED_OUT",
        &["clients cannot reach its leader (broker 1)", "fault #0 was injected: cut 1 <-> clients"],
    );
    let (steps, _) = text.split_once("Summary").unwrap();
    assert_eq!(steps.matches("cannot reach").count(), 1, "{text}");
}

#[test]
fn fault_that_has_ended_explains_an_error() {
    assert_shows(
        "topic t\nproducer p\nproduce p a\nfault Produce first=1 do=drop\nproduce p b error=DISCONNECTED",
        &["fault #0 fired: dropped the Produce request"],
    );
}

#[test]
fn fault_for_another_client_is_not_named() {
    let text = assert_shows(
        "topic t\nproducer p\nproducer q\nfault Produce client=q error=INVALID_RECORD\nproduce q a error=INVALID_RECORD\n\
         fault Produce client=p error=MESSAGE_TOO_LARGE\nproduce p b error=MESSAGE_TOO_LARGE",
        &["fault #1 was injected"],
    );
    let (timeline, summary) = text.split_once("Summary").unwrap();
    assert_eq!(
        [timeline, summary].map(|part| part.matches("fault #0 was injected").count()),
        [1, 1],
        "{text}"
    );
}

#[test]
fn min_isr_above_the_replication_factor_is_permanent() {
    assert_shows(
        "versions \"3.6\"\ntopic t replicas=\"1\" min.insync.replicas=2\nproducer p\nproduce p a error=NOT_ENOUGH_REPLICAS",
        &["t-0 has only 1 replica, so its ISR can never be large enough."],
    );
}

#[test]
fn active_segment_that_receives_records_outlives_retention() {
    assert_shows(
        "topic t retention.ms=600000\nproducer p\nproduce p old\nload p every=5m\nadvance 22m\nexpect { replica 1 log-start=1; }",
        &[
            "is in the only segment, which is active",
            "Each record that the active segment receives starts that time again.",
            "The segment rolls with the first record that is written in 7.0 days or later",
        ],
    );
}

#[test]
fn compaction_keeps_distinct_keys_whatever_the_retention() {
    assert_shows(
        "topic t cleanup.policy=compact retention.bytes=1\nproducer p\nproduce p a key=a\nroll t-0\nproduce p b key=b\nadvance 1m\n\
         expect { log 1 b; }",
        &["retention.ms and retention.bytes do not apply", "No later record has its key."],
    );
}

#[test]
fn disabled_cleaner_is_named() {
    assert_shows(
        "config log.cleaner.enable=#false\ntopic t cleanup.policy=compact\nproducer p\nproduce p a b key=k\nroll t-0\nadvance 1m\n\
         expect { log 1 b; }",
        &["log.cleaner.enable is false"],
    );
}

#[test]
fn restarted_leader_removes_no_follower() {
    let text = assert_shows(
        "topic t replicas=\"1,2,3\"\nproducer p\nproduce p a\nsettle\ncrash 1\nstart 1\nadvance 1s\nexpect { partition isr=\"2,3\"; }",
        &["The session of broker 1 expires"],
    );
    assert!(!text.contains("replica.lag.time.max.ms"), "{text}");
}

#[test]
fn follower_stays_in_the_isr_without_a_controller() {
    assert_shows(
        "topic t replicas=\"1,2,3\"\nproducer p\nproduce p a\ncrash 100\nhold-fetches 3\nadvance 1s\nsend p b\nadvance 5s",
        &["proposes an ISR without such a follower", "controller 100 crashed"],
    );
}

#[test]
fn rejected_configuration_of_the_offsets_topic_is_named() {
    assert_shows(
        &format!("config offsets.topic.segment.bytes=1024\n{GROUP}\npoll m within=10s"),
        &["__consumer_offsets does not exist", "segment.bytes"],
    );
}

#[test]
fn request_that_outlasts_the_idle_timeout_loses_its_connection() {
    let steps = "topic t\nproducer p\nproduce p a\nfault Produce do=hold\nproduce p b error=DISCONNECTED";
    let text = assert_shows(
        &format!("config connections.max.idle.ms=5000\n{steps}"),
        &[
            "p: broker 1 closed the connection, because the Produce request had waited for longer than connections.max.idle.ms (5 s)",
        ],
    );
    assert!(text.contains("+5.") && !assert_shows(steps, &["+31."]).contains("max.idle"), "{text}");
}
