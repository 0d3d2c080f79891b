//! Admin requests that list, describe and delete groups.

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::StrBytes;
use klamm_wire::messages::GroupId;
use klamm_wire::messages::consumer_group_describe_response::DescribedGroup as ConsumerDescribed;
use klamm_wire::messages::delete_groups_response::DeletableGroupResult;
use klamm_wire::messages::describe_groups_response::DescribedGroup;
use klamm_wire::messages::list_groups_response::ListedGroup;
use klamm_wire::messages::share_group_describe_response::DescribedGroup as ShareDescribed;
use klamm_wire::messages::streams_group_describe_response::DescribedGroup as StreamsDescribed;

use crate::group::{GroupCoordinator, empty_group_id, parked};
use crate::host::Host;

impl GroupCoordinator {
    /// Handles one group of a DescribeGroups request.
    pub fn describe(&self, ctx: &mut Ctx<'_>, rc: &RequestContext, id: &GroupId) -> DescribedGroup {
        match self.read_shard_of(id) {
            Ok(shard) => shard.describe(ctx, rc, id),
            Err(rejection) => DescribedGroup::default()
                .with_group_id(id.clone())
                .with_error_code(ctx.reject(rc.reply_to, &rejection).code()),
        }
    }

    /// Handles one group of a ConsumerGroupDescribe request.
    ///
    /// # Errors
    ///
    /// Returns an error if this broker does not coordinate a consumer group with this id.
    pub fn describe_consumer(&self, host: &dyn Host, id: &GroupId) -> Result<ConsumerDescribed, Rejection> {
        self.read_shard_of(id)?.describe_consumer(host, id, self.config.consumer.default_assignor().name())
    }

    /// Handles one group of a ShareGroupDescribe request.
    ///
    /// # Errors
    ///
    /// Returns an error if this broker does not coordinate a share group with this id.
    pub fn describe_share(&self, host: &dyn Host, id: &GroupId) -> Result<ShareDescribed, Rejection> {
        // Unlike ConsumerGroupDescribe, this includes an error message
        // (`ShareGroupDescribeRequest.getErrorDescribedGroupList`).
        self.read_shard_of(id).map_err(Rejection::with_default_message)?.describe_share(host, id)
    }

    /// Handles one group of a StreamsGroupDescribe request.
    ///
    /// # Errors
    ///
    /// Returns an error if this broker does not coordinate a streams group with this id.
    pub fn describe_streams(&self, id: &GroupId) -> Result<StreamsDescribed, Rejection> {
        if id.is_empty() {
            return Err(empty_group_id());
        }
        self.read_shard_of(id)?.describe_streams(id)
    }

    /// Handles ListGroups: returns the matching groups that this broker coordinates.
    ///
    /// # Errors
    ///
    /// Returns `COORDINATOR_LOAD_IN_PROGRESS` while any shard is loading, because the list would be
    /// incomplete.
    pub fn list(&self, states: &[StrBytes], types: &[StrBytes]) -> Result<Vec<ListedGroup>, Rejection> {
        self.shards.require_all_loaded()?;
        let mut groups = Vec::new();
        for owned in self.shards.iter() {
            groups.extend(owned.state.list(states, types));
        }
        groups.dyn_sort_by(|a, b| a.group_id.cmp(&b.group_id));
        Ok(groups)
    }

    /// Handles DeleteGroups. Duplicate group ids get a single result, as in Kafka.
    pub fn delete_groups(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        groups: Vec<GroupId>,
    ) {
        let mut distinct: indexmap::IndexSet<StrBytes, std::hash::BuildHasherDefault<rustc_hash::FxHasher>> =
            indexmap::IndexSet::default();
        distinct.extend(groups.into_iter().map(|group| group.0));
        let response_id = self.aggregator.start_delete(ctx, parked(rc), distinct.len());
        let mut by_partition: SortedMap<i32, Vec<(usize, StrBytes)>> = SortedMap::new();
        for (slot, group) in distinct.into_iter().enumerate() {
            by_partition.entry(self.partition_for(&group)).or_default().push((slot, group));
        }
        for (partition, groups) in by_partition {
            match self.serving(host, ctx, partition) {
                Ok((shard, mut env)) => shard.delete_groups(&mut env, response_id, groups),
                Err(shard) => {
                    for (slot, group) in groups {
                        let error = ctx.reject(rc.reply_to, &shard.rejection("group", &group));
                        let result = DeletableGroupResult::default()
                            .with_group_id(GroupId::from(group))
                            .with_error_code(error.code());
                        self.aggregator.set_delete_result(ctx, response_id, slot, result);
                    }
                }
            }
        }
    }
}
