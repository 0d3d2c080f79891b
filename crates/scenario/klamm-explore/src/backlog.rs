//! The work that a test's run has left undone, compared with its run without faults.

use std::time::Duration;

use klamm_diagnosis::{Finding, FindingKind, Severity};
use klamm_server::plan::{Api, Name, Point};
use klamm_sorted::SortedMap;

use crate::run::Run;

/// The requests of one API for one topic and, if they are commits, one group.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Flow<'a> {
    api: Api,
    group: &'a Name,
    topic: &'a Name,
}

/// The requests of each flow that reached a further offset, or reached one again after a fault.
type Flows<'a> = SortedMap<Flow<'a>, Vec<Advance>>;

#[derive(Debug, Clone, Copy)]
struct Advance {
    /// The sum of the offsets that each of the flow's clients had reached in each partition before.
    from: i64,
    /// The same afterwards.
    to: i64,
    at_ms: u64,
}

/// How long a run had been without progress when its test failed or ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Backlog {
    /// The longest such time for records that were left to write, fetch or commit, if any were.
    pub(crate) stall: Option<Duration>,
    /// The time without any progress. Records beyond those of the run without faults do not
    /// count, because a timer may cause them.
    pub(crate) idle: Duration,
    /// Whether all input was committed, and some output was never sent.
    pub(crate) lacks_only_output: bool,
}

impl Backlog {
    pub(crate) fn of(run: &Run, reference: &Run) -> Self {
        let (actual, expected) = (flows(run), flows(reference));
        let (mut last_progress_ms, mut stalled_since_ms) = (0, Vec::new());
        let mut short_outputs = Vec::new();
        for (flow, usual) in &expected {
            let (advances, wanted) = (counterpart(flow, &actual, &expected), total(usual));
            let last_ms = last_advance_ms(run, advances, wanted);
            last_progress_ms = last_progress_ms.max(last_ms);
            if total(advances) < wanted {
                stalled_since_ms.push(last_ms);
                short_outputs.extend((flow.api == Api::Produce).then_some(&*flow.topic.text));
            }
        }
        // A rejected request has reached its offset too, so only a finding shows that it is left.
        for finding in &run.new_findings {
            let Some(api) = unfinished_api(finding) else { continue };
            let mut last_ms = 0;
            for (flow, advances) in &actual {
                if flow.api == api && finding.topic.as_ref() == Some(&flow.topic.text) {
                    last_ms = last_ms.max(last_advance_ms(run, advances, i64::MAX));
                }
            }
            stalled_since_ms.push(last_ms);
        }
        Self {
            stall: stalled_since_ms.into_iter().min().map(|since_ms| time_since(run, since_ms)),
            idle: time_since(run, last_progress_ms),
            lacks_only_output: !short_outputs.is_empty()
                && has_committed_input(&actual, &expected, &short_outputs),
        }
    }
}

/// Returns whether a run has commits, and they cover all that is fetched from their topics without
/// faults. The test's commits of `outputs` do not count.
fn has_committed_input(actual: &Flows<'_>, expected: &Flows<'_>, outputs: &[&str]) -> bool {
    let mut has_commit = false;
    for (commit, advances) in actual {
        if commit.api != Api::OffsetCommit || outputs.contains(&&*commit.topic.text) {
            continue;
        }
        let mut fetches = expected
            .iter()
            .filter(|(flow, _)| flow.api == Api::Fetch && flow.topic.text == commit.topic.text);
        if fetches.any(|(_, usual)| total(advances) < total(usual)) {
            return false;
        }
        has_commit = true;
    }
    has_commit
}

fn total(advances: &[Advance]) -> i64 {
    advances.last().map_or(0, |advance| advance.to)
}

/// Returns the time of the last advance before the test failed that did not start beyond `wanted`.
fn last_advance_ms(run: &Run, advances: &[Advance], wanted: i64) -> u64 {
    let decided_ms = run.decided_ms();
    let last = advances.iter().rfind(|advance| advance.from <= wanted && advance.at_ms <= decided_ms);
    last.map_or(0, |advance| advance.at_ms)
}

/// Returns the time from `from_ms` to the test's failure or end. No time counts before the last
/// fault has ended, or before the first request.
fn time_since(run: &Run, from_ms: u64) -> Duration {
    let journal = &run.journal;
    let Some(first_request_ms) = journal.points().map(|sighting| sighting.at_ms).min() else {
        return Duration::ZERO;
    };
    if journal.has_active_fault() {
        return Duration::ZERO;
    }
    let healed =
        Duration::from_millis(journal.fired_at_ms) + journal.lengths.last().copied().unwrap_or_default();
    let start = Duration::from_millis(from_ms.max(first_request_ms)).max(healed);
    Duration::from_millis(run.decided_ms()).saturating_sub(start)
}

/// Returns the API of the request that a finding shows to be outstanding.
fn unfinished_api(finding: &Finding) -> Option<Api> {
    match finding.kind {
        FindingKind::LagLeft | FindingKind::CommitRejected if finding.severity > Severity::Note => {
            Some(Api::OffsetCommit)
        }
        _ => finding.failed_send().map(|_| Api::Produce),
    }
}

fn flows(run: &Run) -> Flows<'_> {
    let mut flows = Flows::new();
    let mut ends: SortedMap<Point, i64> = SortedMap::new();
    for sighting in &run.journal.sightings {
        let point = &sighting.point;
        let end = match point.api {
            Api::Produce => sighting.last + 1,
            Api::Fetch | Api::OffsetCommit | Api::TxnOffsetCommit => sighting.last,
            _ => continue,
        };
        let furthest = ends.entry(point.stream()).or_default();
        let advances =
            flows.entry(Flow { api: point.api, group: &point.group, topic: &point.topic }).or_default();
        let from = total(advances);
        advances.push(Advance { from, to: from + (end - *furthest).max(0), at_ms: sighting.at_ms });
        *furthest = end.max(*furthest);
    }
    flows
}

/// Returns the advances of the flow that corresponds to an expected one. Tests generate names, so a
/// name that the run without faults does not have is identified by its order.
fn counterpart<'a>(wanted: &Flow<'_>, actual: &'a Flows<'_>, expected: &Flows<'_>) -> &'a [Advance] {
    let is_new = |name: &Name| {
        expected.keys().all(|flow| flow.group.text != name.text && flow.topic.text != name.text)
    };
    let corresponds =
        |wanted: &Name, name: &Name| wanted.text == name.text || (wanted.order == name.order && is_new(name));
    for (flow, advances) in actual {
        if flow.api == wanted.api
            && corresponds(wanted.topic, flow.topic)
            && corresponds(wanted.group, flow.group)
        {
            return advances;
        }
    }
    &[]
}

#[cfg(test)]
mod tests {
    use klamm_server::plan::{Entry, Sighting, Step, Tracker};

    use super::*;
    use crate::runner::TestCase;

    /// Returns a run that fails after 20 seconds. Each request has its second, and its point or a
    /// fault's token.
    fn run(requests: &[(u64, &str)]) -> Run {
        let (mut run, mut tracker) = (Run::default(), Tracker::default());
        for (second, text) in requests {
            let is_fault = text.contains('@');
            let mut step: Step =
                if is_fault { (*text).to_owned() } else { format!("delay-1ms@{text}") }.parse().unwrap();
            tracker.number(&mut step.point);
            let at_ms = second * 1000;
            run.journal.push(Entry::Seen(Sighting { at_ms, ..Sighting::new(step.point.clone(), 0) }));
            if is_fault {
                run.journal.push(Entry::Fired(step, at_ms));
            }
        }
        let failure = Some("failed".to_owned());
        run.result.tests.push(TestCase { failure, failed_ms: Some(20_000), ..TestCase::default() });
        run.ended_ms = 30_000;
        run
    }

    /// Returns the stall and the idle time in seconds.
    fn backlog(requests: &[(u64, &str)]) -> (Option<u64>, u64) {
        let usual = [(1, "Produce:a:in-1:0:1"), (2, "OffsetCommit:a:g:in-1:0:2"), (3, "Produce:a:ticks:0:0")];
        let backlog = Backlog::of(&run(requests), &run(&usual));
        (backlog.stall.map(|stall| stall.as_secs()), backlog.idle.as_secs())
    }

    #[test]
    fn stall_is_the_time_since_the_last_progress_on_what_is_left() {
        let (write, tick) = ((1, "Produce:a:in-7:0:1"), (9, "Produce:a:ticks:0:0"));
        assert_eq!(backlog(&[write, (2, "OffsetCommit:b:g:in-7:0:2"), tick]), (None, 11));
        assert_eq!(backlog(&[write, (2, "OffsetCommit:a:g:in-7:0:1"), tick]), (Some(18), 11));
        assert_eq!(backlog(&[write, (4, "lose-response@Fetch:a:in-7:0:0"), tick]), (Some(16), 11));
        assert_eq!(backlog(&[write, (4, "brokers-down@Fetch:a:in-7:0:0"), tick]), (Some(0), 0));
    }

    #[test]
    fn neither_a_timer_nor_the_teardown_is_progress() {
        let ticks = [(3, "Produce:a:ticks:0:0"), (4, "Produce:a:ticks:0:1"), (19, "Produce:a:ticks:0:2")];
        let requests =
            [&[(1, "Produce:a:in-1:0:1")][..], &ticks, &[(25, "OffsetCommit:a:g:in-1:0:1")]].concat();
        assert_eq!(backlog(&requests), (Some(19), 16));
    }
}
