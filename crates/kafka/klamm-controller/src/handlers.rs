//! The controller's request handlers, one file per API key.
//!
//! A handler gets the records and the response from a manager, and passes them to the controller to
//! commit. Handlers do not depend on each other.

mod acls;
mod allocate_producer_ids;
mod alter_client_quotas;
mod alter_configs;
mod alter_partition;
mod alter_partition_reassignments;
mod alter_user_scram_credentials;
mod api_versions;
mod assign_replicas_to_dirs;
mod authorize;
mod broker_heartbeat;
mod broker_registration;
mod configs;
mod controller_registration;
mod create_partitions;
mod create_topics;
mod delegation_tokens;
mod delete_topics;
mod describe_cluster;
mod describe_configs;
mod describe_quorum;
mod elect_leaders;
mod expired;
mod fetch;
mod incremental_alter_configs;
mod list_partition_reassignments;
mod unregister_broker;
mod unregister_controller;
mod update_features;
mod update_raft_voter;

use klamm_common::{Ctx, EventId, Incoming, Origin, Rejection, RequestContext, Timestamp};
use klamm_log::LogError;
use klamm_metadata::handlers::illegal_sasl_state;
use klamm_metadata::{Authorizer, MetadataRecord};
use klamm_wire::api::api_of;
use klamm_wire::error_response::error_response;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response};

use crate::activation::not_controller_error;
use crate::controller::{Controller, check_size};
use crate::raft::Requester;

impl Controller {
    /// Handles the arrival of a request that is queued until this node can take a step. Kafka's
    /// request handler threads refresh broker sessions immediately, so that no session expires just
    /// because the controller is too busy to process heartbeats (`trackBrokerHeartbeat`).
    pub fn on_arrival(&mut self, now: Timestamp, incoming: &Incoming, cause: Option<EventId>) {
        if let Request::BrokerHeartbeat(request) = &*incoming.request
            && !self.failed
            && self.is_active()
        {
            broker_heartbeat::track(self, now, request, cause);
        }
    }

    /// Handles a request.
    pub fn on_request(&mut self, ctx: &mut Ctx<'_>, incoming: Incoming) {
        if self.failed {
            ctx.close(incoming.reply_to);
            return;
        }
        self.step(ctx, |controller, ctx| dispatch(controller, ctx, incoming));
    }
}

/// Dispatches a request to its handler. A standby controller rejects requests that need the active
/// controller. A request that controllers do not serve closes the connection.
fn dispatch(controller: &mut Controller, ctx: &mut Ctx<'_>, mut incoming: Incoming) -> Result<(), LogError> {
    // Brokers never forward a request that has already timed out, but a client may send one
    // directly.
    if matches!(incoming.origin, Origin::Client { .. }) {
        incoming.arrived = incoming.arrived.or(Some(ctx.now));
    }
    let authorizer = controller.authorizer(&incoming.origin);
    if let Err(rejection) = authorize::authorize_request(&authorizer, &incoming.request) {
        reject(ctx, &incoming, &rejection);
        return Ok(());
    }
    if expired::reject_if_expired(controller, ctx, &incoming) {
        return Ok(());
    }
    let to = incoming.reply_to;
    match &*incoming.request {
        Request::Fetch(request) => fetch::handle(controller, ctx, to, incoming.api_version, request),
        Request::Vote(request) => controller.raft.on_vote(ctx, to, request)?,
        Request::BeginQuorumEpoch(request) => controller.raft.on_begin_epoch(ctx, to, request)?,
        Request::EndQuorumEpoch(request) => controller.raft.on_end_epoch(ctx, to, request)?,
        Request::FetchSnapshot(request) => controller.raft.on_fetch_snapshot(ctx, to, request)?,
        Request::DescribeQuorum(request) => {
            describe_quorum::handle(controller, ctx, &incoming, request);
        }
        Request::AddRaftVoter(request) => {
            controller.raft.on_add_voter(ctx, Requester::of(&incoming), request)
        }
        Request::RemoveRaftVoter(request) => {
            controller.raft.on_remove_voter(ctx, Requester::of(&incoming), request)?
        }
        Request::UpdateRaftVoter(request) => update_raft_voter::handle(controller, ctx, to, request)?,
        Request::ApiVersions(request) => {
            api_versions::handle(controller, ctx, to, incoming.api_version, request);
        }
        Request::DescribeCluster(request) => {
            describe_cluster::handle(controller, ctx, to, incoming.api_version, &authorizer, request);
        }
        Request::DescribeConfigs(request) => {
            describe_configs::handle(controller, ctx, to, &authorizer, request);
        }
        Request::DescribeAcls(_) | Request::CreateAcls(_) | Request::DeleteAcls(_)
            if acls::try_handle_locally(controller, ctx, &incoming) => {}
        Request::CreateDelegationToken(_)
        | Request::RenewDelegationToken(_)
        | Request::ExpireDelegationToken(_)
            if delegation_tokens::reject_if_unauthorized(ctx, &authorizer, &incoming) => {}
        // Kafka's controllers advertise these two APIs but have no handler for them.
        Request::DescribeDelegationToken(_) | Request::DescribeUserScramCredentials(_) => {
            let reason = format!("only brokers handle {} requests", api_of(&incoming.request).name);
            reject(ctx, &incoming, &Rejection::new(ErrorCode::UnknownServerError, reason));
        }
        Request::SaslHandshake(_) | Request::SaslAuthenticate(_) => {
            reject(ctx, &incoming, &illegal_sasl_state())
        }
        request if !requires_active_controller(request) => ctx.close(to),
        request if !controller.is_active() => {
            reject(ctx, &incoming, &not_controller_error(request, controller.raft.leader()));
        }
        _ => {
            dispatch_active(controller, ctx, &authorizer, &incoming);
            controller.attach_request(request_context(&incoming), *incoming.request);
        }
    }
    Ok(())
}

fn request_context(incoming: &Incoming) -> RequestContext {
    RequestContext {
        reply_to: incoming.reply_to,
        origin: incoming.origin.clone(),
        api_version: incoming.api_version,
        client_id: incoming.client_id.clone(),
    }
}

/// Rejects a whole request immediately.
fn reject(ctx: &mut Ctx<'_>, incoming: &Incoming, rejection: &Rejection) {
    ctx.reply_with_error(&request_context(incoming), &incoming.request, rejection);
}

/// States the reasons for the errors that the response to a request will have.
fn state_reasons<'a>(
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    rejections: impl IntoIterator<Item = &'a Rejection>,
) {
    for rejection in rejections {
        ctx.reject(incoming.client_request(), rejection);
    }
}

/// Returns the response of an operation that has planned `records`, and states the reasons for its
/// errors. If the operation has failed as a whole, or needs too many records, discards the records
/// and returns the API's error response.
fn planned_response(
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    planned: Result<impl Into<ResponseKind>, Rejection>,
    records: &mut Vec<MetadataRecord>,
    rejections: &[Rejection],
) -> Response {
    match planned.and_then(|response| check_size(records).map(|()| response)) {
        Ok(response) => {
            state_reasons(ctx, incoming, rejections);
            Response::from(response.into())
        }
        Err(rejection) => {
            records.clear();
            ctx.reject(incoming.client_request(), &rejection);
            error_response(&incoming.request, incoming.api_version, &rejection)
                .expect("every API that changes metadata has an error response")
        }
    }
}

/// Whether only the active controller can handle the request.
const fn requires_active_controller(request: &Request) -> bool {
    matches!(
        request,
        Request::CreateTopics(_)
            | Request::DeleteTopics(_)
            | Request::AlterClientQuotas(_)
            | Request::AlterConfigs(_)
            | Request::CreatePartitions(_)
            | Request::IncrementalAlterConfigs(_)
            | Request::AlterPartition(_)
            | Request::BrokerRegistration(_)
            | Request::BrokerHeartbeat(_)
            | Request::ElectLeaders(_)
            | Request::AlterPartitionReassignments(_)
            | Request::ListPartitionReassignments(_)
            | Request::UnregisterBroker(_)
            | Request::UnregisterController(_)
            | Request::ControllerRegistration(_)
            | Request::UpdateFeatures(_)
            | Request::AlterUserScramCredentials(_)
            | Request::CreateDelegationToken(_)
            | Request::RenewDelegationToken(_)
            | Request::ExpireDelegationToken(_)
            | Request::CreateAcls(_)
            | Request::DeleteAcls(_)
            | Request::AllocateProducerIds(_)
            | Request::AssignReplicasToDirs(_)
    )
}

/// Dispatches a request on the active controller.
fn dispatch_active(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    authorizer: &Authorizer,
    incoming: &Incoming,
) {
    let (to, version) = (incoming.reply_to, incoming.api_version);
    let (waited, expired) = (incoming.waited(ctx.now), controller.is_expired(ctx.now, incoming));
    match &*incoming.request {
        Request::CreateTopics(request) => {
            create_topics::handle(controller, ctx, authorizer, incoming, request);
        }
        Request::DeleteTopics(request) => {
            delete_topics::handle(controller, ctx, authorizer, incoming, request);
        }
        Request::AlterClientQuotas(request) => {
            alter_client_quotas::handle(controller, ctx, incoming, request)
        }
        Request::AlterConfigs(request) => {
            alter_configs::handle(controller, ctx, authorizer, incoming, request)
        }
        Request::CreatePartitions(request) => {
            create_partitions::handle(controller, ctx, authorizer, incoming, request);
        }
        Request::IncrementalAlterConfigs(request) => {
            incremental_alter_configs::handle(controller, ctx, authorizer, incoming, request);
        }
        Request::AlterPartition(request) => alter_partition::handle(controller, ctx, to, version, request),
        Request::BrokerRegistration(request) => {
            broker_registration::handle(controller, ctx, to, version, request);
        }
        Request::BrokerHeartbeat(request) if expired => {
            broker_heartbeat::expire(controller, ctx, to, request, waited);
        }
        Request::BrokerHeartbeat(request) => broker_heartbeat::handle(controller, ctx, to, request, waited),
        Request::ElectLeaders(request) => elect_leaders::handle(controller, ctx, incoming, request),
        Request::AlterPartitionReassignments(request) => {
            alter_partition_reassignments::handle(controller, ctx, incoming, request);
        }
        Request::ListPartitionReassignments(request) => {
            list_partition_reassignments::handle(controller, ctx, to, request);
        }
        Request::UnregisterBroker(request) => unregister_broker::handle(controller, ctx, incoming, request),
        Request::UnregisterController(request) => {
            unregister_controller::handle(controller, ctx, incoming, request);
        }
        Request::ControllerRegistration(request) => {
            controller_registration::handle(controller, ctx, to, request);
        }
        Request::UpdateFeatures(request) => update_features::handle(controller, ctx, incoming, request),
        Request::AlterUserScramCredentials(request) => {
            alter_user_scram_credentials::handle(controller, ctx, incoming, request);
        }
        Request::CreateDelegationToken(request) => {
            delegation_tokens::create(controller, ctx, incoming, request)
        }
        Request::RenewDelegationToken(request) => {
            delegation_tokens::renew(controller, ctx, incoming, request)
        }
        Request::ExpireDelegationToken(request) => {
            delegation_tokens::expire(controller, ctx, incoming, request)
        }
        Request::CreateAcls(request) => acls::create(controller, ctx, incoming, request),
        Request::DeleteAcls(request) => acls::delete(controller, ctx, incoming, request),
        Request::AllocateProducerIds(request) => allocate_producer_ids::handle(controller, ctx, to, request),
        Request::AssignReplicasToDirs(request) => {
            assign_replicas_to_dirs::handle(controller, ctx, to, request);
        }
        _ => ctx.close(to),
    }
}
