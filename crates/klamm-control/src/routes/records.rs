//! The endpoint that reads a replica's log.

use klamm_node::NodeId;
use klamm_shapes::Record;
use schemars::JsonSchema;
use serde::Deserialize;

use super::topics::partition;
use crate::refusal::Refusal;
use crate::route::{Answer, Route, json, query};

/// The default maximum number of records to return.
const LIMIT: usize = 1_000;

/// The selection of records.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Which {
    /// The broker whose replica is read. Defaults to the leader.
    broker: Option<i32>,
    /// The first offset to return. Defaults to the log start offset.
    from: Option<i64>,
    /// The maximum number of records to return. Defaults to 1000.
    limit: Option<usize>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![query(
        ("GET", "/v1/topics/{topic}/partitions/{partition}/records"),
        "records",
        "Returns the records in a replica's log, including those above the high watermark.",
        Answer::Json(|generator| generator.subschema_for::<Vec<Record>>()),
        |served, ask, which: Which| {
            partition(served, ask)?;
            let (topic, at) = (ask.name(0), ask.number(1, "the partition index")?);
            let log = served.server().look(|world| {
                let leader = || world.partition(topic, at)?.leader;
                world.stored_log(which.broker.map(NodeId).or_else(leader)?, topic, at)
            });
            let Some(log) = log else {
                let message = match which.broker {
                    Some(broker) => format!("broker {broker} is down or has no replica of {topic}-{at}"),
                    None => format!("{topic}-{at} has no leader; select a replica with ?broker=ID"),
                };
                return Err(Refusal::impossible("REPLICA_NOT_AVAILABLE", message));
            };
            let from = which.from.unwrap_or(i64::MIN);
            let records = log.records.into_iter().filter(|record| record.offset >= from);
            json(records.take(which.limit.unwrap_or(LIMIT)).map(Record::from).collect::<Vec<_>>())
        },
    )]
}
