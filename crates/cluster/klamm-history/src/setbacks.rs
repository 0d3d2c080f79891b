//! The reasons for which a connection's requests have recently been delayed or rejected.

use std::time::Duration;

use klamm_common::{ConnectionId, Rejection, Timestamp, WaitReason};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ApiKey, ErrorCode, Response};

use crate::{History, Outcome, is_membership_error};

/// The number of different reasons that a connection keeps.
const SETBACKS_KEPT: usize = 8;
/// The time without a delay after which a quota's next delay starts a new count.
const QUOTA_PAUSE: Duration = Duration::from_secs(30);

/// Consecutive requests that were delayed or rejected for the same reason.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Setback {
    pub reason: WaitReason,
    /// The reason that the node has given for the latest error.
    pub rejection: Option<Rejection>,
    pub requests: usize,
    pub first: Timestamp,
    pub last: Timestamp,
    /// The sum of the delays that were known in advance, and the end of the last one.
    pub delay: Duration,
    pub until: Timestamp,
}

/// The reason for which a broker has put a request aside.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wait {
    pub reason: WaitReason,
    pub since: Timestamp,
}

/// The setbacks of one connection, from the least to the most recent.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Setbacks(pub(crate) Vec<Setback>);

impl Setbacks {
    fn add(&mut self, now: Timestamp, reason: WaitReason, delay: Duration) -> &mut Setback {
        let index = self.0.iter().position(|setback| setback.reason == reason);
        let is_quota = matches!(reason, WaitReason::Quota(_));
        let earlier = index.map(|index| self.0.remove(index));
        let mut setback = match earlier {
            Some(earlier) if !is_quota || now.since(earlier.until) <= QUOTA_PAUSE => earlier,
            _ => Setback {
                reason,
                rejection: None,
                requests: 0,
                first: now,
                last: now,
                delay: Duration::ZERO,
                until: now,
            },
        };
        setback.requests += 1;
        setback.delay += delay;
        (setback.last, setback.until) = (now, now + delay);
        if self.0.len() == SETBACKS_KEPT {
            self.0.remove(0);
        }
        self.0.push_mut(setback)
    }

    /// Records a response's first error, which replaces the earlier result of its API.
    #[inline]
    pub(crate) fn on_response(&mut self, now: Timestamp, api: ApiKey, code: i16, rejections: Vec<Rejection>) {
        if code != 0 || !self.0.is_empty() {
            self.set_outcome(now, api, Outcome::of(code), rejections);
        }
    }

    #[cold]
    fn set_outcome(&mut self, now: Timestamp, api: ApiKey, outcome: Outcome, rejections: Vec<Rejection>) {
        let has_rejoined = api == ApiKey::SyncGroup && outcome == Outcome::Succeeded;
        self.0.retain(|setback| match setback.reason {
            WaitReason::Rejected { api: own, error } if own == api => outcome == Outcome::Failed(error),
            WaitReason::Rejected { error, .. } => !(has_rejoined && is_membership_error(error)),
            _ => true,
        });
        if let Outcome::Failed(error) = outcome
            && !is_part_of_protocol(api, error)
        {
            let setback = self.add(now, WaitReason::Rejected { api, error }, Duration::ZERO);
            setback.rejection = rejections.into_iter().find(|rejection| rejection.code == error);
        }
    }
}

/// Returns whether healthy clients get an error in the course of their protocol.
pub(crate) const fn is_part_of_protocol(api: ApiKey, error: ErrorCode) -> bool {
    matches!(
        (api, error),
        (ApiKey::ApiVersions | ApiKey::GetTelemetrySubscriptions, _)
            | (ApiKey::JoinGroup, ErrorCode::MemberIdRequired)
            | (ApiKey::Heartbeat, ErrorCode::RebalanceInProgress)
    )
}

/// Returns the first error code of a response, or 0. It allocates nothing for records.
#[inline]
pub(crate) fn first_error(response: &Response) -> i16 {
    let error = match response {
        Response::Fetch(response) if response.error_code != ErrorCode::None => {
            Some(response.error_code.code())
        }
        Response::Fetch(response) => {
            let partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
            partitions.map(|data| data.error_code.code()).find(|code| *code != 0)
        }
        Response::Other(response) => match &**response {
            ResponseKind::Produce(response) => {
                let partitions = response.responses.iter().flat_map(|topic| &topic.partition_responses);
                partitions.map(|data| data.error_code).find(|code| *code != 0)
            }
            // A partition without a leader is no error of the request.
            ResponseKind::Metadata(response) => {
                response.topics.iter().map(|topic| topic.error_code).find(|code| *code != 0)
            }
            other => other.error_codes().into_iter().find(|code| *code != 0),
        },
    };
    error.unwrap_or(0)
}

impl History {
    /// Records the reason that a node has given for a request, and its delay if that is known.
    pub(crate) fn on_wait(&mut self, now: Timestamp, id: ConnectionId, reason: WaitReason, delay: Duration) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        match reason {
            WaitReason::Quota(_) | WaitReason::ShareLocks { .. } | WaitReason::Rejected { .. } => {
                connection.setbacks.add(now, reason, delay);
            }
            WaitReason::Unknown => {
                self.unexplained_waits.extend(connection.pending().next().map(|request| request.api as i16));
                connection.wait = None;
            }
            _ => connection.wait = Some(Wait { reason, since: now }),
        }
    }

    /// Iterates over the keys of the APIs whose requests a broker has delayed without a reason.
    /// Tests require that there are none.
    pub fn unexplained_waits(&self) -> impl Iterator<Item = i16> {
        self.unexplained_waits.iter().copied()
    }
}
