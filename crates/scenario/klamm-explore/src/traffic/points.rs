//! Chooses the faults for a backlog or a steady flow, from its run without faults.

use std::cmp::Reverse;

use klamm_server::plan::{Action, Api, Sighting, Traffic};
use klamm_sorted::DynSort as _;

use crate::service::Timeline;

/// The actions that are tried under each traffic.
pub(super) const ACTIONS: [Action; 4] =
    [Action::CrashAfter, Action::CrashBefore, Action::Restart, Action::Rebalance];
/// The number of early commits that get a crash. The timing varies between runs, so one may not be
/// early again.
const MAX_EARLY_COMMITS: usize = 3;
/// The number of pauses at which a commit is aimed: one for a buffer, and one for a slow worker.
const MAX_PAUSES: usize = 2;
/// The usual timeout of a poll. A timer that is checked after each poll may have expired this long
/// before its commit.
const POLL_TIMEOUT_MS: u64 = 1_000;
/// The number of times within that span at which a pause is aimed.
const MAX_AIMS: u64 = 4;

/// An action at a request.
pub(super) struct Choice<'a> {
    pub(super) action: Action,
    pub(super) sighting: &'a Sighting,
}

/// Returns the commits that were ahead of the output, with the longest lead first.
fn early_commits<'a>(timeline: &Timeline<'a>) -> Vec<&'a Sighting> {
    let mut commits = timeline.commits();
    commits.retain(|commit| commit.lead_ms > 0);
    commits.dyn_sort_by_key(|commit| Reverse(commit.lead_ms));
    commits.into_iter().map(|commit| commit.sighting).collect()
}

/// Returns the faults for one stage, with the most promising first.
pub(super) fn choose<'a>(timeline: &Timeline<'a>, traffic: &Traffic, is_exhaustive: bool) -> Vec<Choice<'a>> {
    let mut choices = Vec::new();
    let mut add = |action, sighting: Option<&'a Sighting>| {
        let applies = |sighting: &&Sighting| action != Action::Rebalance || sighting.traits.is_member;
        choices.extend(sighting.filter(applies).map(|sighting| Choice { action, sighting }));
    };
    let (early, commits) = (early_commits(timeline), timeline.commits());
    for commit in early.iter().take(MAX_EARLY_COMMITS) {
        add(Action::CrashAfter, Some(commit));
    }
    if matches!(traffic, Traffic::TimedBacklog(_)) {
        return choices;
    }
    let commit = early.first().copied().or_else(|| Some(middle(&commits)?.sighting));
    let write = middle(&timeline.writes());
    // At this fetch, the service has the most work ahead of it.
    let fetch = timeline
        .advances(Api::Fetch)
        .into_iter()
        .max_by_key(|fetch| fetch.lead_ms)
        .map(|fetch| fetch.sighting);
    let plain_commit = commit.filter(|commit| commit.point.api == Api::OffsetCommit);
    let transactional_commit = middle(&timeline.advances(Api::TxnOffsetCommit)).map(|commit| commit.sighting);

    add(Action::CrashAfter, commit.or(write));
    add(Action::CrashBefore, write.or(commit).or(fetch));
    add(Action::Restart, fetch);
    add(Action::Restart, plain_commit);
    add(Action::Rebalance, fetch);
    add(Action::Rebalance, plain_commit.or(transactional_commit));
    for commit in commits.iter().filter(|_| is_exhaustive) {
        add(Action::CrashAfter, Some(commit.sighting));
    }
    choices
}

fn middle<T: Copy>(items: &[T]) -> Option<T> {
    items.get(items.len() / 2).copied()
}

/// Returns the backlogs that move a periodic commit into a pause of the one that began at
/// `start_ms`, in the order in which to try them. Their last records arrive in the pause, because
/// many services commit or store offsets only when a poll returns.
pub(super) fn timed_backlogs(timeline: &Timeline<'_>, start_ms: u64, is_thorough: bool) -> Vec<Traffic> {
    let (pauses, mut backlogs) = (timeline.pauses(), Vec::new());
    for aim in 0..if is_thorough { MAX_AIMS } else { 1 } {
        for pause in pauses.iter().take(MAX_PAUSES) {
            let third_ms = pause.length_ms / 3;
            let shift_ms = aim * (third_ms * 2).max(POLL_TIMEOUT_MS / MAX_AIMS);
            let delay_ms = pause.commit_ms.checked_sub(pause.start_ms + third_ms * 2 + shift_ms);
            let Some(delay_ms) = delay_ms.filter(|_| shift_ms < POLL_TIMEOUT_MS) else { continue };
            let pause_ms = delay_ms + pause.start_ms.saturating_sub(start_ms);
            let times = [delay_ms, pause_ms + third_ms, pause_ms + third_ms * 2];
            backlogs.push(Traffic::TimedBacklog(times.map(|time| u32::try_from(time).unwrap_or(u32::MAX))));
        }
    }
    backlogs
}
