//! Tests of the runtime alone, with a stub coordinator that only records the base offsets of
//! batches.

use std::time::Duration;

use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::{ErrorCode, KafkaVersion, RecordBatch};

use super::{Led, Loaded, Partitions, Piece, StateTopic};
use crate::group::GroupTimer;
use crate::host::{CoordinatorTimer, GROUP_METADATA_TOPIC};
use crate::testing::{Driver, FakeBroker, broker_config};

static TOPIC: StateTopic = StateTopic {
    name: GROUP_METADATA_TOPIC,
    load: |partition| GroupTimer::Load { partition }.into(),
    write_timeout: |partition| GroupTimer::WriteTimeout { partition }.into(),
};

const LOAD: CoordinatorTimer = CoordinatorTimer::Group(GroupTimer::Load { partition: 0 });
const WRITE_TIMEOUT: CoordinatorTimer = CoordinatorTimer::Group(GroupTimer::WriteTimeout { partition: 0 });

/// A stub coordinator. Its state is the base offsets of the batches, and its deferred events are
/// strings.
struct Bare {
    driver: Driver,
    partitions: Partitions<Vec<i64>, &'static str>,
}

impl Bare {
    /// Creates a stub whose log has `batches` batches of one record each.
    fn new(batches: i64) -> Self {
        let log = (0..batches).map(|offset| batch().stamped(offset, 0)).collect();
        let broker = FakeBroker::with_log(broker_config(KafkaVersion::NEWEST, &[]), log);
        Self { driver: Driver::new(broker), partitions: Partitions::new(&TOPIC, 1) }
    }

    /// Creates a stub that has loaded an empty log, and whose appends are not committed
    /// immediately.
    fn serving() -> Self {
        let mut bare = Self::new(0);
        assert!(bare.elect(1));
        assert_eq!(bare.load(), Some(Loaded::Whole));
        bare.driver.broker.commits = false;
        bare
    }

    fn elect(&mut self, epoch: i32) -> bool {
        let partitions = &mut self.partitions;
        self.driver.step(|broker, ctx| partitions.elected(broker, ctx, 0, epoch, Vec::new()))
    }

    fn load(&mut self) -> Option<Loaded> {
        let partitions = &mut self.partitions;
        let replay = |state: &mut Vec<i64>, piece: Piece| {
            state.extend(piece.batches.iter().map(|batch| batch.header.base_offset));
        };
        self.driver.step(|broker, ctx| partitions.load(broker, ctx, 0, 1, replay))
    }

    fn led(&mut self) -> &mut Led<Vec<i64>, &'static str> {
        self.partitions.serving_mut(0).unwrap()
    }

    /// Appends a record and defers `event` with a timeout of `seconds`.
    fn write(&mut self, who: &'static str, seconds: u64) {
        let log = &mut self.partitions.serving_mut(0).unwrap().log;
        self.driver.step(|broker, ctx| {
            log.append(broker, ctx, batch()).unwrap();
            log.wait(ctx.now + Duration::from_secs(seconds), who);
            log.watch(broker);
        });
    }

    fn committed(&mut self) -> Vec<&'static str> {
        std::iter::from_fn(|| self.led().log.next_committed()).collect()
    }

    /// Returns the write timer's deadline, in seconds on the test clock.
    fn given_up_at(&self) -> Option<i64> {
        self.driver.broker.timers.deadline(&WRITE_TIMEOUT).map(|at| at.as_millis() / 1000)
    }
}

fn batch() -> RecordBatch {
    let mut batch = BatchBuilder::new();
    batch.push(0, Some(b"key"), None, &[]);
    batch.build().unwrap()
}

#[test]
fn a_log_is_loaded_piece_by_piece() {
    let mut bare = Bare::new(5);
    bare.driver.broker.batches_per_read = 1;
    assert_eq!(bare.partitions.serving(0).err(), Some(ErrorCode::NotCoordinator));
    assert_eq!(bare.load(), None, "this broker is not the leader");
    assert!(bare.elect(1));
    for loaded in [2, 4] {
        assert_eq!(bare.load(), Some(Loaded::InPart));
        assert_eq!(bare.partitions.serving(0).err(), Some(ErrorCode::CoordinatorLoadInProgress));
        assert_eq!(bare.partitions.iter().next().unwrap().state.len(), loaded);
        let now = bare.driver.now();
        assert_eq!(bare.driver.next_due(now, 0), Some(LOAD), "a timer continues the load");
    }
    assert_eq!(bare.load(), Some(Loaded::Whole));
    assert_eq!(bare.led().state, [0, 1, 2, 3, 4]);
    assert!(bare.driver.broker.timers.is_empty());
    assert_eq!(bare.load(), None, "the log is already loaded");
}

#[test]
fn what_was_not_committed_when_it_was_loaded_is_not_taken_for_committed() {
    let mut bare = Bare::new(3);
    bare.driver.broker.high_watermark = 2;
    bare.elect(1);
    assert_eq!(bare.load(), Some(Loaded::Whole));
    assert!(!bare.led().log.is_committed());
    assert!(!bare.led().log.commit(2), "the high watermark did not move");
    assert!(bare.led().log.commit(3));
    assert!(bare.led().log.is_committed());
}

#[test]
fn a_log_that_cannot_be_read_makes_no_coordinator() {
    let mut bare = Bare::new(3);
    bare.driver.broker.read_error = Some(ErrorCode::KafkaStorageError);
    bare.elect(1);
    assert_eq!(bare.load(), Some(Loaded::Unreadable));
    assert!(bare.partitions.serving(0).is_err());
}

#[test]
fn a_breakpoint_holds_a_coordinator_before_it_reads() {
    let mut bare = Bare::new(1);
    bare.driver.broker.holds_loading = true;
    assert!(!bare.elect(1));
    assert_eq!(bare.partitions.serving(0).err(), Some(ErrorCode::CoordinatorLoadInProgress));
    assert_eq!(bare.load(), Some(Loaded::Whole));
}

#[test]
fn who_leads_on_keeps_its_state() {
    let mut bare = Bare::new(1);
    bare.elect(3);
    bare.load();
    assert!(!bare.elect(5), "there is nothing to load");
    assert!(!bare.elect(4), "a stale election is ignored");
    assert_eq!((bare.led().log.epoch(), bare.led().state.len()), (5, 1));
}

#[test]
fn what_is_committed_is_handed_out_in_the_order_of_its_offsets() {
    let mut bare = Bare::serving();
    bare.write("first", 5);
    bare.write("second", 5);
    bare.write("third", 5);
    assert_eq!(bare.committed(), [""; 0]);
    bare.led().log.commit(2);
    assert_eq!(bare.committed(), ["first", "second"]);
    assert!(!bare.led().log.is_committed());
    bare.led().log.commit(1);
    assert_eq!(bare.committed(), [""; 0], "a lower high watermark has no effect");
    bare.led().log.commit(3);
    assert_eq!(bare.committed(), ["third"]);
    assert!(bare.led().log.is_committed());
}

#[test]
fn who_waits_too_long_is_given_up() {
    let mut bare = Bare::serving();
    bare.write("patient", 60);
    bare.write("hasty", 5);
    bare.write("calm", 30);
    assert_eq!(bare.given_up_at(), Some(6));
    let now = bare.driver.now();
    assert_eq!(bare.driver.next_due(now, 10_000), Some(WRITE_TIMEOUT));
    let now = bare.driver.now();
    assert_eq!(bare.led().log.next_late(now), Some("hasty"));
    assert_eq!(bare.led().log.next_late(now), None);
    let log = &bare.partitions.serving(0).unwrap().log;
    bare.driver.step(|broker, _| log.watch(broker));
    assert_eq!(bare.given_up_at(), Some(31));
    bare.led().log.commit(3);
    assert_eq!(bare.committed(), ["patient", "calm"]);
}

#[test]
fn who_waits_is_handed_back_with_the_partition() {
    let mut bare = Bare::serving();
    bare.write("first", 5);
    bare.write("second", 5);
    let partitions = &mut bare.partitions;
    let mut led = bare.driver.step(|broker, _| partitions.resigned(broker, 0)).unwrap();
    let waited: Vec<_> = std::iter::from_fn(|| led.log.next_abandoned()).collect();
    assert_eq!(waited, ["first", "second"]);
    assert!(bare.driver.broker.timers.is_empty());
    assert_eq!(bare.partitions.serving(0).err(), Some(ErrorCode::NotCoordinator));
}
