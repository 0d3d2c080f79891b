//! Explains why a client makes no progress. It starts at the client's own requests, and follows
//! them to its group, its transaction and its partitions.

use std::time::Duration;

use klamm_common::trace::phrases::List;
use klamm_common::{ConnectionId, Timestamp, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ApiKey, StrBytes};

use super::rejections::error_of;
use super::{Explainer, Fact, ago};
use klamm_history::{Connection, Fetch, Member, MemberKey, SentRequest};

/// The number of a client's partitions whose blocks are explained.
const MAX_PARTITIONS: usize = 2;
/// The requests with which a client that is no member of a group needs its coordinator.
const GROUP_APIS: [ApiKey; 6] = [
    ApiKey::FindCoordinator,
    ApiKey::JoinGroup,
    ApiKey::ConsumerGroupHeartbeat,
    ApiKey::OffsetFetch,
    ApiKey::OffsetCommit,
    ApiKey::TxnOffsetCommit,
];
/// The requests with which a client needs the coordinator of its transaction.
const TRANSACTION_APIS: [ApiKey; 7] = [
    ApiKey::FindCoordinator,
    ApiKey::Produce,
    ApiKey::TxnOffsetCommit,
    ApiKey::InitProducerId,
    ApiKey::AddPartitionsToTxn,
    ApiKey::AddOffsetsToTxn,
    ApiKey::EndTxn,
];

/// The connections with one `client.id`.
pub(super) struct Client<'a> {
    pub(super) id: &'a StrBytes,
    /// The group to whose consumers the connections are limited.
    pub(super) group: Option<&'a StrBytes>,
    pub(super) connections: SortedMap<ConnectionId, &'a Connection>,
}

impl Client<'_> {
    /// Returns the time of the latest Fetch request that its connections still have.
    pub(super) fn last_fetch(&self) -> Option<Timestamp> {
        let requests = self.connections.values().flat_map(|it| it.finished().chain(it.pending()));
        requests.filter(|request| request.api == ApiKey::Fetch).map(|request| request.sent.time).max()
    }

    /// Returns `true` if it waits for the response to a Fetch request.
    pub(super) fn is_fetching(&self) -> bool {
        let open = self.connections.values().filter(|connection| connection.closed.is_none());
        open.flat_map(|connection| connection.pending()).any(|request| request.api == ApiKey::Fetch)
    }
}

impl<'a> Explainer<'a> {
    pub(super) fn client(&mut self, id: &StrBytes) -> Option<()> {
        let client = self.find_client(id, None)?;
        let groups = SortedSet::from_iter(self.members_of(&client).into_keys().map(|key| &key.group));
        let mut is_blocked_by_group = false;
        for group in &groups {
            is_blocked_by_group |= self.add_if_troubled(|draft| _ = draft.explain_group_activity(group));
        }
        self.explain_requests(&client, Duration::MAX);
        self.explain_coordinators_of(&client, &groups);
        if !is_blocked_by_group {
            self.explain_partitions_of(&client);
        }
        if !self.has_trouble() {
            self.explain_idleness(&client);
            self.describe_last_requests(&client);
        }
        Some(())
    }

    /// Returns `true` if a request of one of these APIs has been stated to be rejected or late.
    fn has_failed(&self, apis: &[ApiKey]) -> bool {
        self.facts().any(|fact| match fact {
            Fact::Rejected { api, .. } | Fact::NoResponse { api, .. } => apis.contains(api),
            _ => false,
        })
    }

    /// Explains the groups and transactions for which a client's requests have failed.
    fn explain_coordinators_of(&mut self, client: &Client<'_>, explained: &SortedSet<&StrBytes>) {
        let (mut groups, mut transactions) = (SortedSet::new(), SortedSet::new());
        for connection in client.connections.values() {
            groups.extend(connection.groups().filter(|group| !explained.contains(group)));
            transactions.extend(&connection.transactional_id);
        }
        if self.has_failed(&GROUP_APIS) {
            for group in groups {
                self.add_if_blocked(|draft| _ = draft.explain_group_activity(group));
            }
        }
        if self.has_failed(&TRANSACTION_APIS) {
            for id in transactions {
                self.add_if_troubled(|draft| _ = draft.transaction(id));
            }
        }
    }

    /// Returns the connections with a `client.id`, or only those that a group's consumers may use.
    pub(super) fn find_client<'b>(&self, id: &'b StrBytes, group: Option<&'b StrBytes>) -> Option<Client<'b>>
    where
        'a: 'b,
    {
        let own = self.world.history().connections_of(id);
        let connections: SortedMap<_, _> =
            own.filter(|(_, connection)| group.is_none_or(|group| connection.may_serve(group))).collect();
        (!connections.is_empty()).then_some(Client { id, group, connections })
    }

    /// Returns the members with a client's id that have used its connections.
    pub(super) fn members_of(&self, client: &Client<'_>) -> SortedMap<&'a MemberKey, &'a Member> {
        let history = self.world.history();
        let keys = history.connections_of(client.id).flat_map(|(_, connection)| connection.members.keys());
        let members = keys.filter_map(|key| Some((key, history.member(key)?)));
        members.filter(|(_, member)| member.identity.client_id == *client.id).collect()
    }

    /// Returns a client's latest fetch of each partition.
    pub(super) fn fetches_of(&self, client: &Client<'_>) -> Vec<(TopicPartition, &'a Fetch)> {
        let table = self.world.history();
        let identities = SortedSet::from_iter(client.connections.values().map(|it| &it.identity));
        let mut latest = Vec::new();
        for partition in table.partitions() {
            let activities = identities.iter().filter_map(|identity| table.activity(partition, identity));
            let fetches = activities.flat_map(|activity| &activity.fetches);
            let own = fetches.filter(|fetch| client.connections.contains_key(&fetch.connection));
            latest.extend(partition.name(self.world).zip(own.max_by_key(|fetch| fetch.last)));
        }
        latest
    }

    /// Explains the first partitions that block a client's latest writes and fetches.
    fn explain_partitions_of(&mut self, client: &Client<'_>) {
        let mut written = SortedSet::new();
        if self.has_failed(&[ApiKey::Produce]) {
            for id in client.connections.keys() {
                written.extend(self.world.history().unacknowledged_writes(self.world, *id));
            }
        }
        let mut explained = 0;
        for at in &written {
            if explained < MAX_PARTITIONS {
                explained += usize::from(self.add_if_blocked(|draft| _ = draft.produce(at)));
            }
        }
        for (at, fetch) in self.fetches_of(client) {
            let reads_committed =
                client.connections.get(&fetch.connection).is_some_and(|it| it.reads_committed);
            if explained < MAX_PARTITIONS {
                let explain = |draft: &mut Self| _ = draft.consume(&at, Some(fetch.next), reads_committed);
                explained += usize::from(self.add_if_blocked(explain));
            }
        }
    }

    /// Describes a client's last request, and its last fetch if that is another one.
    pub(super) fn describe_last_requests(&mut self, client: &Client<'_>) {
        let mut requests: Vec<(&Connection, &SentRequest)> = Vec::new();
        for connection in client.connections.values() {
            requests.extend(
                connection.finished().chain(connection.pending()).map(|request| (*connection, request)),
            );
        }
        let Some((connection, last)) = requests.iter().max_by_key(|(_, request)| request.sent) else {
            return self.add(format!("Client {} has sent only requests that get no response.", client.id));
        };
        let result = match (last.responded, error_of(connection, last.api)) {
            (None, _) if connection.closed.is_none() => "is waiting for the response".to_owned(),
            (None, _) => "got no response before the connection was closed".to_owned(),
            (Some(_), Some(error)) => format!("got {}", error.name()),
            (Some(_), None) => "got its response".to_owned(),
        };
        let now = self.world.now();
        self.add(format!(
            "Client {} sent its last request ({:?}) to broker {} {}, and {result}.",
            client.id,
            last.api,
            connection.broker,
            ago(now.since(last.sent.time))
        ));
        if let Some(sent) = client.last_fetch().filter(|_| last.api != ApiKey::Fetch) {
            self.add(format!("It sent its last Fetch request {}.", ago(now.since(sent))));
        }
        let mut ends = Vec::new();
        for (at, fetch) in self.fetches_of(client).into_iter().filter(|_| client.group.is_none()) {
            if self.world.last_known_partition(&at).and_then(|status| status.log_end()) == Some(fetch.next) {
                ends.push(at);
            }
        }
        if !ends.is_empty() {
            self.add(format!("It has reached the end of {}.", List(&ends)));
        }
    }
}
