//! UpdateRaftVoter (`UpdateVoterHandler`, KIP-853): a voter reports its listeners and its supported
//! `kraft.version` levels to the leader.
//!
//! klamm's own voters never send it. Their addresses are set before they start
//! (`ControllerSettings::addresses`), they all support the same levels, and their fetches carry
//! their directory ids. Other senders get the same response as from Kafka.

use klamm_common::{Ctx, NodeId};
use klamm_log::LogError;
use klamm_metadata::Voter;
use klamm_wire::ErrorCode;
use klamm_wire::messages::UpdateRaftVoterRequest;

use super::Raft;
use super::quorum_state::State;

impl Raft {
    /// Validates a voter update, and rewrites the voter set if the log contains one
    /// (`handleUpdateVoterRequest`).
    pub(crate) fn on_update_voter(
        &mut self,
        ctx: &mut Ctx<'_>,
        request: &UpdateRaftVoterRequest,
    ) -> Result<ErrorCode, LogError> {
        if let Err(error) = self.check_update(request) {
            return Ok(error);
        }
        if let Some((_, quorum)) = self.voter_sets.logged() {
            let voters = quorum.voters_record();
            self.append_control(ctx, vec![voters])?;
        }
        if let State::Leader(leader) = &mut self.state {
            leader.update_check_quorum(NodeId(request.voter_id), ctx.now);
        }
        self.advance(ctx)?;
        Ok(ErrorCode::None)
    }

    fn check_update(&self, request: &UpdateRaftVoterRequest) -> Result<(), ErrorCode> {
        if request.cluster_id.as_ref().is_some_and(|id| *id != self.cluster_id) {
            return Err(ErrorCode::InconsistentClusterId);
        }
        if let Some(error) = self.leader_only_error(request.current_leader_epoch) {
            return Err(error.code);
        }
        if self.shutdown_deadline.is_some() {
            return Err(ErrorCode::BrokerNotAvailable);
        }
        let voter = Voter { id: NodeId(request.voter_id), directory_id: request.voter_directory_id };
        let levels = &request.k_raft_version_feature;
        let (min, max) = (levels.min_supported_version, levels.max_supported_version);
        let has_listener = request
            .listeners
            .iter()
            .any(|listener| listener.name.eq_ignore_ascii_case(&self.config.listener_name));
        if voter.id.0 < 0 || voter.directory_id.is_nil() || !has_listener || min < 0 || max < min {
            return Err(ErrorCode::InvalidRequest);
        }
        let high_watermark = self.high_watermark.filter(|_| self.voter_change.is_none());
        let high_watermark = high_watermark.ok_or(ErrorCode::RequestTimedOut)?;
        if self.voter_sets.logged().is_some_and(|(offset, _)| *offset >= high_watermark) {
            return Err(ErrorCode::RequestTimedOut);
        }
        if !(min..=max).contains(&self.quorum_image().kraft_version) {
            return Err(ErrorCode::InvalidRequest);
        }
        if self.voter_sets.contains(voter) { Ok(()) } else { Err(ErrorCode::VoterNotFound) }
    }
}
