//! Endpoints for topics and partitions.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::ops::Range;
use std::time::Duration;

use klamm_diagnosis::report::views::{Partition, Topic, topics};
use klamm_scenario::syntax::nearest;
use klamm_server::{FailOverError, TopicSpec, block_on};
use klamm_types::Error;
use klamm_wire::ErrorCode;
use klamm_world::{FaultError, World};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::request::ApiRequest;
use crate::route::{Route, get, post};

/// The timeout for creating or deleting a topic and for a failover, in real time.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Returns the partition count of the topic named in the path, or an error if it does not exist.
pub(super) fn partition_count(hosted: &HostedCluster, request: &ApiRequest) -> Result<i32, ApiError> {
    let (name, topics) = (request.path_param(0), hosted.server().inspect(World::topics));
    if let Some((_, count)) = topics.iter().find(|(partition_count, _)| ***partition_count == *name) {
        return Ok(*count);
    }
    if hosted.server().inspect(|world| world.metadata().is_none()) {
        let message = format!("cannot look up topic {name:?}: no controller is running; start one");
        return Err(ApiError::not_found("UNKNOWN_TOPIC_OR_PARTITION", message));
    }
    let names: Vec<_> = topics.keys().map(|name| &**name).collect();
    let hint = match nearest(name, names.iter().copied()) {
        Some(nearest) => format!("; did you mean {nearest:?}?"),
        None if names.is_empty() => "; the cluster has no topics".to_owned(),
        None => String::new(),
    };
    Err(ApiError::not_found("UNKNOWN_TOPIC_OR_PARTITION", format!("topic {name:?} does not exist{hint}")))
}

/// Returns one partition of the topic named in the path, or all of them if `partition` is `None`.
pub(super) fn selected_partitions(
    hosted: &HostedCluster,
    request: &ApiRequest,
    partition: Option<i32>,
) -> Result<Range<i32>, ApiError> {
    let count = partition_count(hosted, request)?;
    match partition {
        None => Ok(0..count),
        Some(index) if (0..count).contains(&index) => Ok(index..index + 1),
        Some(index) => Err(no_partition_error(request.path_param(0), index, count)),
    }
}

fn no_partition_error(topic: &str, index: i32, count: i32) -> ApiError {
    let message = format!("topic {topic:?} has no partition {index}; its partitions are 0 to {}", count - 1);
    ApiError::not_found("UNKNOWN_TOPIC_OR_PARTITION", message)
}

fn topic(hosted: &HostedCluster, request: &ApiRequest) -> Result<Topic, ApiError> {
    let count = partition_count(hosted, request)?;
    Ok(hosted.server().inspect(|world| Topic::new(world, request.path_param(0), count)))
}

/// Returns the partition named in the path.
pub(super) fn partition(hosted: &HostedCluster, request: &ApiRequest) -> Result<Partition, ApiError> {
    let (count, name) = (partition_count(hosted, request)?, request.path_param(0));
    let index = request.int_path_param(1, "the partition index")?;
    let status = hosted.server().inspect(|world| world.partition(name, index));
    status
        .map(|status| Partition::new(name, index, &status))
        .ok_or_else(|| no_partition_error(name, index, count))
}

/// Fails over the partition named in the path, and returns its new state.
fn fail_over(hosted: &HostedCluster, request: &ApiRequest) -> Result<Partition, ApiError> {
    let (name, index) = (request.path_param(0), request.int_path_param(1, "the partition index")?);
    match block_on(hosted.running_server()?.fail_over(name, index, TIMEOUT)) {
        // For a partition that does not exist, this returns the usual error.
        Ok(_) | Err(FailOverError::Rejected(FaultError::NoTopic { .. } | FaultError::NoPartition { .. })) => {
            partition(hosted, request)
        }
        Err(FailOverError::Timeout(message)) => Err(ApiError::conflict("REQUEST_TIMED_OUT", message)),
        Err(error) => Err(ApiError::conflict("IMPOSSIBLE", error.to_string())),
    }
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
fn to_api_error(error: &Error) -> ApiError {
    let code = error.source().and_then(|source| source.downcast_ref::<ErrorCode>());
    ApiError::conflict(code.unwrap_or(&ErrorCode::RequestTimedOut).name(), error.to_string())
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(
            ("GET", "/v1/topics"),
            "topics",
            "Lists all topics, including Kafka's internal topics.",
            |hosted, _| Ok(hosted.server().inspect(topics)),
        ),
        post(
            ("POST", "/v1/topics"),
            "createTopic",
            "Creates a topic. Responds once every partition has a leader.",
            None,
            |hosted, _, new: NewTopic| {
                let spec = TopicSpec {
                    name: new.name.clone(),
                    partitions: new.partitions.unwrap_or(-1),
                    replication: new.replication_factor.unwrap_or(-1),
                    config: new.configs,
                };
                block_on(hosted.running_server()?.create_topic(&spec, TIMEOUT))
                    .map_err(|error| to_api_error(&error))?;
                let request = ApiRequest { path_params: vec![new.name], ..ApiRequest::default() };
                topic(hosted, &request)
            },
        ),
        get(("GET", "/v1/topics/{topic}"), "topic", "Returns a topic with its partitions.", topic),
        get(
            ("DELETE", "/v1/topics/{topic}"),
            "deleteTopic",
            "Deletes a topic and returns its state before the deletion.",
            |hosted, request| {
                let deleted = topic(hosted, request)?;
                block_on(hosted.running_server()?.delete_topic(request.path_param(0), TIMEOUT))
                    .map_err(|error| to_api_error(&error))?;
                Ok(deleted)
            },
        ),
        get(
            ("GET", "/v1/topics/{topic}/partitions/{partition}"),
            "partition",
            "Returns a partition.",
            partition,
        ),
        get(
            ("POST", "/v1/topics/{topic}/partitions/{partition}/fail-over"),
            "failOver",
            "Crashes a partition's leader and makes the controller fence it immediately, without \
             advancing the clock. Returns the partition once a new leader has taken over.",
            fail_over,
        ),
    ]
}
