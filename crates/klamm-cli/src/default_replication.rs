//! Finds the replication factor for the topics that `klamm topics create` declares without one.

use anyhow::Context as _;
use klamm_common::config::{broker, declared_replication_factor};
use klamm_net::client::blocking::error_code;
use klamm_wire::ErrorCode;
use klamm_wire::messages::DescribeConfigsRequest;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;

use crate::client::{Cluster, check_error};
use crate::kafka_tools::{BROKER_RESOURCE, DEFAULT_CONFIG};
use crate::output;

/// Returns the replication factor that `--topic` would use on a cluster with these brokers.
pub(crate) fn find(cluster: &mut Cluster, brokers: usize) -> anyhow::Result<i16> {
    let key = broker::DEFAULT_REPLICATION_FACTOR.name();
    let configured = match cluster.retry(describe) {
        Ok(configured) => configured,
        // A principal that may create a topic need not have access to the brokers' configs.
        Err(error) if error_code(&error) == Some(ErrorCode::ClusterAuthorizationFailed) => {
            output::warn(&format!(
                "not authorized to read {key}, so topics get up to 3 replicas; to choose, use \
                 NAME:PARTITIONS:REPLICATION"
            ));
            None
        }
        Err(error) => return Err(error).with_context(|| format!("cannot read {key}")),
    };
    Ok(declared_replication_factor(configured.as_deref(), brokers))
}

/// Returns `default.replication.factor` of the first broker that responds, if it is set explicitly.
fn describe(cluster: &mut Cluster) -> anyhow::Result<Option<String>> {
    let mut result = Ok(None);
    for id in cluster.broker_ids()? {
        result = describe_broker(cluster, id);
        let has_responded = result.as_ref().err().is_none_or(|error| error_code(error).is_some());
        if has_responded {
            break;
        }
    }
    result
}

fn describe_broker(cluster: &mut Cluster, id: i32) -> anyhow::Result<Option<String>> {
    let resource = DescribeConfigsResource::default()
        .with_resource_type(BROKER_RESOURCE)
        .with_resource_name(id.to_string().into())
        .with_configuration_keys(Some(vec![broker::DEFAULT_REPLICATION_FACTOR.name().into()]));
    let request = DescribeConfigsRequest::default().with_resources(vec![resource]);
    let mut response = cluster.broker(id)?.send(4, &request)?;
    let result = response.results.pop().context("the response contains no result")?;
    check_error(result.error_code, result.error_message.as_deref())?;
    let explicit = result.configs.into_iter().find(|config| config.config_source != DEFAULT_CONFIG);
    Ok(explicit.and_then(|config| config.value).map(|value| value.to_string()))
}
