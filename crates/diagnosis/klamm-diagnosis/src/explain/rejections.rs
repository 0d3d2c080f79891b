//! States the reasons that nodes have given for a client's errors, and follows them to their
//! blockers.

use std::time::Duration;

use klamm_common::{Blocker, ConnectionId, NodeId, Rejection, Removed, TopicPartition, WaitReason};
use klamm_history::{Connection, Fetch, Outcome, Removal, SentRequest, Setback};
use klamm_sorted::SortedSet;
use klamm_wire::{ApiKey, ErrorCode, StrBytes};
use klamm_world::World;
use klamm_world::fault::FaultId;

use super::client::Client;
use super::requests::MIN_STALL;
use super::{Explainer, Fact, ago, capitalize};

/// The requests with which a client joins a group.
const JOIN_APIS: [ApiKey; 5] = [
    ApiKey::JoinGroup,
    ApiKey::SyncGroup,
    ApiKey::ConsumerGroupHeartbeat,
    ApiKey::ShareGroupHeartbeat,
    ApiKey::StreamsGroupHeartbeat,
];
/// The age from which a rejected request to join is left out of an explanation.
const MAX_JOIN_AGE: Duration = Duration::from_mins(5);

/// Returns the reason of a rejection as a clause, followed by the removal that has led to it.
pub fn describe_rejection(world: &World, rejection: &Rejection) -> String {
    let reason = rejection.reason().trim_end_matches('.');
    match rejection.blocker() {
        Some(Blocker::Removal(removed)) if let Some(removal) = world.history().removal(removed) => {
            format!("{reason}. {}", describe_past_removal(world, removed, removal))
        }
        _ => reason.to_owned(),
    }
}

fn describe_past_removal(world: &World, removed: &Removed, removal: &Removal) -> String {
    format!(
        "{}, {}",
        capitalize(&ago(world.now().since(removal.at))),
        describe_removal(removed, removal).trim_end_matches('.')
    )
}

/// Returns a sentence that starts with a lowercase letter.
pub(super) fn describe_removal(removed: &Removed, removal: &Removal) -> String {
    let action = match removed {
        Removed::Member { group, member } => format!("removed member {member} from group {group}"),
        Removed::Offsets { group } => format!("deleted committed offsets of group {group}"),
        Removed::Transaction(id) => format!("aborted transaction {id}"),
        Removed::TransactionalId(id) => format!("removed transactional id {id}"),
        Removed::Producer { partition, producer_id } => {
            format!("removed producer {producer_id} from {partition}")
        }
        Removed::Records(partition) => format!("deleted the oldest records of {partition}"),
        Removed::FetchSession(id) => format!("evicted fetch session {id}"),
        Removed::ShareSession { group, member } => {
            format!("removed the share session of member {member} of group {group}")
        }
        Removed::ShareLocks { group, partition } => {
            format!("released records of {partition} in group {group}")
        }
        Removed::ShareRecords { group, partition } => {
            format!("archived records of {partition} in group {group}")
        }
        Removed::ProducerEpoch { transactional_id, epoch, .. } => {
            format!("fenced epoch {epoch} of transactional id {transactional_id}")
        }
        Removed::Connection(_) => "closed the connection".to_owned(),
    };
    format!("broker {} {action}: {}.", removal.node, removal.reason.trim_end_matches('.'))
}

/// Returns the error of a connection's latest request of an API.
pub(super) fn error_of(connection: &Connection, api: ApiKey) -> Option<ErrorCode> {
    connection.setbacks().iter().find_map(|setback| match setback.reason {
        WaitReason::Rejected { api: own, error } if own == api => Some(error),
        _ => None,
    })
}

impl Client<'_> {
    /// Returns `true` if a later request of an API has succeeded or gone to the same broker.
    fn has_moved_past(&self, broker: NodeId, api: ApiKey, setback: &Setback) -> bool {
        let is_later = |request: &SentRequest| request.api == api && request.responded > Some(setback.last);
        self.connections.values().any(|connection| {
            let replaces_error = connection.broker == broker || error_of(connection, api).is_none();
            replaces_error && connection.finished().any(is_later)
        })
    }
}

impl Explainer<'_> {
    /// Explains the consecutive requests of a connection that got the same error, unless the client
    /// has succeeded since.
    pub(super) fn explain_rejection(
        &mut self,
        client: &Client<'_>,
        id: ConnectionId,
        setback: &Setback,
    ) -> Option<()> {
        let WaitReason::Rejected { api, error } = setback.reason else { return None };
        let broker = client.connections.get(&id)?.broker;
        let is_same = |fact: &Fact| matches!(fact, Fact::Rejected { client_id, api: own, error: code, .. } if (client_id.as_str(), *own, *code) == (&**client.id, api, error));
        let has_ended =
            client.has_moved_past(broker, api, setback) && !self.has_failed_partition(client, id, api);
        if has_ended || self.facts().any(is_same) {
            return None;
        }
        let when = ago(self.world.now().since(setback.last));
        let requests = match setback.requests {
            1 => format!("{api:?} request of client {}, {when}", client.id),
            requests => format!("{requests} {api:?} requests of client {}, most recently {when}", client.id),
        };
        let reason = setback
            .rejection
            .as_ref()
            .map(|rejection| format!(": {}", describe_rejection(self.world, rejection)));
        self.add_fact(
            Fact::Rejected { client_id: client.id.to_string(), api, error, requests: setback.requests },
            format!(
                "Broker {broker} returned {} for the last {requests}{}.",
                error.name(),
                reason.unwrap_or_default()
            ),
        );
        if let Some(blocker) = setback.rejection.as_ref().and_then(Rejection::blocker) {
            self.explain_blocker(broker, blocker);
        }
        Some(())
    }

    fn explain_blocker(&mut self, broker: NodeId, blocker: &Blocker) {
        match blocker {
            Blocker::Partition(at) => _ = self.add_if_blocked(|draft| _ = draft.produce(at)),
            Blocker::Transaction(id)
            | Blocker::Removal(
                Removed::Transaction(id)
                | Removed::TransactionalId(id)
                | Removed::ProducerEpoch { transactional_id: id, .. },
            ) => self.explain_shared_id(id),
            Blocker::Controller(api) => self.explain_controller_route(broker, *api, None),
            Blocker::Fault(id) => self.name_fault(FaultId(*id)),
            // The question about a client explains its groups and transactions, and the reason has
            // the removal.
            Blocker::Group(_) | Blocker::Removal(_) => {}
        }
    }

    /// Returns `true` if a client's latest write or fetch of a partition is on this connection, and
    /// has not succeeded. Other brokers can meanwhile serve its other partitions.
    fn has_failed_partition(&self, client: &Client<'_>, id: ConnectionId, api: ApiKey) -> bool {
        let table = self.world.history();
        let is_latest = |at: &TopicPartition| {
            let topic = self.world.last_known_metadata()?.topics.by_name(&at.topic)?;
            Some(table.latest_write(&table.connection(id)?.identity, at, topic.id)?.connection == id)
        };
        let has_failed = |fetch: &Fetch| fetch.connection == id && fetch.outcome != Outcome::Succeeded;
        match api {
            ApiKey::Produce => {
                table.unacknowledged_writes(self.world, id).iter().any(|at| is_latest(at) == Some(true))
            }
            ApiKey::Fetch => self.fetches_of(client).iter().any(|(_, fetch)| has_failed(fetch)),
            _ => false,
        }
    }

    /// Explains the connected clients whose latest requests to join a group have failed, and
    /// returns their ids.
    pub(super) fn explain_rejected_joins(&mut self, group: &StrBytes) -> Vec<StrBytes> {
        let mut rejected = SortedSet::new();
        for (id, connection) in self.world.history().connections() {
            if !connection.has_member || connection.groups().all(|own| own != group) {
                continue;
            }
            for setback in connection.setbacks() {
                let is_join = matches!(
                    setback.reason,
                    WaitReason::Rejected { api, error } if JOIN_APIS.contains(&api) && error != ErrorCode::RebalanceInProgress
                );
                if is_join
                    && self.world.now().since(setback.last) <= MAX_JOIN_AGE
                    && let Some(client) = self.find_client(&connection.identity.client_id, Some(group))
                    && client.connections.values().any(|own| own.closed.is_none())
                    && self.explain_rejection(&client, id, setback).is_some()
                {
                    rejected.insert(client.id.clone());
                }
            }
        }
        rejected.into_iter().collect()
    }

    /// States why a broker has recently closed a client's latest connection.
    pub(super) fn explain_closed_connection(&mut self, client: &Client<'_>) -> Option<()> {
        let (id, _) = client.connections.iter().max_by_key(|(_, connection)| connection.first_request)?;
        let removed = Removed::Connection(*id);
        let removal = self.world.history().removal(&removed)?;
        if self.world.now().since(removal.at) <= MIN_STALL {
            self.add(format!("{}.", describe_past_removal(self.world, &removed, removal)));
        }
        Some(())
    }
}
