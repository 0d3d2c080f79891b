//! Aggregates responses that span several groups, whose results may be ready at different times.

use klamm_common::{Ctx, Rejection};
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;
use klamm_wire::messages::delete_groups_response::DeletableGroupResult;
use klamm_wire::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup as ShareOffsets;
use klamm_wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponseTopic,
};
use klamm_wire::messages::{
    DeleteGroupsResponse, DescribeShareGroupOffsetsResponse, OffsetFetchResponse, ResponseKind,
};

use super::classic::member::ParkedRequest;

/// The id of a partial response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ResponseId(u64);

#[derive(Debug, Clone)]
enum Entries {
    Fetch(Vec<OffsetFetchResponseGroup>),
    Delete(Vec<DeletableGroupResult>),
    ShareOffsets(Vec<ShareOffsets>),
}

#[derive(Debug, Clone)]
struct PartialResponse {
    requester: ParkedRequest,
    remaining: usize,
    entries: Entries,
}

/// The responses that are still waiting for some of their results.
#[derive(Debug, Clone, Default)]
pub(crate) struct ResponseAggregator {
    next: u64,
    open: SortedMap<ResponseId, PartialResponse>,
}

impl ResponseAggregator {
    /// Starts an OffsetFetch response with `groups` entries.
    pub(crate) fn start_fetch(
        &mut self,
        ctx: &mut Ctx<'_>,
        requester: ParkedRequest,
        groups: usize,
    ) -> ResponseId {
        self.open(ctx, requester, groups, Entries::Fetch(vec![OffsetFetchResponseGroup::default(); groups]))
    }

    /// Starts a DeleteGroups response with `groups` entries.
    pub(crate) fn start_delete(
        &mut self,
        ctx: &mut Ctx<'_>,
        requester: ParkedRequest,
        groups: usize,
    ) -> ResponseId {
        self.open(ctx, requester, groups, Entries::Delete(vec![DeletableGroupResult::default(); groups]))
    }

    /// Starts a DescribeShareGroupOffsets response with `groups` entries.
    pub(crate) fn start_describe_share_offsets(
        &mut self,
        ctx: &mut Ctx<'_>,
        requester: ParkedRequest,
        groups: usize,
    ) -> ResponseId {
        self.open(ctx, requester, groups, Entries::ShareOffsets(vec![ShareOffsets::default(); groups]))
    }

    fn open(
        &mut self,
        ctx: &mut Ctx<'_>,
        requester: ParkedRequest,
        remaining: usize,
        entries: Entries,
    ) -> ResponseId {
        let id = ResponseId(self.next);
        self.next += 1;
        self.open.insert(id, PartialResponse { requester, remaining, entries });
        self.respond_if_complete(ctx, id);
        id
    }

    /// States why an entry of a response has an error, and returns the code.
    pub(crate) fn reject(&self, ctx: &mut Ctx<'_>, id: ResponseId, rejection: &Rejection) -> ErrorCode {
        self.open.get(&id).map_or(rejection.code, |partial| ctx.reject(partial.requester.to, rejection))
    }

    /// Sets one entry of an OffsetFetch response. Each entry must be set exactly once.
    pub(crate) fn set_fetch_result(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: ResponseId,
        slot: usize,
        group: OffsetFetchResponseGroup,
    ) {
        if let Some(PartialResponse { entries: Entries::Fetch(groups), remaining, .. }) =
            self.open.get_mut(&id)
        {
            groups[slot] = group;
            *remaining -= 1;
        }
        self.respond_if_complete(ctx, id);
    }

    /// Sets one entry of a DeleteGroups response. Each entry must be set exactly once.
    pub(crate) fn set_delete_result(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: ResponseId,
        slot: usize,
        result: DeletableGroupResult,
    ) {
        if let Some(PartialResponse { entries: Entries::Delete(results), remaining, .. }) =
            self.open.get_mut(&id)
        {
            results[slot] = result;
            *remaining -= 1;
        }
        self.respond_if_complete(ctx, id);
    }

    /// Sets one entry of a DescribeShareGroupOffsets response. Each entry must be set exactly once.
    pub(crate) fn set_share_offsets_result(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: ResponseId,
        slot: usize,
        group: ShareOffsets,
    ) {
        if let Some(PartialResponse { entries: Entries::ShareOffsets(groups), remaining, .. }) =
            self.open.get_mut(&id)
        {
            groups[slot] = group;
            *remaining -= 1;
        }
        self.respond_if_complete(ctx, id);
    }

    /// Returns the number of partial responses.
    #[cfg(test)]
    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }

    fn respond_if_complete(&mut self, ctx: &mut Ctx<'_>, id: ResponseId) {
        if self.open.get(&id).is_none_or(|partial| partial.remaining > 0) {
            return;
        }
        let Some(partial) = self.open.remove(&id) else { return };
        let response = match partial.entries {
            Entries::Fetch(groups) => {
                ResponseKind::OffsetFetch(fetch_response(groups, partial.requester.version))
            }
            Entries::Delete(results) => {
                ResponseKind::DeleteGroups(DeleteGroupsResponse::default().with_results(results))
            }
            Entries::ShareOffsets(groups) => {
                let response = DescribeShareGroupOffsetsResponse::default().with_groups(groups);
                ResponseKind::DescribeShareGroupOffsets(response)
            }
        };
        ctx.reply(partial.requester.to, response);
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
