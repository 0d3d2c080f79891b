//! Endpoints for topics and partitions.

use std::collections::BTreeMap;
use std::time::Duration;

use klamm_scenario::syntax::nearest;
use klamm_server::{StartError, TopicSpec, block_on};
use klamm_shapes::{Partition, Topic, topics};
use klamm_wire::ErrorCode;
use klamm_world::World;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::ask::Ask;
use crate::refusal::Refusal;
use crate::route::{Route, get, post};
use crate::served::Served;

/// The timeout for creating or deleting a topic, in real time.
const PATIENCE: Duration = Duration::from_secs(30);

/// Returns the partition count of the topic named in the path, or an error if it does not exist.
pub(super) fn known(served: &Served, ask: &Ask) -> Result<i32, Refusal> {
    let (name, topics) = (ask.name(0), served.server().look(World::topics));
    if let Some((_, count)) = topics.iter().find(|(known, _)| ***known == *name) {
        return Ok(*count);
    }
    let names: Vec<_> = topics.keys().map(|name| &**name).collect();
    let hint = match nearest(name, names.iter().copied()) {
        Some(nearest) => format!("; did you mean {nearest:?}?"),
        None if names.is_empty() => "; the cluster has no topics".to_owned(),
        None => String::new(),
    };
    Err(Refusal::unknown("UNKNOWN_TOPIC_OR_PARTITION", format!("topic {name:?} does not exist{hint}")))
}

fn topic(served: &Served, ask: &Ask) -> Result<Topic, Refusal> {
    let count = known(served, ask)?;
    Ok(served.server().look(|world| Topic::new(world, ask.name(0), count)))
}

/// Returns the partition named in the path.
pub(super) fn partition(served: &Served, ask: &Ask) -> Result<Partition, Refusal> {
    let (count, name) = (known(served, ask)?, ask.name(0));
    let at = ask.number(1, "the partition index")?;
    let status = served.server().look(|world| world.partition(name, at));
    status.map(|status| Partition::new(name, at, &status)).ok_or_else(|| {
        let message = format!("topic {name:?} has no partition {at}; its partitions are 0 to {}", count - 1);
        Refusal::unknown("UNKNOWN_TOPIC_OR_PARTITION", message)
    })
}

/// A topic to create.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewTopic {
    /// The topic name, which may contain letters, digits, dots, underscores and hyphens.
    #[schemars(regex(pattern = r"^[a-zA-Z0-9._-]{1,249}$"))]
    pub(super) name: String,
    /// The number of partitions. Defaults to the broker's setting.
    #[schemars(range(min = 1, max = 10_000))]
    pub(super) partitions: Option<i32>,
    /// The replication factor. Defaults to the broker's setting.
    #[schemars(range(min = 1))]
    pub(super) replication_factor: Option<i16>,
    /// Topic configs, by their Kafka names.
    #[serde(default)]
    pub(super) configs: BTreeMap<String, String>,
}

/// Converts a topic error to an API error, extracting Kafka's error name from the message.
fn refused(error: &StartError) -> Refusal {
    let message = error.to_string();
    let words = message.split(|c: char| !c.is_ascii_uppercase() && c != '_');
    let name =
        words.filter_map(ErrorCode::from_name).next_back().unwrap_or(ErrorCode::RequestTimedOut).name();
    Refusal::impossible(name, &*message)
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(
            ("GET", "/v1/topics"),
            "topics",
            "Lists all topics, including Kafka's internal topics.",
            |served, _| Ok(served.server().look(topics)),
        ),
        post(
            ("POST", "/v1/topics"),
            "createTopic",
            "Creates a topic. Responds once every partition has a leader.",
            None,
            |served, _, new: NewTopic| {
                let spec = TopicSpec {
                    name: new.name.clone(),
                    partitions: new.partitions.unwrap_or(-1),
                    replication: new.replication_factor.unwrap_or(-1),
                    config: new.configs,
                };
                block_on(served.alive()?.create_topic(&spec, PATIENCE)).map_err(|error| refused(&error))?;
                let ask = Ask { names: vec![new.name], ..Ask::default() };
                topic(served, &ask)
            },
        ),
        get(("GET", "/v1/topics/{topic}"), "topic", "Returns a topic with its partitions.", topic),
        get(
            ("DELETE", "/v1/topics/{topic}"),
            "deleteTopic",
            "Deletes a topic and returns its state before the deletion.",
            |served, ask| {
                let was = topic(served, ask)?;
                block_on(served.alive()?.delete_topic(ask.name(0), PATIENCE))
                    .map_err(|error| refused(&error))?;
                Ok(was)
            },
        ),
        get(
            ("GET", "/v1/topics/{topic}/partitions/{partition}"),
            "partition",
            "Returns a partition.",
            partition,
        ),
    ]
}
