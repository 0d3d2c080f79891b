//! Describes the configs of topics and brokers.

use klamm_net::client::blocking::{Connection, check_error};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_wire::messages::DescribeConfigsRequest;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;

/// The `ConfigResource.Type` id of a topic.
pub(super) const TOPIC_RESOURCE: i8 = 2;
/// The `ConfigResource.Type` id of a broker.
pub(super) const BROKER_RESOURCE: i8 = 4;
/// Maximum number of resources per request.
const BATCH_SIZE: usize = 500;

/// The configs of one resource. A value is `None` if the broker hides it.
pub(super) type Configs = SortedMap<String, Option<String>>;

/// Returns the given configs of each resource, or its error.
pub(super) fn describe_configs(
    connection: &mut Connection,
    resource_type: i8,
    names: &[&str],
    keys: &[&'static str],
) -> anyhow::Result<SortedMap<String, anyhow::Result<Configs>>> {
    let resource = |name: &&str| {
        DescribeConfigsResource::default()
            .with_resource_type(resource_type)
            .with_resource_name(StrBytes::from_string((*name).to_owned()))
            .with_configuration_keys(Some(keys.iter().map(|key| StrBytes::from_static_str(key)).collect()))
    };
    let mut described = SortedMap::new();
    for batch in names.chunks(BATCH_SIZE) {
        let request = DescribeConfigsRequest::default().with_resources(batch.iter().map(resource).collect());
        for result in connection.query(4, &request)?.results {
            let configs =
                result.configs.iter().filter(|config| config.value.is_some() || config.is_sensitive);
            let configs =
                configs.map(|config| (config.name.to_string(), config.value.as_deref().map(str::to_owned)));
            let checked = check_error(result.error_code, result.error_message.as_deref());
            described.insert(result.resource_name.to_string(), checked.map(|()| configs.collect()));
        }
    }
    Ok(described)
}
