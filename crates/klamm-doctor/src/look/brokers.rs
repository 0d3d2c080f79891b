//! Collects broker reachability, offline brokers and log directories.

use kafka_protocol::protocol::StrBytes;
use klamm_wire::ErrorCode;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::describe_log_dirs_response::DescribeLogDirsResult;
use klamm_wire::messages::{
    DescribeClusterRequest, DescribeConfigsRequest, DescribeLogDirsRequest, MetadataResponse,
};

use super::{Desk, Node, addresses, at_once};
use crate::client::{ClientSecurityConfig, Connection, Timeouts, check};
use crate::observed::{Broker, Directory, Gap};

/// The `ConfigResource.Type` id of a broker.
const BROKER: i8 = 4;

impl Desk {
    /// Connects to each broker at its advertised address.
    pub(super) fn connect(&mut self, metadata: &MetadataResponse, access: &ClientSecurityConfig, patience: Timeouts) {
        let reached = at_once(&mut addresses(metadata), |(id, address)| {
            let connection = Connection::open(address, access, patience)
                .map_err(|error| format!("{error:#}"))
                .and_then(|connection| itself(*id, connection));
            (*id, address.clone(), connection)
        });
        for (id, address, connection) in reached {
            let unreachable = connection.as_ref().err().cloned();
            self.seen.brokers.push(Broker { id, address, unreachable, directories: Vec::new() });
            if let Ok(connection) = connection {
                self.nodes.push(Node { id, connection });
            }
        }
    }

    /// Collects the fenced brokers and the log directories.
    pub(super) fn look_at_brokers(&mut self) {
        match self.registered() {
            Ok(away) => self.seen.absent.extend(away),
            Err(error) => self
                .seen
                .gaps
                .push(Gap { what: "offline brokers without replicas".to_owned(), why: format!("{error:#}") }),
        }
        let told = self.everywhere(|node| {
            directories(&mut node.connection)
                .map(|directories| (node.id, directories))
                .map_err(|error| node.gap("log directories", &error))
        });
        for told in told {
            match told {
                Ok((id, directories)) => {
                    if let Some(broker) = self.seen.brokers.iter_mut().find(|broker| broker.id == id) {
                        broker.directories = directories;
                    }
                }
                Err(gap) => self.seen.gaps.push(gap),
            }
        }
    }

    /// Returns the brokers that are registered but fenced, because their session has expired or
    /// they have not finished starting.
    fn registered(&mut self) -> anyhow::Result<Vec<i32>> {
        // The earlier ListPartitionReassignments request needs a controller, so it may have timed
        // out and broken the connection.
        self.seed.mend()?;
        if self.seed.version::<DescribeClusterRequest>(2)? < 2 {
            return Ok(Vec::new());
        }
        let request = DescribeClusterRequest::default().with_include_fenced_brokers(true);
        let answer = self.seed.ask(2, &request)?;
        check(answer.error_code, answer.error_message.as_deref())?;
        let fenced = answer.brokers.iter().filter(|broker| broker.is_fenced);
        Ok(fenced.map(|broker| broker.broker_id.0).collect())
    }
}

/// Checks that the broker at an advertised address is the one that advertised it. If all brokers
/// advertise the same address, as behind a forwarded port, clients reach one broker and mistake it
/// for the others.
fn itself(id: i32, mut connection: Connection) -> Result<Connection, String> {
    // A broker describes only its own configuration, and rejects other broker ids.
    let broker = DescribeConfigsResource::default()
        .with_resource_type(BROKER)
        .with_resource_name(StrBytes::from_string(id.to_string()))
        .with_configuration_keys(Some(Vec::new()));
    let answer = connection.ask(4, &DescribeConfigsRequest::default().with_resources(vec![broker]));
    let is_another = answer.ok().and_then(|answer| answer.results.into_iter().next()).is_some_and(|result| {
        let text = result.error_message.unwrap_or_default();
        result.error_code == ErrorCode::InvalidRequest.code() && text.contains("Unexpected broker id")
    });
    if is_another {
        Err("a different broker is listening at this address".to_owned())
    } else {
        Ok(connection)
    }
}

fn directories(connection: &mut Connection) -> anyhow::Result<Vec<Directory>> {
    let answer = connection.ask(5, &DescribeLogDirsRequest::default().with_topics(None))?;
    check(answer.error_code, None)?;
    let mut directories: Vec<_> = answer.results.into_iter().map(directory).collect();
    directories.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(directories)
}

fn directory(told: DescribeLogDirsResult) -> Directory {
    let replicas = told.topics.iter().flat_map(|topic| &topic.partitions);
    let known = |bytes: i64| (bytes >= 0).then_some(bytes);
    Directory {
        path: told.log_dir.to_string(),
        error: check(told.error_code, None).err().map(|error| error.to_string()),
        size: replicas.clone().map(|replica| replica.partition_size).sum(),
        replicas: replicas.count(),
        total: known(told.total_bytes),
        usable: known(told.usable_bytes),
    }
}
