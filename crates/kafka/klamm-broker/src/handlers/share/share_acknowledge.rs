//! ShareAcknowledge (key 79), versions 1 to 2. Corresponds to
//! `KafkaApis.handleShareAcknowledgeRequest` (KIP-932).
//!
//! * v2 lock renewal (KIP-1222)

use klamm_common::{Ctx, RequestContext};
use klamm_wire::ErrorCode;
use klamm_wire::messages::{ResponseKind, ShareAcknowledgeRequest, ShareAcknowledgeResponse};

use super::{renews, session_key, validate_acknowledgements};
use crate::components::BrokerComponents;
use crate::share::acknowledge::Acknowledgement;
use crate::share::purgatory::RequestKind;
use crate::share::session::{FINAL_EPOCH, INITIAL_EPOCH};

/// Applies the acknowledgements, and responds once the share coordinator has persisted them.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: ShareAcknowledgeRequest,
) {
    let BrokerComponents { services, share, .. } = broker;
    let reject = |ctx: &mut Ctx<'_>, error: ErrorCode| {
        let response = ShareAcknowledgeResponse::default().with_error_code(error.code());
        ctx.reply(rc.reply_to, ResponseKind::ShareAcknowledge(response));
    };
    let group = request.group_id.as_ref().map(|group| &group.0);
    let session = match session_key(services, group, request.member_id.as_ref()) {
        Ok(session) => session,
        Err(error) => return reject(ctx, error),
    };
    let epoch = request.share_session_epoch;
    let session_check = match epoch {
        INITIAL_EPOCH => Err(ErrorCode::InvalidShareSessionEpoch),
        FINAL_EPOCH if share.has_session(&session) => Ok(()),
        FINAL_EPOCH => Err(ErrorCode::ShareSessionNotFound),
        _ => share.update_session(&session, epoch, &[], &Default::default()).map(drop),
    };
    if let Err(error) = session_check {
        return reject(ctx, error);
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
        &services.authorizer(rc),
        renews(rc.api_version, request.is_renew_ack),
        acks,
    );
    share.acknowledge(services, ctx, pending, acks);
    share.maybe_respond(services, ctx, pending);
}
