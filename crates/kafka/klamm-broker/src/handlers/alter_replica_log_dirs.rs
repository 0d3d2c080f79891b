//! AlterReplicaLogDirs (key 34), versions 0–2. Corresponds to `ReplicaManager.alterReplicaLogDirs`.
//!
//! If this broker does not host the replica yet, it will be created in the requested directory.
//! Until then the response is `REPLICA_NOT_AVAILABLE`, and admin clients retry.

use klamm_common::{Ctx, Rejection, RequestContext, TopicPartition};
use klamm_wire::ErrorCode;
use klamm_wire::messages::alter_replica_log_dirs_response::{
    AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopicResult,
};
use klamm_wire::messages::{
    AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, ResponseKind, TopicName,
};

use crate::components::BrokerComponents;
use crate::replication::rejections::{MissingReplica, offline_directory};

/// The maximum length of a directory name.
const MAX_DIR_NAME_LEN: usize = 255;
/// The length of the suffix of a future log's directory: a dot, a UUID without dashes, and
/// `-future`.
const FUTURE_SUFFIX_LEN: usize = 1 + 32 + 7;

/// Starts moving replicas to other log directories.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: AlterReplicaLogDirsRequest,
) {
    let mut results: Vec<AlterReplicaLogDirTopicResult> = Vec::new();
    for dir in request.dirs {
        for topic in dir.topics {
            for index in topic.partitions {
                let name = TopicPartition { topic: topic.name.0.clone(), partition: index };
                let error = match alter(broker, ctx, &name, &dir.path) {
                    Ok(()) => ErrorCode::None,
                    Err(rejection) => ctx.reject(rc.reply_to, &rejection),
                };
                let result = AlterReplicaLogDirPartitionResult::default()
                    .with_partition_index(index)
                    .with_error_code(error.code());
                match results.iter_mut().find(|known| known.topic_name.0 == name.topic) {
                    Some(known) => known.partitions.push(result),
                    None => results.push(
                        AlterReplicaLogDirTopicResult::default()
                            .with_topic_name(TopicName(name.topic))
                            .with_partitions(vec![result]),
                    ),
                }
            }
        }
    }
    let response = AlterReplicaLogDirsResponse::default().with_results(results);
    ctx.reply(rc.reply_to, ResponseKind::AlterReplicaLogDirs(response));
}

fn alter(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    name: &TopicPartition,
    path: &str,
) -> Result<(), Rejection> {
    let length = name.to_string().len() + FUTURE_SUFFIX_LEN;
    if length > MAX_DIR_NAME_LEN {
        let reason = format!(
            "the directory of the future log of {name} would have a name of {length} bytes, and the limit is {MAX_DIR_NAME_LEN}"
        );
        return Err(Rejection::new(ErrorCode::InvalidTopicException, reason));
    }
    let mut dirs = broker.services.storage.dirs.iter();
    let Some((dir, _, online)) = dirs.find(|(_, known, _)| known.trim_matches('/') == path.trim_matches('/'))
    else {
        let known: Vec<String> = broker.services.storage.dirs.iter().map(|(_, known, _)| known).collect();
        let reason =
            format!("{path} is not among the broker's log directories, which are {}", known.join(", "));
        return Err(Rejection::new(ErrorCode::LogDirNotFound, reason));
    };
    drop(dirs);
    if !online {
        return Err(offline_directory(path));
    }
    if broker.services.storage.dirs.is_cordoned(dir) {
        let reason = format!("{name} cannot move to {path}, which is in cordoned.log.dirs");
        return Err(Rejection::new(ErrorCode::InvalidReplicaAssignment, reason));
    }
    if broker.replica_manager.replicas.offline.contains_key(name) {
        return Err(MissingReplica::Offline.rejection(broker.services.metadata(), name));
    }
    match broker.replica_manager.replicas.slot_by_name(name) {
        Some(slot) => broker.replica_manager.alter_log_dir(&mut broker.services, ctx, slot, dir),
        None => {
            broker.services.storage.preferred_dirs.insert(name.clone(), dir);
            Err(MissingReplica::NotHosted
                .rejection(broker.services.metadata(), name)
                .with_code(ErrorCode::ReplicaNotAvailable))
        }
    }
}
