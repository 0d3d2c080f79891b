//! Combines Kafka nodes into one cluster, whose brokers share their server properties.

use klamm_common::{Difference, config};
use klamm_sorted::{DynSort as _, SortedSet};

use crate::compose::container::Container;
use crate::compose::files::FileSystem;
use crate::compose::image::Image;
use crate::compose::listeners::{self, ADVERTISED, LISTENERS, Listener, PROTOCOL_MAP};
use crate::compose::node::Node;
use crate::compose::schema_registry::SchemaRegistry;
use crate::compose::script::Script;
use crate::compose::service::Service;
use crate::compose::topics::Topic;
use crate::compose::volumes::LogVolume;
use crate::compose::{Options, StringMap};

/// The properties that [`Topology`] replaces.
const TOPOLOGY_KEYS: [&str; 6] =
    [LISTENERS, ADVERTISED, "broker.id", "broker.rack", "node.id", "process.roles"];

/// The properties that say where a node keeps its files, and how it reaches the other nodes.
const PLACEMENT_KEYS: [&str; 6] = [
    "controller.listener.names",
    "controller.quorum.voters",
    "inter.broker.listener.name",
    "log.dir",
    "log.dirs",
    "metadata.log.dir",
];

/// The result of a translation. It has no `Debug`, because it contains passwords.
#[derive(Default)]
#[non_exhaustive]
pub struct Cluster {
    /// The server properties of all brokers. They may include keys that Kafka ignores.
    pub properties: StringMap,
    /// The cluster id in the image's variable for it.
    pub cluster_id: Option<String>,
    /// The nodes and listeners of a compose file. If `None`, the properties describe one broker.
    pub topology: Option<Topology>,
    /// The exact addresses of that broker, if it runs in a container itself.
    pub container: Option<Container>,
    /// The names and passwords of SASL users, apart from those in the properties.
    pub users: Vec<(String, String)>,
    /// The topics that variables create.
    pub topics: Vec<Topic>,
    /// The commands that set up the running cluster, in order.
    pub scripts: Vec<Script>,
    /// The major and minor version of Kafka in the first broker's image, if its tag shows them.
    pub kafka_version: Option<(u16, u16)>,
    /// The options in the `KLAMM_OPTS` of klamm's own image that remain to be applied, each with
    /// its value.
    pub klamm_options: Vec<(String, String)>,
    /// The Schema Registry of a compose file, or the reason why klamm cannot serve it.
    pub schema_registry: Option<Result<SchemaRegistry, String>>,
    /// The volume that has the first log directory that is on one.
    pub log_volume: Option<LogVolume>,
    /// What fails the start unless the user accepts it, apart from the results of the scripts.
    pub differences: Vec<Difference>,
    /// What else was skipped or changed.
    pub warnings: Vec<String>,
}

/// The nodes and listeners of a compose file.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Topology {
    /// The service of each broker, in the order of their ids.
    pub services: Vec<String>,
    /// The id of each broker.
    pub broker_ids: Vec<i32>,
    /// The rack of each broker, or an empty string.
    pub racks: Vec<String>,
    /// The number of nodes with the controller role.
    pub voters: u16,
    /// The brokers that are voters too, as indexes of `services`.
    pub combined: Vec<usize>,
    /// The listeners, starting with the one that clients on this machine use.
    pub listeners: Vec<Listener>,
}

/// A service that runs a Kafka node.
pub(crate) struct Broker<'a> {
    pub(crate) name: &'a str,
    pub(crate) service: Service,
    pub(crate) node: Node,
}

impl Broker<'_> {
    /// Returns the configured id. In Kafka, -1 means that the id is generated.
    fn id(&self) -> Result<Option<i32>, String> {
        let mut values =
            ["node.id", "broker.id"].into_iter().filter_map(|key| self.node.properties.get_key_value(key));
        let Some((key, value)) = values.find(|(_, value)| !value.is_empty()) else { return Ok(None) };
        let id: i32 = value
            .parse()
            .map_err(|_| format!("service {}: {key}={value}: expected an integer", self.name))?;
        Ok((id >= 0).then_some(id))
    }

    fn cluster_id(&self) -> Option<String> {
        cluster_id(&self.service.environment())
    }
}

/// Returns the cluster id from the variable that one of Kafka's images uses for it.
pub(crate) fn cluster_id(variables: &StringMap) -> Option<String> {
    let names = ["CLUSTER_ID", "KAFKA_CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID"];
    names.iter().find_map(|name| variables.get(*name).filter(|id| !id.is_empty())).cloned()
}

impl Cluster {
    pub(crate) fn from_environment(options: &Options) -> Result<Self, String> {
        let Node { properties, users, topics, mut warnings, .. } =
            Node::new(Image::Other, &options.variables, StringMap::new(), FileSystem::Host, options)?;
        if !options.variables.keys().any(|name| name.starts_with("KAFKA_")) {
            warnings.push("no KAFKA_* variable is set, so the defaults apply".to_owned());
        }
        Ok(Self {
            properties,
            cluster_id: cluster_id(&options.variables),
            users,
            topics,
            warnings,
            ..Self::default()
        })
    }

    /// Combines at least one broker, and the nodes that are only controllers.
    pub(crate) fn from_services(
        mut brokers: Vec<Broker<'_>>,
        controllers: &[Broker<'_>],
        mut warnings: Vec<String>,
        options: &Options,
    ) -> Result<Self, String> {
        let broker_ids = order_by_id(&mut brokers)?;
        for warning in brokers.iter().chain(controllers).flat_map(|it| &it.node.warnings) {
            if !warnings.contains(warning) {
                warnings.push(warning.clone());
            }
        }
        let listeners = listeners::resolve(&brokers, &options.container_access, &mut warnings)?;
        let mut differences = Vec::new();
        let properties = shared_properties(&brokers, controllers, &mut warnings, &mut differences)?;
        let users = brokers[0].node.users.clone();
        if let Some(other) = brokers.iter().find(|broker| broker.node.users != users) {
            return Err(format!(
                "services {} and {} have different SASL users; give all brokers the same users",
                brokers[0].name, other.name
            ));
        }

        let (mut topics, mut names) = (Vec::new(), SortedSet::new());
        for topic in brokers.iter().flat_map(|broker| broker.node.topics.clone()) {
            match topic.replication_factor {
                _ if !names.insert(topic.name.clone()) => {}
                Some(factor) if usize::try_from(factor).is_ok_and(|factor| factor > brokers.len()) => {
                    warnings.push(format!(
                        "topic {} is not created, as in Kafka: its replication factor {factor} exceeds the \
                         number of brokers",
                        topic.name
                    ));
                }
                _ => topics.push(topic),
            }
        }

        let cluster_id = brokers.iter().chain(controllers).find_map(Broker::cluster_id);
        let combined: Vec<usize> =
            (0..brokers.len()).filter(|index| brokers[*index].node.has_role("controller")).collect();
        let voters = u16::try_from(controllers.len() + combined.len()).unwrap_or(u16::MAX);
        let rack =
            |broker: &Broker<'_>| broker.node.properties.get("broker.rack").cloned().unwrap_or_default();
        let Service { image, testcontainers_image, .. } = &brokers[0].service;
        let kafka_version = crate::compose::version::in_image(testcontainers_image.as_ref().unwrap_or(image));
        let topology = Topology {
            services: brokers.iter().map(|broker| broker.name.to_owned()).collect(),
            broker_ids,
            combined,
            racks: brokers.iter().map(rack).collect(),
            voters,
            listeners,
        };
        Ok(Self {
            properties,
            cluster_id,
            topology: Some(topology),
            users,
            topics,
            kafka_version,
            warnings,
            differences,
            ..Self::default()
        })
    }
}

/// Sorts the brokers by id, checks that they belong to one cluster, and returns their ids.
fn order_by_id(brokers: &mut [Broker<'_>]) -> Result<Vec<i32>, String> {
    brokers.dyn_sort_by_key(|broker| broker.id().ok().flatten().unwrap_or(i32::MAX));
    let ids = brokers.iter().map(Broker::id).collect::<Result<Vec<_>, _>>()?;
    for (pair, ids) in brokers.windows(2).zip(ids.windows(2)) {
        let reason = match pair[0].cluster_id().zip(pair[1].cluster_id()) {
            Some((one, other)) if one != other => "different cluster ids",
            _ if ids[0].is_some() && ids[0] == ids[1] => "the same broker id",
            _ => continue,
        };
        return Err(format!(
            "services {} and {} have {reason}, but klamm starts one cluster; correct the ids, or put each \
             cluster in its own file or profile",
            pair[0].name, pair[1].name
        ));
    }
    let mut assigned: Vec<i32> = Vec::new();
    for id in ids {
        let next = assigned.last().map_or(1, |last| last.saturating_add(1));
        assigned.push(id.unwrap_or(next));
    }
    Ok(assigned)
}

/// Merges the nodes' properties. Where they differ, the first broker that sets a key decides.
fn shared_properties(
    brokers: &[Broker<'_>],
    controllers: &[Broker<'_>],
    warnings: &mut Vec<String>,
    differences: &mut Vec<Difference>,
) -> Result<StringMap, String> {
    let mut shared = StringMap::new();
    let mut all = brokers.iter().flat_map(|broker| &broker.node.properties);
    let checks_clients = all.any(|(key, value)| key.ends_with("ssl.client.auth") && value != "none");
    for (key, value) in brokers.iter().flat_map(|broker| &broker.node.properties) {
        if TOPOLOGY_KEYS.contains(&&**key) || shared.contains_key(key) {
            continue;
        }
        shared.insert(key.clone(), value.clone());
        // The protocols have been compared listener by listener.
        let differs =
            |broker: &&Broker<'_>| key != PROTOCOL_MAP && broker.node.properties.get(key) != Some(value);
        let source = brokers.iter().find(|broker| !differs(broker)).map_or("", |broker| broker.name);
        match brokers.iter().find(differs) {
            Some(other) if is_security_key(key) && !is_own_store(key, checks_clients) => {
                return Err(format!(
                    "services {source} and {} differ in the security setting {key}, but klamm's brokers share \
                     their properties; make it equal, or set it for all with --config {key}=VALUE",
                    other.name
                ));
            }
            Some(other) if affects_clients(key) => differences.push(Difference {
                name: key.clone(),
                message: format!(
                    "services {source} and {} differ in {key}, but klamm's brokers share the value of {source}; \
                     make it equal, or set it for all with --config {key}=VALUE",
                    other.name
                ),
            }),
            Some(_) => {
                warnings.push(format!("{key} differs between brokers, so all use that of service {source}"))
            }
            None => {}
        }
    }
    // Controllers apply topic defaults, policies and ACLs, but their listeners are klamm's own.
    for (key, value) in controllers.iter().flat_map(|controller| &controller.node.properties) {
        if !TOPOLOGY_KEYS.contains(&&**key)
            && !["listener", "ssl.", "sasl."].iter().any(|it| key.contains(it))
        {
            shared.entry(key.clone()).or_insert_with(|| value.clone());
        }
    }
    Ok(shared)
}

/// Returns whether clients could notice that a broker has another broker's value for a key.
fn affects_clients(key: &str) -> bool {
    let is_known = config::broker_key(key).or_else(|| config::listener_key(key)).is_some();
    // The security keys that may differ select a store of which any broker's serves all.
    is_known && !config::is_unused(key) && !PLACEMENT_KEYS.contains(&key) && !is_security_key(key)
}

/// Returns whether a key selects a store of which any broker's serves all: the keystore, because
/// all advertise one host, or a truststore that no client is checked against.
fn is_own_store(key: &str, checks_clients: bool) -> bool {
    key.contains("ssl.keystore.")
        || key.ends_with("ssl.key.password")
        || !checks_clients && key.contains("ssl.truststore.")
}

/// Returns whether a key affects encryption, authentication or authorization on a broker.
fn is_security_key(key: &str) -> bool {
    let parts = [
        "acl",
        "authorizer",
        "delegation",
        "policy.class",
        "principal",
        "sasl.",
        "security",
        "ssl.",
        "super.users",
    ];
    let is_ignored = key.starts_with("zookeeper.") || key.starts_with("confluent.");
    !is_ignored && (parts.iter().any(|part| key.contains(part)) || key.ends_with("connections.max.reauth.ms"))
}
