//! Checks the exact text of the explanations for cluster states that are set up by steps.

use klamm_common::{NodeId, TopicPartition};
use klamm_diagnosis::explain::Explain as _;
use klamm_diagnosis::explain::Question;
use klamm_world::LinkSettings;

use crate::backend::Backend as _;
use crate::plan::ClusterSpec;
use crate::run::Session;
use crate::run::simulated::SimulatedBackend;

/// Returns a session on three brokers after running the steps, which must pass.
fn session_after(steps: &str) -> Session<SimulatedBackend> {
    let mut cluster = ClusterSpec::default();
    cluster.configs.insert("offsets.topic.num.partitions".to_owned(), "1".to_owned());
    let mut backend = SimulatedBackend::new(&cluster, 0, LinkSettings::default());
    backend.boot().unwrap();
    let mut session = Session::start(backend);
    run_steps(&mut session, steps);
    session
}

fn run_steps(session: &mut Session<SimulatedBackend>, steps: &str) {
    let entries = session
        .run_steps("steps", steps)
        .unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false)));
    let failures: Vec<_> = entries.iter().flat_map(|entry| &entry.failures).collect();
    assert!(failures.is_empty(), "{failures:#?}");
}

fn explanation_of(session: &mut Session<SimulatedBackend>, question: &Question) -> String {
    let explanation = session.backend().with_world(|world| {
        let explanation = world.why(question)?;
        let kept = |event: &klamm_common::EventId| world.trace().event(*event).is_some();
        assert!(explanation.reasons.iter().flat_map(|reason| &reason.events).all(kept), "{explanation:?}");
        Some(explanation.to_string())
    });
    explanation.flatten().unwrap()
}

fn t0() -> TopicPartition {
    TopicPartition::new("t", 0)
}

fn consume(offset: i64, read_committed: bool) -> Question {
    Question::Consume { partition: t0(), offset: Some(offset), read_committed }
}

#[test]
fn follower_that_does_not_fetch_holds_back_high_watermark() {
    let mut session = session_after(
        "create-topic t replicas=\"1,2,3\"\nproducer p\nproduce p a b\nsettle\nhold-fetches 3\nadvance 1s\nsend p c\nadvance 9s",
    );
    let held_back = "\
The high watermark of t-0 is 2, because replica 3, which is in the ISR, has not replicated offset 2 yet. The log end offset of the leader (broker 1) is 3.
Replica 3 was last caught up 10 s ago.
10 s ago, fault #0 was injected: hold every Fetch request from node 3 to node 1.
Unless replica 3 catches up, it exceeds replica.lag.time.max.ms (30 s) at the leader's check in 34.4 s. That check proposes an ISR without such a follower.";
    assert_eq!(explanation_of(&mut session, &Question::HighWatermark(t0())), held_back);
    let waits = "1 Produce request is waiting for the high watermark of t-0 to pass the written records. If it does not, it times out with REQUEST_TIMED_OUT in 21 s.";
    assert_eq!(explanation_of(&mut session, &Question::Produce(t0())), format!("{waits}\n{held_back}"));
    let unseen = "A consumer does not see offset 2 of t-0 yet, because it reads only below the high watermark, which is 2.";
    assert_eq!(explanation_of(&mut session, &consume(2, false)), format!("{unseen}\n{held_back}"));
    assert_eq!(
        explanation_of(&mut session, &Question::Isr(t0(), None)),
        format!("All replicas of t-0 are in the ISR.\n{}", held_back.split_once('\n').unwrap().1)
    );

    // The timer fires.
    run_steps(&mut session, "expect-always during=34.3s { partition isr=\"1,2,3\" high-watermark=2; }");
    run_steps(&mut session, "advance 200ms\nexpect { partition isr=\"1,2\" high-watermark=3; }");
    assert_eq!(
        explanation_of(&mut session, &Question::Isr(t0(), None)),
        "\
Replica 3 is not in the ISR of t-0.
0.1 s ago, broker 1 proposed changing the ISR of t-0 to 1 and 2, because a follower lagged for longer than replica.lag.time.max.ms.
44.5 s ago, fault #0 was injected: hold every Fetch request from node 3 to node 1.
Replica 3 can join the ISR once it has replicated up to offset 3. Its last fetch offset was 2."
    );
    assert_eq!(
        explanation_of(&mut session, &Question::HighWatermark(t0())),
        "The high watermark of t-0 is 3, which equals the log end offset of its leader (broker 1): all records are committed."
    );
}

#[test]
fn high_watermark_does_not_advance_below_min_insync_replicas() {
    let mut session = session_after(
        "create-topic t replicas=\"1,2\" min.insync.replicas=2\nproducer p\nproduce p a\nsettle\ncrash 2\nadvance 1s\nproduce p b acks=1",
    );
    assert_eq!(
        explanation_of(&mut session, &Question::HighWatermark(t0())),
        "\
The high watermark of t-0 is 1, because replica 2, which is in the ISR, has not replicated offset 1 yet. The log end offset of the leader (broker 1) is 2.
Replica 2 was last caught up 1 s ago.
1 s ago, broker 2 crashed.
The session of broker 2 expires in 8.525 s, unless a heartbeat arrives first (broker.session.timeout.ms is 9 s). The controller fences a broker without a session, which takes it out of the ISR.
The rest of the ISR has fewer members than min.insync.replicas (2), which the high watermark also needs to advance."
    );
    run_steps(
        &mut session,
        "expect-always during=8.5s { partition isr=\"1,2\"; }\nadvance 3.5s\nexpect { partition isr=\"1\"; }",
    );
    let gone = "\
3.475 s ago, the controller removed replica 2 from the ISR of t-0 (new ISR: 1), because a broker's heartbeat did not arrive within broker.session.timeout.ms.
13 s ago, broker 2 crashed.";
    let stays = "The high watermark of t-0 is stuck at 1, because only replica 1 is in the ISR and min.insync.replicas is 2. Kafka 3.6 and earlier do not have this rule.";
    assert_eq!(explanation_of(&mut session, &Question::HighWatermark(t0())), format!("{stays}\n{gone}"));
    let rejected = "Produce requests to t-0 with acks=all are rejected with NOT_ENOUGH_REPLICAS, because only replica 1 is in the ISR and min.insync.replicas is 2.";
    assert_eq!(explanation_of(&mut session, &Question::Produce(t0())), format!("{rejected}\n{gone}"));
    run_steps(&mut session, "produce p c error=NOT_ENOUGH_REPLICAS");
}

#[test]
fn partition_is_leaderless_until_replica_with_all_committed_records_returns() {
    let mut session = session_after(
        "create-topic t replicas=\"1,2\"\nproducer p\nproduce p a\nsettle\ncrash 2\nadvance 15s\nproduce p b\ncrash 1",
    );
    assert_eq!(
        explanation_of(&mut session, &Question::Leader(t0())),
        "\
Broker 1 is the leader of t-0 in leader epoch 0.
15.6 s ago, the controller elected broker 1 as the leader of t-0 in leader epoch 0, because the topic was created.
Just now, broker 1 crashed.
The session of broker 1 expires in 8.035 s, unless a heartbeat arrives first (broker.session.timeout.ms is 9 s). The controller fences a broker without a session, which takes it out of the ISR."
    );
    run_steps(&mut session, "advance 15s\nstart 2\nadvance 5s");
    let no_leader = "\
The controller trusts only replica 1 to have all committed records, and a clean election needs such a replica to be back.
20 s ago, broker 1 crashed.
Replica 2 is up but may be missing records, and unclean.leader.election.enable is false for this topic.
Replica 2 is not in the ELR, because the ISR had min.insync.replicas members without it, and so could commit records that it lacks.";
    assert_eq!(
        explanation_of(&mut session, &Question::Leader(t0())),
        format!("t-0 has no leader.\n{no_leader}")
    );
    let write = "Producers cannot write to t-0, because the partition has no leader.";
    assert_eq!(explanation_of(&mut session, &Question::Produce(t0())), format!("{write}\n{no_leader}"));
    run_steps(&mut session, "start 1\nadvance 10s");
    assert_eq!(
        explanation_of(&mut session, &Question::Leader(t0())),
        "\
Broker 1 is the leader of t-0 in leader epoch 2.
10 s ago, the controller elected broker 1 as the leader of t-0 in leader epoch 2, because a broker was unfenced.
The election was unclean: broker 1 was not in the ISR or the ELR, but was the last known leader."
    );
    let isr = |replica| Question::Isr(t0(), Some(NodeId(replica)));
    assert_eq!(explanation_of(&mut session, &isr(2)), "Replica 2 is in the ISR of t-0.");
    assert_eq!(
        explanation_of(&mut session, &isr(3)),
        "Broker 3 has no replica of t-0. The partition has replicas 1 and 2."
    );
}

#[test]
fn open_transaction_hides_later_records_from_read_committed() {
    let mut session = session_after(
        "create-topic t replicas=\"1,2,3\"\nproducer p\nproducer q transactional-id=T\ntransaction q init\ntransaction q begin\nproduce p a\n\
         produce q b\nproduce p c\nsettle\nadvance 5s",
    );
    assert_eq!(
        explanation_of(&mut session, &consume(2, true)),
        "\
A consumer with isolation.level=read_committed does not see offset 2 of t-0 yet, because it reads only below the last stable offset, which is 1.
The last stable offset is held back by transaction T, which started 5.5 s ago and is in state Ongoing.
Unless the producer commits or aborts it, it exceeds transaction.timeout.ms (60 s) in 54.5 s. The coordinator (broker 3) checks every 10 s for such transactions, to abort them."
    );
    assert_eq!(explanation_of(&mut session, &consume(2, false)), "Offset 2 of t-0 is visible to consumers.");
    assert_eq!(
        explanation_of(&mut session, &consume(7, true)),
        "Offset 7 of t-0 does not exist yet: the log end offset is 3."
    );
    run_steps(&mut session, "transaction q commit\nsettle");
    let sees = "Offset 2 of t-0 is visible to consumers, unless its transaction was aborted.";
    assert_eq!(explanation_of(&mut session, &consume(2, true)), sees);
}

#[test]
fn stable_group_names_a_member_that_started_after_all_records() {
    let mut session = session_after(
        "create-topic t\nproducer p\nconsumer c group=g\nproduce p count=3 to=t-0\nsubscribe c t\npoll c within=9s",
    );
    let group = Question::Group("g".into());
    let cause = "Client c has received no record, because it started at offset 3 of t-0";
    let explanation = explanation_of(&mut session, &group);
    assert!(explanation.contains(cause), "{explanation}");
    run_steps(&mut session, "produce p a to=t-0\npoll c at-least=1");
    assert!(!explanation_of(&mut session, &group).contains(cause));
}

#[test]
fn classic_rebalance_waits_for_unresponsive_member() {
    let mut session = session_after(
        "create-topic t replicas=\"1,2,3\"\nconsumer a group=g session-timeout=10s heartbeat=1s\nconsumer b group=g\nsubscribe a t\n\
         poll a within=10s",
    );
    let group = Question::Group("g".into());
    assert_eq!(
        explanation_of(&mut session, &group),
        "Group g is not rebalancing: its state is Stable.\n10 s ago, group g completed its rebalance (Stable): assignment stored."
    );
    let silent = member(&mut session, "a");
    run_steps(
        &mut session,
        "fault Heartbeat client=a do=drop as=silence\nsubscribe b t\npoll b within=60s wait=#false\nadvance 4s",
    );
    assert_eq!(
        explanation_of(&mut session, &group),
        format!(
            "\
Group g is rebalancing and waiting for its members to join.
4 s ago, group g started a rebalance and is waiting for its members to rejoin (PreparingRebalance): new member.
Member {silent} has not sent JoinGroup yet.
The group waits at most another 296 s.
A member that keeps sending heartbeats joins at its next poll, and the group waits for the longest max.poll.interval.ms of its members.
The session of member {silent} expires in 6 s, unless it sends a heartbeat (session.timeout.ms is 10 s).
Requests of the clients that need its coordinator (broker 2) have been delayed or have failed.
4 s ago, fault #0 was injected: drop every Heartbeat request from client \"a\"."
        )
    );
}

#[test]
fn isolated_leader_shrinks_isr_and_commits_nothing() {
    let mut session = session_after(
        "create-topic t replicas=\"1,2,3\" min.insync.replicas=2\nproducer p\nproduce p a\nsettle\ncut 1 2 3 as=cable\nadvance 1s\n\
         send p b\nadvance 9s",
    );
    let follower = |id: i32| {
        format!(
            "Replica {id} was last caught up 10 s ago.\n10 s ago, fault #{} was injected: cut 1 <-> {id}.\nUnless replica {id} catches up, \
             it exceeds replica.lag.time.max.ms (30 s) at the leader's check in 34.4 s. That check proposes an ISR without such a follower.",
            id - 2
        )
    };
    assert_eq!(
        explanation_of(&mut session, &Question::HighWatermark(t0())),
        format!(
            "\
The high watermark of t-0 is 1, because replicas 2 and 3, which are in the ISR, have not replicated offset 1 yet. The log end offset of the leader (broker 1) is 2.
{}
{}
The rest of the ISR has fewer members than min.insync.replicas (2), which the high watermark also needs to advance.",
            follower(2),
            follower(3)
        )
    );
    run_steps(&mut session, "advance 40s\nexpect { partition isr=\"1\" high-watermark=1; }");
}

#[test]
fn member_waits_for_partitions_that_another_has_not_revoked() {
    let mut session = session_after(
        "create-topic t partitions=2 replicas=\"1,2,3\"\nconsumer a group=g protocol=consumer\nconsumer b group=g protocol=consumer\n\
         subscribe a t\npoll a within=10s\nfault ConsumerGroupHeartbeat client=a do=drop as=silence\nsubscribe b t\n\
         poll b within=60s wait=#false\nadvance 10s",
    );
    let text = explanation_of(&mut session, &Question::Group("g".into()));
    let (a, b) = (member(&mut session, "a"), member(&mut session, "b"));
    assert!(
        text.starts_with("Group g is rebalancing: not all members have reached their target assignment.\n"),
        "{text}"
    );
    assert!(
        text.contains(&format!("Member {a} has not sent the heartbeat that gets its new assignment yet.")),
        "{text}"
    );
    assert!(text.contains(&format!("Member {b} is waiting for t-")), "{text}");
    assert!(text.contains(", which another member still owns."), "{text}");
}

#[test]
fn failed_expectation_includes_explanation() {
    let mut session = session_after(
        "create-topic t replicas=\"1,2\"\nproducer p acks=1\nproduce p a\nsettle\npause 2\nadvance 1s\nproduce p b",
    );
    let entries =
        session.run_steps("steps", "expect { partition leader=1 log-end=3 high-watermark=2; }").unwrap();
    let failures = &entries.last().unwrap().failures;
    let [log_end, high_watermark] = &failures[..] else { panic!("{failures:#?}") };
    assert_eq!((log_end.actual.as_str(), &log_end.explanation), ("log end 2", &None));
    let explanation = high_watermark.explanation.as_deref().unwrap();
    assert!(
        explanation.starts_with(
            "The high watermark of t-0 is 1, because replica 2, which is in the ISR, has not replicated offset 1 yet"
        ),
        "{explanation}"
    );
    assert!(explanation.contains("\nBroker 2 is paused.\n"), "{explanation}");
    let shown = crate::report::text::entries(&entries[entries.len() - 1..]);
    assert!(
        shown.contains(
            "actual    high watermark 1\n                    why       The high watermark of t-0 is 1"
        ),
        "{shown}"
    );
}

#[test]
fn leaders_return_at_the_next_check_unless_the_assignment_is_uneven() {
    let mut session = session_after("create-topic t partitions=6 replicas=\"1,2,3\"\nrestart 1\nadvance 30s");
    assert_eq!(
        explanation_of(&mut session, &Question::Balance),
        "\
Of 6 partitions, broker 1 leads 0, broker 2 leads 6 and broker 3 leads 0.
Broker 1 is the preferred leader of 6 partitions that it does not lead.
The controller's next check for preferred leaders is in 269.9 s (leader.imbalance.check.interval.seconds). With the current ISRs, it can move 6 partitions back.
The assignment itself is uneven: broker 1 is the first replica of 6 partitions, and broker 2 of 0. No election changes that; it takes a reassignment that reorders the replicas."
    );
    run_steps(&mut session, "advance 271s\nexpect { partition t-5 leader=1; }");
}

/// Returns the member id that the coordinator assigned to the client with this `client.id`.
fn member(session: &mut Session<SimulatedBackend>, client: &str) -> String {
    let groups = session.backend().groups();
    let members = groups.values().flat_map(|group| &group.group.members);
    members.filter(|(_, of)| **of == *client).map(|(id, _)| id.to_string()).next().unwrap()
}
