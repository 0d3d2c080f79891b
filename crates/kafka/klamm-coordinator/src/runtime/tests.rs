//! Tests of the runtime alone, with a stub coordinator that only records the base offsets of
//! batches.

use std::time::Duration;

use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::{ErrorCode, KafkaVersion, RecordBatch};

use super::{CoordinatorRuntime, LoadProgress, LoadedChunk, OwnedPartition, StateTopic};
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
struct StubCoordinator {
    driver: Driver,
    partitions: CoordinatorRuntime<Vec<i64>, &'static str>,
}

impl StubCoordinator {
    /// Creates a stub whose log has `batches` batches of one record each.
    fn new(batches: i64) -> Self {
        let log = (0..batches).map(|offset| batch().stamped(offset, 0)).collect();
        let broker = FakeBroker::with_log(broker_config(KafkaVersion::NEWEST, &[]), log);
        Self { driver: Driver::new(broker), partitions: CoordinatorRuntime::new(&TOPIC, 1) }
    }

    /// Creates a stub that has loaded an empty log, and whose appends are not committed
    /// immediately.
    fn serving() -> Self {
        let mut stub = Self::new(0);
        assert!(stub.elect(1));
        assert_eq!(stub.load(), Some(LoadProgress::Complete));
        stub.driver.broker.auto_commit = false;
        stub
    }

    fn elect(&mut self, epoch: i32) -> bool {
        let partitions = &mut self.partitions;
        self.driver.step(|broker, ctx| partitions.on_election(broker, ctx, 0, epoch, Vec::new()))
    }

    fn load(&mut self) -> Option<LoadProgress> {
        let partitions = &mut self.partitions;
        let replay = |state: &mut Vec<i64>, chunk: LoadedChunk| {
            state.extend(chunk.batches.iter().map(|batch| batch.header.base_offset));
        };
        self.driver.step(|broker, ctx| partitions.load(broker, ctx, 0, 1, replay))
    }

    fn owned(&mut self) -> &mut OwnedPartition<Vec<i64>, &'static str> {
        self.partitions.serving_mut(0).unwrap()
    }

    /// Appends a record and defers `event` with a timeout of `seconds`.
    fn write(&mut self, event: &'static str, seconds: u64) {
        let log = &mut self.partitions.serving_mut(0).unwrap().log;
        self.driver.step(|broker, ctx| {
            log.append(broker, ctx, batch()).unwrap();
            log.defer(ctx.now + Duration::from_secs(seconds), event);
            log.update_write_timer(broker);
        });
    }

    fn committed(&mut self) -> Vec<&'static str> {
        std::iter::from_fn(|| self.owned().log.pop_committed()).collect()
    }

    /// Returns the write timer's deadline, in seconds on the test clock.
    fn write_deadline_secs(&self) -> Option<i64> {
        self.driver.broker.timers.deadline(&WRITE_TIMEOUT).map(|at| at.as_millis() / 1000)
    }
}

fn batch() -> RecordBatch {
    let mut batch = BatchBuilder::new();
    batch.push(0, Some(b"key"), None, &[]);
    batch.build().unwrap()
}

#[test]
fn log_is_loaded_in_chunks() {
    let mut stub = StubCoordinator::new(5);
    stub.driver.broker.batches_per_read = 1;
    assert_eq!(
        stub.partitions.serving(0).err().map(|partition| partition.rejection("group", "g").code),
        Some(ErrorCode::NotCoordinator)
    );
    assert_eq!(stub.load(), None, "this broker is not the leader");
    assert!(stub.elect(1));
    for loaded in [2, 4] {
        assert_eq!(stub.load(), Some(LoadProgress::Partial));
        assert_eq!(
            stub.partitions.serving(0).err().map(|partition| partition.rejection("group", "g").code),
            Some(ErrorCode::CoordinatorLoadInProgress)
        );
        assert_eq!(stub.partitions.iter().next().unwrap().state.len(), loaded);
        let now = stub.driver.now();
        assert_eq!(stub.driver.next_due(now, 0), Some(LOAD), "a timer continues the load");
    }
    assert_eq!(stub.load(), Some(LoadProgress::Complete));
    assert_eq!(stub.owned().state, [0, 1, 2, 3, 4]);
    assert!(stub.driver.broker.timers.is_empty());
    assert_eq!(stub.load(), None, "the log is already loaded");
}

#[test]
fn records_above_high_watermark_are_uncommitted_after_load() {
    let mut stub = StubCoordinator::new(3);
    stub.driver.broker.high_watermark = 2;
    stub.elect(1);
    assert_eq!(stub.load(), Some(LoadProgress::Complete));
    assert!(!stub.owned().log.is_committed());
    assert!(!stub.owned().log.commit(2), "the high watermark did not move");
    assert!(stub.owned().log.commit(3));
    assert!(stub.owned().log.is_committed());
}

#[test]
fn unreadable_log_is_not_served() {
    let mut stub = StubCoordinator::new(3);
    stub.driver.broker.read_error = Some(ErrorCode::KafkaStorageError);
    stub.elect(1);
    assert_eq!(stub.load(), Some(LoadProgress::Unreadable));
    assert!(stub.partitions.serving(0).is_err());
}

#[test]
fn breakpoint_pauses_coordinator_before_loading() {
    let mut stub = StubCoordinator::new(1);
    stub.driver.broker.pauses_loading = true;
    assert!(!stub.elect(1));
    assert_eq!(
        stub.partitions.serving(0).err().map(|partition| partition.rejection("group", "g").code),
        Some(ErrorCode::CoordinatorLoadInProgress)
    );
    assert_eq!(stub.load(), Some(LoadProgress::Complete));
}

#[test]
fn leader_epoch_bump_keeps_state() {
    let mut stub = StubCoordinator::new(1);
    stub.elect(3);
    stub.load();
    assert!(!stub.elect(5), "there is nothing to load");
    assert!(!stub.elect(4), "a stale election is ignored");
    assert_eq!((stub.owned().log.epoch(), stub.owned().state.len()), (5, 1));
}

#[test]
fn deferred_events_complete_in_offset_order() {
    let mut stub = StubCoordinator::serving();
    stub.write("first", 5);
    stub.write("second", 5);
    stub.write("third", 5);
    assert_eq!(stub.committed(), [""; 0]);
    stub.owned().log.commit(2);
    assert_eq!(stub.committed(), ["first", "second"]);
    assert!(!stub.owned().log.is_committed());
    stub.owned().log.commit(1);
    assert_eq!(stub.committed(), [""; 0], "a lower high watermark has no effect");
    stub.owned().log.commit(3);
    assert_eq!(stub.committed(), ["third"]);
    assert!(stub.owned().log.is_committed());
}

#[test]
fn deferred_events_expire_at_their_deadlines() {
    let mut stub = StubCoordinator::serving();
    stub.write("patient", 60);
    stub.write("hasty", 5);
    stub.write("calm", 30);
    assert_eq!(stub.write_deadline_secs(), Some(6));
    let now = stub.driver.now();
    assert_eq!(stub.driver.next_due(now, 10_000), Some(WRITE_TIMEOUT));
    let now = stub.driver.now();
    assert_eq!(stub.owned().log.pop_expired(now), Some("hasty"));
    assert_eq!(stub.owned().log.pop_expired(now), None);
    let log = &stub.partitions.serving(0).unwrap().log;
    stub.driver.step(|broker, _| log.update_write_timer(broker));
    assert_eq!(stub.write_deadline_secs(), Some(31));
    stub.owned().log.commit(3);
    assert_eq!(stub.committed(), ["patient", "calm"]);
}

#[test]
fn resignation_returns_deferred_events() {
    let mut stub = StubCoordinator::serving();
    stub.write("first", 5);
    stub.write("second", 5);
    let partitions = &mut stub.partitions;
    let mut owned = stub.driver.step(|broker, _| partitions.on_resignation(broker, 0)).unwrap();
    let abandoned: Vec<_> = std::iter::from_fn(|| owned.log.pop_abandoned()).collect();
    assert_eq!(abandoned, ["first", "second"]);
    assert!(stub.driver.broker.timers.is_empty());
    assert_eq!(
        stub.partitions.serving(0).err().map(|partition| partition.rejection("group", "g").code),
        Some(ErrorCode::NotCoordinator)
    );
}
