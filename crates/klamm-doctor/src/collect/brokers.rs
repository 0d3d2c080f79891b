//! Collects broker reachability, offline brokers and log directories.

use kafka_protocol::protocol::StrBytes;
use klamm_net_client::client::{ClientSecurityConfig, Connection, Timeouts, check_error};
use klamm_wire::ErrorCode;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::describe_log_dirs_response::DescribeLogDirsResult;
use klamm_wire::messages::{
    DescribeClusterRequest, DescribeConfigsRequest, DescribeLogDirsRequest, MetadataResponse,
};

use super::{Collector, Node, addresses, parallel_map};
use crate::observed::{Broker, Directory, Gap};

/// The `ConfigResource.Type` id of a broker.
const BROKER_RESOURCE: i8 = 4;

impl Collector {
    /// Connects to each broker at its advertised address.
    pub(super) fn connect(
        &mut self,
        metadata: &MetadataResponse,
        security: &ClientSecurityConfig,
        timeouts: Timeouts,
    ) {
        let reached = parallel_map(&mut addresses(metadata), |(id, address)| {
            let connection = Connection::open(address, security, timeouts)
                .map_err(|error| format!("{error:#}"))
                .and_then(|connection| verify_broker_id(*id, connection));
            (*id, address.clone(), connection)
        });
        for (id, address, connection) in reached {
            let unreachable = connection.as_ref().err().cloned();
            self.observed.brokers.push(Broker { id, address, unreachable, directories: Vec::new() });
            if let Ok(connection) = connection {
                self.nodes.push(Node { id, connection });
            }
        }
    }

    /// Collects the fenced brokers and the log directories.
    pub(super) fn collect_brokers(&mut self) {
        match self.fenced_brokers() {
            Ok(fenced) => self.observed.offline_brokers.extend(fenced),
            Err(error) => self.observed.gaps.push(Gap {
                what: "offline brokers without replicas".to_owned(),
                reason: format!("{error:#}"),
            }),
        }
        let described = self.on_all_brokers(|node| {
            directories(&mut node.connection)
                .map(|directories| (node.id, directories))
                .map_err(|error| node.gap("log directories", &error))
        });
        for described in described {
            match described {
                Ok((id, directories)) => {
                    if let Some(broker) = self.observed.brokers.iter_mut().find(|broker| broker.id == id) {
                        broker.directories = directories;
                    }
                }
                Err(gap) => self.observed.gaps.push(gap),
            }
        }
    }

    /// Returns the brokers that are registered but fenced, because their session has expired or
    /// they have not finished starting.
    fn fenced_brokers(&mut self) -> anyhow::Result<Vec<i32>> {
        // The earlier ListPartitionReassignments request needs a controller, so it may have timed
        // out and broken the connection.
        self.bootstrap_connection.reconnect_if_broken()?;
        if self.bootstrap_connection.version::<DescribeClusterRequest>(2)? < 2 {
            return Ok(Vec::new());
        }
        let request = DescribeClusterRequest::default().with_include_fenced_brokers(true);
        let response = self.bootstrap_connection.send(2, &request)?;
        check_error(response.error_code, response.error_message.as_deref())?;
        let fenced = response.brokers.iter().filter(|broker| broker.is_fenced);
        Ok(fenced.map(|broker| broker.broker_id.0).collect())
    }
}

/// Checks that the broker at an advertised address is the one that advertised it. If all brokers
/// advertise the same address, as behind a forwarded port, clients reach one broker and mistake it
/// for the others.
fn verify_broker_id(id: i32, mut connection: Connection) -> Result<Connection, String> {
    // A broker describes only its own configuration, and rejects other broker ids.
    let broker = DescribeConfigsResource::default()
        .with_resource_type(BROKER_RESOURCE)
        .with_resource_name(StrBytes::from_string(id.to_string()))
        .with_configuration_keys(Some(Vec::new()));
    let response = connection.send(4, &DescribeConfigsRequest::default().with_resources(vec![broker]));
    let is_other_broker =
        response.ok().and_then(|response| response.results.into_iter().next()).is_some_and(|result| {
            let text = result.error_message.unwrap_or_default();
            result.error_code == ErrorCode::InvalidRequest.code() && text.contains("Unexpected broker id")
        });
    if is_other_broker {
        Err("a different broker is listening at this address".to_owned())
    } else {
        Ok(connection)
    }
}

fn directories(connection: &mut Connection) -> anyhow::Result<Vec<Directory>> {
    let response = connection.send(5, &DescribeLogDirsRequest::default().with_topics(None))?;
    check_error(response.error_code, None)?;
    let mut directories: Vec<_> = response.results.into_iter().map(directory).collect();
    directories.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(directories)
}

fn directory(described: DescribeLogDirsResult) -> Directory {
    let replicas = described.topics.iter().flat_map(|topic| &topic.partitions);
    let known = |bytes: i64| (bytes >= 0).then_some(bytes);
    Directory {
        path: described.log_dir.to_string(),
        error: check_error(described.error_code, None).err().map(|error| error.to_string()),
        size: replicas.clone().map(|replica| replica.partition_size).sum(),
        replicas: replicas.count(),
        total: known(described.total_bytes),
        usable: known(described.usable_bytes),
    }
}
