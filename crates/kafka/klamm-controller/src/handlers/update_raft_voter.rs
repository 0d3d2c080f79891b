//! UpdateRaftVoter (key 82): a voter reports its listeners to the quorum leader (KIP-853).

use klamm_common::{Ctx, ReplyTo};
use klamm_log::LogError;
use klamm_wire::messages::update_raft_voter_response::CurrentLeader;
use klamm_wire::messages::{BrokerId, ResponseKind, UpdateRaftVoterRequest, UpdateRaftVoterResponse};

use crate::controller::Controller;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    request: &UpdateRaftVoterRequest,
) -> Result<(), LogError> {
    let error = controller.raft.on_update_voter(ctx, request)?;
    let leader = controller.raft.leader();
    let mut current = CurrentLeader::default()
        .with_leader_id(BrokerId(leader.map_or(-1, |leader| leader.0)))
        .with_leader_epoch(controller.raft.epoch());
    if let Some(address) = leader.and_then(|leader| controller.settings.addresses.get(&leader)) {
        current = current.with_host(address.host.clone()).with_port(address.port.into());
    }
    let response =
        UpdateRaftVoterResponse::default().with_error_code(error.code()).with_current_leader(current);
    ctx.reply(to, ResponseKind::UpdateRaftVoter(response));
    Ok(())
}
