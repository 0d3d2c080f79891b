//! Request faults that the simulator generates.

use std::fmt;
use std::time::Duration;

use klamm_common::{NodeId, Rng};
use klamm_wire::{ApiKey, ErrorCode};
use klamm_world::fault::{Chance, RequestAction, RequestFault, RequestMatch};

/// A fault that affects a percentage of one API's requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestFaultSpec {
    pub api: ApiKey,
    /// The destination broker, or `None` for requests to the controller.
    pub to: Option<NodeId>,
    /// The percentage of requests that are affected.
    pub percent: u32,
    pub action: RequestEffect,
}

/// The effect of a fault on a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestEffect {
    /// The request is delayed.
    Delay(Duration),
    /// The response is delayed.
    DelayResponse(Duration),
    /// The request is dropped, and the connection goes silent.
    Drop,
    /// The response is dropped, and the connection goes silent.
    DropResponse,
    /// The request is held until the fault ends.
    Hold,
    /// The response is held until the fault ends.
    HoldResponse,
    /// The connection is closed before the request is handled.
    CloseBefore,
    /// The connection is closed after the request is handled.
    CloseAfter,
    /// The request fails with a retriable error.
    Error,
}

/// The APIs that can be affected, each with the error that it returns when sent to the wrong broker
/// or controller.
pub(crate) const APIS: [(ApiKey, ErrorCode); 17] = [
    (ApiKey::Produce, ErrorCode::NotLeaderOrFollower),
    (ApiKey::Fetch, ErrorCode::NotLeaderOrFollower),
    (ApiKey::ListOffsets, ErrorCode::NotLeaderOrFollower),
    (ApiKey::InitProducerId, ErrorCode::CoordinatorLoadInProgress),
    (ApiKey::FindCoordinator, ErrorCode::CoordinatorNotAvailable),
    (ApiKey::JoinGroup, ErrorCode::NotCoordinator),
    (ApiKey::SyncGroup, ErrorCode::NotCoordinator),
    (ApiKey::Heartbeat, ErrorCode::NotCoordinator),
    (ApiKey::OffsetCommit, ErrorCode::NotCoordinator),
    (ApiKey::OffsetFetch, ErrorCode::NotCoordinator),
    (ApiKey::AlterPartition, ErrorCode::NotController),
    (ApiKey::BrokerHeartbeat, ErrorCode::NotController),
    (ApiKey::AddPartitionsToTxn, ErrorCode::NotCoordinator),
    (ApiKey::AddOffsetsToTxn, ErrorCode::NotCoordinator),
    (ApiKey::TxnOffsetCommit, ErrorCode::NotCoordinator),
    (ApiKey::EndTxn, ErrorCode::NotCoordinator),
    (ApiKey::WriteTxnMarkers, ErrorCode::NotLeaderOrFollower),
];

/// The number of APIs, from the start of `APIS`, that are affected in runs without transactions.
const NON_TRANSACTIONAL_APIS: usize = 12;

const EFFECTS: [(&str, RequestEffect); 9] = [
    ("delay", RequestEffect::Delay(Duration::ZERO)),
    ("delay-response", RequestEffect::DelayResponse(Duration::ZERO)),
    ("drop", RequestEffect::Drop),
    ("drop-response", RequestEffect::DropResponse),
    ("hold", RequestEffect::Hold),
    ("hold-response", RequestEffect::HoldResponse),
    ("close-before", RequestEffect::CloseBefore),
    ("close-after", RequestEffect::CloseAfter),
    ("error", RequestEffect::Error),
];

impl RequestEffect {
    /// Returns the name used in plan files, and the delay if there is one.
    pub(crate) fn name(self) -> (&'static str, Option<Duration>) {
        let same = |entry: &&(&str, Self)| std::mem::discriminant(&entry.1) == std::mem::discriminant(&self);
        let name = EFFECTS.iter().find(same).map_or("", |(name, _)| *name);
        match self {
            Self::Delay(by) | Self::DelayResponse(by) => (name, Some(by)),
            _ => (name, None),
        }
    }

    /// Parses a name from a plan file. `by` supplies the delay if one is needed.
    pub(crate) fn from_name(name: &str, by: impl FnOnce() -> Option<Duration>) -> Option<Self> {
        // Plan files from earlier releases use the old names.
        let name = match name {
            "delay-answer" => "delay-response",
            "drop-answer" => "drop-response",
            "hold-answer" => "hold-response",
            name => name,
        };
        match EFFECTS.iter().find(|(known, _)| *known == name)?.1 {
            Self::Delay(_) => by().map(Self::Delay),
            Self::DelayResponse(_) => by().map(Self::DelayResponse),
            other => Some(other),
        }
    }

    /// Returns all names, separated by commas.
    pub(crate) fn names() -> String {
        EFFECTS.map(|(name, _)| name).join(", ")
    }
}

impl RequestFaultSpec {
    /// Generates a random request fault.
    pub(crate) fn random(rng: &mut Rng, broker: NodeId, transactions: bool) -> Self {
        let known = if transactions { APIS.len() } else { NON_TRANSACTIONAL_APIS };
        // Transaction APIs are affected more often than the rest.
        let among_transactions = transactions && rng.chance(0.5);
        let at = match among_transactions {
            true => (NON_TRANSACTIONAL_APIS + rng.below(6) as usize) % APIS.len(),
            false => rng.below(known as u64) as usize,
        };
        let (api, _) = APIS[at];
        let to_controller = matches!(api, ApiKey::AlterPartition | ApiKey::BrokerHeartbeat);
        let percent = [5, 30, 100][rng.below(3) as usize];
        let by = Duration::from_millis([20, 300, 4_000][rng.below(3) as usize]);
        let action = match EFFECTS[rng.below(EFFECTS.len() as u64) as usize].1 {
            RequestEffect::Delay(_) => RequestEffect::Delay(by),
            RequestEffect::DelayResponse(_) => RequestEffect::DelayResponse(by),
            other => other,
        };
        Self { api, to: (!to_controller).then_some(broker), percent, action }
    }

    /// Converts this to a fault that the world can inject.
    pub(crate) fn fault(self) -> RequestFault {
        let mut on = RequestMatch::api(self.api).chance(Chance::percent(self.percent));
        on.to = self.to;
        let error = APIS.iter().find(|(api, _)| *api == self.api).map(|(_, error)| *error);
        on.then(match self.action {
            RequestEffect::Delay(by) => RequestAction::Delay(by),
            RequestEffect::DelayResponse(by) => RequestAction::DelayResponse(by),
            RequestEffect::Drop => RequestAction::Drop,
            RequestEffect::DropResponse => RequestAction::DropResponse,
            RequestEffect::Hold => RequestAction::Hold,
            RequestEffect::HoldResponse => RequestAction::HoldResponse,
            RequestEffect::CloseBefore => RequestAction::CloseBefore,
            RequestEffect::CloseAfter => RequestAction::CloseAfter,
            RequestEffect::Error => RequestAction::Error(error.unwrap_or(ErrorCode::UnknownServerError)),
        })
    }
}

impl fmt::Display for RequestFaultSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.fault().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_effect_names_are_read_but_not_written() {
        for verb in ["delay", "drop", "hold"] {
            let name = format!("{verb}-response");
            for given in [&name, &format!("{verb}-answer")] {
                let effect = RequestEffect::from_name(given, || Some(Duration::from_secs(1))).unwrap();
                assert_eq!(effect.name().0, name);
            }
        }
    }
}
