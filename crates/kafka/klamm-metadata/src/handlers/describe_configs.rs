//! DescribeConfigs (key 32) for brokers and controllers (`ConfigHelper.describeConfigs`).

use klamm_common::config::{BrokerConfig, ConfigEntry, ConfigKind, describe_client_metrics, describe_group};
use klamm_common::{Ctx, NodeId, Rejection, ReplyTo};
use klamm_sorted::SortedMap;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult, DescribeConfigsSynonym,
};
use klamm_wire::messages::{DescribeConfigsRequest, DescribeConfigsResponse};
use klamm_wire::{ErrorCode, StrBytes};

use crate::acl::AclOperation;
use crate::authorizer::Authorizer;
use crate::image::{ConfigResource, ConfigResourceKind, MetadataImage};
use crate::topic_name;

/// `ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG`
const LOGGER_SOURCE: i8 = 6;

/// The state of the node that handles the request.
#[derive(Debug, Clone, Copy)]
pub struct DescribeConfigsContext<'a> {
    pub node: NodeId,
    pub image: &'a MetadataImage,
    /// The node's own configuration.
    pub config: &'a BrokerConfig,
}

/// Builds the DescribeConfigs response. The resources that the principal may not describe go last.
pub fn describe_configs_response(
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    source: &DescribeConfigsContext<'_>,
    authorizer: &Authorizer,
    request: &DescribeConfigsRequest,
) -> DescribeConfigsResponse {
    let (mut results, mut unauthorized) = (Vec::new(), Vec::new());
    for resource in &request.resources {
        let result = DescribeConfigsResult::default()
            .with_resource_type(resource.resource_type)
            .with_resource_name(resource.resource_name.clone());
        let mut reject = |result: DescribeConfigsResult, rejection: Rejection| {
            result.with_error_code(ctx.reject(to, &rejection).code()).with_error_message(rejection.message())
        };
        if let Some(kind) = ConfigResourceKind::from_code(resource.resource_type)
            && let Err(rejection) =
                authorizer.check_config(AclOperation::DescribeConfigs, kind, &resource.resource_name)
        {
            unauthorized.push(reject(result, rejection));
            continue;
        }
        results.push(match describe(source, resource) {
            Ok(configs) => result.with_configs(select(configs, resource, request)),
            Err(rejection) => reject(result, rejection),
        });
    }
    results.append(&mut unauthorized);
    DescribeConfigsResponse::default().with_results(results)
}

/// Keeps the keys and the details that the request selects.
fn select(
    mut configs: Vec<DescribeConfigsResourceResult>,
    resource: &DescribeConfigsResource,
    request: &DescribeConfigsRequest,
) -> Vec<DescribeConfigsResourceResult> {
    // Like null, an empty list selects all keys.
    if let Some(keys) = resource.configuration_keys.as_ref().filter(|keys| !keys.is_empty()) {
        configs.retain(|config| keys.contains(&config.name));
    }
    for config in &mut configs {
        if !request.include_synonyms {
            config.synonyms.clear();
        }
        if !request.include_documentation {
            config.documentation = None;
        }
    }
    configs
}

fn reject<T>(error: ErrorCode, message: impl Into<StrBytes>) -> Result<T, Rejection> {
    Err(Rejection::from_message(error, message))
}

fn describe(
    source: &DescribeConfigsContext<'_>,
    resource: &DescribeConfigsResource,
) -> Result<Vec<DescribeConfigsResourceResult>, Rejection> {
    let name = &*resource.resource_name;
    let DescribeConfigsContext { node: me, image, config } = *source;
    match ConfigResourceKind::from_code_in(resource.resource_type, config.release()) {
        Some(ConfigResourceKind::Topic) => {
            if let Err(message) = topic_name::validate(name) {
                return reject(ErrorCode::InvalidTopicException, message);
            }
            if image.topics.id(name).is_none() {
                let reason = format!("the metadata of node {me} has no topic {name}");
                return Err(Rejection::new(ErrorCode::UnknownTopicOrPartition, reason).with_message(""));
            }
            let overrides = dynamic_configs(image, &ConfigResource::topic(resource.resource_name.clone()));
            Ok(config.topic(&overrides).describe_all().into_iter().map(entry).collect())
        }
        Some(ConfigResourceKind::Broker) if name.is_empty() => {
            Ok(config.describe_dynamic_default().into_iter().map(entry).collect())
        }
        Some(ConfigResourceKind::Broker) => {
            if broker_id(name)? != me.0 {
                let message =
                    format!("Unexpected broker id, expected {me} or empty string, but received {name}");
                return reject(ErrorCode::InvalidRequest, message);
            }
            Ok(config.describe_all().into_iter().map(entry).collect())
        }
        Some(ConfigResourceKind::BrokerLogger) => {
            if name.is_empty() {
                return reject(ErrorCode::InvalidRequest, "Broker id must not be empty");
            }
            if broker_id(name)? != me.0 {
                let message = format!("Unexpected broker id, expected {me} but received {name}");
                return reject(ErrorCode::InvalidRequest, message);
            }
            Ok(vec![
                DescribeConfigsResourceResult::default()
                    .with_name(StrBytes::from_static_str("root"))
                    .with_value(Some(StrBytes::from_static_str("INFO")))
                    .with_config_source(LOGGER_SOURCE),
            ])
        }
        Some(ConfigResourceKind::Group) => {
            if name.is_empty() {
                return reject(ErrorCode::InvalidRequest, "Group name must not be empty");
            }
            let overrides = dynamic_configs(image, &ConfigResource::group(resource.resource_name.clone()));
            Ok(describe_group(config, &overrides).into_iter().map(entry).collect())
        }
        Some(kind @ ConfigResourceKind::ClientMetrics) => {
            if name.is_empty() {
                let message = "Client metrics subscription name must not be empty";
                return reject(ErrorCode::InvalidRequest, message);
            }
            let key = ConfigResource { kind, name: resource.resource_name.clone() };
            let set = dynamic_configs(image, &key);
            Ok(describe_client_metrics(&set).into_iter().map(entry).collect())
        }
        None => {
            let reason =
                format!("Kafka {} has no resource type {}", config.release(), resource.resource_type);
            Err(Rejection::new(ErrorCode::InvalidRequest, reason).with_default_message())
        }
    }
}

/// Returns the dynamic configs that are set directly on a resource.
fn dynamic_configs(image: &MetadataImage, resource: &ConfigResource) -> SortedMap<String, String> {
    let set = image.configs.get(resource).into_iter().flatten();
    set.map(|(name, value)| (name.to_string(), value.to_string())).collect()
}

fn broker_id(name: &str) -> Result<i32, Rejection> {
    name.parse().or_else(|_| {
        reject(ErrorCode::InvalidRequest, format!("Broker id must be an integer, but it is: {name}"))
    })
}

fn entry(described: ConfigEntry) -> DescribeConfigsResourceResult {
    let synonyms = described.synonyms.into_iter().map(|synonym| {
        DescribeConfigsSynonym::default()
            .with_name(StrBytes::from_string(synonym.name))
            .with_value(synonym.value.map(StrBytes::from_string))
            .with_source(synonym.source.id())
    });
    DescribeConfigsResourceResult::default()
        .with_value(described.value.map(StrBytes::from_string))
        .with_config_source(described.source.id())
        .with_read_only(described.read_only)
        .with_is_sensitive(described.sensitive)
        .with_config_type(described.kind.map_or(0, ConfigKind::id))
        .with_documentation(described.documentation.map(StrBytes::from_static_str))
        .with_synonyms(synonyms.collect())
        .with_name(StrBytes::from_string(described.name))
}
