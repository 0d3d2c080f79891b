//! A snapshot of a whole cluster: the control API's snapshot, plus the clock, the groups' lag and
//! the records of each log.

use std::time::Duration;

use klamm_common::{NodeId, Timestamp, host_port};
use klamm_diagnosis::report::views::{Clock, Cluster, Record, Snapshot, groups_with_lag, metrics};
use klamm_world::World;
use serde_json::{Value, json};

/// Returns the snapshot. `elapsed` is the time since the first step.
pub(crate) fn snapshot(world: &World, elapsed: Duration) -> Value {
    let brokers = world.settings().brokers.iter();
    let addresses: Vec<_> =
        brokers.map(|broker| (broker.node.0, host_port(&broker.host, broker.port))).collect();
    let mut all = json!(Snapshot::new(world, Cluster::new(world, &addresses)));
    let topics = all["topics"].as_array_mut().into_iter().flatten();
    // Records of internal topics are not text.
    for topic in topics.filter(|topic| topic["internal"] == false) {
        for partition in topic["partitions"].as_array_mut().into_iter().flatten() {
            let (name, at) = (partition["topic"].clone(), partition["partition"].clone());
            for log in partition["logs"].as_array_mut().into_iter().flatten() {
                log["records"] = json!(records(world, &log["broker"], &name, &at));
            }
        }
    }
    // The cluster's clock is paused between requests.
    all["clock"] = json!(Clock::new(world, world.now().since(Timestamp::ZERO), true, 1.0));
    all["groups"] = json!(groups_with_lag(world));
    all["metrics"] = json!(metrics(world));
    all["at_ms"] = json!(elapsed.as_secs_f64() * 1e3);
    all
}

fn records(world: &World, broker: &Value, topic: &Value, partition: &Value) -> Option<Vec<Record>> {
    let number = |value: &Value| i32::try_from(value.as_i64()?).ok();
    let log = world.stored_log(NodeId(number(broker)?), topic.as_str()?, number(partition)?)?;
    Some(log.records.into_iter().map(Record::from).collect())
}
