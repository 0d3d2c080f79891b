//! Forwards requests to the active controller (`ForwardingManager`).
//!
//! A request stays here until the controller responds, and is retried while no controller is
//! active. Forwarding does not depend on the request type; `handlers/mod.rs` decides which requests
//! are forwarded.
//!
//! Differences from Kafka: the request is sent unchanged, together with the client's identity,
//! instead of inside an Envelope (KIP-590).

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_common::{Blocker, Ctx, Rejection, RequestContext, SendError, WaitReason};
use klamm_metadata::quotas::CONTROLLER_MUTATION_RATE;
use klamm_wire::api::api_of;
use klamm_wire::error_response::error_response;
use klamm_wire::messages::ResponseKind;
use klamm_wire::throttle::throttle_time;
use klamm_wire::{ErrorCode, Request, Response};

use super::pending_requests::{Forwarded, PendingRequests, Timer};
use crate::config::BrokerConfig;
use crate::controller_link::controller_channel::ControllerChannel;
use crate::quota;

/// Forwards a request to the controller and relays the response to the client.
pub(crate) fn handle(
    pending_requests: &mut PendingRequests,
    config: &BrokerConfig,
    channel: &ControllerChannel,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: Request,
) {
    // The controller's queue rejects a request whose deadline has passed on arrival
    // (`KafkaEventQueue`).
    if is_already_expired(&request) {
        let reason = "the request's timeout is not positive, so it expires before the controller handles it";
        return ctx.reply_with_error(&rc, &request, &Rejection::new(ErrorCode::RequestTimedOut, reason));
    }
    let id = pending_requests.next_forwarded_id;
    pending_requests.next_forwarded_id += 1;
    let timeout = Duration::from_millis(config.hot.request_timeout_ms.into());
    let forwarded = Forwarded {
        reply_to: rc.reply_to,
        api_version: rc.api_version,
        requester: rc.client_identity(),
        request,
        timeout,
        deadline: ctx.now + timeout,
    };
    ctx.wait(WaitReason::Controller(api_of(&forwarded.request).key));
    pending_requests.forwarded.insert(id, forwarded);
    pending_requests.send_forwarded(channel, ctx, id);
}

impl PendingRequests {
    /// Sends a pending request to the presumed active controller.
    pub(crate) fn send_forwarded(&mut self, channel: &ControllerChannel, ctx: &mut Ctx<'_>, id: u64) {
        let Some(forwarded) = self.forwarded.get(&id) else { return };
        let remaining_ms = forwarded.deadline.since(ctx.now).as_millis();
        let (api_version, request) = (forwarded.api_version, forwarded.request.clone());
        let requester = forwarded.requester.clone();
        if remaining_ms == 0 {
            return self.fail_with_timeout(ctx, id);
        }
        let timeout = u32::try_from(remaining_ms).unwrap_or(u32::MAX);
        let call = channel.send(ctx, requester, api_version, request, timeout);
        self.forward_calls.insert(call, id);
    }

    /// Handles the response to a forwarded request, or its failure.
    pub(crate) fn on_forwarded(
        &mut self,
        channel: &ControllerChannel,
        ctx: &mut Ctx<'_>,
        id: u64,
        result: Result<Response, SendError>,
    ) {
        match result {
            Ok(response) if !is_not_controller(&response) => {
                if let Some(forwarded) = self.forwarded.remove(&id) {
                    // The controller determines the throttle time, but the client's connection is
                    // on this broker.
                    let client_id =
                        forwarded.requester.and_then(|requester| requester.client_id).unwrap_or_default();
                    let throttle_ms = throttle_time(&response).into();
                    quota::throttle(
                        ctx,
                        forwarded.reply_to,
                        &client_id,
                        CONTROLLER_MUTATION_RATE,
                        throttle_ms,
                    );
                    ctx.reply(forwarded.reply_to, response);
                }
            }
            _ => {
                let Some(forwarded) = self.forwarded.get(&id) else { return };
                let retry_at = ctx.now + channel.retry_delay();
                if retry_at < forwarded.deadline {
                    self.timers.set(Timer::Forward(id), retry_at);
                } else {
                    self.fail_with_timeout(ctx, id);
                }
            }
        }
    }

    fn fail_with_timeout(&mut self, ctx: &mut Ctx<'_>, id: u64) {
        let Some(forwarded) = self.forwarded.remove(&id) else { return };
        let reason = format!(
            "no active controller responded to the forwarded request within {} (request.timeout.ms)",
            seconds(forwarded.timeout)
        );
        let blocker = Blocker::Controller(api_of(&forwarded.request).key);
        let rejection = Rejection::new(ErrorCode::RequestTimedOut, reason).blocked_by(blocker);
        let error = ctx.reject(forwarded.reply_to, &rejection);
        match error_response(&forwarded.request, forwarded.api_version, error) {
            Some(response) => ctx.reply(forwarded.reply_to, response),
            None => ctx.close(forwarded.reply_to),
        }
    }
}

/// Whether the request's timeout is zero or negative.
fn is_already_expired(request: &Request) -> bool {
    match request {
        Request::CreateTopics(r) => r.timeout_ms <= 0,
        Request::DeleteTopics(r) => r.timeout_ms <= 0,
        Request::CreatePartitions(r) => r.timeout_ms <= 0,
        // Empty requests of these two types get a response without being queued.
        Request::ElectLeaders(r) => {
            r.timeout_ms <= 0 && r.topic_partitions.as_ref().is_none_or(|topics| !topics.is_empty())
        }
        Request::AlterPartitionReassignments(r) => r.timeout_ms <= 0 && !r.topics.is_empty(),
        _ => false,
    }
}

/// Whether the response has a `NOT_CONTROLLER` error.
fn is_not_controller(response: &Response) -> bool {
    let Response::Other(kind) = response else { return false };
    let code = match &**kind {
        ResponseKind::CreateTopics(r) => r.topics.first().map(|t| t.error_code),
        ResponseKind::DeleteTopics(r) => r.responses.first().map(|t| t.error_code),
        ResponseKind::CreatePartitions(r) => r.results.first().map(|t| t.error_code),
        ResponseKind::AlterConfigs(r) => r.responses.first().map(|t| t.error_code),
        ResponseKind::IncrementalAlterConfigs(r) => r.responses.first().map(|t| t.error_code),
        ResponseKind::AlterClientQuotas(r) => r.entries.first().map(|e| e.error_code),
        // Version 0 has only per-partition errors.
        ResponseKind::ElectLeaders(r) => {
            let partitions = r.replica_election_results.iter().flat_map(|topic| &topic.partition_result);
            let codes = partitions.map(|partition| partition.error_code);
            std::iter::once(r.error_code).chain(codes).find(|code| *code != 0)
        }
        ResponseKind::AlterPartitionReassignments(r) => Some(r.error_code),
        ResponseKind::ListPartitionReassignments(r) => Some(r.error_code),
        ResponseKind::UnregisterBroker(r) => Some(r.error_code),
        ResponseKind::UnregisterController(r) => Some(r.error_code),
        ResponseKind::UpdateFeatures(r) => Some(r.error_code),
        ResponseKind::CreateAcls(r) => r.results.first().map(|result| result.error_code),
        ResponseKind::DeleteAcls(r) => r.filter_results.first().map(|result| result.error_code),
        ResponseKind::AlterUserScramCredentials(r) => r.results.first().map(|result| result.error_code),
        ResponseKind::CreateDelegationToken(r) => Some(r.error_code),
        ResponseKind::RenewDelegationToken(r) => Some(r.error_code),
        ResponseKind::ExpireDelegationToken(r) => Some(r.error_code),
        _ => None,
    };
    code == Some(ErrorCode::NotController.code())
}

#[cfg(test)]
mod tests {
    use klamm_wire::ApiKey;
    use klamm_wire::api::{decode_response, encode_response};
    use klamm_wire::messages::ElectLeadersRequest;
    use klamm_wire::messages::elect_leaders_request::TopicPartitions;

    use super::*;

    #[test]
    fn elect_leaders_not_controller_error_is_detected_in_every_version() {
        let requested = TopicPartitions::default().with_partitions(vec![0]);
        let request = ElectLeadersRequest::default().with_topic_partitions(Some(vec![requested])).into();
        for version in 0..=2 {
            let response = error_response(&request, version, ErrorCode::NotController).unwrap();
            assert!(is_not_controller(&response), "v{version}");
            let frame = encode_response(ApiKey::ElectLeaders, version, 7, &response).unwrap().remove(0);
            let (_, read) = decode_response(ApiKey::ElectLeaders, version, frame.slice(4..)).unwrap();
            assert!(is_not_controller(&read.into()), "v{version} after decoding");
        }
    }
}
