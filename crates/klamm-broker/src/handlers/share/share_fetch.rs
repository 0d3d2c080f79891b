//! ShareFetch (key 78), versions 1 to 2. Corresponds to `KafkaApis.handleShareFetchRequest`
//! (KIP-932).
//!
//! * v2 lock renewal (KIP-1222), a strict record limit (KIP-1206)

use klamm_metadata::{AclOperation, Authorizer};
use klamm_node::{Ctx, ReplyTo, RequestContext};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::ErrorCode;
use klamm_wire::messages::share_fetch_response::PartitionData;
use klamm_wire::messages::{ResponseKind, ShareFetchRequest, ShareFetchResponse};

use super::{checked, renews, session_key};
use crate::base::Base;
use crate::parts::Parts;
use crate::rights::allows_topic;
use crate::share::acknowledge::Acknowledgement;
use crate::share::config::isolation;
use crate::share::session::{FINAL_EPOCH, INITIAL_EPOCH, TopicPartitionId};
use crate::share::waiting::{Fetched, Kind, ShareFetch};

/// `ShareAcquireMode.BATCH_OPTIMIZED`: acquire whole batches, even if that exceeds `MaxRecords`.
const BATCH_OPTIMIZED: i8 = 0;
/// `ShareAcquireMode.RECORD_LIMIT`: never acquire more than `MaxRecords` records.
const RECORD_LIMIT: i8 = 1;

/// Applies the acknowledgements and acquires records.
pub(crate) fn handle(broker: &mut Parts, ctx: &mut Ctx<'_>, rc: &RequestContext, request: ShareFetchRequest) {
    let Parts { base, share, replication, .. } = broker;
    let refuse = |ctx: &mut Ctx<'_>, error: ErrorCode| {
        let response = ShareFetchResponse::default().with_error_code(error.code());
        ctx.reply(rc.reply_to, ResponseKind::ShareFetch(response));
    };
    let group = request.group_id.as_ref().map(|group| &group.0);
    let session = match session_key(base, group, request.member_id.as_ref()) {
        Ok(session) => session,
        Err(error) => return refuse(ctx, error),
    };
    let renews = renews(rc.api_version, request.is_renew_ack);
    // A renewal must not also fetch, because the locks could expire while the fetch waits.
    let sizes = [request.max_bytes, request.min_bytes, request.max_records, request.max_wait_ms];
    if renews && sizes != [0; 4] {
        return refuse(ctx, ErrorCode::InvalidRequest);
    }
    let epoch = request.share_session_epoch;
    let named = request.topics.iter().flat_map(|topic| {
        topic.partitions.iter().map(|partition| (topic.topic_id, partition.partition_index))
    });
    let named: Vec<TopicPartitionId> = named.collect();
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
        INITIAL_EPOCH if acknowledges => return refuse(ctx, ErrorCode::InvalidRequest),
        INITIAL_EPOCH => match share.begin_session(&session, &named, connection) {
            Ok(partitions) => partitions,
            Err(_) => return share.refuse_late(ctx, rc.reply_to, request.max_wait_ms),
        },
        FINAL_EPOCH if share.has_session(&session) => Vec::new(),
        FINAL_EPOCH => return refuse(ctx, ErrorCode::ShareSessionNotFound),
        _ => match share.go_on(&session, epoch, &named, &forgotten) {
            Ok(partitions) => partitions,
            Err(error) => return refuse(ctx, error),
        },
    };
    let (group, member) = session.clone();
    let rights = base.authorizer(rc);
    let (known, refused) = resolve(base, &rights, partitions);
    let mut op = ShareFetch {
        pending: share.begin(rc.reply_to, session, epoch, Kind::Fetch(None)),
        connection,
        partitions: known,
        min_bytes: 0,
        max_bytes: request.max_bytes.min(base.config.hot.fetch_max_bytes),
        max_records: request.max_records,
        strict: request.share_acquire_mode == RECORD_LIMIT,
        batch_size: request.batch_size,
        isolation: isolation(&base.image().configs, &group),
        group,
        member,
        refused,
        failed: SortedMap::new(),
    };
    op.min_bytes = request.min_bytes.min(op.max_bytes);
    // Rotate the partitions so that each fetch starts with a different one.
    if epoch > 0 && op.partitions.len() > 1 {
        let first = epoch.unsigned_abs() as usize % op.partitions.len();
        op.partitions.rotate_left(first);
    }
    if acknowledges {
        let said = request.topics.into_iter().flat_map(|topic| {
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
        let said = checked(base, &rights, renews, said);
        share.acknowledge(base, ctx, op.pending, said);
    }
    if renews {
        return share.fetched(base, ctx, op.pending, Vec::new());
    }
    if !(BATCH_OPTIMIZED..=RECORD_LIMIT).contains(&request.share_acquire_mode) && !op.partitions.is_empty() {
        return share.fail(ctx, op.pending, ErrorCode::UnknownServerError);
    }
    share.start_fetch(replication, base, ctx, op, request.max_wait_ms);
}

/// Returns the partitions that exist and that the principal may read, and error results for the
/// others.
fn resolve(
    base: &Base,
    rights: &Authorizer,
    partitions: Vec<TopicPartitionId>,
) -> (Vec<TopicPartitionId>, Vec<Fetched>) {
    let (mut known, mut unknown) = (Vec::new(), Vec::new());
    for (topic, partition) in partitions {
        let topics = &base.image().topics;
        let error = match topics.by_id(topic) {
            None => ErrorCode::UnknownTopicId,
            Some(known) if !allows_topic(rights, AclOperation::Read, &known.name) => {
                ErrorCode::TopicAuthorizationFailed
            }
            Some(_) if topics.partition(topic, partition).is_none() => ErrorCode::UnknownTopicOrPartition,
            Some(_) => {
                known.push((topic, partition));
                continue;
            }
        };
        let answer = PartitionData::default()
            .with_partition_index(partition)
            .with_error_code(error.code())
            .with_records(Some(bytes::Bytes::new()));
        unknown.push((topic, answer));
    }
    (known, unknown)
}
