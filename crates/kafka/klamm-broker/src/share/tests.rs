//! Tests a share-partition against what its members observe: no record is acquired by two members,
//! and none is lost.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::Timestamp;
use klamm_common::state::RecordState;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, StrBytes};
use proptest::prelude::*;

use super::acknowledge::{Acknowledgement, RENEW};
use super::acquire::{Acquired, Acquisition, OffsetRange, count};
use super::partition::{Limits, SharePartition};
use klamm_coordinator::share_coordinator::state::{StateBatch, combine};

const LOCK_MS: u64 = 1_000;
const LIMITS: Limits =
    Limits { max_in_flight: 40, max_deliveries: 4, lock_ms: LOCK_MS, renews: true, dead_letters: false };

fn member(n: u8) -> StrBytes {
    StrBytes::from_string(format!("m{n}"))
}

/// A share-partition with its log and persisted state.
struct Leader {
    partition: SharePartition,
    log: Vec<OffsetRange>,
    /// The batches of the log that belong to aborted transactions.
    aborted: Vec<OffsetRange>,
    now: Timestamp,
    stored_start: i64,
    stored: Vec<StateBatch>,
    /// Pending writes: the start offset, the changes, and whether they complete a member's
    /// transition.
    writes: VecDeque<(i64, Vec<StateBatch>, bool)>,
    /// The ranges that the last acknowledgement renewed.
    renewed: Vec<OffsetRange>,
}

impl Leader {
    fn new() -> Self {
        let mut partition = SharePartition::new(1);
        assert!(partition.load(0, 0, &[], 4));
        Self {
            partition,
            log: Vec::new(),
            aborted: Vec::new(),
            now: Timestamp::ZERO,
            stored_start: 0,
            stored: Vec::new(),
            writes: VecDeque::new(),
            renewed: Vec::new(),
        }
    }

    fn produce(&mut self, records: i64) {
        let base_offset = self.end();
        self.log.push((base_offset, base_offset + records - 1));
    }

    fn produce_aborted(&mut self, records: i64) {
        self.produce(records);
        self.aborted.extend(self.log.last().copied());
    }

    fn end(&self) -> i64 {
        self.log.last().map_or(0, |(_, last)| last + 1)
    }

    fn fetch(&mut self, n: u8, max_records: i32, batch_size: i32, batches: usize) -> Vec<Acquired> {
        self.fetch_as(n, max_records, false, batch_size, batches)
    }

    /// Like [`Leader::fetch`], with `max_records` as a hard limit.
    fn fetch_strictly(&mut self, n: u8, max_records: i32) -> Vec<Acquired> {
        self.fetch_as(n, max_records, true, 500, 9)
    }

    fn fetch_as(
        &mut self,
        n: u8,
        max_records: i32,
        strict: bool,
        batch_size: i32,
        batches: usize,
    ) -> Vec<Acquired> {
        if !self.partition.can_acquire(LIMITS) {
            return Vec::new();
        }
        let fetch_offset = self.partition.next_fetch_offset();
        let read = self.log.iter().filter(|(_, last)| *last >= fetch_offset).take(batches);
        let read: Vec<OffsetRange> = read.copied().collect();
        let aborted: Vec<OffsetRange> =
            read.iter().filter(|span| self.aborted.contains(span)).copied().collect();
        let request = Acquisition {
            member: &member(n),
            batch_size,
            max_records,
            strict,
            fetch_offset,
            log: &read,
            aborted: &aborted,
        };
        self.partition.acquire(&request, LIMITS, self.now)
    }

    fn acknowledge(&mut self, n: u8, first: i64, last: i64, types: &[i8]) -> Result<(), ErrorCode> {
        let ack = Acknowledgement { first, last, types: types.to_vec() };
        let (renewed, changes) = self.partition.acknowledge(&member(n), &[ack], LIMITS, self.now);
        self.renewed = renewed;
        self.write(changes.map_err(|rejection| rejection.code)?, true);
        Ok(())
    }

    fn write(&mut self, changes: Vec<StateBatch>, ends: bool) {
        if !changes.is_empty() {
            self.writes.push_back((self.partition.start_offset, changes, ends));
        }
    }

    /// Completes or fails the oldest pending write.
    fn finish_write(&mut self, written: bool) {
        let Some((start, changes, ends)) = self.writes.pop_front() else { return };
        if written {
            self.stored_start = self.stored_start.max(start);
            self.stored = combine(&self.stored, &changes, self.stored_start);
        }
        if ends {
            self.partition.complete_transitions(&changes, written, self.now);
        } else if written {
            self.partition.on_expiry_persisted();
        }
    }

    fn advance(&mut self, millis: u64) {
        self.now += Duration::from_millis(millis);
        let changes = self.partition.expire(LIMITS, self.now);
        self.write(changes, false);
    }

    fn state(&self, offset: i64) -> Option<RecordState> {
        self.partition.states().get(&offset).map(|state| state.state)
    }
}

#[test]
fn records_are_acquired_by_one_member_at_a_time() {
    let mut leader = Leader::new();
    leader.produce(10);
    assert_eq!(leader.fetch(1, 500, 500, 9), [Acquired { first: 0, last: 9, deliveries: 1 }]);
    assert_eq!(leader.fetch(2, 500, 500, 9), []);
    leader.acknowledge(1, 0, 4, &[1]).unwrap();
    leader.acknowledge(1, 5, 9, &[1, 2, 3, 2, 0]).unwrap();
    leader.finish_write(true);
    leader.finish_write(true);
    assert_eq!(leader.partition.start_offset, 6);
    // Both available records are acquired in one fetch, since neither is throttled yet.
    let again = leader.fetch(2, 500, 500, 9);
    assert_eq!(again, [6, 8].map(|at| Acquired { first: at, last: at, deliveries: 2 }));
}

#[test]
fn unacknowledged_records_are_redelivered_up_to_the_limit() {
    let mut leader = Leader::new();
    leader.produce(1);
    for deliveries in 1..=LIMITS.max_deliveries {
        assert_eq!(leader.fetch(1, 500, 500, 9), [Acquired { first: 0, last: 0, deliveries }]);
        leader.advance(LOCK_MS - 1);
        assert_eq!(leader.state(0), Some(RecordState::Acquired));
        leader.advance(1);
        leader.finish_write(true);
    }
    assert_eq!(leader.partition.start_offset, 1);
    assert_eq!(leader.fetch(1, 500, 500, 9), []);
}

#[test]
fn renewal_restarts_the_lock_without_counting_as_a_delivery() {
    let mut leader = Leader::new();
    leader.produce(4);
    leader.fetch(1, 500, 500, 9);
    leader.advance(LOCK_MS - 1);
    // Renew two of the four records and accept one.
    leader.acknowledge(1, 0, 2, &[RENEW, RENEW, 1]).unwrap();
    assert_eq!((leader.renewed.as_slice(), leader.writes.len()), (&[(0, 1)][..], 1));
    leader.finish_write(true);
    leader.advance(1);
    assert_eq!(leader.fetch(2, 500, 500, 9), [Acquired { first: 3, last: 3, deliveries: 2 }]);
    leader.advance(LOCK_MS - 2);
    assert_eq!(leader.fetch(2, 500, 500, 9), []);
    leader.acknowledge(1, 0, 1, &[RENEW]).unwrap();
    assert!(leader.writes.len() == 1, "renewals are not persisted; the only write is the expiry of offset 3");
    leader.advance(LOCK_MS - 1);
    assert_eq!(leader.state(0), Some(RecordState::Acquired));
    leader.advance(1);
    assert_eq!(
        leader.acknowledge(1, 0, 1, &[RENEW]),
        Err(ErrorCode::InvalidRecordState),
        "the lock has expired"
    );
    let again = leader.fetch(2, 500, 500, 9);
    assert_eq!(again.first().map(|a| (a.first, a.deliveries)), Some((0, 2)));
}

#[test]
fn renewal_is_rejected_when_disabled_for_the_group() {
    let mut leader = Leader::new();
    leader.produce(2);
    leader.fetch(1, 500, 500, 9);
    let none = Limits { renews: false, ..LIMITS };
    for ack in [(0, 1, RENEW), (0, 0, RENEW)] {
        let ack = Acknowledgement { first: ack.0, last: ack.1, types: vec![ack.2] };
        let (renewed, result) = leader.partition.acknowledge("m1", &[ack], none, leader.now);
        assert_eq!(
            (renewed, result.map_err(|rejection| rejection.code)),
            (vec![], Err(ErrorCode::InvalidRecordState))
        );
    }
    leader.acknowledge(1, 0, 1, &[1]).unwrap();
}

#[test]
fn strict_record_limit_splits_log_batches() {
    let mut leader = Leader::new();
    leader.produce(10);
    leader.produce(3);
    let one = |first, last, deliveries| [Acquired { first, last, deliveries }];
    assert_eq!(leader.fetch_strictly(1, 4), one(0, 3, 1));
    assert_eq!((leader.partition.end_offset, leader.state(4)), (9, Some(RecordState::Available)));
    assert_eq!(leader.fetch_strictly(2, 5), one(4, 8, 1));
    leader.acknowledge(1, 0, 3, &[2]).unwrap();
    leader.finish_write(true);
    assert_eq!(leader.fetch_strictly(2, 3), one(0, 2, 2));
    // The rest of the first batch, and as much of the second as the limit allows.
    let rest = [(3, 3, 2), (9, 9, 1), (10, 10, 1)].map(|(first, last, deliveries)| Acquired {
        first,
        last,
        deliveries,
    });
    assert_eq!(leader.fetch_strictly(3, 3), rest);
    assert_eq!(leader.fetch_strictly(3, 9), one(11, 12, 1));
    assert_eq!(leader.fetch_strictly(3, 9), []);
}

#[test]
fn aborted_batches_are_filtered_from_acquired_records() {
    let given = |spans: &[(i64, i64, i16)]| -> Vec<Acquired> {
        spans
            .iter()
            .map(|(first, last, deliveries)| Acquired { first: *first, last: *last, deliveries: *deliveries })
            .collect()
    };
    let mut leader = Leader::new();
    leader.produce(4);
    leader.produce_aborted(4);
    leader.produce(2);
    leader.produce_aborted(1);
    leader.produce_aborted(1);
    leader.produce(2);
    // One in-flight batch, of which three log batches remain.
    assert_eq!(leader.fetch(1, 500, 500, 9), given(&[(0, 3, 1), (8, 9, 1), (12, 13, 1)]));
    for at in [4, 7, 10, 11] {
        assert_eq!(leader.state(at), Some(RecordState::Archived), "{at}");
    }
    assert_eq!(
        leader.acknowledge(1, 0, 7, &[1]),
        Err(ErrorCode::InvalidRecordState),
        "offset 4 is not acquired"
    );
    leader.advance(LOCK_MS);
    assert_eq!(leader.fetch(2, 500, 500, 9), given(&[(0, 3, 2), (8, 9, 2), (12, 13, 2)]));
    leader.acknowledge(2, 0, 3, &[1]).unwrap();
    leader.finish_write(true);
    leader.finish_write(true);
    assert_eq!(leader.partition.start_offset, 8, "the start offset advances past the aborted records");
}

#[test]
fn partially_read_aborted_batch_is_archived_in_parts() {
    let mut leader = Leader::new();
    leader.produce(2);
    leader.produce_aborted(6);
    leader.produce(1);
    assert_eq!(leader.fetch_strictly(1, 4), [Acquired { first: 0, last: 1, deliveries: 1 }]);
    let states = |leader: &Leader| [3, 4].map(|at| leader.state(at));
    assert_eq!(states(&leader), [Some(RecordState::Archived), Some(RecordState::Available)]);
    assert_eq!(leader.fetch_strictly(1, 4), [], "the rest of the aborted batch");
    assert_eq!(states(&leader), [Some(RecordState::Archived); 2]);
    assert_eq!(leader.fetch_strictly(1, 4), [Acquired { first: 8, last: 8, deliveries: 1 }]);
}

#[test]
fn start_offset_inside_an_aborted_batch_skips_it() {
    let mut leader = Leader::new();
    leader.produce_aborted(6);
    leader.produce(1);
    leader.partition = SharePartition::new(1);
    assert!(leader.partition.load(0, 4, &[], 4));
    assert_eq!(leader.fetch(1, 500, 500, 9), [Acquired { first: 6, last: 6, deliveries: 1 }]);
}

/// Kafka 4.3.1 was observed to stall this way at `group.share.partition.max.record.locks`
/// consecutive aborted records.
#[test]
fn aborted_transaction_that_fills_the_in_flight_window_stalls_delivery() {
    let mut leader = Leader::new();
    leader.produce_aborted(LIMITS.max_in_flight.into());
    leader.produce(1);
    for _ in 0..LIMITS.max_deliveries {
        assert_eq!(leader.fetch(1, 500, 500, 9), [], "no acknowledgement can advance the window");
        leader.advance(LOCK_MS);
    }
}

#[test]
fn redelivery_is_throttled_down_to_a_single_record() {
    let mut leader = Leader::new();
    leader.produce(8);
    let mut sizes = Vec::new();
    for _ in 0..4 {
        let acquired = leader.fetch(1, 500, 500, 9);
        sizes.push(acquired.iter().map(|a| a.last - a.first + 1).sum::<i64>());
        for a in acquired {
            leader.acknowledge(1, a.first, a.last, &[2]).unwrap();
            leader.finish_write(true);
        }
    }
    // Eight records at first, half of them on the second redelivery, and one on the last.
    assert_eq!(sizes, [8, 8, 4, 1]);
}

#[test]
fn transition_is_rolled_back_when_its_write_fails() {
    let mut leader = Leader::new();
    leader.produce(4);
    leader.fetch(1, 500, 500, 9);
    leader.acknowledge(1, 0, 3, &[1]).unwrap();
    assert_eq!(
        leader.acknowledge(1, 0, 3, &[1]),
        Err(ErrorCode::InvalidRecordState),
        "the transition is being persisted"
    );
    leader.finish_write(false);
    assert_eq!(leader.state(0), Some(RecordState::Acquired));
    leader.acknowledge(1, 0, 3, &[1]).unwrap();
    // The lock expires while the transition is being persisted, so the rollback releases the
    // records.
    leader.advance(LOCK_MS);
    assert_eq!(leader.state(0), Some(RecordState::Acknowledged));
    leader.finish_write(false);
    assert_eq!(leader.state(0), Some(RecordState::Available));
    assert_eq!(leader.fetch(2, 500, 500, 9), [Acquired { first: 0, last: 3, deliveries: 2 }]);
}

#[test]
fn acknowledging_unacquired_records_is_rejected() {
    let mut leader = Leader::new();
    leader.produce(4);
    leader.produce(4);
    assert_eq!(leader.acknowledge(1, 0, 3, &[1]), Err(ErrorCode::InvalidRecordState), "never acquired");
    leader.fetch(1, 1, 500, 1);
    let before = leader.partition.clone();
    for (n, first, last, types, error) in [
        (2, 0, 3, &[1][..], ErrorCode::InvalidRecordState),
        (1, 0, 7, &[1], ErrorCode::InvalidRequest),
        (1, 5, 6, &[1], ErrorCode::InvalidRequest),
        (1, 0, 3, &[5], ErrorCode::InvalidRequest),
        (2, 0, 3, &[RENEW], ErrorCode::InvalidRecordState),
        (1, 0, 3, &[-1], ErrorCode::InvalidRequest),
        (1, 0, 3, &[], ErrorCode::InvalidRequest),
        (1, -5, -1, &[1], ErrorCode::None),
        (1, i64::MAX - 1, i64::MAX, &[1], ErrorCode::InvalidRequest),
    ] {
        let actual = leader.acknowledge(n, first, last, types).err().unwrap_or(ErrorCode::None);
        assert_eq!(actual, error, "{n} {first} {last} {types:?}");
        assert_eq!(leader.partition, before, "{n} {first} {last} {types:?}");
    }
    // The whole request is rejected, although its first half is valid.
    let half = [
        Acknowledgement { first: 0, last: 1, types: vec![1] },
        Acknowledgement { first: 6, last: 7, types: vec![1] },
    ];
    leader.partition.acknowledge("m1", &half, LIMITS, leader.now).1.unwrap_err();
    assert!((0..4).all(|at| leader.state(at) == Some(RecordState::Acquired)));
}

#[test]
fn records_below_the_log_start_offset_are_archived() {
    let mut leader = Leader::new();
    leader.produce(4);
    leader.produce(4);
    leader.fetch(1, 500, 2, 9);
    leader.acknowledge(1, 0, 3, &[2]).unwrap();
    leader.finish_write(true);
    leader.partition.advance_start_offset(6);
    assert_eq!(leader.state(0), Some(RecordState::Archived));
    // The member can still acknowledge its records. Deleted ones stay acquired until their lock
    // expires.
    leader.acknowledge(1, 4, 7, &[1]).unwrap();
    leader.finish_write(true);
    assert_eq!((leader.partition.start_offset, leader.state(5)), (6, Some(RecordState::Acquired)));
    leader.advance(LOCK_MS);
    leader.finish_write(true);
    assert_eq!((leader.partition.start_offset, leader.partition.in_flight()), (8, 0));
}

#[test]
fn inconsistent_stored_state_is_rejected() {
    let batch = |first, last, state| StateBatch { first, last, state, count: 1 };
    for invalid in [
        vec![batch(4, 9, 0)],
        vec![batch(9, 8, 0)],
        vec![batch(5, 9, 0), batch(8, 12, 0)],
        vec![batch(5, 9, 7)],
        vec![batch(5, i64::MAX, 0)],
    ] {
        assert!(!SharePartition::new(0).load(0, 5, &invalid, 4), "{invalid:?}");
    }
    let mut partition = SharePartition::new(0);
    assert!(partition.load(3, 5, &[batch(5, 6, 2), batch(9, 9, 0)], 4));
    assert_eq!((partition.start_offset, partition.next_fetch_offset()), (7, 7), "the gap is fetched next");
}

#[derive(Debug, Clone)]
enum Step {
    Produce(i64),
    ProduceAborted(i64),
    Fetch { member: u8, max_records: i32, strict: bool, batch_size: i32, batches: usize },
    Acknowledge { member: u8, skip: usize, take: i64, types: Vec<i8> },
    Forge { member: u8, first: i64, len: i64, ack_type: i8 },
    Release(u8),
    Advance(u64),
    Write(bool),
    Reload,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        3 => (1_i64..9).prop_map(Step::Produce),
        1 => (1_i64..9).prop_map(Step::ProduceAborted),
        6 => (0_u8..3, 1_i32..20, prop::bool::ANY, 1_i32..10, 1_usize..5).prop_map(
            |(member, max_records, strict, batch_size, batches)| {
                Step::Fetch { member, max_records, strict, batch_size, batches }
            }
        ),
        6 => (0_u8..3, 0_usize..4, 1_i64..9, prop::collection::vec(0_i8..5, 1..3)).prop_map(
            |(member, skip, take, types)| Step::Acknowledge { member, skip, take, types }
        ),
        2 => (0_u8..3, -3_i64..60, 0_i64..12, 0_i8..5)
            .prop_map(|(member, first, len, ack_type)| Step::Forge { member, first, len, ack_type }),
        1 => (0_u8..3).prop_map(Step::Release),
        2 => (1_u64..LOCK_MS * 2).prop_map(Step::Advance),
        6 => prop::bool::weighted(0.9).prop_map(Step::Write),
        1 => Just(Step::Reload),
    ]
}

/// The members' view: which member has acquired each record and until when, and which records are
/// complete.
#[derive(Default)]
struct Model {
    held: SortedMap<i64, (u8, Timestamp)>,
    done: SortedSet<i64>,
}

impl Model {
    fn record_renewed(&mut self, now: Timestamp, renewed: &[OffsetRange]) {
        for at in renewed.iter().flat_map(|(first, last)| *first..=*last) {
            if let Some((_, until)) = self.held.get_mut(&at) {
                *until = now + Duration::from_millis(LOCK_MS);
            }
        }
    }

    fn record_acquired(&mut self, now: Timestamp, n: u8, acquired: &[Acquired]) -> Result<(), TestCaseError> {
        for a in acquired {
            prop_assert!(a.deliveries >= 1 && a.deliveries <= LIMITS.max_deliveries, "{a:?}");
            for offset in a.first..=a.last {
                prop_assert!(!self.done.contains(&offset), "{offset} was already complete");
                if let Some((holder, until)) = self.held.get(&offset) {
                    prop_assert!(*until <= now, "{n} acquired {offset}, which {holder} holds until {until}");
                }
                self.held.insert(offset, (n, now + Duration::from_millis(LOCK_MS)));
            }
        }
        Ok(())
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, ..ProptestConfig::default() })]

    #[test]
    fn no_record_is_lost_or_acquired_twice(steps in prop::collection::vec(step(), 1..80)) {
        let mut leader = Leader::new();
        let mut model = Model::default();
        // Apply each step to both the partition and the model.
        for step in steps {
            match step {
                Step::Produce(records) => leader.produce(records),
                Step::ProduceAborted(records) => {
                    leader.produce_aborted(records);
                    // The transaction marker is acquired like a record, and the consumer skips it.
                    leader.produce(1);
                }
                Step::Fetch { member, max_records, strict, batch_size, batches } => {
                    let acquired = leader.fetch_as(member, max_records, strict, batch_size, batches);
                    prop_assert!(!strict || count(&acquired) <= i64::from(max_records), "{:?}", acquired);
                    for (first, last) in &leader.aborted {
                        let given = acquired.iter().find(|a| a.first <= *last && a.last >= *first);
                        prop_assert!(given.is_none(), "{:?} has records of an aborted transaction", given);
                    }
                    model.record_acquired(leader.now, member, &acquired)?;
                }
                Step::Acknowledge { member, skip, take, types } => {
                    let mut mine = model.held.iter().filter(|(_, (holder, _))| *holder == member).map(|(at, _)| *at);
                    let Some(first) = mine.nth(skip) else { continue };
                    let held = |at: &i64| model.held.get(at).is_some_and(|(holder, _)| *holder == member);
                    let last = (first..first + take).take_while(held).last().unwrap_or(first);
                    let types: Vec<i8> = match types.as_slice() {
                        [one] => vec![*one],
                        more => (first..=last).map(|at| more[at as usize % more.len()]).collect(),
                    };
                    let accepted = leader.acknowledge(member, first, last, &types).is_ok();
                    model.record_renewed(leader.now, &leader.renewed);
                    if accepted {
                        let kept = |at| leader.renewed.iter().any(|(first, last)| (*first..=*last).contains(&at));
                        for at in (first..=last).filter(|at| !kept(*at)) {
                            model.held.remove(&at);
                        }
                    }
                }
                Step::Forge { member, first, len, ack_type } => {
                    let mine = |at: i64| model.held.get(&at).is_some_and(|(holder, _)| *holder == member);
                    if (first..=first + len).all(mine) {
                        continue;
                    }
                    let mut before = leader.partition.states();
                    let accepted = leader.acknowledge(member, first, first + len, &[ack_type]).is_ok();
                    model.record_renewed(leader.now, &leader.renewed);
                    if !accepted || ack_type == RENEW {
                        for at in leader.renewed.iter().flat_map(|(first, last)| *first..=*last) {
                            prop_assert_eq!(model.held.get(&at).map(|(holder, _)| *holder), Some(member));
                            if let Some(state) = before.get_mut(&at) {
                                state.lock = Some(leader.now + Duration::from_millis(LOCK_MS));
                            }
                        }
                        prop_assert_eq!(leader.partition.states(), before);
                    } else {
                        // Offsets before the start offset are ignored. The rest were acquired by
                        // this member.
                        for at in first.max(0)..=first + len {
                            model.held.remove(&at);
                        }
                    }
                }
                Step::Release(member_n) => {
                    let changes = leader.partition.release(&member(member_n), LIMITS);
                    leader.write(changes, true);
                    model.held.retain(|_, (holder, _)| *holder != member_n);
                }
                Step::Advance(millis) => {
                    leader.advance(millis);
                    model.held.retain(|_, (_, until)| *until > leader.now);
                }
                Step::Write(written) => leader.finish_write(written),
                Step::Reload => {
                    leader.writes.clear();
                    leader.partition = SharePartition::new(1);
                    prop_assert!(leader.partition.load(0, leader.stored_start, &leader.stored, 4));
                    model.held.clear();
                }
            }
            // A failed write returns the records to the member that held them. The others are
            // complete or available.
            for (at, state) in leader.partition.states() {
                if state.state == RecordState::Acquired && !state.has_ongoing_transition() {
                    let holder = state.member.as_str()[1..].parse::<u8>().unwrap();
                    let until = state.lock.unwrap();
                    let known = model.held.entry(at).or_insert((holder, until));
                    prop_assert_eq!(*known, (holder, until), "the model has a different holder for {}", at);
                }
            }
            for batch in &leader.stored {
                if RecordState::from_id(batch.state).unwrap().is_terminal() {
                    model.done.extend(batch.first..=batch.last);
                }
            }
            let start = leader.partition.start_offset;
            prop_assert!(start <= leader.end());
            let states = leader.partition.states();
            let done = states.range(start..).filter(|(_, state)| state.state.is_terminal()).count();
            prop_assert_eq!(leader.partition.delivery_complete_count(), i32::try_from(done).unwrap());
            prop_assert!(leader.partition.first_lock_expiry().is_none_or(|lock| lock > leader.now
                || leader.partition.states().values().all(|s| s.lock != Some(lock) || s.has_ongoing_transition())));
        }

        // Finally, one member acquires and accepts all remaining records.
        while !leader.writes.is_empty() {
            leader.finish_write(true);
        }
        leader.advance(LOCK_MS * 2);
        while !leader.writes.is_empty() {
            leader.finish_write(true);
        }
        for _ in 0..2_000 {
            // A fetch that reads only an aborted transaction returns nothing, so keep fetching.
            if leader.partition.next_fetch_offset() == leader.end() {
                break;
            }
            for a in leader.fetch(9, 500, 500, 100) {
                leader.acknowledge(9, a.first, a.last, &[1]).unwrap();
                leader.finish_write(true);
            }
        }
        prop_assert_eq!(leader.partition.next_fetch_offset(), leader.end(), "{:?}", leader.partition);
        // As in Kafka, the start offset stays before a gap in the loaded state until newer records
        // are acquired.
        for (at, state) in leader.partition.states() {
            prop_assert!(state.state.is_terminal(), "{} never reached a terminal state: {:?}", at, state);
        }
    }
}
