//! Compares the names in a fault with those in the cluster, to resolve a wildcard or notice a typo.

use klamm_common::describe_unknown_name;
use klamm_common::state::TransactionState;
use klamm_sorted::SortedSet;
use klamm_types::matches_glob;
use klamm_wire::StrBytes;

use super::check::list_known;
use crate::fault::{Fault, FaultError, FaultId};
use crate::world::World;

impl World {
    /// Returns a warning if a fault has never fired, and its topic or group neither exists nor
    /// existed when it was injected.
    pub fn unknown_name_warning(&self, id: FaultId) -> Option<String> {
        let fault = self.faults.registry.get(id).filter(|_| self.faults.with_unknown_names.contains(&id))?;
        let problem = self.unknown_name(fault).filter(|_| self.fault(id).is_some_and(|it| it.fired == 0))?;
        Some(format!("fault {id} ({fault}) never fired, and {problem}"))
    }

    /// Describes the fault's topic or group if that does not exist.
    pub(super) fn unknown_name(&self, fault: &Fault) -> Option<String> {
        // Without a running controller, the topics are unknown.
        if let (Some(topic), Some(metadata)) = (named_topic(fault), self.metadata())
            && metadata.topics.by_name(topic).is_none()
        {
            return Some(describe_unknown_name("topic", topic, self.topics().keys().map(|name| &**name)));
        }
        let group = fault.awaited_ids().group?;
        let mut groups: Vec<StrBytes> = self.groups().into_keys().collect();
        // A group's coordinator may be down.
        groups.extend(self.history().members().map(|(member, _)| member.group.clone()));
        (!groups.iter().any(|own| matches_glob(group, own)))
            .then(|| describe_unknown_name("group", group, groups.iter().map(|name| &**name)))
    }

    /// Lists the ids that clients have used, for each id of a fault that has a wildcard or that no
    /// client has used.
    pub(super) fn seen_ids(&self, fault: &Fault) -> Vec<String> {
        let (mut clients, mut groups) = (SortedSet::new(), SortedSet::new());
        let mut transactional_ids = SortedSet::new();
        for (_, connection) in self.history().connections() {
            clients.extend(Some(&connection.identity.client_id).filter(|id| !id.is_empty()));
            groups.extend(connection.groups());
            transactional_ids.extend(&connection.transactional_id);
        }
        let (awaited, mut lists) = (fault.awaited_ids(), Vec::new());
        for (filter, label, seen) in [
            (awaited.client_id, "client ids", clients),
            (awaited.group, "groups", groups),
            (awaited.transactional_id, "transactional ids", transactional_ids),
        ] {
            if !seen.is_empty() && filter.is_some_and(|filter| !seen.contains(&filter)) {
                lists.push(list_known(label, seen.into_iter()));
            }
        }
        lists
    }

    /// Returns the group that a pattern names, for a fault that acts immediately.
    pub(super) fn resolve_group(&self, pattern: &StrBytes) -> Result<StrBytes, FaultError> {
        resolve(pattern, "groups", self.groups().into_keys().collect())
    }

    /// Like [`World::resolve_group`], among the transactional ids with an open transaction.
    pub(super) fn resolve_transactional_id(&self, pattern: &StrBytes) -> Result<StrBytes, FaultError> {
        let mut open = SortedSet::new();
        for (_, broker) in self.running_brokers() {
            for (id, view) in broker.transactions() {
                open.extend((view.state == TransactionState::Ongoing).then_some(id));
            }
        }
        resolve(pattern, "transactional ids", open)
    }
}

fn named_topic(fault: &Fault) -> Option<&StrBytes> {
    match fault {
        Fault::LoseUnreplicatedRecords { partition, .. } => Some(&partition.topic),
        Fault::Breakpoint(breakpoint) => Some(&breakpoint.partition.as_ref()?.topic),
        Fault::Request(fault) => fault.on.topic.as_ref(),
        _ => None,
    }
}

/// Returns the only one of the `ids` that a pattern matches. Returns the pattern itself if it is an
/// id or matches none, so that the fault's own check reports that.
fn resolve(pattern: &StrBytes, label: &str, ids: SortedSet<StrBytes>) -> Result<StrBytes, FaultError> {
    let matching = Vec::from_iter(ids.iter().filter(|id| matches_glob(pattern, id)));
    match matching[..] {
        [only] => Ok(only.clone()),
        [_, _, ..] if !ids.contains(pattern) => Err(FaultError::Invalid(format!(
            "{pattern} matches several {label}, but this fault acts on one; name one of the {}",
            list_known(label, matching.into_iter())
        ))),
        _ => Ok(pattern.clone()),
    }
}
