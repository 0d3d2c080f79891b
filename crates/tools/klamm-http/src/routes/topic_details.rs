//! Endpoints for a topic's configuration, and for its partitions one page at a time.

use std::collections::BTreeMap;

use klamm_diagnosis::report::views::Partition;
use klamm_server::Server;
use klamm_sorted::DynSort as _;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::{DescribeConfigsRequest, IncrementalAlterConfigsRequest, ResponseKind};
use klamm_wire::{ApiKey, Request};
use klamm_world::{NodeRole, NodeState, World};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::topics::partition_count;
use crate::broker_client::{BrokerClient, check_error, unexpected_response};
use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::page::PageQuery;
use crate::request::ApiRequest;
use crate::route::{Route, get, post, query_json};

const DESCRIBE_CONFIGS: (ApiKey, i16) = (ApiKey::DescribeConfigs, 3);
const ALTER_CONFIGS: (ApiKey, i16) = (ApiKey::IncrementalAlterConfigs, 1);
/// The ids of `AlterConfigOp.OpType`.
const SET: i8 = 0;
const DELETE: i8 = 1;
/// The id of `ConfigResource.Type.TOPIC`.
const TOPIC_RESOURCE: i8 = 2;

/// A setting of a topic.
#[derive(Debug, Serialize, JsonSchema)]
struct TopicConfig {
    name: String,
    value: Option<String>,
    /// Where the value is set.
    source: ConfigSource,
}

/// The origin of a setting's value.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum ConfigSource {
    Topic,
    Broker,
    Default,
}

/// Changes to a topic's configuration.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ConfigChanges {
    /// The new values, by their Kafka names. Null removes the topic's own value.
    configs: BTreeMap<String, Option<String>>,
}

fn running_broker(server: &Server) -> Result<i32, ApiError> {
    let mut nodes = server.inspect(World::nodes).into_iter();
    let broker = nodes.find(|node| node.role == NodeRole::Broker && node.state == NodeState::Up);
    let message = "no broker is running; start one to read or change the configuration";
    broker.map(|broker| broker.node.0).ok_or_else(|| ApiError::conflict("BROKER_NOT_AVAILABLE", message))
}

fn alter_configs(
    hosted: &HostedCluster,
    request: &ApiRequest,
    changes: ConfigChanges,
) -> Result<Vec<TopicConfig>, ApiError> {
    partition_count(hosted, request)?;
    let (server, topic) = (hosted.running_server()?, request.path_param(0));
    let changes = changes.configs.into_iter().map(|(name, value)| {
        AlterableConfig::default()
            .with_name(name.into())
            .with_config_operation(if value.is_some() { SET } else { DELETE })
            .with_value(value.map(Into::into))
    });
    let resource = AlterConfigsResource::default()
        .with_resource_type(TOPIC_RESOURCE)
        .with_resource_name(topic.to_owned().into())
        .with_configs(changes.collect());
    let alter = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
    let alter = Request::IncrementalAlterConfigs(alter);
    let response = BrokerClient::new(&server).call(running_broker(&server)?, ALTER_CONFIGS, alter)?;
    let ResponseKind::IncrementalAlterConfigs(response) = response else { return Err(unexpected_response()) };
    let result = response.responses.into_iter().next().ok_or_else(unexpected_response)?;
    check_error(result.error_code, &format!("configure topic {topic}"), result.error_message.as_deref())?;
    configs(hosted, request)
}

fn configs(hosted: &HostedCluster, request: &ApiRequest) -> Result<Vec<TopicConfig>, ApiError> {
    partition_count(hosted, request)?;
    let (server, topic) = (hosted.running_server()?, request.path_param(0));
    let resource = DescribeConfigsResource::default()
        .with_resource_type(TOPIC_RESOURCE)
        .with_resource_name(topic.to_owned().into())
        .with_configuration_keys(None);
    let describe = Request::DescribeConfigs(DescribeConfigsRequest::default().with_resources(vec![resource]));
    let response = BrokerClient::new(&server).call(running_broker(&server)?, DESCRIBE_CONFIGS, describe)?;
    let ResponseKind::DescribeConfigs(response) = response else { return Err(unexpected_response()) };
    let result = response.results.into_iter().next().ok_or_else(unexpected_response)?;
    check_error(result.error_code, &format!("describe topic {topic}"), result.error_message.as_deref())?;
    let configs = result.configs.into_iter().map(|config| TopicConfig {
        name: config.name.to_string(),
        value: config.value.map(|value| value.to_string()),
        // The ids of `DescribeConfigsResponse.ConfigSource`.
        source: match config.config_source {
            1 => ConfigSource::Topic,
            2..=4 => ConfigSource::Broker,
            _ => ConfigSource::Default,
        },
    });
    let mut configs: Vec<_> = configs.collect();
    configs.dyn_sort_by(|a, b| a.name.cmp(&b.name));
    Ok(configs)
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(
            ("GET", "/v1/topics/{topic}/configs"),
            "topicConfigs",
            "Returns all settings of a topic, and where each value is set.",
            configs,
        ),
        post(
            ("POST", "/v1/topics/{topic}/configs"),
            "alterTopicConfigs",
            "Sets the given settings of a topic, or removes those that are null. Returns all settings, \
             as one broker has them.",
            None,
            alter_configs,
        ),
        query_json(
            ("GET", "/v1/topics/{topic}/partitions"),
            "partitions",
            "Returns a page of a topic's partitions.",
            |hosted, request, page: PageQuery| {
                let (topic, indexes) = (request.path_param(0), 0..partition_count(hosted, request)?);
                hosted.server().inspect(|world| {
                    let partition =
                        |index| Some(Partition::new(topic, index, &world.partition(topic, index)?));
                    page.select(indexes.collect(), partition)
                })
            },
        ),
    ]
}
