//! DescribeGroups and ListGroups.

use klamm_common::{Ctx, RequestContext};
use klamm_wire::StrBytes;
use klamm_wire::messages::GroupId;
use klamm_wire::messages::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use klamm_wire::messages::list_groups_response::ListedGroup;

use super::classic::state::ClassicState;
use super::groups::Group;
use super::rejections;
use super::shard::Shard;

impl Shard {
    /// Describes a group. A missing group is reported as `Dead`, and since version 6 also with an
    /// error (KIP-1043).
    pub(crate) fn describe(&self, ctx: &mut Ctx<'_>, rc: &RequestContext, id: &StrBytes) -> DescribedGroup {
        let response = DescribedGroup::default().with_group_id(GroupId::from(id.clone()));
        let Some(group) = self.groups.classic(id) else {
            let response = response.with_group_state(state_name(ClassicState::Dead));
            if rc.api_version < 6 {
                return response;
            }
            let rejection = rejections::not_of_type(id, "classic", self.groups.contains(id));
            return response
                .with_error_code(ctx.reject(rc.reply_to, &rejection).code())
                .with_error_message(rejection.message());
        };
        let stable = group.is(ClassicState::Stable);
        let protocol = group.protocol_name().filter(|_| stable);
        let members = group.members().map(|member| {
            let described = DescribedGroupMember::default()
                .with_member_id(member.id.clone())
                .with_group_instance_id(member.instance_id.clone())
                .with_client_id(member.client_id.clone())
                .with_client_host(member.client_host.clone())
                .with_member_assignment(member.assignment.clone());
            if stable { described.with_member_metadata(member.metadata(protocol)) } else { described }
        });
        response
            .with_group_state(state_name(group.state()))
            .with_protocol_type(group.protocol_type().cloned().unwrap_or_default())
            .with_protocol_data(protocol.cloned().unwrap_or_default())
            .with_members(members.collect())
    }

    /// Lists the groups that match the state and type filters. An empty filter matches everything.
    /// Case and surrounding whitespace are ignored.
    pub(crate) fn list(&self, states: &[StrBytes], types: &[StrBytes]) -> Vec<ListedGroup> {
        let matches_filter = |filter: &[StrBytes], name: &str| {
            filter.is_empty() || filter.iter().any(|wanted| wanted.trim().eq_ignore_ascii_case(name))
        };
        let wanted = |group: &&Group| {
            matches_filter(states, group.state().name()) && matches_filter(types, group.kind().name())
        };
        let listed = self.groups.iter().map(|(_, group)| group).filter(wanted).map(|group| {
            ListedGroup::default()
                .with_group_id(GroupId::from(group.id().clone()))
                .with_protocol_type(group.protocol_type())
                .with_group_state(StrBytes::from_static_str(group.state().name()))
                .with_group_type(StrBytes::from_static_str(group.kind().name()))
        });
        listed.collect()
    }
}

fn state_name(state: ClassicState) -> StrBytes {
    StrBytes::from_static_str(state.name())
}
