//! ShareAcknowledge (key 79), versions 1 to 2. Corresponds to
//! `KafkaApis.handleShareAcknowledgeRequest` (KIP-932).
//!
//! * v2 lock renewal (KIP-1222)

use klamm_common::{Ctx, Rejection, RequestContext};
use klamm_wire::ErrorCode;
use klamm_wire::messages::{ResponseKind, ShareAcknowledgeRequest, ShareAcknowledgeResponse};

use super::{renews, session_key, validate_acknowledgements};
use crate::components::BrokerComponents;
use crate::replication::fetch_session::{FINAL_EPOCH, INITIAL_EPOCH};
use crate::share::acknowledge::Acknowledgement;
use crate::share::purgatory::RequestKind;

/// Applies the acknowledgements, and responds once the share coordinator has persisted them.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: ShareAcknowledgeRequest,
) {
    let BrokerComponents { services, share, .. } = broker;
    let reject = |ctx: &mut Ctx<'_>, rejection: Rejection| {
        let error = ctx.reject(rc.reply_to, &rejection);
        let response = ShareAcknowledgeResponse::default().with_error_code(error.code());
        ctx.reply(rc.reply_to, ResponseKind::ShareAcknowledge(response));
    };
    let group = request.group_id.as_ref().map(|group| &group.0);
    let session = match session_key(services, group, request.member_id.as_ref()) {
        Ok(session) => session,
        Err(rejection) => return reject(ctx, rejection),
    };
    let epoch = request.share_session_epoch;
    let session_check = match epoch {
        INITIAL_EPOCH => Err(Rejection::new(
            ErrorCode::InvalidShareSessionEpoch,
            "the request has epoch 0, but only a ShareFetch request can open a share session",
        )),
        FINAL_EPOCH => share.check_session(&session),
        _ => share.update_session(&session, epoch, &[], &Default::default()).map(drop),
    };
    if let Err(rejection) = session_check {
        return reject(ctx, rejection);
    }
    let pending = share.register_request(rc.reply_to, session, epoch, RequestKind::Acknowledge);
    let acks = request.topics.into_iter().flat_map(|topic| {
        let topic_id = topic.topic_id;
        topic.partitions.into_iter().map(move |p| {
            let batches = p.acknowledgement_batches.into_iter().map(|batch| Acknowledgement {
                first: batch.first_offset,
                last: batch.last_offset,
                types: batch.acknowledge_types,
            });
            ((topic_id, p.partition_index), batches.collect::<Vec<_>>())
        })
    });
    let acks = validate_acknowledgements(
        services,
        ctx,
        rc.reply_to,
        &services.authorizer(rc),
        renews(rc.api_version, request.is_renew_ack),
        acks,
    );
    share.acknowledge(services, ctx, pending, acks);
    share.maybe_respond(services, ctx, pending);
}
