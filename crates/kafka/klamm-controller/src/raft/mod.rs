//! The Raft implementation of the metadata quorum (`KafkaRaftClient`): leader election and log
//! replication.
//!
//! [`Raft`] handles requests from other controllers, and sends its own. [`Raft::poll`] runs the
//! work that is due after each event. The controller then reads the leader, the epoch and the high
//! watermark.
//!
//! This module does not interpret metadata records.

mod batch;
mod election;
mod epoch;
mod fetch_purgatory;
mod idle;
mod leader;
mod quorum_state;
mod replication;
mod request_manager;
mod snapshot;
mod storage;
mod view;
mod voter_changes;
mod voter_updates;
mod voters;

pub(crate) use self::voter_changes::Requester;
pub(crate) use batch::MAX_RECORDS_PER_BATCH;
pub(crate) use quorum_state::{ElectionState, QUORUM_STATE};
pub(crate) use replication::FetchParams;
pub(crate) use storage::storage_error;

use std::sync::Arc;
use std::time::Duration;

use klamm_common::config::{BrokerConfig, broker};
use klamm_common::{
    CallId, Ctx, EventId, LegacyBehavior, LegacyBehaviors, NodeId, Rng, SendError, Timestamp,
};
use klamm_log::disk::FlushId;
use klamm_log::{Disk, Log, LogError, LogManager, LogManagerSettings};
use klamm_metadata::{METADATA_TOPIC, METADATA_TOPIC_ID};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{Request, Response, StrBytes, Uuid};

use crate::metrics::RaftMetrics;
use crate::settings::ControllerSettings;
use fetch_purgatory::FetchPurgatory;
use quorum_state::State;
use request_manager::{RequestKind, RequestManager};
use snapshot::Snapshots;
use storage::{check_or_write_meta, log_config};
use voter_changes::VoterChange;
use voters::VoterSetHistory;

/// The controller's log directory on its disk.
pub(crate) const LOG_DIR: &str = "logs";
/// The maximum time that a leader waits for a successor during shutdown (`QuorumController`,
/// `KafkaRaftManager.shutdown`).
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, Clone)]
struct RaftConfig {
    election_timeout: Duration,
    fetch_timeout: Duration,
    election_backoff_max: Duration,
    request_timeout_ms: u32,
    retry_backoff: Duration,
    fetch_max_bytes: i32,
    fetch_snapshot_max_bytes: i32,
    retention_bytes: i64,
    retention_ms: i64,
    pre_vote: bool,
    check_quorum: bool,
    /// The first of `controller.listener.names`.
    listener_name: String,
}

impl RaftConfig {
    fn new(config: &BrokerConfig, legacy: LegacyBehaviors) -> Self {
        let millis = |value: i32| Duration::from_millis(u64::from(value.unsigned_abs()));
        Self {
            election_timeout: millis(config.get(broker::CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS)),
            fetch_timeout: millis(config.get(broker::CONTROLLER_QUORUM_FETCH_TIMEOUT_MS)),
            election_backoff_max: millis(config.get(broker::CONTROLLER_QUORUM_ELECTION_BACKOFF_MAX_MS)),
            request_timeout_ms: config.get(broker::CONTROLLER_QUORUM_REQUEST_TIMEOUT_MS).unsigned_abs(),
            retry_backoff: millis(config.get(broker::CONTROLLER_QUORUM_RETRY_BACKOFF_MS)),
            fetch_max_bytes: config.get(broker::CONTROLLER_QUORUM_FETCH_MAX_BYTES),
            fetch_snapshot_max_bytes: config.get(broker::CONTROLLER_QUORUM_FETCH_SNAPSHOT_MAX_BYTES),
            retention_bytes: config.get(broker::METADATA_MAX_RETENTION_BYTES),
            retention_ms: config.get(broker::METADATA_MAX_RETENTION_MS),
            pre_vote: legacy.on(LegacyBehavior::Prevote),
            check_quorum: legacy.on(LegacyBehavior::CheckQuorum),
            listener_name: config
                .get(broker::CONTROLLER_LISTENER_NAMES)
                .and_then(|names| names.into_iter().next())
                .unwrap_or_else(|| "CONTROLLER".to_owned()),
        }
    }
}

/// This controller's Raft client.
#[derive(Debug, Clone)]
pub(crate) struct Raft {
    disk: Box<dyn Disk>,
    manager: LogManager,
    log: Log,
    me: NodeId,
    directory_id: Uuid,
    cluster_id: StrBytes,
    /// The current voters, derived from `voter_sets`.
    voters: Vec<NodeId>,
    voter_sets: VoterSetHistory,
    /// The voter change in progress on this leader.
    voter_change: Option<VoterChange>,
    /// Controllers to query for the leader (`controller.quorum.bootstrap.servers`).
    bootstrap_controllers: Vec<NodeId>,
    config: RaftConfig,
    /// A dedicated random stream, so that elections do not affect other random values.
    rng: Rng,
    epoch: i32,
    /// The candidate that this controller voted for in this epoch.
    voted: Option<NodeId>,
    state: State,
    /// The end of the known committed range.
    high_watermark: Option<i64>,
    snapshots: Snapshots,
    request_manager: RequestManager,
    fetch_purgatory: FetchPurgatory,
    /// The contents of `quorum-state`, including a write in progress.
    written: Option<ElectionState>,
    /// The write of `quorum-state` in progress.
    persisting: Option<FlushId>,
    /// When the next request backoff ends.
    retry_at: Option<Timestamp>,
    /// The trace event of the last state transition, which is the cause of the state's deadlines.
    transition_event: Option<EventId>,
    /// The deadline of a graceful shutdown in progress.
    shutdown_deadline: Option<Timestamp>,
    pub(crate) metrics: RaftMetrics,
}

impl Raft {
    /// Opens the metadata log on a disk that is new or was used by an earlier incarnation.
    pub(crate) fn open(
        settings: &ControllerSettings,
        config: &BrokerConfig,
        mut disk: Box<dyn Disk>,
        ctx: &mut Ctx<'_>,
    ) -> Result<Self, LogError> {
        let log_config = Arc::new(log_config(config));
        let now_ms = ctx.wall.millis();
        let (mut manager, loaded) =
            LogManager::open(disk.as_mut(), LogManagerSettings::new(LOG_DIR), now_ms, &mut |_| {
                Arc::clone(&log_config)
            })?;
        let directory_id = check_or_write_meta(&manager, settings, disk.as_mut(), ctx)?;
        let found = loaded.into_iter().find(|log| log.topic == METADATA_TOPIC && log.partition == 0);
        let log = match found {
            Some(loaded) => loaded.log,
            None => manager.create_log(
                disk.as_mut(),
                METADATA_TOPIC,
                0,
                Some(METADATA_TOPIC_ID),
                log_config,
                now_ms,
            )?,
        };
        let snapshots = Snapshots::open(disk.as_mut(), log.dir())?;
        let stream = format!("quorum {} from {}", settings.node, ctx.now.0);
        let mut raft = Self {
            manager,
            log,
            me: settings.node,
            directory_id,
            cluster_id: settings.cluster_id.clone(),
            voters: Vec::new(),
            voter_sets: VoterSetHistory::new(settings.voters.clone()),
            voter_change: None,
            bootstrap_controllers: settings.bootstrap_controllers.clone(),
            config: RaftConfig::new(config, settings.legacy),
            rng: Rng::stream(directory_id.as_u64_pair().1, &stream),
            epoch: 0,
            voted: None,
            state: State::Unattached { leader: None, deadline: Timestamp::MAX },
            high_watermark: None,
            snapshots,
            request_manager: RequestManager::default(),
            fetch_purgatory: FetchPurgatory::default(),
            written: None,
            persisting: None,
            retry_at: None,
            transition_event: None,
            shutdown_deadline: None,
            metrics: RaftMetrics::default(),
            disk,
        };
        raft.truncate_to_latest_snapshot(now_ms)?;
        raft.load_voters(ctx.now)?;
        Ok(raft)
    }

    /// Restores the election state of the previous incarnation (`QuorumState.initialize`).
    pub(crate) fn start(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        let stored = ElectionState::read(self.disk.as_ref(), self.log.dir())?;
        self.epoch = stored.epoch;
        self.voted = stored.voted;
        self.written = Some(stored);
        self.flush(ctx.wall.millis())?;
        let deadline = self.election_deadline(ctx);
        let last_epoch = self.last_epoch();
        if stored.epoch < last_epoch {
            // The log has a later epoch than the quorum-state file.
            let state = State::Unattached { leader: None, deadline };
            self.transition(ctx, last_epoch, None, state, "started")?;
        } else if stored.leader == Some(self.me) {
            // This controller was the leader of the epoch. It must neither vote for another
            // candidate in that epoch, nor write a different record at one of its offsets.
            let successors: Vec<NodeId> = self.others().collect();
            let state =
                State::Resigned { unacked: successors.iter().copied().collect(), successors, deadline };
            self.transition(
                ctx,
                stored.epoch,
                stored.voted,
                state,
                "was the leader of this epoch before restarting",
            )?;
        } else if stored.voted == Some(self.me) && self.is_voter() {
            self.resume_candidacy(ctx)?;
        } else if let Some(leader) = stored.leader.filter(|leader| self.voters.contains(leader)) {
            self.become_follower(ctx, stored.epoch, leader, "followed this leader before restarting")?;
        } else {
            let state = State::Unattached { leader: None, deadline };
            self.transition(ctx, stored.epoch, stored.voted, state, "started")?;
        }
        if self.is_only_voter() && self.is_voter() && !self.is_leader() {
            self.start_election(ctx, "is the only voter")?;
        }
        self.poll(ctx)
    }

    fn others(&self) -> impl Iterator<Item = NodeId> + use<'_> {
        self.voters.iter().copied().filter(|voter| *voter != self.me)
    }

    fn is_only_voter(&self) -> bool {
        self.voters == [self.me]
    }

    /// Runs the work that is due, and sends the requests for the current state
    /// (`pollCurrentState`).
    pub(crate) fn poll(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        self.expire_fetches(ctx);
        self.clean_snapshots(ctx)?;
        self.maybe_complete_voter_change(ctx)?;
        if [self.state_deadline(), self.retry_at].into_iter().flatten().any(|at| at <= ctx.now) {
            ctx.set_cause(self.transition_event);
        }
        // This converges quickly: each state leads to one with a future deadline or none.
        for _ in 0..4 {
            let before = (self.epoch, self.state.kind());
            self.poll_state(ctx)?;
            if before == (self.epoch, self.state.kind()) {
                break;
            }
        }
        self.retry_at = self.request_manager.next_ready(ctx.now);
        Ok(())
    }

    fn poll_state(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        let now = ctx.now;
        if self.shutdown_deadline.is_some() {
            if matches!(self.state, State::Leader(_)) {
                self.become_resigned(ctx, "shutting down")?;
            }
            self.send_end_epoch(ctx);
            return Ok(());
        }
        match &self.state {
            State::Unattached { deadline, .. } if *deadline <= now && self.is_voter() => {
                self.start_election(ctx, "election timeout expired without a leader")
            }
            State::Unattached { .. } => {
                self.send_fetch(ctx);
                Ok(())
            }
            State::Follower(follower) if follower.fetch_deadline <= now && self.is_voter() => {
                self.start_election(ctx, "fetch timeout expired without a response from the leader")
            }
            State::Follower(_) if self.is_installing() => Ok(()),
            State::Follower(_) => {
                self.send_fetch(ctx);
                Ok(())
            }
            State::Prospective { deadline, .. } if *deadline <= now => {
                self.on_pre_vote_lost(ctx, "pre-vote timed out")
            }
            State::Candidate { deadline, backing_off: true, retries, .. } if *deadline <= now => {
                let retries = retries + 1;
                self.become_candidate(ctx, retries, "retrying the election after backoff")
            }
            State::Candidate { deadline, backing_off: false, .. } if *deadline <= now => {
                if self.config.pre_vote {
                    self.start_election(ctx, "election timed out")
                } else {
                    self.back_off_candidacy(ctx);
                    Ok(())
                }
            }
            State::Prospective { .. } | State::Candidate { .. } => {
                self.send_votes(ctx);
                Ok(())
            }
            State::Leader(leader) => {
                if leader.check_quorum_at().is_some_and(|at| at <= now) {
                    return self.become_resigned(
                        ctx,
                        "check quorum failed: no fetch from a majority within 1.5 times the fetch timeout",
                    );
                }
                self.send_begin_epoch(ctx);
                Ok(())
            }
            State::Resigned { deadline, .. } if *deadline <= now => {
                self.become_unattached(ctx, self.epoch + 1, None, "election timeout expired after resigning")
            }
            State::Resigned { .. } => {
                self.send_end_epoch(ctx);
                Ok(())
            }
        }
    }

    /// Returns when [`poll`](Self::poll) must be called next.
    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        let voter_change = self.voter_change.as_ref().map(VoterChange::deadline);
        let others = [
            self.retry_at,
            self.fetch_purgatory.next_deadline(),
            self.snapshots.next_deadline(),
            voter_change,
        ];
        others.into_iter().flatten().chain(self.state_deadline()).min()
    }

    /// Records `cause` as the trace cause of the timers that the current step set.
    pub(crate) fn stamp_timers(&mut self, cause: Option<EventId>) {
        self.fetch_purgatory.stamp(cause);
    }

    /// Returns the next deadline of the current state.
    fn state_deadline(&self) -> Option<Timestamp> {
        let state = match &self.state {
            // Observers never start an election.
            State::Unattached { .. } | State::Follower(_) if !self.is_voter() => None,
            State::Unattached { deadline, .. }
            | State::Prospective { deadline, .. }
            | State::Candidate { deadline, .. }
            | State::Resigned { deadline, .. } => Some(*deadline),
            State::Follower(follower) => Some(follower.fetch_deadline),
            State::Leader(leader) if self.is_only_voter() => leader.check_quorum_at(),
            State::Leader(leader) => Some(
                leader.check_quorum_at().map_or(leader.begin_epoch_at, |at| at.min(leader.begin_epoch_at)),
            ),
        };
        if self.shutdown_deadline.is_some() { self.shutdown_deadline } else { state }
    }

    /// Sends a request to another controller.
    fn send(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: NodeId,
        version: i16,
        request: Request,
        request_kind: RequestKind,
    ) {
        let call = ctx.send(to, version, request, self.config.request_timeout_ms);
        self.request_manager.on_request_sent(to, call, request_kind);
    }

    /// Handles the response to, or failure of, a request to another controller.
    pub(crate) fn on_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        call: CallId,
        result: Result<Response, SendError>,
    ) -> Result<(), LogError> {
        let Some((from, request_kind)) = self.request_manager.complete(call) else { return Ok(()) };
        let response = match result {
            Ok(response) => response,
            Err(error) => {
                self.request_manager.on_disconnect(from, ctx.now, &mut self.rng);
                if request_kind == RequestKind::ApiVersions {
                    self.on_api_versions_response(ctx, from, Err(error))?;
                }
                return Ok(());
            }
        };
        self.request_manager.on_node_reached(from);
        let before = self.epoch;
        let succeeded = match (request_kind, response) {
            (RequestKind::Fetch, Response::Fetch(response)) => self.on_fetch_response(ctx, response)?,
            (RequestKind::Vote { pre_vote }, Response::Other(kind)) => match *kind {
                ResponseKind::Vote(response) => self.on_vote_response(ctx, from, pre_vote, &response)?,
                _ => false,
            },
            (RequestKind::BeginQuorumEpoch, Response::Other(kind)) => match *kind {
                ResponseKind::BeginQuorumEpoch(response) => self.on_begin_epoch_response(ctx, &response)?,
                _ => false,
            },
            (RequestKind::EndQuorumEpoch, Response::Other(kind)) => match *kind {
                ResponseKind::EndQuorumEpoch(response) => self.on_end_epoch_response(ctx, from, &response)?,
                _ => false,
            },
            (RequestKind::ApiVersions, Response::Other(kind)) => match *kind {
                ResponseKind::ApiVersions(response) => {
                    self.on_api_versions_response(ctx, from, Ok(&response))?
                }
                _ => false,
            },
            (RequestKind::FetchSnapshot, Response::Other(kind)) => match *kind {
                ResponseKind::FetchSnapshot(response) => self.on_fetch_snapshot_response(ctx, response)?,
                _ => false,
            },
            _ => false,
        };
        if !succeeded && before == self.epoch {
            // An immediate retry would get the same response.
            self.request_manager.back_off(from, ctx.now + self.config.retry_backoff);
        }
        Ok(())
    }

    /// Returns the disk, for fault injection and flushes.
    pub(crate) fn disk_mut(&mut self) -> &mut dyn Disk {
        self.disk.as_mut()
    }

    /// Consumes the client and returns its disk, for the next incarnation.
    pub(crate) fn into_disk(self) -> Box<dyn Disk> {
        self.disk
    }

    /// Starts a graceful shutdown: a leader resigns and waits for a successor.
    pub(crate) fn start_shutdown(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        self.shutdown_deadline = Some(ctx.now + SHUTDOWN_TIMEOUT);
        self.poll(ctx)
    }

    /// Whether a graceful shutdown can complete (`maybeCompleteShutdown`): another controller is
    /// the leader, no other voter is reachable, or the timeout has expired.
    pub(crate) fn can_complete_shutdown(&self, now: Timestamp) -> bool {
        let Some(deadline) = self.shutdown_deadline else { return false };
        let another_leads = self.leader().is_some_and(|leader| leader != self.me);
        let was_leader = matches!(self.state, State::Leader(_) | State::Resigned { .. });
        let alone = self.others().all(|other| self.request_manager.is_unreachable(other));
        deadline <= now || another_leads || !was_leader || alone
    }

    /// Closes the log cleanly.
    pub(crate) fn close(&mut self, now_ms: i64) -> Result<(), LogError> {
        self.manager.close(self.disk.as_mut(), &mut [&mut self.log], None, now_ms)
    }

    pub(crate) const fn log(&self) -> &Log {
        &self.log
    }

    pub(crate) fn disk(&self) -> &dyn Disk {
        self.disk.as_ref()
    }
}
