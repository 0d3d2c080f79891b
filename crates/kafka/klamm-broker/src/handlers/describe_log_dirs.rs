//! DescribeLogDirs (key 35), versions 0–5. Corresponds to `ReplicaManager.describeLogDirs`.
//!
//! * v3 top-level error · v4 volume size (KIP-827) · v5 cordoned directories (KIP-1066)
//!
//! A failed directory is reported with `KAFKA_STORAGE_ERROR` and no partitions.
//!
//! Differences from Kafka: total and usable bytes are -1 (unknown) unless a fault gives the disk a
//! capacity. Under a disk-full fault, the total is the size of the logs plus the free space.

use klamm_common::{Ctx, RequestContext};
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_wire::ErrorCode;
use klamm_wire::StrBytes;
use klamm_wire::messages::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use klamm_wire::messages::{DescribeLogDirsRequest, DescribeLogDirsResponse, ResponseKind, TopicName};

use crate::components::BrokerComponents;
use crate::replication::rejections::offline_directory;
use crate::storage::log_dirs::Dir;

/// Responds with the replicas in each log directory.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: DescribeLogDirsRequest,
) {
    let wanted: Option<SortedSet<(StrBytes, i32)>> = request.topics.map(|topics| {
        let partitions = topics
            .into_iter()
            .flat_map(|topic| topic.partitions.into_iter().map(move |p| (topic.topic.0.clone(), p)));
        partitions.collect()
    });
    let mut by_dir: SortedMap<Dir, SortedMap<StrBytes, Vec<DescribeLogDirsPartition>>> = SortedMap::new();
    // Counts all logs, not only the requested ones.
    let mut used: SortedMap<Dir, u64> = SortedMap::new();
    for (_, partition) in broker.replica_manager.replicas.iter() {
        *used.entry(partition.dir).or_default() += partition.log.size();
        if let Some(future) = &partition.future {
            *used.entry(future.dir).or_default() += future.log.size();
        }
        let key = (partition.name.topic.clone(), partition.name.partition);
        if wanted.as_ref().is_some_and(|wanted| !wanted.contains(&key)) {
            continue;
        }
        // The replica's lag behind its high watermark.
        let lag = (partition.log.high_watermark() - partition.log.log_end_offset()).max(0);
        if let Some(future) = &partition.future {
            // The future log's lag behind the current log.
            let lag = partition.log.log_end_offset() - future.log.log_end_offset();
            by_dir.entry(future.dir).or_default().entry(key.0.clone()).or_default().push(
                DescribeLogDirsPartition::default()
                    .with_partition_index(key.1)
                    .with_partition_size(saturating_i64(future.log.size()))
                    .with_offset_lag(lag)
                    .with_is_future_key(true),
            );
        }
        by_dir.entry(partition.dir).or_default().entry(key.0).or_default().push(
            DescribeLogDirsPartition::default()
                .with_partition_index(key.1)
                .with_partition_size(saturating_i64(partition.log.size()))
                .with_offset_lag(lag),
        );
    }
    let supports_cordons = broker.services.image().features.supports_cordoned_log_dirs();
    let results = broker.services.storage.dirs.iter().map(|(dir, path, online)| {
        let topics = by_dir.remove(&dir).unwrap_or_default().into_iter().map(|(name, mut partitions)| {
            partitions.dyn_sort_by_key(|partition| partition.partition_index);
            DescribeLogDirsTopic::default().with_name(TopicName(name)).with_partitions(partitions)
        });
        let free = broker.services.storage.free_bytes(dir).filter(|_| online);
        let capacity = broker.services.storage.capacity(dir);
        let log_bytes = used.get(&dir).copied().unwrap_or(0);
        let total = free.map(|free| capacity.unwrap_or_else(|| free.saturating_add(log_bytes)));
        let error = if online { ErrorCode::None } else { ctx.reject(rc.reply_to, &offline_directory(&path)) };
        DescribeLogDirsResult::default()
            .with_error_code(error.code())
            .with_log_dir(StrBytes::from_string(path))
            .with_topics(topics.collect())
            .with_total_bytes(total.map_or(-1, saturating_i64))
            .with_usable_bytes(free.map_or(-1, saturating_i64))
            .with_is_cordoned(online && supports_cordons && broker.services.storage.dirs.is_cordoned(dir))
    });
    let results = results.collect();
    let response = DescribeLogDirsResponse::default().with_results(results);
    ctx.reply(rc.reply_to, ResponseKind::DescribeLogDirs(response));
}

/// Converts a byte count to the response's type, saturating on overflow.
fn saturating_i64(bytes: u64) -> i64 {
    i64::try_from(bytes).unwrap_or(i64::MAX)
}
