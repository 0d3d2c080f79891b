//! The summary names what holds up each client, and the cause is gone once it has been removed.

use klamm_scenario::report::json;
use klamm_scenario::report::text::{Style, render, render_quiet};

use crate::steps::reports;

const HANGING_WRITE: &str = "\
config transaction.partition.verification.enable=#false transaction.state.log.num.partitions=1
topic __transaction_state replicas=\"2,3,1\" cleanup.policy=compact
topic t replicas=\"1,2,3\"
topic u replicas=\"3,2,1\"
producer z transactional-id=Z transaction-version=1 transaction-timeout=60s
consumer m group=g isolation=read_committed reset=earliest
transaction z init; transaction z begin; produce z first to=t-0
fault Produce to=1 nth=1 do=hold as=late
send z second to=t-0; await-fired late
transaction z abort wait=#false; advance 5s; heal late; advance 2m
subscribe m t; poll m within=1h wait=#false; advance 10s";

const REASSIGNMENT: &str = "\
cluster brokers=4
config replica.fetch.max.bytes=100000
topic t replicas=\"1,2,3\" follower.replication.throttled.replicas=\"0:4\" leader.replication.throttled.replicas=\"0:1\"
producer p
produce p count=40 size=50000";

fn quiet(lines: &str) -> String {
    render_quiet(&reports(lines)[0], Style::default())
}

#[track_caller]
fn assert_names(lines: &str, present: &[&str], absent: &[&str]) {
    let text = quiet(lines);
    for part in present {
        assert!(text.contains(part), "`{part}` is missing in\n{text}");
    }
    for part in absent {
        assert!(!text.contains(part), "`{part}` is in\n{text}");
    }
}

/// Checks that the summary names a cause, and that nothing is blocked after the remedy.
#[track_caller]
fn assert_cause(lines: &str, cause: &[&str], remedy: &str) {
    assert_names(lines, cause, &[]);
    assert_names(&format!("{lines}\n{remedy}"), &["PASSED"], &["blocked"]);
}

#[test]
fn quota_is_named_only_if_it_has_delayed_the_client() {
    let consumer = |rate: u32| {
        format!(
            "topic t\nproducer p\nconsumer m group=g reset=earliest\nproduce p count=100 size=10000\n\
             alter-quota client-id=m consumer_byte_rate={rate}\nsubscribe m t\npoll m within=1h wait=#false\nadvance 30s"
        )
    };
    let remedy = "alter-quota client-id=m consumer_byte_rate=100000000\nadvance 30s";
    assert_cause(&consumer(10_000), &["Client m exceeds its quota consumer_byte_rate", "in total"], remedy);
    assert_names(&consumer(100_000_000), &["PASSED"], &["quota"]);

    let producer = "topic t\nproducer p\nalter-quota client-id=p producer_byte_rate=1000\n\
                    load p size=5000 every=1s\nadvance 20s";
    assert_names(producer, &["Client p exceeds its quota producer_byte_rate"], &[]);
}

#[test]
fn dead_static_member_owns_its_partition_until_its_session_expires() {
    let lines = "topic t\nproducer p\nconsumer a group=g instance=pod-0 session-timeout=10m reset=earliest\n\
                 subscribe a t\npoll a within=1h wait=#false\nadvance 15s\nkill-consumer a\nadvance 2m";
    assert_names(lines, &["PASSED"], &["blocked"]);
    let lines = format!("{lines}\nproduce p x");
    let cause = ["no request for 120 s, but still owns the unfinished records of t-0", "expires in 480 s"];
    assert_names(&lines, &cause, &[]);
    assert_names(
        &format!("{lines}\nadvance 481s"),
        &["no heartbeat for 600 s", "has no members"],
        &["still owns"],
    );
    assert_names(&format!("{lines}\nadvance 479s"), &["expires in 1 s"], &[]);
}

#[test]
fn dead_member_is_named_until_its_records_are_committed() {
    let lines = "topic t\nproducer p\nconsumer a group=g reset=earliest\nproduce p x\nsubscribe a t\npoll a at-least=1";
    assert_names(&format!("{lines}\nkill-consumer a\nadvance 20s"), &["no request for"], &[]);
    assert_names(&format!("{lines}\ncommit a\nkill-consumer a\nadvance 20s"), &["PASSED"], &["blocked"]);
}

#[test]
fn member_that_has_not_polled_briefly_is_shown_with_its_last_requests() {
    let lines = "topic t\nproducer p\nconsumer m group=g reset=earliest\nsubscribe m t\npoll m within=5s\n\
                 advance 2s\nproduce p a\nadvance 5s\nexpect { group g caught-up=#true; }";
    let last =
        ["owns t-0, and has not fetched offset 0 yet", "last request (Heartbeat)", "last Fetch request"];
    assert_names(lines, &last, &["blocked"]);
}

#[test]
fn member_that_does_not_revoke_is_in_the_summary() {
    let lines = "topic t partitions=2\nconsumer a group=g protocol=consumer\nconsumer b group=g protocol=consumer\n\
                 subscribe a t\npoll a within=3s\nsubscribe b t\npoll b within=1h wait=#false\nadvance 30s";
    assert_cause(lines, &["must first revoke t-"], "poll a within=1h wait=#false\nadvance 20s");
}

#[test]
fn holder_of_all_share_locks_is_named() {
    let lines = "config group.share.partition.max.record.locks=100\ntopic t\nproducer p\n\
                 share-consumer hog group=g\nshare-consumer s group=g\nshare-join hog t\nshare-join s t\n\
                 share-poll hog\nproduce p count=100\nshare-poll hog\nshare-poll s";
    assert_names(lines, &["PASSED"], &["blocked"]);
    let cause =
        ["Client s cannot acquire offset 100", "record.locks (100)", "Member hog has acquired 100 records"];
    assert_cause(&format!("{lines}\nproduce p late\nshare-poll s"), &cause, "advance 31s");
}

#[test]
fn hanging_transaction_is_not_blamed_on_a_later_one_of_its_producer() {
    let cause = ["a hanging transaction", "at offset 2 of t-0", "`abort-transaction t-0`"];
    let remedy = "abort-transaction t-0\nadvance 5s";
    assert_cause(HANGING_WRITE, &cause, remedy);
    let reused = format!("{HANGING_WRITE}\ntransaction z begin\nproduce z other to=u-0\nadvance 5s");
    assert_names(&reused, &cause, &["transaction.timeout.ms"]);
    assert_cause(&format!("{reused}\nadvance 5m"), &cause, remedy);
}

#[test]
fn transaction_with_a_pending_offset_is_named() {
    let lines = "topic t\nproducer seed\nproducer tp transactional-id=T transaction-timeout=5m\n\
                 consumer m group=g reset=earliest isolation=read_committed\nproduce seed a\n\
                 transaction tp init\ntransaction tp begin\nsend-offset tp t-0 group=g offset=0\n\
                 subscribe m t\npoll m within=1h wait=#false\nadvance 20s";
    let cause =
        ["returned UNSTABLE_OFFSET_COMMIT", "The offset of group g for t-0 is held back by transaction T"];
    assert_cause(lines, &cause, "transaction tp commit\nadvance 5s");
}

#[test]
fn short_poll_fails_with_its_reason() {
    let lines = "cluster brokers=3 { broker 1 rack=a; broker 2 rack=b; broker 3 rack=c; }\n\
                 config replica.selector.class=\"org.apache.kafka.common.replica.RackAwareReplicaSelector\"\n\
                 topic t replicas=\"1,2,3\"\nproducer p\nconsumer m rack=c reset=earliest\nproduce p a\nsettle\n\
                 assign m t-0\npoll m at-least=1";
    assert_names(lines, &["PASSED"], &[]);
    let at_end = format!("{lines}\npoll m at-least=2 within=5s");
    assert_names(
        &at_end,
        &["at least 2 records", "0 records; to accept fewer", "reached the end of t-0"],
        &["blocked", "PASSED"],
    );

    let held = format!(
        "{lines}\nfault Fetch from=clients to=2 do=hold may-not-fire=#true\nfault Fetch from=clients to=3 do=hold\nadvance 1s\n\
         produce p b\npoll m at-least=1 within=25s"
    );
    let cause = ["the poll of m", "from broker 3, which is not the leader", "from clients to node 3"];
    assert_names(&held, &cause, &["to node 2", "PASSED"]);
}

#[test]
fn replication_throttle_is_named_only_while_it_delays_the_replica() {
    for (broker, role) in [(4, "follower"), (1, "leader")] {
        let key = format!("{role}.replication.throttled.rate");
        let throttled = |rate: u32, further: &str| {
            format!(
                "{REASSIGNMENT}\nalter-config broker={broker} {key}={rate}\n{further}\nreassign t-0 to=\"1,2,4\"\nadvance 1m"
            )
        };
        let slow_link = throttled(100_000_000, "delay-link 1 4 bytes-per-second=5000");
        assert_names(&slow_link, &["bandwidth 1 <-> 4"], &["throttled"]);
        assert_names(&throttled(10_000, ""), &[&format!("{key} is 10000")], &["its lag has grown"]);
        let outrun = throttled(10_000, "load p size=50000 every=1s");
        assert_names(&outrun, &["its lag has grown"], &[]);
    }
}

#[test]
fn replica_that_rejoins_at_a_stuck_high_watermark_has_not_caught_up() {
    let lines = "topic t replicas=\"1,2,3\" min.insync.replicas=3\nproducer p acks=1\nstop 3\n\
                 delay-link 1 2 bytes-per-second=50000\nload p size=10000\nadvance 100s";
    let text = render(&reports(lines)[0], Style::default());
    assert!(text.contains("had reached the high watermark, which was stuck at 0"), "{text}");
    assert!(!text.contains("saw replica 2 catch up"), "{text}");
}

#[test]
fn former_leader_is_said_to_acknowledge_writes() {
    let cut = |sides: &str| {
        format!(
            "topic t replicas=\"1,2\" min.insync.replicas=2\nproducer p java-defaults=#true\nproduce p a\n\
             partition-network {sides}\nadvance 30s"
        )
    };
    let together = cut("\"1,2\" \"3,100\"") + "\nproduce p b offset=1";
    assert_names(&together, &["Broker 1 still considers itself", "it accepts writes", "PASSED"], &[]);
}

#[test]
fn aborted_record_replaces_no_record_with_its_key() {
    let lines = "topic t cleanup.policy=compact segment.ms=1000\nproducer p\nproducer tx transactional-id=T\n\
                 produce p old key=k\ntransaction tx init\ntransaction tx begin\nproduce tx new key=k\n\
                 transaction tx END\nadvance 2s\nproduce p other key=z\nadvance 1s\nexpect { log 1 other; }";
    assert_names(&lines.replace("END", "abort"), &["compaction keeps offset 0"], &["removes offset 0"]);
    assert_names(&lines.replace("END", "commit"), &["compaction removes offset 0"], &["aborted"]);
}

#[test]
fn summary_starts_with_the_worst_outage_and_its_size() {
    let lines = "cluster brokers=4\ntopic a partitions=5 replicas=\"1,2\" min.insync.replicas=2\n\
                 topic b partitions=4 replicas=\"3\"\ntopic c partitions=2 replicas=\"4\"\n\
                 advance 1s\ncrash 1 3 4\nadvance 1m";
    let text = quiet(lines);
    let order = [
        "4 partitions (b-0, b-1, b-2 and 1 more) have no working leader",
        "2 partitions (c-0 and c-1) have no working leader",
        "5 partitions (a-0, a-1, a-2 and 2 more) reject writes with acks=all",
    ];
    let positions =
        order.map(|part| text.find(part).unwrap_or_else(|| panic!("`{part}` is missing in\n{text}")));
    assert!(positions.is_sorted(), "{text}");

    let summary = &json::render(&reports(lines))["runs"][0]["summary"];
    assert_eq!(summary["outages"][2]["kind"], "rejects-writes");
    assert_eq!(summary["blocked"][2]["partition"], "a-2");
    assert_eq!(summary["has_more_blocked"], true);
}

#[test]
fn consumer_that_its_group_rejects_is_in_the_summary() {
    let lines = "topic t\nconsumer old group=g assignor=range\nconsumer new group=g assignor=cooperative-sticky\n\
                 subscribe old t\npoll old within=1h wait=#false\nadvance 10s\nsubscribe new t\n\
                 poll new within=10s error=INCONSISTENT_GROUP_PROTOCOL";
    assert_cause(
        lines,
        &["JoinGroup request of client new", "the group supports range"],
        "kill-consumer new",
    );

    // Both blocks are permanent, but they have nothing to do with each other.
    let unrelated = format!("versions \"3.6\"\ntopic u replicas=\"1\" min.insync.replicas=2\n{lines}");
    assert_names(&unrelated, &["u-0 has only 1 replica", "the group supports range"], &[]);
}

#[test]
fn producer_is_in_the_summary_if_its_last_write_failed_or_it_is_slowed_down() {
    let start = "config message.max.bytes=1000\ntopic t\nproducer p acks=1";
    let once = format!("{start}\nproduce p a size=2000 error=MESSAGE_TOO_LARGE");
    assert_cause(&once, &["MESSAGE_TOO_LARGE for the last Produce request"], "produce p c");
    let twice = format!("{once}\nproduce p b size=2000 error=MESSAGE_TOO_LARGE");
    assert_cause(&twice, &["MESSAGE_TOO_LARGE for the last 2 Produce requests"], "produce p c");

    let slow = "topic t\nproducer p java-defaults=#true\ndelay-link clients 1 latency=150ms\n\
                send p count=400 size=3750\nadvance 5s";
    assert_cause(slow, &["have been delayed", "latency"], "heal\nadvance 5s");
}

#[test]
fn consumer_that_nothing_blocks_is_idle_for_a_stated_reason() {
    let second = |partitions: u32| {
        format!(
            "topic t partitions={partitions}\nconsumer a group=g\nconsumer b group=g\nsubscribe a t\n\
             poll a within=1h wait=#false\nsubscribe b t\npoll b within=20s"
        )
    };
    assert_names(&second(1), &["idle", "owns no partition. Group g has 2 members for 1 partition"], &[]);
    assert_names(&second(2), &["PASSED"], &["idle"]);

    let late = "topic t\nproducer p\nconsumer c\nproduce p count=3\nassign c t-0\npoll c within=5s";
    assert_names(late, &["idle", "it started at offset 3 of t-0"], &[]);
    let member =
        "topic t\nproducer p\nconsumer c group=g\nproduce p count=3\nsubscribe c t\npoll c within=9s";
    assert_names(member, &["idle", "it started at offset 3 of t-0"], &[]);
    assert_names(&format!("{member}\ncommit c"), &["PASSED"], &["idle"]);
    assert_names(&format!("{late}\nproduce p a\npoll c at-least=1"), &["PASSED"], &["idle"]);
}

#[test]
fn error_counts_until_its_own_partition_has_recovered() {
    let lines = "topic t replicas=\"1,2\"\ntopic u replicas=\"3\"\nproducer p acks=1\n\
                 fault Produce to=1 error=INVALID_RECORD\nproduce p a to=t-0 error=INVALID_RECORD\n\
                 produce p b to=t-0 error=INVALID_RECORD\nadvance 5s\nproduce p c to=u-0";
    let remedy = "fail-over t-0\nproduce p d to=t-0";
    assert_cause(lines, &["Broker 1 returned INVALID_RECORD for the last 2 Produce requests"], remedy);
}

#[test]
fn late_offset_commit_hangs_only_before_kafka_3_7() {
    let lines = |version: &str| {
        format!(
            "versions \"{version}\"\ntopic t\nproducer p\nproducer tp transactional-id=T\nconsumer m group=g reset=earliest\n\
             produce p a\ntransaction tp init\ntransaction tp begin\nfault TxnOffsetCommit first=1 do=hold as=late\n\
             send-offset tp t-0 group=g offset=0\ntransaction tp abort\nheal late\nadvance 5s\nsubscribe m t\npoll m within=20s"
        )
    };
    assert_names(&lines("3.6"), &["UNSTABLE_OFFSET_COMMIT", "hanging transaction"], &[]);
    assert_names(&lines("3.7"), &["PASSED"], &["blocked"]);
}

#[test]
fn new_group_fails_at_its_sync_before_kafka_4_if_its_offsets_cannot_be_written() {
    let lines = |version: &str| {
        format!(
            "versions \"{version}\"\nconfig offsets.topic.num.partitions=1\n\
             topic __consumer_offsets replicas=\"1,2\" min.insync.replicas=2\ntopic t replicas=\"1\"\n\
             consumer m group=g\nstop 2\nsubscribe m t\npoll m within=5s"
        )
    };
    let trace_has_join = |version: &str| {
        let reports = reports(&lines(version));
        let mut events = reports[0].entries.iter().flat_map(|entry| &entry.trace);
        events.any(|event| event.kind.kind() == klamm_common::EventKind::MemberJoined)
    };
    assert_eq!(["3.6", "3.9", "4.4"].map(trace_has_join), [true, true, false]);
}

#[test]
fn consumer_finds_the_new_coordinator_when_it_joins_again() {
    let lines = "config offsets.topic.num.partitions=1\ntopic __consumer_offsets replicas=\"1,2\"\ntopic t replicas=\"3\"\n\
                 producer p\nconsumer m group=g reset=earliest\nsubscribe m t\npoll m within=5s\nunsubscribe m\nadvance 1s\n\
                 crash 1\nadvance 15s\nproduce p a to=t-0\nsubscribe m t\npoll m at-least=1 within=20s";
    assert_names(lines, &["PASSED"], &[]);
}

#[test]
fn member_that_stops_polling_is_named_before_and_after_it_leaves() {
    let lines = "topic t\nproducer p\nconsumer a group=g reset=earliest max-poll-interval=1m\nsubscribe a t\n\
                 poll a within=5s\nadvance 1s\nproduce p x\nadvance 30s";
    let remedy = "poll a within=10s\ncommit a";
    assert_cause(lines, &["has not fetched for 3"], remedy);
    let cause = ["has not committed the last records of t-0", "exceeded max.poll.interval.ms"];
    assert_cause(&format!("{lines}\nadvance 1m"), &cause, remedy);
}

#[test]
fn repeated_evictions_are_named_until_a_commit_succeeds() {
    let round = "poll a at-least=1\nadvance 15s\n";
    let lines = format!(
        "topic t\nproducer p\nproduce p x\nconsumer a group=g reset=earliest max-poll-interval=10s\nsubscribe a t\n\
         {round}{round}poll a at-least=1"
    );
    assert_cause(&lines, &["lost a member 2 times"], "commit a");
}

#[test]
fn partition_that_a_group_has_not_noticed_is_named() {
    let lines = "topic t\nproducer p\nconsumer a group=g reset=earliest\nsubscribe a t\npoll a within=1h wait=#false\n\
                 advance 10s\nadd-partitions t 2\nadvance 1s\nproduce p x to=t-1\nadvance 1m";
    assert_cause(lines, &["t-1 has unread records, but group g has assigned it to no member"], "advance 5m");
}

#[test]
fn fenced_producer_is_shown_with_what_ended_its_epoch() {
    let start = "topic t\nproducer a transactional-id=T transaction-timeout=5s\nproducer b transactional-id=T\n\
                 transaction a init\ntransaction a begin\nproduce a x";
    let commit = "transaction a commit wait=#false\nadvance 1s";
    assert_names(
        &format!("{start}\ntransaction b init\n{commit}"),
        &["Clients a and b have used the same"],
        &[],
    );
    assert_names(
        &format!("{start}\nadvance 20s\n{commit}"),
        &["of client a", "open for more than 5 s"],
        &["Clients a and b"],
    );
}

#[test]
fn short_poll_names_records_that_are_all_aborted() {
    let lines = |end: &str| {
        format!(
            "topic t\nproducer p transactional-id=T\nconsumer c isolation=read_committed reset=earliest\ntransaction p init\n\
             transaction p begin\nproduce p a\ntransaction p {end}\nassign c t-0\npoll c at-least=2 within=5s"
        )
    };
    assert_names(&lines("abort"), &["t-0 has only aborted records from offset 0"], &[]);
    assert_names(&lines("commit"), &["at least 2 records"], &["aborted"]);
}

#[test]
fn requests_that_queue_on_a_connection_are_not_blamed_on_the_followers() {
    let load = |acks: &str| {
        format!(
            "cluster latency=5ms\ntopic t partitions=30\nproducer p idempotence=#false acks={acks}\n\
             load p topic=t every=1ms size=1500\nadvance 3s"
        )
    };
    let queue = ["one request of a connection at a time", "10 ms, in which it waits for replication"];
    assert_names(&load("all"), &queue, &["caught up", "has had no response"]);
    assert_names(&load("1"), &[], &["blocked"]);
}

#[test]
fn group_that_cannot_be_stored_has_only_that_reason() {
    assert_names(
        "config message.max.bytes=500\ntopic t partitions=100\nconsumer a group=g\nsubscribe a t\n\
         poll a error=UNKNOWN_SERVER_ERROR",
        &["could not be stored", "max.message.bytes is 500"],
        &["JoinGroup yet", "session.timeout.ms"],
    );
}

#[test]
fn new_member_that_waited_for_its_join_is_not_said_to_have_missed_heartbeats() {
    assert_names(
        "topic t\nproducer p\nconsumer busy group=g reset=earliest max-poll-interval=1h\n\
         consumer fresh group=g max-poll-interval=1h\nproduce p a\nsubscribe busy t\npoll busy within=20s\n\
         produce p b\nsubscribe fresh t\npoll fresh within=11m",
        &["it waited 300 s for its first JoinGroup response"],
        &["no heartbeat", "session.timeout.ms"],
    );
}

#[test]
fn transaction_is_not_hanging_while_its_coordinator_loads() {
    let lines = "config transaction.state.log.num.partitions=1
topic __transaction_state replicas=\"2,3,1\" cleanup.policy=compact
topic t replicas=\"1,3\"
producer z transactional-id=Z transaction-timeout=10m
consumer m group=g isolation=read_committed reset=earliest
transaction z init; transaction z begin; produce z first to=t-0
breakpoint loading coordinator_loading node=3 of=__transaction_state-0
stop 2
subscribe m t; poll m within=1h wait=#false; advance 20s";
    assert_names(
        lines,
        &["Broker 3 is still loading __transaction_state-0"],
        &["hanging", "fetches of replica 3"],
    );
}
