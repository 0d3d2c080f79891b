//! `kafka-broker-api-versions` (`BrokerApiVersionsCommand`).

use clap::Parser;
use klamm_sorted::SortedMap;
use klamm_wire::Api;
use klamm_wire::api::{APIS, ListenerType};
use klamm_wire::messages::ApiVersionsRequest;
use klamm_wire::messages::api_versions_response::ApiVersion;

use super::admin::{AdminOptions, with_hosts};
use crate::client::{self, Cluster};
use crate::output;

/// Show the API versions of each broker
#[derive(Parser)]
pub(super) struct Arguments {
    #[command(flatten)]
    admin: AdminOptions,
}

pub(super) fn run(Arguments { admin }: Arguments) -> anyhow::Result<()> {
    // Unlike the other tools, this one does not wait for a bootstrap broker.
    let security = client::security(admin.command_config.as_deref())?;
    let mut cluster = Cluster::connect_with(&with_hosts(&admin.bootstrap_server), security)?;
    for broker in cluster.metadata(Some(Vec::new()), false)?.brokers {
        let (id, rack) = (broker.node_id.0, broker.rack.as_deref().unwrap_or("null"));
        let node = format!("{}:{} (id: {id} rack: {rack} isFenced: false)", broker.host, broker.port);
        let response = cluster.broker(id).and_then(|broker| broker.send(0, &ApiVersionsRequest::default()));
        output::line(&match response {
            Ok(response) => format!("{node} -> (\n\t{}\n)", describe(&response.api_keys)),
            Err(error) => format!("{node} -> ERROR: {error:#}"),
        })?;
    }
    Ok(())
}

/// Lists a broker's APIs as `NodeApiVersions` does.
fn describe(supported: &[ApiVersion]) -> String {
    let known = APIS.iter().filter(|api| api.listeners != ListenerType::Controller);
    let mut versions: SortedMap<i16, String> =
        known.map(|api| (api.key as i16, "UNSUPPORTED".to_owned())).collect();
    for &ApiVersion { api_key, min_version: min, max_version: max, .. } in supported {
        let range = if min == max { min.to_string() } else { format!("{min} to {max}") };
        let usable = match Api::by_number(api_key) {
            None => String::new(),
            Some(api) if api.max < min => " [unusable: node too new]".to_owned(),
            Some(api) if max < api.min => " [unusable: node too old]".to_owned(),
            Some(api) => format!(" [usable: {}]", max.min(api.max)),
        };
        versions.insert(api_key, range + &usable);
    }
    let line = |(key, versions): (i16, String)| {
        format!("{}({key}): {versions}", Api::by_number(key).map_or("UNKNOWN", |api| api.name))
    };
    versions.into_iter().map(line).collect::<Vec<_>>().join(",\n\t")
}
