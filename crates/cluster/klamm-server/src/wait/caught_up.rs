//! The wait until a group has caught up.

use std::time::{Duration, Instant};

use klamm_history::wait::{AcknowledgedRecords, LogEnds, RecordCounter, check_caught_up};
use klamm_wire::StrBytes;

use super::{DescribeWait, Expected, WaitError, run};
use crate::driver::{Driver, State};

/// How long the wait continues for records that were acknowledged after it started. By default, a
/// follower may need `replica.fetch.backoff.ms` (1 s) and `replica.fetch.wait.max.ms` (0.5 s)
/// before it fetches from a new leader.
const MAX_WAIT_FOR_LATER_RECORDS: Duration = Duration::from_secs(3);

/// Waits until a group has caught up with the records that were acknowledged before the call.
pub(crate) async fn until_caught_up(
    driver: &Driver,
    group: &str,
    limit: Duration,
    describe: DescribeWait,
) -> Result<(), WaitError> {
    let (started, group) = (Instant::now(), StrBytes::from(group.to_owned()));
    let expected =
        Expected { text: format!("group {group} to catch up"), group: Some(group.clone()), describe };
    let mut counter = RecordCounter::default();
    let mut check = |state: &State, ends: &LogEnds, acknowledged: &mut AcknowledgedRecords| {
        let topics = Vec::from_iter(state.world.history().assigned_topics(&group).cloned());
        check_caught_up(&state.world, &topics, &group, ends, acknowledged, &mut counter)
    };
    let (unlimited, mut earlier) = (LogEnds::default(), AcknowledgedRecords::default());
    let pending_ends = run(driver, &expected, (started, limit), |state| {
        check(state, &unlimited, &mut earlier)?;
        let has_later_records = check(state, &unlimited, &mut AcknowledgedRecords::default()).is_err();
        Ok(has_later_records.then(|| LogEnds::of(&state.world)))
    });
    let Some(ends) = pending_ends.await? else { return Ok(()) };

    // The application may have written to a topic that it also consumes.
    let short_limit = limit.min(started.elapsed() + MAX_WAIT_FOR_LATER_RECORDS);
    let quiet = run(driver, &expected, (started, short_limit), |state| {
        check(state, &unlimited, &mut AcknowledgedRecords::default())
    });
    match quiet.await {
        // A steady producer always has unreplicated records.
        Err(WaitError::Timeout(_)) => {
            run(driver, &expected, (started, limit), |state| check(state, &ends, &mut earlier)).await
        }
        result => result,
    }
}
