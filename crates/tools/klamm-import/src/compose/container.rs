//! Configures a broker that itself runs in a container, whose listeners apply exactly as given.

use std::path::Path;

use klamm_common::Difference;

use crate::compose::files::{FileSystem, Mount, Source};
use crate::compose::image::Image;
use crate::compose::listeners::{self, ADVERTISED, LISTENERS};
use crate::compose::node::Node;
use crate::compose::{Cluster, Options, StringMap};

const ROLES: &str = "process.roles";
const VOTER_KEYS: [&str; 2] = ["controller.quorum.voters", "controller.quorum.bootstrap.servers"];
const REPLICATION_FACTORS: [&str; 2] = ["offsets.topic.replication.factor", "default.replication.factor"];
const ONE_CONTAINER: &str = "klamm runs all nodes of a cluster in one process, so containers cannot form a \
                             cluster";

/// The addresses and the storage of a broker in a container.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Container {
    /// The broker listeners, in the configured order.
    pub listeners: Vec<ContainerListener>,
    /// The port of the controller listener, if there is one without TLS or SASL.
    pub controller_port: Option<u16>,
    /// Whether that listener binds another address than loopback.
    pub exposes_controller: bool,
    /// The first directory of `log.dirs` or `log.dir`.
    pub log_dir: Option<String>,
}

/// An entry of `listeners`, with its entry in `advertised.listeners`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ContainerListener {
    /// The name, in upper case.
    pub name: String,
    /// The security protocol, such as `SASL_SSL`.
    pub protocol: String,
    /// The address to bind. It is never empty.
    pub host: String,
    pub port: u16,
    pub advertised_host: String,
    pub advertised_port: u16,
}

/// Reads a properties file, and then the variables.
pub(crate) fn read(file: &Path, brokers: u16, options: &Options) -> Result<Cluster, String> {
    if !file.is_file() {
        return Err(format!("{} is not a file; check the path and the mounts", file.display()));
    }
    let mounts = [
        Mount { source: Source::Path("/".into()), target: "/".into() },
        Mount { source: Source::Path(file.to_owned()), target: Image::Other.properties_files()[0].into() },
    ];
    let node = Node::new(
        Image::Other,
        &options.variables,
        StringMap::new(),
        FileSystem::Container(&mounts),
        options,
    )?;
    if !node.has_role("broker") {
        return Err(single_role(&node.properties[ROLES]));
    }
    let differences = signs_of_other_containers(&node, brokers);
    let Node { properties, listeners: endpoints, users, topics, warnings, log_dir } = node;

    let hostname = options.variables.get("HOSTNAME").map_or("localhost", String::as_str);
    let advertised = listeners::parse(&properties, ADVERTISED)?;
    if advertised.iter().any(|endpoint| endpoint.host == "0.0.0.0") {
        return Err(format!(
            "{ADVERTISED}: clients cannot connect to 0.0.0.0; advertise a host name, such as localhost"
        ));
    }
    let or = |host: &str, default: &str| match host.trim_matches(['[', ']']) {
        "" | "0.0.0.0" => default.to_owned(),
        host => host.to_owned(),
    };
    let listener = |endpoint: &listeners::Endpoint| {
        let advertised = advertised.iter().find(|it| it.name == endpoint.name).unwrap_or(endpoint);
        ContainerListener {
            name: endpoint.name.clone(),
            protocol: listeners::protocol(&properties, &endpoint.name),
            host: or(&endpoint.host, "0.0.0.0"),
            port: endpoint.port,
            advertised_host: or(&advertised.host, hostname),
            advertised_port: advertised.port,
        }
    };
    // As in Kafka, a controller listener without a protocol is plaintext.
    let controller = listeners::parse(&properties, LISTENERS)?.into_iter().find(|endpoint| {
        let protocol = listeners::protocol(&properties, &endpoint.name);
        endpoints.iter().all(|it| it.name != endpoint.name)
            && !protocol.contains("SSL")
            && !protocol.contains("SASL")
    });
    let container = Container {
        listeners: endpoints.iter().map(listener).collect(),
        exposes_controller: controller.as_ref().is_some_and(|endpoint| !endpoint.is_loopback()),
        controller_port: controller.map(|endpoint| endpoint.port),
        log_dir,
    };
    Ok(Cluster {
        properties,
        cluster_id: crate::compose::cluster::cluster_id(&options.variables),
        container: Some(container),
        users,
        topics,
        differences,
        warnings,
        ..Cluster::default()
    })
}

fn single_role(role: &str) -> String {
    format!("{ROLES}={role}: {ONE_CONTAINER}; keep one container, and give it the roles broker,controller")
}

/// Returns the properties which show that a container with `brokers` brokers expects other
/// containers. Each of those would start a cluster of its own.
fn signs_of_other_containers(node: &Node, brokers: u16) -> Vec<Difference> {
    let value = |key: &str| node.properties.get(key).map_or("", String::as_str);
    let mut signs = Vec::new();
    let mut add = |key: &str, message: String| signs.push(Difference { name: key.to_owned(), message });
    let is_kraft = !value(ROLES).is_empty();
    if is_kraft && !node.has_role("controller") {
        add(ROLES, single_role(value(ROLES)));
    }
    for key in VOTER_KEYS {
        if value(key).split(',').filter(|voter| !voter.trim().is_empty()).count() > 1 {
            let remedy = "keep one container with one voter, or mount the compose file and set KLAMM_OPTS to \
                          \"--compose FILE\"";
            add(key, format!("{key}={}: {ONE_CONTAINER}; {remedy}", value(key)));
        }
    }
    for key in REPLICATION_FACTORS {
        if let Some(factor) = value(key).parse::<u16>().ok().filter(|factor| *factor > brokers) {
            let remedy = format!(
                "keep one container, and set the factor to {brokers} or KLAMM_OPTS to \"--brokers {factor}\""
            );
            add(key, format!("{key}={factor} exceeds the number of brokers: {ONE_CONTAINER}; {remedy}"));
        }
    }
    let is_one_zookeeper_broker = !is_kraft && !value("zookeeper.connect").is_empty() && brokers == 1;
    for key in ["broker.id", "node.id"] {
        // Brokers are numbered from 0, 1, 101 or 1001, so an id such as 2 or 102 has predecessors.
        let has_predecessors = value(key).parse::<u32>().is_ok_and(|id| (2..=9).contains(&(id % 100)));
        if is_one_zookeeper_broker && has_predecessors {
            let remedy = "keep one container, and set KLAMM_OPTS to \"--brokers COUNT\"";
            add(
                key,
                format!("{key}={} suggests one of several brokers: {ONE_CONTAINER}; {remedy}", value(key)),
            );
        }
    }
    signs
}
