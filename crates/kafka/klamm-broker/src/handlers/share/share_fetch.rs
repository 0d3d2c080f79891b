//! ShareFetch (key 78), versions 1 to 2. Corresponds to `KafkaApis.handleShareFetchRequest`
//! (KIP-932).
//!
//! * v2 lock renewal (KIP-1222), a strict record limit (KIP-1206)

use klamm_common::{Ctx, Rejection, ReplyTo, RequestContext};
use klamm_metadata::Authorizer;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::ErrorCode;
use klamm_wire::messages::share_fetch_response::PartitionData;
use klamm_wire::messages::{ResponseKind, ShareFetchRequest, ShareFetchResponse};

use super::{check_readable, renews, session_key, validate_acknowledgements};
use crate::components::BrokerComponents;
use crate::replication::fetch_session::{FINAL_EPOCH, INITIAL_EPOCH};
use crate::services::BrokerServices;
use crate::share::acknowledge::Acknowledgement;
use crate::share::config::isolation;
use crate::share::purgatory::{Fetched, RequestKind, ShareFetch};
use crate::share::session::TopicPartitionId;

/// `ShareAcquireMode.BATCH_OPTIMIZED`: acquire whole batches, even if that exceeds `MaxRecords`.
const BATCH_OPTIMIZED: i8 = 0;
/// `ShareAcquireMode.RECORD_LIMIT`: never acquire more than `MaxRecords` records.
const RECORD_LIMIT: i8 = 1;

/// Applies the acknowledgements and acquires records.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: &RequestContext,
    request: ShareFetchRequest,
) {
    let BrokerComponents { services, share, replica_manager, .. } = broker;
    let reject = |ctx: &mut Ctx<'_>, rejection: Rejection| {
        let error = ctx.reject(rc.reply_to, &rejection);
        let response = ShareFetchResponse::default().with_error_code(error.code());
        ctx.reply(rc.reply_to, ResponseKind::ShareFetch(response));
    };
    let group = request.group_id.as_ref().map(|group| &group.0);
    let session = match session_key(services, group, request.member_id.as_ref()) {
        Ok(session) => session,
        Err(rejection) => return reject(ctx, rejection),
    };
    let renews = renews(rc.api_version, request.is_renew_ack);
    // A renewal must not also fetch, because the locks could expire while the fetch waits.
    let sizes = [request.max_bytes, request.min_bytes, request.max_records, request.max_wait_ms];
    if renews && sizes != [0; 4] {
        let reason = format!(
            "a request that renews locks must have 0 as MaxBytes, MinBytes, MaxRecords and MaxWaitMs, and this one has {sizes:?}"
        );
        return reject(ctx, Rejection::new(ErrorCode::InvalidRequest, reason));
    }
    let epoch = request.share_session_epoch;
    let requested = request.topics.iter().flat_map(|topic| {
        topic.partitions.iter().map(|partition| (topic.topic_id, partition.partition_index))
    });
    let requested: Vec<TopicPartitionId> = requested.collect();
    let forgotten = request
        .forgotten_topics_data
        .iter()
        .flat_map(|topic| topic.partitions.iter().map(|partition| (topic.topic_id, *partition)));
    let forgotten: SortedSet<TopicPartitionId> = forgotten.collect();
    let acknowledges = request
        .topics
        .iter()
        .any(|topic| topic.partitions.iter().any(|p| !p.acknowledgement_batches.is_empty()));
    let connection = match rc.reply_to {
        ReplyTo::Client { connection, .. } => Some(connection),
        ReplyTo::Node { .. } => None,
    };
    let partitions = match epoch {
        INITIAL_EPOCH if acknowledges => {
            let reason = "the request opens a share session with epoch 0, so it cannot have acknowledgements";
            return reject(ctx, Rejection::new(ErrorCode::InvalidRequest, reason));
        }
        INITIAL_EPOCH => match share.create_session(&session, &requested, connection) {
            Ok(partitions) => partitions,
            Err(rejection) => {
                return share.reject_after_delay(ctx, rc.reply_to, &rejection, request.max_wait_ms);
            }
        },
        FINAL_EPOCH => match share.check_session(&session) {
            Ok(()) => Vec::new(),
            Err(rejection) => return reject(ctx, rejection),
        },
        _ => match share.update_session(&session, epoch, &requested, &forgotten) {
            Ok(partitions) => partitions,
            Err(rejection) => return reject(ctx, rejection),
        },
    };
    let (group, member) = session.clone();
    let authorizer = services.authorizer(rc);
    let (known, rejected) = resolve(services, ctx, rc.reply_to, &authorizer, partitions);
    let mut op = ShareFetch {
        pending: share.register_request(rc.reply_to, session, epoch, RequestKind::Fetch(None)),
        connection,
        partitions: known,
        min_bytes: 0,
        max_bytes: request.max_bytes.min(services.config.hot.fetch_max_bytes),
        max_records: request.max_records,
        strict: request.share_acquire_mode == RECORD_LIMIT,
        batch_size: request.batch_size,
        isolation: isolation(&services.image().configs, &group),
        group,
        member,
        rejected,
        failed: SortedMap::new(),
    };
    op.min_bytes = request.min_bytes.min(op.max_bytes);
    // Rotate the partitions so that each fetch starts with a different one.
    if epoch > 0 && op.partitions.len() > 1 {
        let first = epoch.unsigned_abs() as usize % op.partitions.len();
        op.partitions.rotate_left(first);
    }
    if acknowledges {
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
        let acks = validate_acknowledgements(services, ctx, rc.reply_to, &authorizer, renews, acks);
        share.acknowledge(services, ctx, op.pending, acks);
    }
    if renews {
        return share.on_fetch_complete(services, ctx, op.pending, Vec::new());
    }
    if !(BATCH_OPTIMIZED..=RECORD_LIMIT).contains(&request.share_acquire_mode) && !op.partitions.is_empty() {
        let reason =
            format!("the acquire mode is {}, and only 0 and 1 are valid", request.share_acquire_mode);
        return share.fail(ctx, op.pending, &Rejection::new(ErrorCode::UnknownServerError, reason));
    }
    share.start_fetch(replica_manager, services, ctx, op, request.max_wait_ms);
}

/// Returns the partitions that exist and that the principal may read, and error results for the
/// others.
fn resolve(
    services: &BrokerServices,
    ctx: &mut Ctx<'_>,
    request: ReplyTo,
    authorizer: &Authorizer,
    partitions: Vec<TopicPartitionId>,
) -> (Vec<TopicPartitionId>, Vec<Fetched>) {
    let (mut known, mut unknown) = (Vec::new(), Vec::new());
    for (topic, partition) in partitions {
        let Err(error) = check_readable(services, ctx, request, authorizer, (topic, partition)) else {
            known.push((topic, partition));
            continue;
        };
        let response = PartitionData::default()
            .with_partition_index(partition)
            .with_error_code(error.code())
            .with_records(Some(bytes::Bytes::new()));
        unknown.push((topic, response));
    }
    (known, unknown)
}
