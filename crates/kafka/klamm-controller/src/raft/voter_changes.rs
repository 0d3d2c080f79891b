//! Adding and removing voters at run time (`AddVoterHandler`, `RemoveVoterHandler`, KIP-853). Only
//! one change runs at a time, and each takes effect as soon as it is in the log.

use std::fmt::Write as _;

use klamm_common::{Ctx, Incoming, NodeId, Rejection, ReplyTo, SendError, Timestamp};
use klamm_log::LogError;
use klamm_metadata::features::{KRAFT_VERSION, KRAFT_VERSIONS};
use klamm_metadata::{QuorumImage, Voter};
use klamm_sorted::DynSort as _;
use klamm_wire::messages::add_raft_voter_request::Listener;
use klamm_wire::messages::{
    AddRaftVoterRequest, AddRaftVoterResponse, ApiVersionsRequest, ApiVersionsResponse,
    RemoveRaftVoterRequest, RemoveRaftVoterResponse, ResponseKind,
};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::record::control::{ControlType, control_batch};
use klamm_wire::{ErrorCode, StrBytes};

use super::Raft;
use super::quorum_state::State;
use super::request_manager::RequestKind;

/// The ApiVersions version that reports features with a minimum level of 0.
const API_VERSIONS_VERSION: i16 = 4;

/// The sender of a request for a voter change.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Requester {
    reply_to: ReplyTo,
    /// See [`Incoming::client_request`].
    client_request: ReplyTo,
}

impl Requester {
    pub(crate) fn of(incoming: &Incoming) -> Self {
        Self { reply_to: incoming.reply_to, client_request: incoming.client_request() }
    }

    fn respond_to_addition(self, ctx: &mut Ctx<'_>, result: Result<(), Rejection>) {
        let (code, message) = self.error_fields(ctx, result);
        let response = AddRaftVoterResponse::default().with_error_code(code).with_error_message(message);
        ctx.reply(self.reply_to, ResponseKind::AddRaftVoter(response));
    }

    fn respond_to_removal(self, ctx: &mut Ctx<'_>, result: Result<(), Rejection>) {
        let (code, message) = self.error_fields(ctx, result);
        let response = RemoveRaftVoterResponse::default().with_error_code(code).with_error_message(message);
        ctx.reply(self.reply_to, ResponseKind::RemoveRaftVoter(response));
    }

    fn error_fields(self, ctx: &mut Ctx<'_>, result: Result<(), Rejection>) -> (i16, Option<StrBytes>) {
        match result {
            Ok(()) => (0, None),
            Err(error) => (ctx.reject(self.client_request, &error).code(), error.message()),
        }
    }
}

/// A voter change in progress.
#[derive(Debug, Clone)]
pub(super) struct VoterChange {
    kind: VoterChangeKind,
    /// The sender of the request, until the response is sent.
    to: Option<Requester>,
    /// The offset of the record with the new voter set, once it is written.
    offset: Option<i64>,
    deadline: Timestamp,
}

#[derive(Debug, Clone, Copy)]
enum VoterChangeKind {
    Add { voter: Voter, ack_when_committed: bool },
    Remove,
}

impl VoterChange {
    /// Returns when the change times out.
    pub(super) const fn deadline(&self) -> Timestamp {
        self.deadline
    }

    /// Sends the response, unless it was already sent.
    fn respond(&mut self, ctx: &mut Ctx<'_>, result: Result<(), Rejection>) {
        let Some(to) = self.to.take() else { return };
        match self.kind {
            VoterChangeKind::Add { .. } => to.respond_to_addition(ctx, result),
            VoterChangeKind::Remove => to.respond_to_removal(ctx, result),
        }
    }
}

/// Returns an error with the default message of its code (`RaftUtil.addVoterResponse`).
fn default_error(code: ErrorCode, reason: impl Into<StrBytes>) -> Rejection {
    Rejection::new(code, reason).with_default_message()
}

/// Formats a voter as in Kafka's error messages.
fn name(voter: Voter) -> String {
    let directory = if voter.directory_id.is_nil() {
        "<undefined>".to_owned()
    } else {
        klamm_log::checkpoint::encode_uuid(voter.directory_id)
    };
    format!("ReplicaKey(id={}, directoryId={directory})", voter.id)
}

fn names(voters: &[Voter]) -> String {
    let mut out = String::new();
    for voter in voters {
        let _ = write!(out, "{}{}", if out.is_empty() { "" } else { ", " }, name(*voter));
    }
    format!("[{out}]")
}

impl Raft {
    /// Adds a voter (`handleAddVoterRequest`). Responds once the change is committed or has failed.
    pub(crate) fn on_add_voter(&mut self, ctx: &mut Ctx<'_>, to: Requester, request: &AddRaftVoterRequest) {
        let voter = Voter { id: NodeId(request.voter_id), directory_id: request.voter_directory_id };
        let checked = self
            .check_request(request.cluster_id.as_ref())
            .and_then(|()| check_voter(voter, "Add"))
            .and_then(|()| self.check_listeners(&request.listeners))
            .and_then(|()| self.check_change("adding"))
            .and_then(|quorum| match quorum.voters.iter().any(|known| known.id == voter.id) {
                false => Ok(()),
                true => Err(Rejection::from_message(
                    ErrorCode::DuplicateVoter,
                    format!(
                        "The voter id for {} is already part of the set of voters {}.",
                        name(voter),
                        names(&quorum.voters)
                    ),
                )),
            })
            .and_then(|()| match self.request_manager.is_ready(voter.id, ctx.now) {
                true => Ok(()),
                false => Err(Rejection::from_message(
                    ErrorCode::RequestTimedOut,
                    format!("New voter {} is not ready to receive requests", name(voter)),
                )),
            });
        if let Err(error) = checked {
            return to.respond_to_addition(ctx, Err(error));
        }
        let request_versions = ApiVersionsRequest::default()
            .with_client_software_name(StrBytes::from_static_str("klamm"))
            .with_client_software_version(StrBytes::from_static_str(env!("CARGO_PKG_VERSION")));
        self.send(ctx, voter.id, API_VERSIONS_VERSION, request_versions.into(), RequestKind::ApiVersions);
        self.voter_change = Some(VoterChange {
            kind: VoterChangeKind::Add { voter, ack_when_committed: request.ack_when_committed },
            to: Some(to),
            offset: None,
            deadline: self.change_deadline(ctx),
        });
    }

    /// Handles the new voter's ApiVersions response (`handleApiVersionsResponse`), and writes the
    /// new voter set if the voter is compatible and caught up. Returns `false` to back off from
    /// that node.
    pub(super) fn on_api_versions_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        from: NodeId,
        result: Result<&ApiVersionsResponse, SendError>,
    ) -> Result<bool, LogError> {
        let Some(mut change) = self.voter_change.take() else { return Ok(true) };
        let voter = match change.kind {
            VoterChangeKind::Add { voter, .. } if voter.id == from && change.offset.is_none() => voter,
            _ => {
                self.voter_change = Some(change);
                return Ok(true);
            }
        };
        let supported = result.map(|response| {
            let feature = response.supported_features.iter().find(|feature| &*feature.name == KRAFT_VERSION);
            (
                response.error_code,
                feature.map_or((0, 0), |feature| (feature.min_version, feature.max_version)),
            )
        });
        let mut quorum = self.quorum_image();
        let error = match supported {
            Err(SendError::TimedOut) => {
                let reason = format!("the new voter {} did not respond to an ApiVersions request", voter.id);
                Some(default_error(ErrorCode::RequestTimedOut, reason))
            }
            Ok((0, (min, max))) if !(min..=max).contains(&quorum.kraft_version) => {
                Some(Rejection::from_message(
                    ErrorCode::InvalidRequest,
                    format!(
                        "Aborted add voter operation for {} since the {KRAFT_VERSION} range (min: {min}, max: {max} doesn't \
                     support the finalized version {}",
                        name(voter),
                        quorum.kraft_version
                    ),
                ))
            }
            Ok((0, _)) if !self.is_caught_up(ctx, voter) => Some(Rejection::from_message(
                ErrorCode::RequestTimedOut,
                format!("Aborted add voter operation for {} since it is lagging behind", name(voter)),
            )),
            Ok((0, _)) => None,
            Ok(_) | Err(_) => Some(Rejection::from_message(
                ErrorCode::RequestTimedOut,
                "Aborted add voter operation for since API_VERSIONS returned an error BROKER_NOT_AVAILABLE",
            )),
        };
        if let Some(error) = error {
            change.respond(ctx, Err(error));
            return Ok(result.is_ok());
        }
        quorum.voters.push(voter);
        quorum.voters.dyn_sort();
        if matches!(change.kind, VoterChangeKind::Add { ack_when_committed: false, .. }) {
            change.respond(ctx, Ok(()));
        }
        self.write_voters(ctx, change, &quorum)?;
        Ok(true)
    }

    /// Removes a voter (`handleRemoveVoterRequest`). A leader that removes itself stays the leader
    /// until the change is committed.
    pub(crate) fn on_remove_voter(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: Requester,
        request: &RemoveRaftVoterRequest,
    ) -> Result<(), LogError> {
        let voter = Voter { id: NodeId(request.voter_id), directory_id: request.voter_directory_id };
        let checked = self
            .check_request(request.cluster_id.as_ref())
            .and_then(|()| check_voter(voter, "Remove"))
            .and_then(|()| self.check_change("removing"))
            .and_then(|mut quorum| {
                // The last voter cannot be removed.
                if quorum.voters.contains(&voter) && quorum.voters.len() > 1 {
                    quorum.voters.retain(|known| *known != voter);
                    return Ok(quorum);
                }
                let message = format!(
                    "Cannot remove voter {} from the set of voters {}",
                    name(voter),
                    names(&quorum.voters)
                );
                Err(Rejection::from_message(ErrorCode::VoterNotFound, message))
            });
        match checked {
            Ok(quorum) => {
                let deadline = self.change_deadline(ctx);
                let change =
                    VoterChange { kind: VoterChangeKind::Remove, to: Some(to), offset: None, deadline };
                self.write_voters(ctx, change, &quorum)
            }
            Err(error) => {
                to.respond_to_removal(ctx, Err(error));
                Ok(())
            }
        }
    }

    /// Checks that this controller can handle a voter change request.
    fn check_request(&self, cluster_id: Option<&StrBytes>) -> Result<(), Rejection> {
        if let Some(requested) = cluster_id.filter(|id| **id != self.cluster_id) {
            let message =
                format!("The given id \"{requested}\" doesn't match the cluster id \"{}\"", self.cluster_id);
            return Err(Rejection::from_message(ErrorCode::InconsistentClusterId, message));
        }
        match self.leader_only_error(self.epoch) {
            Some(error) => Err(error),
            None if self.shutdown_deadline.is_some() => Err(Rejection::new(
                ErrorCode::BrokerNotAvailable,
                format!("controller {} is shutting down", self.me),
            )),
            None => Ok(()),
        }
    }

    /// Checks that the request includes the listener that Kafka's controllers would use, even
    /// though klamm's controllers address each other by id.
    fn check_listeners(&self, listeners: &[Listener]) -> Result<(), Rejection> {
        let name = self.listener_name();
        if listeners.iter().any(|listener| listener.name.eq_ignore_ascii_case(name)) {
            return Ok(());
        }
        let endpoint = |listener: &Listener| {
            let name = listener.name.to_uppercase();
            format!("ListenerName({name})={}/<unresolved>:{}", listener.host, listener.port)
        };
        let endpoints: Vec<String> = listeners.iter().map(endpoint).collect();
        let message = format!(
            "Add voter request didn't include the endpoint (Endpoints(endpoints={{{}}})) for the default listener \
             ListenerName({name})",
            endpoints.join(", ")
        );
        Err(Rejection::from_message(ErrorCode::InvalidRequest, message))
    }

    /// Checks that the voters can be changed now, and returns the current voter set.
    fn check_change(&self, operation: &str) -> Result<QuorumImage, Rejection> {
        let timed_out = |message: String| Err(Rejection::from_message(ErrorCode::RequestTimedOut, message));
        if self.voter_change.is_some() {
            return timed_out(
                "Request timed out waiting for leader to handle previous voter change request".to_owned(),
            );
        }
        let Some(high_watermark) = self.high_watermark else {
            return timed_out(
                "Request timed out waiting for leader to establish HWM and fence previous voter changes"
                    .to_owned(),
            );
        };
        match self.voter_sets.logged() {
            None => Err(Rejection::from_message(
                ErrorCode::UnsupportedVersion,
                format!("Cluster doesn't support {operation} voter because the {KRAFT_VERSION} feature is 0"),
            )),
            Some((offset, _)) if *offset >= high_watermark => timed_out(format!(
                "Request timed out waiting for voters to commit the latest voter change at Optional[{offset}] with \
                 HWM {high_watermark}"
            )),
            Some((_, quorum)) => Ok(quorum.clone()),
        }
    }

    fn change_deadline(&self, ctx: &Ctx<'_>) -> Timestamp {
        ctx.now + std::time::Duration::from_millis(self.config.request_timeout_ms.into())
    }

    /// Writes the next voter set, which determines the majority from now on.
    fn write_voters(
        &mut self,
        ctx: &mut Ctx<'_>,
        mut change: VoterChange,
        quorum: &QuorumImage,
    ) -> Result<(), LogError> {
        self.append_control(ctx, vec![quorum.voters_record()])?;
        change.offset = Some(self.log.log_end_offset() - 1);
        self.voter_change = Some(change);
        self.advance(ctx)
    }

    /// Appends control records. Any voter set in them takes effect immediately.
    pub(super) fn append_control(
        &mut self,
        ctx: &Ctx<'_>,
        records: Vec<(ControlType, bytes::Bytes)>,
    ) -> Result<(), LogError> {
        let now_ms = ctx.wall.millis();
        let batch = control_batch(BatchBuilder::new(), now_ms, records).to_bytes();
        let offset = self.append_batch(&batch, now_ms).map_err(super::storage_error)?;
        let read = self.read_log(offset, 1).map_err(|error| self.corrupt(&error))?;
        self.update_voters_after_append(&read, ctx.now)
    }

    /// Completes a change that is committed or has timed out. A leader that is no longer a voter
    /// resigns.
    pub(super) fn maybe_complete_voter_change(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        let high_watermark = self.high_watermark.unwrap_or(0);
        let is_committed =
            |change: &mut VoterChange| change.offset.is_some_and(|offset| offset < high_watermark);
        if let Some(mut change) = self.voter_change.take_if(is_committed) {
            change.respond(ctx, Ok(()));
        }
        if let Some(mut change) = self.voter_change.take_if(|change| change.deadline <= ctx.now) {
            let reason = format!(
                "the change was not committed within {} ms (controller.quorum.request.timeout.ms)",
                self.config.request_timeout_ms
            );
            change.respond(ctx, Err(default_error(ErrorCode::RequestTimedOut, reason)));
        }
        if let State::Leader(_) = &self.state
            && !self.is_voter()
            && self.voter_sets.logged().is_some_and(|(offset, _)| *offset < high_watermark)
        {
            return self.become_resigned(ctx, "removed from the voter set");
        }
        Ok(())
    }

    /// Fails the change in progress, because this controller is no longer the leader.
    pub(super) fn abandon_voter_change(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(mut change) = self.voter_change.take() {
            let reason =
                format!("controller {} lost its leadership before the change was committed", self.me);
            change.respond(ctx, Err(default_error(ErrorCode::NotLeaderOrFollower, reason)));
        }
    }

    /// Checks that `kraft.version` can be upgraded (`LeaderState.maybeAppendUpgradedKRaftVersion`).
    /// The upgrade writes the current voters and their directory ids to the log.
    ///
    /// # Errors
    ///
    /// Returns `INVALID_UPDATE_VERSION` until every voter has fetched from this leader.
    pub(crate) fn check_kraft_version(&self, level: i16) -> Result<(), Rejection> {
        debug_assert!((KRAFT_VERSIONS.0..=KRAFT_VERSIONS.1).contains(&level), "the level must be supported");
        if level == self.quorum_image().kraft_version || self.known_voters().is_some() {
            return Ok(());
        }
        Err(Rejection::from_message(
            ErrorCode::InvalidUpdateVersion,
            format!("Invalid upgrade of {KRAFT_VERSION} to {level} because not all of the voters support it"),
        ))
    }

    /// Upgrades `kraft.version` after [`check_kraft_version`](Self::check_kraft_version) has
    /// passed.
    pub(crate) fn upgrade_kraft_version(&mut self, ctx: &mut Ctx<'_>, level: i16) -> Result<(), LogError> {
        if level == self.quorum_image().kraft_version {
            return Ok(());
        }
        let Some(voters) = self.known_voters() else { return Ok(()) };
        self.append_control(ctx, QuorumImage { kraft_version: level, voters }.records())?;
        self.advance(ctx)
    }

    /// Returns the voters with their directory ids, or `None` if one has not yet fetched from this
    /// leader.
    fn known_voters(&self) -> Option<Vec<Voter>> {
        let State::Leader(leader) = &self.state else { return None };
        let voter = |id: &NodeId| {
            let directory_id = if *id == self.me { self.directory_id } else { leader.directory_of(*id)? };
            Some(Voter { id: *id, directory_id })
        };
        self.voters.iter().map(voter).collect()
    }
}

fn check_voter(voter: Voter, operation: &str) -> Result<(), Rejection> {
    if voter.id.0 >= 0 && !voter.directory_id.is_nil() {
        return Ok(());
    }
    let message = format!("{operation} voter request didn't include a valid voter");
    Err(Rejection::from_message(ErrorCode::InvalidRequest, message))
}
