//! Collects broker reachability, offline brokers and log directories.

use klamm_net::client::ConnectionError;
use klamm_net::client::blocking::{ClientSecurityConfig, Connection, Timeouts, check_error, error_code};
use klamm_sorted::DynSort as _;
use klamm_wire::ErrorCode;
use klamm_wire::messages::describe_log_dirs_response::DescribeLogDirsResult;
use klamm_wire::messages::{DescribeClusterRequest, DescribeLogDirsRequest, MetadataResponse};

use super::configs::{BROKER_RESOURCE, describe_configs};
use super::{Collector, Node, addresses, parallel_map};
use crate::doctor::findings::Area;
use crate::doctor::observed::{Broker, Directory, Gap};

impl Collector {
    /// Connects to each broker at its advertised address.
    pub(super) fn connect(
        &mut self,
        metadata: &MetadataResponse,
        security: &ClientSecurityConfig,
        timeouts: Timeouts,
    ) {
        let advertised = addresses(metadata);
        let reached = parallel_map(&mut advertised.clone(), |(id, address)| {
            let is_shared = advertised.iter().any(|other| other.0 != *id && other.1 == *address);
            let connection = Connection::open(address, security, timeouts)
                .and_then(|connection| verify_broker_id(*id, connection, is_shared));
            (*id, address.clone(), connection)
        });
        for (id, address, connection) in reached {
            let error = connection.as_ref().err();
            self.observed.brokers.push(Broker {
                id,
                address,
                unreachable: error.map(|error| format!("{error:#}")),
                is_refused: error
                    .and_then(anyhow::Error::downcast_ref)
                    .is_some_and(ConnectionError::is_refused),
                directories: Vec::new(),
            });
            if let Ok(connection) = connection {
                self.nodes.push(Node { id, connection });
            }
        }
    }

    /// Collects the fenced brokers and the log directories.
    pub(super) fn collect_brokers(&mut self) {
        match self.fenced_brokers() {
            Ok(fenced) => self.observed.offline_brokers.extend(fenced),
            Err(error) => self.observed.gaps.push(Gap::of_error(
                Area::Brokers,
                "offline brokers without replicas",
                &error,
            )),
        }
        for node in &self.nodes {
            if let Ok(..4) = node.connection.version::<DescribeLogDirsRequest>(5) {
                let reason = anyhow::anyhow!("brokers report it since Kafka 3.3");
                self.observed.gaps.push(node.gap(Area::Storage, "disk usage", &reason));
            }
        }
        let described = self.on_all_brokers(|node| {
            directories(&mut node.connection)
                .map(|directories| (node.id, directories))
                .map_err(|error| node.gap(Area::Storage, "log directories", &error))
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
        // Older brokers cannot report them. Those with replicas are found in the topic metadata.
        if !matches!(self.bootstrap_connection.version::<DescribeClusterRequest>(2), Ok(2)) {
            return Ok(Vec::new());
        }
        let request = DescribeClusterRequest::default().with_include_fenced_brokers(true);
        let response = self.bootstrap_connection.query(2, &request)?;
        check_error(response.error_code, response.error_message.as_deref())?;
        let fenced = response.brokers.iter().filter(|broker| broker.is_fenced);
        Ok(fenced.map(|broker| broker.broker_id.0).collect())
    }
}

/// Checks that the broker at an advertised address is the one that advertised it. If all brokers
/// advertise the same address, as behind a forwarded port, clients reach one broker and mistake it
/// for the others.
fn verify_broker_id(id: i32, mut connection: Connection, is_shared: bool) -> anyhow::Result<Connection> {
    // A broker describes only its own configuration, and rejects other broker ids.
    let described = describe_configs(&mut connection, BROKER_RESOURCE, &[&id.to_string()], &["node.id"]);
    match described.and_then(|described| described.into_values().try_for_each(|configs| configs.map(drop))) {
        Err(error)
            if error_code(&error) == Some(ErrorCode::InvalidRequest)
                && error.to_string().contains("Unexpected broker id") =>
        {
            anyhow::bail!("a different broker is listening at this address")
        }
        // The request needs a permission that the doctor does not require.
        Err(_) if is_shared => anyhow::bail!("another broker advertises the same address"),
        _ => Ok(connection),
    }
}

fn directories(connection: &mut Connection) -> anyhow::Result<Vec<Directory>> {
    let response = connection.query(5, &DescribeLogDirsRequest::default().with_topics(None))?;
    check_error(response.error_code, None)?;
    // Before version 3, this is the response to a client without permission.
    anyhow::ensure!(!response.results.is_empty(), "the broker reported no log directories");
    let mut directories: Vec<_> = response.results.into_iter().map(directory).collect();
    directories.dyn_sort_by(|a, b| a.path.cmp(&b.path));
    Ok(directories)
}

fn directory(described: DescribeLogDirsResult) -> Directory {
    let replicas = described.topics.iter().flat_map(|topic| &topic.partitions);
    let known = |bytes: i64| (bytes >= 0).then_some(bytes);
    Directory {
        path: described.log_dir.to_string(),
        error: check_error(described.error_code, None).err().map(|error| error.to_string()),
        size: replicas.clone().map(|replica| replica.partition_size).fold(0, i64::saturating_add),
        replicas: replicas.count(),
        total: known(described.total_bytes),
        usable: known(described.usable_bytes),
    }
}
