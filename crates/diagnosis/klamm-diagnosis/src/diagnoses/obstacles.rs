//! Determines what keeps a consumer that is still trying from its records.
//!
//! An obstacle is observed in the consumer's own requests. It replaces any guess that the consumer
//! is paused, has stopped polling or has given up, and the fix for that guess.

use klamm_wire::{ErrorCode, StrBytes};

use super::attempts::{Attempt, GroupStep, Outcome};
use super::reads::FETCH_TIME;
use super::{Case, Reader, between};
use crate::cause::Cause;
use crate::finding::Finding;
use crate::logs::LogId;
use crate::observer::Model;
use klamm_history::FaultRef;
use klamm_history::Member;
use klamm_history::Moment;

/// The number of successful lookups from which a consumer cannot reach its coordinator.
const REPEATED_LOOKUPS: usize = 3;

/// The reason that a consumer makes no progress although it is trying.
pub(super) struct Obstacle {
    cause: Cause,
    fault: Option<FaultRef>,
}

impl Obstacle {
    /// Returns the obstacle that a request's result is, unless the request has succeeded.
    fn of(attempt: &Attempt, outcome: Outcome) -> Option<Self> {
        let api = attempt.api.to_owned();
        let cause = match outcome {
            Outcome::Succeeded => return None,
            Outcome::NoResponse => Cause::RequestFailed { api, error: None },
            Outcome::Failed(error) => Cause::RequestFailed { api, error: Some(error.name().to_owned()) },
            Outcome::Empty => Cause::FetchEmpty,
            Outcome::Redirected(broker) => Cause::FetchRedirected { broker },
            Outcome::Throttled(_) => Cause::FetchThrottled,
        };
        Some(Self { cause, fault: attempt.fault })
    }

    /// Replaces the cause of a finding, and removes its fix.
    pub(super) fn explain(self, model: &Model, finding: Finding) -> Finding {
        Finding { fix: String::new(), ..finding.with_cause(self.cause, model.faults.get(self.fault)) }
    }
}

/// The period in which a consumer should have made progress.
#[derive(Clone, Copy)]
struct Period {
    due: Moment,
    /// The time at which the consumer stopped, or `now`.
    end: Moment,
    now: Moment,
}

impl Period {
    /// Returns the latest result of a step, if the consumer is still at that step, or had persisted
    /// in it until it stopped. One that stops soon after an error may have done so because of it.
    fn outcome(self, attempt: &Attempt) -> Option<Outcome> {
        if attempt.is_active_at(self.now) {
            return Some(attempt.outcome_at(self.now));
        }
        let has_persisted = between(attempt.since.max(self.due), self.end) >= FETCH_TIME;
        (has_persisted && attempt.is_active_at(self.end)).then(|| attempt.outcome_at(self.end))
    }

    fn obstacle(self, attempt: Option<&Attempt>) -> Option<Obstacle> {
        Obstacle::of(attempt?, self.outcome(attempt?)?)
    }
}

impl Case<'_> {
    fn period(&self, client: &StrBytes, group: Option<&StrBytes>, due: Moment) -> Period {
        let member = group.and_then(|group| self.latest_member(group, client));
        Period {
            due,
            end: member.map_or_else(|| self.model.now(), |member| member.end(&self.model.history)),
            now: self.model.now(),
        }
    }

    /// Returns what has kept a consumer from fetching a partition's records since the time `due`.
    pub(super) fn obstacle(
        &self,
        client: &StrBytes,
        group: Option<&StrBytes>,
        log: LogId,
        due: Moment,
    ) -> Option<Obstacle> {
        let (attempts, period) = (&self.evidence.attempts, self.period(client, group, due));
        let reader = group.map_or(Reader::Client(client), Reader::Group);
        let connections = self.reads_of(reader, log).flat_map(|read| &read.connections);
        let fetch =
            connections.filter_map(|id| attempts.of_fetch(*id, log)).max_by_key(|attempt| attempt.sent);
        period
            .obstacle(fetch)
            .or_else(|| period.obstacle(attempts.of_position(client, log)))
            .or_else(|| self.group_obstacle(client, group?, due))
    }

    /// Returns what has kept a consumer from working with its group since the time `due`.
    pub(super) fn group_obstacle(
        &self,
        client: &StrBytes,
        group: &StrBytes,
        due: Moment,
    ) -> Option<Obstacle> {
        let period = self.period(client, Some(group), due);
        let attempt = |step| self.evidence.attempts.of_group(client, group, step);
        let member = self.latest_member(group, client);
        let awaits_previous_member = member.is_some_and(|member| {
            let has_persisted = period.end == period.now || between(due, period.end) >= FETCH_TIME;
            has_persisted && self.awaits_previous_member(group, member)
        });
        let join = attempt(GroupStep::Join);
        let outcome = join.and_then(|join| period.outcome(join));
        if outcome.is_some() || awaits_previous_member {
            let error = match outcome {
                // This one is a step of a normal join.
                Some(Outcome::Failed(ErrorCode::MemberIdRequired)) => None,
                Some(Outcome::Failed(error)) => Some(error.name().to_owned()),
                _ => None,
            };
            let cause = Cause::Rejoining { error, awaits_previous_member };
            return Some(Obstacle { cause, fault: join.and_then(|join| join.fault) });
        }
        let lookup = attempt(GroupStep::FindCoordinator);
        let is_repeated =
            |lookup: &Attempt| lookup.count >= REPEATED_LOOKUPS && period.outcome(lookup).is_some();
        let repeated = lookup
            .is_some_and(is_repeated)
            .then_some(Obstacle { cause: Cause::CoordinatorNotReached, fault: None });
        period.obstacle(lookup).or(repeated).or_else(|| period.obstacle(attempt(GroupStep::FetchOffsets)))
    }

    /// Returns `true` if a member has got no partitions while the coordinator still had the member
    /// id that its client had used before.
    pub(super) fn awaits_previous_member(&self, group: &StrBytes, member: &Member) -> bool {
        let end = member.end(&self.model.history);
        let is_previous = |other: &Member| {
            let is_abandoned = other.heartbeat_connection == member.heartbeat_connection
                || self.model.history.closed_by(other.heartbeat_connection).is_some();
            let is_in_group = other.left.is_none() && other.removed.is_none_or(|removed| removed > end);
            other.client() == member.client()
                && other.joined < member.joined
                && !other.assignments.is_empty()
                && is_abandoned
                && is_in_group
        };
        member.assignments.iter().all(|(_, partitions)| partitions.is_empty())
            && self.members_of(group).any(is_previous)
    }
}
