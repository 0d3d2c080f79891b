//! Aggregates responses that span several groups, whose results may be ready at different times.

use klamm_node::Ctx;
use klamm_sorted::SortedMap;
use klamm_wire::messages::delete_groups_response::DeletableGroupResult;
use klamm_wire::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup as ShareOffsets;
use klamm_wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponseTopic,
};
use klamm_wire::messages::{
    DeleteGroupsResponse, DescribeShareGroupOffsetsResponse, OffsetFetchResponse, ResponseKind,
};

use super::classic::member::Parked;

/// The id of a partial response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct GatherId(u64);

#[derive(Debug, Clone)]
enum Parts {
    Fetch(Vec<OffsetFetchResponseGroup>),
    Delete(Vec<DeletableGroupResult>),
    ShareOffsets(Vec<ShareOffsets>),
}

#[derive(Debug, Clone)]
struct Gather {
    asker: Parked,
    missing: usize,
    parts: Parts,
}

/// The responses that are still waiting for some of their results.
#[derive(Debug, Clone, Default)]
pub(crate) struct Gathers {
    next: u64,
    open: SortedMap<GatherId, Gather>,
}

impl Gathers {
    /// Starts an OffsetFetch response with `groups` entries.
    pub(crate) fn fetch(&mut self, ctx: &mut Ctx<'_>, asker: Parked, groups: usize) -> GatherId {
        self.open(ctx, asker, groups, Parts::Fetch(vec![OffsetFetchResponseGroup::default(); groups]))
    }

    /// Starts a DeleteGroups response with `groups` entries.
    pub(crate) fn delete(&mut self, ctx: &mut Ctx<'_>, asker: Parked, groups: usize) -> GatherId {
        self.open(ctx, asker, groups, Parts::Delete(vec![DeletableGroupResult::default(); groups]))
    }

    /// Starts a DescribeShareGroupOffsets response with `groups` entries.
    pub(crate) fn describe_share_offsets(
        &mut self,
        ctx: &mut Ctx<'_>,
        asker: Parked,
        groups: usize,
    ) -> GatherId {
        self.open(ctx, asker, groups, Parts::ShareOffsets(vec![ShareOffsets::default(); groups]))
    }

    fn open(&mut self, ctx: &mut Ctx<'_>, asker: Parked, missing: usize, parts: Parts) -> GatherId {
        let id = GatherId(self.next);
        self.next += 1;
        self.open.insert(id, Gather { asker, missing, parts });
        self.close_if_complete(ctx, id);
        id
    }

    /// Sets one entry of an OffsetFetch response. Each entry must be set exactly once.
    pub(crate) fn fetched(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: GatherId,
        slot: usize,
        group: OffsetFetchResponseGroup,
    ) {
        if let Some(Gather { parts: Parts::Fetch(groups), missing, .. }) = self.open.get_mut(&id) {
            groups[slot] = group;
            *missing -= 1;
        }
        self.close_if_complete(ctx, id);
    }

    /// Sets one entry of a DeleteGroups response. Each entry must be set exactly once.
    pub(crate) fn deleted(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: GatherId,
        slot: usize,
        result: DeletableGroupResult,
    ) {
        if let Some(Gather { parts: Parts::Delete(results), missing, .. }) = self.open.get_mut(&id) {
            results[slot] = result;
            *missing -= 1;
        }
        self.close_if_complete(ctx, id);
    }

    /// Sets one entry of a DescribeShareGroupOffsets response. Each entry must be set exactly once.
    pub(crate) fn share_offsets_described(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: GatherId,
        slot: usize,
        group: ShareOffsets,
    ) {
        if let Some(Gather { parts: Parts::ShareOffsets(groups), missing, .. }) = self.open.get_mut(&id) {
            groups[slot] = group;
            *missing -= 1;
        }
        self.close_if_complete(ctx, id);
    }

    /// Returns the number of partial responses.
    #[cfg(test)]
    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }

    fn close_if_complete(&mut self, ctx: &mut Ctx<'_>, id: GatherId) {
        if self.open.get(&id).is_none_or(|gather| gather.missing > 0) {
            return;
        }
        let Some(gather) = self.open.remove(&id) else { return };
        let response = match gather.parts {
            Parts::Fetch(groups) => ResponseKind::OffsetFetch(fetch_response(groups, gather.asker.version)),
            Parts::Delete(results) => {
                ResponseKind::DeleteGroups(DeleteGroupsResponse::default().with_results(results))
            }
            Parts::ShareOffsets(groups) => {
                let response = DescribeShareGroupOffsetsResponse::default().with_groups(groups);
                ResponseKind::DescribeShareGroupOffsets(response)
            }
        };
        ctx.reply(gather.asker.to, response);
    }
}

/// Builds an OffsetFetch response. Before version 8 it covers a single group, whose fields are at
/// the top level.
fn fetch_response(mut groups: Vec<OffsetFetchResponseGroup>, version: i16) -> OffsetFetchResponse {
    if version >= 8 {
        return OffsetFetchResponse::default().with_groups(groups);
    }
    let Some(group) = groups.pop() else { return OffsetFetchResponse::default() };
    let topics = group.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.into_iter().map(|p| {
            OffsetFetchResponsePartition::default()
                .with_partition_index(p.partition_index)
                .with_committed_offset(p.committed_offset)
                .with_committed_leader_epoch(p.committed_leader_epoch)
                .with_metadata(p.metadata)
                .with_error_code(p.error_code)
        });
        OffsetFetchResponseTopic::default().with_name(topic.name).with_partitions(partitions.collect())
    });
    OffsetFetchResponse::default().with_topics(topics.collect()).with_error_code(group.error_code)
}
