//! Samples the groups of every coordinator.

use std::time::Duration;

use anyhow::Context as _;
use kafka_protocol::protocol::StrBytes;
use klamm_common::state::GroupType;
use klamm_net::client::blocking::{OFFSETS_TOPIC, check_error};
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_wire::messages::{FindCoordinatorRequest, ListGroupsRequest};

use super::authorization::describe_error;
use super::{Collector, Node, members, offsets};
use crate::doctor::findings::Area;
use crate::doctor::observed::{Gap, Group, GroupsSample};

/// Maximum number of groups per request.
const BATCH_SIZE: usize = 200;

/// The groups of one sample, and the coordinators whose groups are missing from it.
struct Listing {
    groups: Vec<Group>,
    /// The reason for each broker whose groups could not be listed.
    failed: SortedMap<i32, String>,
}

impl Collector {
    /// Takes one sample of the groups in `only`, or of all groups if it is empty.
    pub(super) fn sample_groups(&mut self, elapsed: Duration, only: &SortedSet<String>) {
        let mut listing = self.list_groups(only);
        // A leader or a coordinator may have moved.
        let has_errors =
            !listing.failed.is_empty() || listing.groups.iter().any(|group| group.error.is_some());
        if has_errors && self.refresh_leaders().is_ok() {
            listing = self.list_groups(only);
        }
        let Listing { groups, failed } = listing;
        for group in &groups {
            let gap = |reason| Gap::new(Area::Groups, format!("lag of group {}", group.name), reason);
            self.observed.gaps.extend(group.error.as_ref().map(gap));
        }
        let sample = GroupsSample { elapsed, groups };
        if only.is_empty() {
            self.record_missing_coordinators(&failed);
        }
        self.observed.unavailable_groups.clear();
        for name in only.iter().filter(|name| sample.group(name).is_none()) {
            if let Err(error) = self.verify_absent(name, &failed) {
                self.observed.unavailable_groups.insert(name.clone(), format!("{error:#}"));
            }
        }
        self.observed.groups.push(sample);
    }

    fn list_groups(&mut self, only: &SortedSet<String>) -> Listing {
        let (mut groups, mut failed) = (Vec::new(), SortedMap::new());
        for (id, listed) in self.on_all_brokers(|node| (node.id, coordinated_groups(node, only))) {
            match listed {
                Ok(listed) => groups.extend(listed),
                Err(error) => drop(failed.insert(id, describe_error(&error))),
            }
        }
        for broker in &self.observed.brokers {
            failed.extend(broker.unreachable.clone().map(|reason| (broker.id, reason)));
        }
        // A group that is moving between coordinators may be reported by both.
        groups.sort_by_cached_key(|group: &Group| (group.name.clone(), group.error.is_some()));
        groups.dedup_by(|a, b| a.name == b.name);
        self.compute_lag(&mut groups);
        Listing { groups, failed }
    }

    /// Records a gap for each set of groups that no broker has listed.
    fn record_missing_coordinators(&mut self, failed: &SortedMap<i32, String>) {
        let may_have_groups = self.observed.has_hidden_topics || self.observed.topic(OFFSETS_TOPIC).is_some();
        for (id, reason) in failed {
            if may_have_groups || self.is_connected(*id) {
                self.observed.gaps.push(Gap::new(Area::Groups, format!("groups of broker {id}"), reason));
            }
        }
        if let Err(error) = self.check_coordinators(OFFSETS_TOPIC) {
            self.observed.gaps.push(Gap::of_error(Area::Groups, "groups without a coordinator", &error));
        }
    }

    /// Checks that a group that no broker has listed really does not exist.
    fn verify_absent(&mut self, name: &str, failed: &SortedMap<i32, String>) -> anyhow::Result<()> {
        // Without the offsets topic there are no groups, and FindCoordinator would create it.
        if self.observed.topic(OFFSETS_TOPIC).is_none() && !self.observed.has_hidden_topics {
            return Ok(());
        }
        let request = FindCoordinatorRequest::default().with_key(StrBytes::from_string(name.to_owned()));
        let response = self.bootstrap_connection.query(3, &request)?;
        check_error(response.error_code, None).context("cannot find its coordinator")?;
        let id = response.node_id.0;
        if let Some(reason) = failed.get(&id) {
            anyhow::bail!("its coordinator is broker {id}: {reason}");
        }
        anyhow::ensure!(self.is_connected(id), "its coordinator, broker {id}, is not reachable");
        Ok(())
    }
}

/// Returns the groups that a broker coordinates, with their members and committed offsets.
fn coordinated_groups(node: &mut Node, only: &SortedSet<String>) -> anyhow::Result<Vec<Group>> {
    // Version 4 added the state, and version 5 the type. With older versions, every group is a
    // classic group.
    let response = node.connection.query(5, &ListGroupsRequest::default())?;
    check_error(response.error_code, None)?;
    let mut groups = Vec::new();
    for listed in response.groups {
        if only.is_empty() || only.contains(listed.group_id.as_str()) {
            let kind = if listed.group_type.is_empty() {
                GroupType::Classic.name()
            } else {
                listed.group_type.as_str()
            };
            groups.push(Group {
                name: listed.group_id.to_string(),
                kind: kind.to_ascii_lowercase(),
                state: listed.group_state.to_string(),
                coordinator: node.id,
                ..Group::default()
            });
        }
    }
    groups.dyn_sort_by(|a, b| a.kind.cmp(&b.kind));
    for batch in groups.chunk_by_mut(|a, b| a.kind == b.kind).flat_map(|same| same.chunks_mut(BATCH_SIZE)) {
        offsets::fetch_committed(&mut node.connection, batch);
        members::describe(&mut node.connection, batch);
    }
    Ok(groups)
}

/// Applies to each group its entry in a response. If the request failed, the entry is missing or
/// `apply` fails, records that as the group's error.
pub(super) fn apply_to_each<T>(
    groups: &mut [Group],
    action: &str,
    response: anyhow::Result<Vec<T>>,
    group_id: impl Fn(&T) -> &str,
    apply: impl Fn(&mut Group, &T) -> anyhow::Result<()>,
) {
    for group in groups {
        let applied = match &response {
            Ok(entries) => match entries.iter().find(|entry| group_id(entry) == group.name) {
                Some(entry) => apply(group, entry),
                None => Err(anyhow::anyhow!("the response does not contain the group")),
            },
            Err(error) => Err(anyhow::anyhow!("{error:#}")),
        };
        if let Err(error) = applied {
            group.error.get_or_insert_with(|| format!("cannot {action}: {error:#}"));
        }
    }
}
