//! Keeps this controller registered once the log contains controller registrations
//! (`ControllerRegistrationManager`).

use std::time::Duration;

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{CallId, Ctx, NodeId, Rng, SendError, Timestamp};
use klamm_log::LogError;
use klamm_metadata::record::RegisterControllerRecord;
use klamm_wire::messages::controller_registration_request::{Feature, Listener};
use klamm_wire::messages::{ControllerRegistrationRequest, ResponseKind};
use klamm_wire::{Response, Uuid};

use crate::controller::Controller;

/// The request timeout (`ControllerServer`).
const TIMEOUT_MS: u32 = 5_000;
/// The initial retry backoff, which doubles after each failure.
const BACKOFF: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(120);

/// The state of this controller's own registration.
#[derive(Debug, Clone)]
pub(crate) struct RegistrationManager {
    incarnation_id: Uuid,
    /// The in-flight request.
    in_flight: Option<CallId>,
    /// The number of consecutive failures.
    failures: u32,
    /// When to retry.
    retry_at: Option<Timestamp>,
}

impl RegistrationManager {
    /// Creates the state for an incarnation that starts now. The incarnation id comes from a
    /// dedicated random stream.
    pub(crate) fn new(node: NodeId, directory_id: Uuid, now: Timestamp) -> Self {
        let stream = format!("incarnation of controller {node} from {}", now.0);
        let incarnation_id = Rng::stream(directory_id.as_u64_pair().1, &stream).uuid();
        Self { incarnation_id, in_flight: None, failures: 0, retry_at: None }
    }

    pub(crate) const fn incarnation_id(&self) -> Uuid {
        self.incarnation_id
    }

    /// Returns when to retry the registration.
    pub(crate) const fn next_deadline(&self) -> Option<Timestamp> {
        self.retry_at
    }

    /// Returns the delay before the next request. After a success, a retry is needed only if the
    /// record does not appear in the log.
    fn backoff(&mut self, succeeded: bool) -> Duration {
        if succeeded {
            self.failures = 0;
            return Duration::from_millis(TIMEOUT_MS.into());
        }
        let backoff = BACKOFF.saturating_mul(1 << self.failures.min(11)).min(BACKOFF_MAX);
        self.failures += 1;
        backoff
    }
}

impl Controller {
    /// Registers this controller if the log contains registrations but not its own. The active
    /// controller writes the record itself.
    pub(crate) fn maybe_register(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        let (me, controllers) = (self.settings.node, &self.state.image.controllers);
        let own = self.registration.incarnation_id;
        if !controllers.has_registrations() || controllers.get(me).is_some_and(|it| it.incarnation_id == own)
        {
            self.registration.failures = 0;
            self.registration.retry_at = None;
            return Ok(());
        }
        if self.registration.in_flight.is_some() || self.registration.retry_at.is_some_and(|at| at > ctx.now)
        {
            return Ok(());
        }
        self.registration.retry_at = None;
        let record = self.registration_record(me);
        if self.is_active() {
            return self
                .write(ctx, &[record.into()], MetadataCause::Other)
                .map_err(crate::raft::storage_error);
        }
        if let Some(leader) = self.raft.leader().filter(|leader| *leader != me) {
            let request = request(&record).into();
            self.registration.in_flight = Some(ctx.send(leader, 0, request, TIMEOUT_MS));
        }
        Ok(())
    }

    /// Handles the response to this controller's registration, or returns `false` if `call` is
    /// another request. The registration itself arrives through the metadata log.
    pub(crate) fn handle_registration_response(
        &mut self,
        now: Timestamp,
        call: CallId,
        result: &Result<Response, SendError>,
    ) -> bool {
        if self.registration.in_flight != Some(call) {
            return false;
        }
        self.registration.in_flight = None;
        let is_registered = matches!(result, Ok(Response::Other(kind))
            if matches!(&**kind, ResponseKind::ControllerRegistration(response) if response.error_code == 0));
        self.registration.retry_at = Some(now + self.registration.backoff(is_registered));
        true
    }
}

fn request(record: &RegisterControllerRecord) -> ControllerRegistrationRequest {
    let listeners = record.end_points.iter().map(|endpoint| {
        Listener::default()
            .with_name(endpoint.name.clone())
            .with_host(endpoint.host.clone())
            .with_port(endpoint.port)
            .with_security_protocol(endpoint.security_protocol)
    });
    let features = record.features.iter().map(|feature| {
        Feature::default()
            .with_name(feature.name.clone())
            .with_min_supported_version(feature.min_supported_version)
            .with_max_supported_version(feature.max_supported_version)
    });
    ControllerRegistrationRequest::default()
        .with_controller_id(record.controller_id)
        .with_incarnation_id(record.incarnation_id)
        .with_listeners(listeners.collect())
        .with_features(features.collect())
}
