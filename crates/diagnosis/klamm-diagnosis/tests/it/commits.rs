//! The committed offset: commits that move it back, and commits in transactions.

use klamm_common::{Rng, TopicPartition};
use klamm_diagnosis::Cause;
use klamm_diagnosis::FindingKind::{CommitRejected, CommitTooLow, LagLeft, NotCommitted, RecordsRedelivered};
use klamm_diagnosis::Severity::Note;
use klamm_history::Reader;
use klamm_history::wait::{LogEnds, RecordCounter, group_progress};
use klamm_wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use klamm_wire::messages::*;
use klamm_wire::{ApiKey, ErrorCode, Request};
use klamm_world::fault::RequestAction;

use crate::diagnoses::subscribe;
use crate::harness::{Client, Harness, Member, TOPIC, body, topic};

/// Returns a cluster with five records, and a member of `billing` that has fetched them.
fn fetched() -> (Harness, Member) {
    let mut cluster = Harness::new();
    cluster.fill(&["a", "b", "c", "d", "e"]);
    let member = subscribe(&mut cluster, "billing", TOPIC, &[0]);
    let reader = cluster.resume(&member, 0);
    cluster.fetch(reader, 5);
    (cluster, member)
}

fn moved_back(offset: i64) -> Option<Cause> {
    Some(Cause::CommitMovedBack { client: "checker".to_owned(), offset })
}

#[test]
fn commit_that_moves_the_offset_back_is_the_cause_of_the_lag() {
    for commits in [&[2, 5, 1][..], &[5, 1, 1], &[5, 3, 1], &[5, 1, 2]] {
        let (mut cluster, member) = fetched();
        for offset in commits {
            cluster.commit(&member, *offset);
        }
        cluster.leave(&member);
        let [lag] = cluster.expect([(LagLeft, Note)]);
        assert_eq!(lag.cause_detail, moved_back(1), "{commits:?}");
        assert!(lag.message.ends_with("left, although it had committed offset 5"), "{lag}");
        let explanation = cluster.analyze().explanation();
        assert!(explanation.contains("cause: checker moved the committed offset back to 1"), "{explanation}");
    }
}

#[test]
fn retried_commit_is_the_cause_while_the_consumer_runs() {
    for (retried, kind) in [(1, NotCommitted), (4, CommitTooLow)] {
        let (mut cluster, member) = fetched();
        cluster.on_next(ApiKey::OffsetCommit, RequestAction::Error(ErrorCode::RequestTimedOut));
        for offset in [retried, 5, retried] {
            cluster.commit(&member, offset);
        }
        let first = cluster.analyze().diagnoses.remove(0);
        assert_eq!((first.kind, first.cause_detail), (kind, moved_back(retried)));
        assert_eq!(first.fault.unwrap().id, Some(0));
    }
}

#[test]
fn rewind_does_not_uncover_a_rejected_commit() {
    let (mut cluster, member) = fetched();
    cluster.on_next(ApiKey::OffsetCommit, RequestAction::Error(ErrorCode::RequestTimedOut));
    for offset in [3, 5, 1] {
        cluster.commit(&member, offset);
    }
    cluster.expect([(CommitRejected, Note)]);
}

#[test]
fn rewind_explains_a_redelivery_but_not_the_lag_of_the_next_consumer() {
    let (mut cluster, first) = fetched();
    for offset in [5, 1, 1] {
        cluster.commit(&first, offset);
    }
    cluster.leave(&first);
    let second = subscribe(&mut cluster, "billing", TOPIC, &[0]);
    cluster.resume(&second, 0);
    cluster.commit(&second, 3);
    cluster.leave(&second);
    let [redelivered, lag] = cluster.expect([(RecordsRedelivered, Note), (LagLeft, Note)]);
    assert_eq!(redelivered.cause_detail, moved_back(1));
    assert_eq!(lag.cause_detail, Some(Cause::StoppedAfterCommit { offset: 3 }));
}

/// A transactional producer that commits the offsets of `billing`.
struct Producer {
    client: Client,
    id: &'static str,
    producer_id: ProducerId,
    epoch: i16,
}

impl Producer {
    /// Initializes a producer, which fences the previous one with its id.
    fn new(cluster: &mut Harness, id: &'static str) -> Self {
        let client = cluster.connect("shop", 3);
        let (producer_id, epoch) = cluster.init_producer(client, Some(id));
        Self { client, id, producer_id: ProducerId(producer_id), epoch }
    }

    fn send_offset(&self, cluster: &mut Harness, member: &Member, offset: i64) {
        let add = AddOffsetsToTxnRequest::default()
            .with_transactional_id(TransactionalId(self.id.into()))
            .with_producer_id(self.producer_id)
            .with_producer_epoch(self.epoch)
            .with_group_id(GroupId(member.group.into()));
        cluster.call(self.client, 3, Request::AddOffsetsToTxn(add));
        let partitions = vec![TxnOffsetCommitRequestPartition::default().with_committed_offset(offset)];
        let commit = TxnOffsetCommitRequest::default()
            .with_transactional_id(TransactionalId(self.id.into()))
            .with_producer_id(self.producer_id)
            .with_producer_epoch(self.epoch)
            .with_group_id(GroupId(member.group.into()))
            .with_member_id(member.id.clone())
            .with_generation_id_or_member_epoch(member.generation)
            .with_topics(vec![
                TxnOffsetCommitRequestTopic::default().with_name(topic()).with_partitions(partitions),
            ]);
        body!(TxnOffsetCommit, cluster.call(self.client, 3, Request::TxnOffsetCommit(commit)));
    }

    fn end(&self, cluster: &mut Harness, committed: bool) {
        let request = EndTxnRequest::default()
            .with_transactional_id(TransactionalId(self.id.into()))
            .with_producer_id(self.producer_id)
            .with_producer_epoch(self.epoch)
            .with_committed(committed);
        cluster.call(self.client, 3, Request::EndTxn(request));
    }
}

#[test]
fn offsets_of_a_transaction_that_has_not_committed_are_lag() {
    let endings: [fn(&mut Harness, &Producer); 4] = [
        |_, _| {},
        |cluster, producer| producer.end(cluster, false),
        |cluster, _| cluster.advance(20_000),
        |cluster, producer| _ = Producer::new(cluster, producer.id),
    ];
    for end in endings {
        let (mut cluster, member) = fetched();
        let producer = Producer::new(&mut cluster, "payments");
        producer.send_offset(&mut cluster, &member, 5);
        end(&mut cluster, &producer);
        let cause = Some(Cause::TransactionNotCommitted { offset: 5 });
        let has_cause = |findings: &[klamm_diagnosis::Finding], kind| {
            findings.iter().any(|finding| finding.kind == kind && finding.cause_detail == cause)
        };
        cluster.advance(6_000);
        assert!(has_cause(&cluster.analyze().diagnoses, NotCommitted));
        cluster.leave(&member);
        assert!(has_cause(&cluster.analyze().findings, LagLeft));
        let next = subscribe(&mut cluster, "billing", TOPIC, &[0]);
        cluster.resume(&next, 0);
        assert!(has_cause(&cluster.analyze().findings, RecordsRedelivered));
    }
}

#[test]
fn transactional_commits_without_a_member_id_can_be_too_low() {
    let (mut cluster, member) = fetched();
    // Before KIP-447, a producer names only the group.
    let group = Member { id: "".into(), generation: -1, ..member };
    let client = cluster.connect("relay", 3);
    let producer = Producer { client, ..Producer::new(&mut cluster, "payments") };
    for offset in 0..5 {
        producer.send_offset(&mut cluster, &group, offset);
        producer.end(&mut cluster, true);
    }
    let explanation = cluster.analyze().explanation();
    assert!(explanation.contains("guess[commit-too-low]"), "{explanation}");
}

fn coordinator_offset(cluster: &Harness) -> i64 {
    let (group, partition) = (Reader::Group("billing".into()), TopicPartition::new(TOPIC, 0));
    let progress = group_progress(
        &cluster.world,
        &group,
        [partition],
        &LogEnds::default(),
        &mut RecordCounter::default(),
    );
    progress.partitions[0].committed.unwrap_or(0)
}

/// Returns the first record that the findings state as left, or the end of the log.
fn stated_offset(cluster: &mut Harness) -> i64 {
    let lag = cluster.analyze().findings.into_iter().find(|finding| finding.kind == LagLeft);
    lag.map_or(5, |lag| lag.offsets[0])
}

#[test]
fn committed_offset_is_the_coordinators_in_generated_sequences() {
    for seed in 0..60 {
        let (mut rng, (mut cluster, member)) = (Rng::from_seed(seed), fetched());
        let mut producers = ["one", "two"].map(|id| Producer::new(&mut cluster, id));
        cluster.commit(&member, 0);
        for _ in 0..=rng.below(16) {
            let (producer, offset) = (&mut producers[rng.below(2) as usize], rng.below(6) as i64);
            match rng.below(12) {
                0 => _ = cluster.commit(&member, offset),
                1..=5 => producer.send_offset(&mut cluster, &member, offset),
                6..=8 => producer.end(&mut cluster, true),
                9 => producer.end(&mut cluster, false),
                10 => *producer = Producer::new(&mut cluster, producer.id),
                _ => {
                    // The open transactions time out, and the commit extends the session.
                    cluster.commit(&member, coordinator_offset(&cluster));
                    cluster.advance(16_000);
                }
            }
        }
        cluster.leave(&member);
        assert_eq!(stated_offset(&mut cluster), coordinator_offset(&cluster), "seed {seed}");
    }
}

#[test]
fn aborted_offset_is_not_among_the_facts() {
    for (committed, count) in [(false, 0), (true, 5)] {
        let (mut cluster, member) = fetched();
        let producer = Producer::new(&mut cluster, "payments");
        producer.send_offset(&mut cluster, &member, 5);
        producer.end(&mut cluster, committed);
        let facts = cluster.analyze().facts.join("\n");
        assert!(facts.contains(&format!("and committed {count}\n")), "{facts}");
    }
}

#[test]
fn stored_commit_counts_although_its_response_is_lost() {
    for (action, offset) in [(RequestAction::CloseBefore, 0), (RequestAction::CloseAfter, 5)] {
        let (mut cluster, member) = fetched();
        cluster.on_next(ApiKey::OffsetCommit, action);
        assert!(cluster.send_commit(&member, 5).is_none());
        let facts = cluster.analyze().facts.join("\n");
        assert_eq!(coordinator_offset(&cluster), offset);
        assert!(facts.contains(&format!("and committed {offset}\n")), "{facts}");
    }
}
