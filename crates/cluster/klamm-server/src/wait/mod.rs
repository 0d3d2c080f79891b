//! The waits of tests: for records, for a group to consume a topic, and for a group to catch up.
//!
//! Each wait checks the current state whenever the cluster has changed. It reads neither the
//! recording nor the trace, and while the cluster is idle, its only timer is its timeout.

mod caught_up;
mod consuming;
mod records;
mod summary;

use std::time::{Duration, Instant};

use klamm_common::TopicPartition;
use klamm_history::wait::{AcknowledgedRecords, Blocker, NotYet};
use klamm_wire::StrBytes;
use klamm_world::World;
use tokio::time::{sleep, timeout};

pub(crate) use self::caught_up::until_caught_up;
pub(crate) use self::records::poll_records;
pub use self::records::{Cursor, Page, RecordWait};
pub use self::summary::summarize_state;
use crate::driver::{Driver, State};
use crate::runtime::enter;

/// The inverse of the share of time for which a wait may lock a busy cluster.
const TIME_PER_CHECK_TIME: u32 = 50;
/// How much unused time a wait can save up, so that a burst of changes needs no timer.
const MAX_BURST: Duration = Duration::from_millis(500);
/// The longest pause after a slow check.
const MAX_PAUSE: Duration = Duration::from_millis(100);

/// Describes the blockers of a wait that has timed out, and the group that it waits for.
pub type DescribeWait = fn(&World, &[Blocker], Option<&StrBytes>) -> String;

/// The reason that a wait has failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum WaitError {
    /// The timeout expired. The message has the expected and the actual state.
    #[error("{0}")]
    Timeout(String),
    /// The wait does not support the type of the group.
    #[error("{0}")]
    UnsupportedGroup(String),
    /// The cluster has stopped, for this reason.
    #[error("the cluster is no longer running: {0}")]
    Stopped(String),
}

/// Calls `read` once the high watermarks have passed the records that were acknowledged before.
pub(crate) async fn read_replicated<T>(
    driver: &Driver,
    topic: &str,
    partitions: &[i32],
    limit: Duration,
    describe: DescribeWait,
    read: impl Fn(&World) -> T,
) -> Result<T, WaitError> {
    let text = format!("the acknowledged records of topic {topic} to be replicated");
    let expected = Expected { text, group: None, describe };
    let mut acknowledged = AcknowledgedRecords::default();
    let mut check = |world: &World| {
        let mut blockers = Vec::new();
        for index in partitions {
            let partition = TopicPartition::new(topic.to_owned(), *index);
            blockers.extend(acknowledged.check_read(world, &partition).err());
        }
        if blockers.is_empty() { Ok(read(world)) } else { Err(blockers) }
    };
    let started = Instant::now();
    // Nothing changes while the caller has locked the cluster, or after the cluster has stopped.
    if driver.is_locked_by_this_thread() || driver.read(|state| state.dead().is_some()) {
        return driver.read(|state| {
            check(&state.world).map_err(|blockers| timeout_error(state, &expected, Duration::ZERO, &blockers))
        });
    }
    run(driver, &expected, (started, limit), |state| check(&state.world).map_err(NotYet::Blocked)).await
}

pub(crate) async fn until_consuming(
    driver: &Driver,
    group: &str,
    topic: &str,
    limit: Duration,
    describe: DescribeWait,
) -> Result<(), WaitError> {
    let text = format!("group {group} to consume topic {topic}");
    let group = StrBytes::from(group.to_owned());
    let expected = Expected { text, group: Some(group.clone()), describe };
    run(driver, &expected, (Instant::now(), limit), |state| consuming::check(state, &group, topic)).await
}

/// What a wait is for.
struct Expected {
    /// The words after "expected".
    text: String,
    /// The group whose members must make progress.
    group: Option<StrBytes>,
    describe: DescribeWait,
}

/// Calls `check` immediately and after the cluster changes, until it succeeds or `limit` has passed
/// since `started`.
async fn run<T>(
    driver: &Driver,
    expected: &Expected,
    (started, limit): (Instant, Duration),
    mut check: impl FnMut(&State) -> Result<T, NotYet>,
) -> Result<T, WaitError> {
    driver.assert_unlocked();
    let mut changes = driver.changes();
    // The time since the start at which the checks so far have been paid for.
    let mut paid_at = Duration::ZERO;
    let checks = async {
        loop {
            changes.mark_unchanged();
            let outcome = driver.read(|state| {
                if let Some(reason) = state.dead() {
                    return Some(Err(WaitError::Stopped(reason.to_owned())));
                }
                let checked_at = started.elapsed();
                let result = check(state);
                let cost = started.elapsed().saturating_sub(checked_at) * TIME_PER_CHECK_TIME;
                paid_at = (paid_at.max(checked_at) + cost).min(started.elapsed() + MAX_BURST + MAX_PAUSE);
                match result {
                    Ok(value) => Some(Ok(value)),
                    Err(NotYet::UnsupportedGroup(message)) => Some(Err(WaitError::UnsupportedGroup(message))),
                    Err(NotYet::Blocked(_)) if checked_at < limit => None,
                    Err(NotYet::Blocked(blockers)) => {
                        Some(Err(timeout_error(state, expected, limit, &blockers)))
                    }
                }
            });
            if let Some(result) = outcome {
                return result;
            }
            let _ = timeout(limit.saturating_sub(started.elapsed()), changes.changed()).await;
            let pause = paid_at.saturating_sub(MAX_BURST).min(limit).saturating_sub(started.elapsed());
            if !pause.is_zero() {
                sleep(pause).await;
            }
        }
    };
    enter(checks).await
}

fn timeout_error(state: &State, expected: &Expected, limit: Duration, blockers: &[Blocker]) -> WaitError {
    let mut message = format!(
        "expected {} within {limit:?}, but:\n{}",
        expected.text,
        (expected.describe)(&state.world, blockers, expected.group.as_ref())
    );
    if state.clock.is_paused() {
        message += "\nThe cluster's clock is paused; advance or resume it.";
    }
    WaitError::Timeout(message)
}
