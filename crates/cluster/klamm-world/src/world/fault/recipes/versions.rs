//! Limits on the API versions that a broker supports.

use klamm_common::{Blocker, IN_PROCESS_HOST, Incoming, NodeId, Origin, Rejection, ReplyTo};
use klamm_wire::api::api_of;
use klamm_wire::messages::{ApiVersionsResponse, ResponseKind};
use klamm_wire::{Api, ApiKey, ErrorCode, Response};

use super::cannot;
use crate::fault::armed::VersionLimit;
use crate::fault::{Fault, FaultError, Link, Peer};
use crate::input::Output;
use crate::world::World;

impl World {
    pub(super) fn check_version_limit(
        &self,
        fault: &Fault,
        api: ApiKey,
        version: i16,
    ) -> Result<(), FaultError> {
        let supported = Api::of(api).versions_in(self.settings.kafka_version);
        let Some((min, max)) = supported.filter(|_| Api::of(api).is_advertised_by_broker()) else {
            return Err(cannot(fault, "the brokers do not advertise this API"));
        };
        if (min..max).contains(&version) {
            return Ok(());
        }
        let reason = if min == max {
            format!("the brokers support only version {min}")
        } else {
            format!("the brokers support versions {min} to {max}; use a limit from {min} to {}", max - 1)
        };
        Err(cannot(fault, &reason))
    }

    pub(super) fn limit_version(&mut self, limit: VersionLimit, out: &mut Vec<Output>) {
        self.faults.version_limits.push(limit);
        // A client requests the versions only when it connects.
        self.reset_connections(Link::between(Peer::Clients, limit.broker), out);
    }

    /// Lowers the versions in a broker's ApiVersions response to its limits.
    pub(crate) fn limit_advertised_versions(&mut self, broker: NodeId, response: &mut Response) {
        let Response::Other(kind) = response else { return };
        let ResponseKind::ApiVersions(response) = &mut **kind else { return };
        for limit in self.version_limits_of(broker) {
            let VersionLimit { id, api, version, .. } = limit;
            let Some(entry) = response.api_keys.iter_mut().find(|entry| entry.api_key == api as i16) else {
                continue;
            };
            entry.max_version = entry.max_version.min(version);
            self.fired(id, Some(broker), || format!("advertised {api:?} only up to version {version}"));
        }
    }

    /// Rejects a client's request whose version exceeds a limit, as Kafka rejects a version that it
    /// does not know. Returns `false` if the broker should handle the request.
    pub(crate) fn reject_limited_version(
        &mut self,
        broker: NodeId,
        incoming: &Incoming,
        out: &mut Vec<Output>,
    ) -> bool {
        // The requests with which klamm administers the cluster have fixed versions.
        let connection = match &incoming.origin {
            Origin::Client { connection, host, .. } if **host != *IN_PROCESS_HOST => *connection,
            _ => return false,
        };
        let (api, requested) = (api_of(&incoming.request).key, incoming.api_version);
        let limits = self.version_limits_of(broker).into_iter().filter(|limit| limit.api == api);
        let Some(limit) = limits.min_by_key(|limit| limit.version).filter(|limit| limit.version < requested)
        else {
            return false;
        };
        self.fired(limit.id, Some(broker), || format!("rejected version {requested} of {api:?}"));
        let reason = format!(
            "the client sent version {requested} of {api:?}, and {} allows only versions up to {}",
            self.name_fault(limit.id),
            limit.version
        );
        if api == ApiKey::ApiVersions {
            let rejection = Rejection::new(ErrorCode::UnsupportedVersion, reason);
            self.emit_rejection(incoming.reply_to, rejection.blocked_by(Blocker::Fault(limit.id.0)));
            self.reject_api_versions(limit, incoming.reply_to, out);
        } else {
            self.report_close(connection, reason);
            self.disconnect_caller(broker, incoming.reply_to, out);
        }
        true
    }

    /// Responds with version 0, an error and the versions of ApiVersions to retry with (KIP-511).
    fn reject_api_versions(&mut self, limit: VersionLimit, to: ReplyTo, out: &mut Vec<Output>) {
        if let ReplyTo::Client { connection, .. } = to
            && let Some(request) = self.connections.get(connection).and_then(|open| open.in_flight.as_mut())
        {
            request.api_version = 0;
        }
        let response = ApiVersionsResponse::default()
            .with_error_code(ErrorCode::UnsupportedVersion.code())
            .with_api_keys(vec![Api::of(limit.api).entry().with_max_version(limit.version)]);
        self.reply(limit.broker, to, ResponseKind::ApiVersions(response).into(), None, out);
    }

    fn version_limits_of(&self, broker: NodeId) -> Vec<VersionLimit> {
        self.faults.version_limits.iter().copied().filter(|limit| limit.broker == broker).collect()
    }
}
