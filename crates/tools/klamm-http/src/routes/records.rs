//! The endpoint that reads a replica's log.

use klamm_common::NodeId;
use klamm_diagnosis::explain::describe_wait;
use klamm_diagnosis::report::views::FullRecord;
use klamm_world::World;
use schemars::JsonSchema;
use serde::Deserialize;

use super::topics::partition;
use super::waits;
use crate::error::ApiError;
use crate::route::{Route, query_json};
use crate::{grammar, wait};

/// The default maximum number of records to return.
const DEFAULT_LIMIT: usize = 1_000;

/// The selection of records.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RecordsQuery {
    /// The broker whose replica is read. Defaults to the leader.
    broker: Option<i32>,
    /// The first offset to return. Defaults to the log start offset.
    from: Option<i64>,
    /// The maximum number of records to return. Defaults to 1000.
    limit: Option<usize>,
    /// Whether to return only what a `read_committed` consumer would: no transaction markers, no
    /// aborted records, and nothing at or above the last stable offset. Without `broker`, this
    /// first waits until the acknowledged records are replicated.
    read_committed: Option<bool>,
    /// The maximum real time for that wait. The default is `30s`.
    #[schemars(regex(pattern = grammar::TIME))]
    timeout: Option<String>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![query_json(
        ("GET", "/v1/topics/{topic}/partitions/{partition}/records"),
        "records",
        "Returns the records in a replica's log, including those above the high watermark.",
        |hosted, request, filter: RecordsQuery| {
            partition(hosted, request)?;
            let (topic, index) = (request.path_param(0), request.int_path_param(1, "the partition index")?);
            let (from, limit) = (filter.from.unwrap_or(i64::MIN), filter.limit.unwrap_or(DEFAULT_LIMIT));
            let (timeout, server) = (wait::timeout(filter.timeout.as_deref())?, hosted.server());
            let read = |world: &World| {
                let leader = || world.partition(topic, index)?.leader;
                let broker = filter.broker.map(NodeId).or_else(leader)?;
                match filter.read_committed {
                    Some(true) => world.committed_records(broker, topic, index, from, limit),
                    _ => world.records(broker, topic, index, from, limit),
                }
            };
            let records = if filter.read_committed == Some(true) && filter.broker.is_none() {
                waits::run(request, server.read_replicated(topic, &[index], timeout, describe_wait, read))
                    .map_err(|error| {
                        wait::with_alternative(error, "select the leader's replica with ?broker=ID")
                    })?
            } else {
                server.inspect(read)
            };
            let Some(mut records) = records else {
                let message = match filter.broker {
                    Some(broker) => format!("broker {broker} is down or has no replica of {topic}-{index}"),
                    None => format!("{topic}-{index} has no leader; select a replica with ?broker=ID"),
                };
                return Err(ApiError::conflict("REPLICA_NOT_AVAILABLE", message));
            };
            server.decode_records(topic, &mut records);
            Ok(records.into_iter().map(FullRecord::from).collect::<Vec<_>>())
        },
    )]
}
