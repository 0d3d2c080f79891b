//! Describes a running cluster for `klamm scenario new`, with requests that change nothing.

use std::time::Duration;

use klamm_common::config::is_unsupported_class;
use klamm_import::describe::{Description, Partition, Topic};
use klamm_import::release_of;
use klamm_metadata::features::METADATA_VERSION;
use klamm_remote::doctor::observed::Quorum;
use klamm_remote::doctor::{CollectOptions, Observed, collect_availability};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::KafkaVersion;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::{ApiVersionsRequest, BrokerId, DescribeConfigsRequest};

use super::print_error;
use crate::client::{ClientSecurityConfig, Cluster, check_error};
use crate::kafka_tools::topic_description::{self, DEFAULT_CONFIG};

/// The time after which a broker or the controllers count as not responding.
const TIMEOUT: Duration = Duration::from_secs(4);
/// The id of `ConfigSource.DYNAMIC_TOPIC_CONFIG`.
const TOPIC_OVERRIDE: i8 = 1;
/// Ids for three dedicated controllers, which no broker can have.
const ASSUMED_CONTROLLERS: [i32; 3] = [-3, -2, -1];
const TOPIC_RESOURCE: i8 = 2;
const BROKER_RESOURCE: i8 = 4;
/// The prefixes of the server properties that a scenario takes over. The others concern machines,
/// listeners and security.
const COPIED_PROPERTIES: [&str; 19] = [
    "auto.",
    "broker.heartbeat.",
    "broker.session.",
    "compression.",
    "controlled.",
    "default.",
    "delete.",
    "group.",
    "leader.",
    "log.",
    "message.",
    "min.",
    "num.partitions",
    "offsets.",
    "producer.",
    "replica.",
    "share.",
    "transaction",
    "unclean.",
];

pub(super) fn describe(
    bootstrap: &str,
    security: ClientSecurityConfig,
    is_selected: &dyn Fn(&str) -> bool,
) -> anyhow::Result<Description> {
    print_error(&format!(
        "waiting up to {} s for the brokers, and then for the controllers",
        TIMEOUT.as_secs()
    ));
    let options =
        CollectOptions { security: security.clone(), timeout: TIMEOUT, ..CollectOptions::default() };
    let mut observed = collect_availability(bootstrap, &options)?;
    if has_unreachable_majority(&observed) {
        print_error("most voters do not respond, so their leader may be about to resign; checking again");
        std::thread::sleep(TIMEOUT);
        observed = collect_availability(&observed.bootstrap, &options)?;
    }
    print_error("reading the topics and the settings");
    let cluster = &mut Cluster::connect_with(&observed.bootstrap, security)?;
    let metadata = cluster.metadata(None, false)?;
    let mut running: SortedMap<i32, Option<String>> = SortedMap::new();
    for broker in &metadata.brokers {
        running.insert(broker.node_id.0, broker.rack.as_deref().map(str::to_owned));
    }
    let mut description = Description::default();
    match release(cluster) {
        Ok(release) => description.release = release,
        Err(error) => {
            description.notes.omit("the release").add(format!("The release cannot be read: {error}"))
        }
    }
    if observed.has_hidden_topics {
        description
            .notes
            .add("There may be further topics, which this client is not authorized to describe.");
    }
    let properties = add_server_properties(cluster, &observed, &mut description);
    let mut reassigning: SortedSet<(String, i32)> = SortedSet::new();
    // Only an active controller lists the reassignments.
    let listed = match &observed.quorum {
        Quorum::Unavailable(_) => Err(anyhow::anyhow!("there is no active controller")),
        _ => topic_description::all_reassignments(cluster),
    };
    match listed {
        Ok(topics) => {
            for topic in topics {
                let indexes = topic.partitions.iter().map(|partition| partition.partition_index);
                reassigning.extend(indexes.map(|index| (topic.name.to_string(), index)));
            }
        }
        Err(error) => {
            description.notes.omit("any reassignments").add(format!("The reassignments are unknown: {error}"))
        }
    }
    let ids = |brokers: &[BrokerId]| Vec::from_iter(brokers.iter().map(|id| id.0));
    for name in
        metadata.topics.iter().filter_map(|topic| topic.name.as_ref()).filter(|name| is_selected(name))
    {
        let name: String = name.to_string();
        let mut topic = Topic::default();
        match configs(cluster, None, &name) {
            Ok(config) => topic.config = config,
            Err(error) => description
                .notes
                .omit("some topic settings")
                .list(&format!("The settings of these topics are unknown ({error})"), &name),
        }
        let (_, partitions) = cluster.retry(|cluster| topic_description::describe(cluster, &name))?;
        topic.partition_count = partitions.len().try_into()?;
        for partition in partitions.iter().filter(|partition| !partition.replica_nodes.is_empty()) {
            let described = Partition {
                leader: Some(partition.leader_id.0).filter(|leader| running.contains_key(leader)),
                replicas: ids(&partition.replica_nodes),
                isr: ids(&partition.isr_nodes),
                elr: partition.eligible_leader_replicas.as_deref().map(ids),
                is_reassigning: reassigning.contains(&(name.clone(), partition.partition_index)),
            };
            topic.partitions.insert(partition.partition_index, described);
        }
        description.topics.insert(name, topic);
    }
    description.running = Some(running);
    add_quorum(&observed, &properties, &mut description);
    Ok(description)
}

/// Returns `true` if the quorum has a leader, although most voters are brokers that do not respond.
fn has_unreachable_majority(observed: &Observed) -> bool {
    let Quorum::Available { voters, .. } = &observed.quorum else { return false };
    let responds =
        |id: i32| observed.brokers.iter().all(|broker| broker.id != id || broker.unreachable.is_none());
    2 * voters.iter().filter(|voter| responds(voter.id)).count() <= voters.len()
}

/// Returns the release that the cluster's `metadata.version` belongs to. A cluster with ZooKeeper
/// has none.
fn release(cluster: &mut Cluster) -> anyhow::Result<Option<KafkaVersion>> {
    let request = ApiVersionsRequest::default()
        .with_client_software_name("klamm".into())
        .with_client_software_version(env!("CARGO_PKG_VERSION").into());
    let response = cluster.send(4, &request)?;
    check_error(response.error_code, None)?;
    let feature = response.finalized_features.iter().find(|feature| &*feature.name == METADATA_VERSION);
    Ok(feature.and_then(|feature| release_of(feature.max_version_level)))
}

/// Adds the voters, and the brokers that do not respond. `properties` are those of one broker.
fn add_quorum(observed: &Observed, properties: &SortedMap<String, String>, description: &mut Description) {
    let unreachable = observed.brokers.iter().filter(|broker| broker.unreachable.is_some());
    let unreachable = SortedSet::from_iter(unreachable.map(|broker| broker.id));
    match &observed.quorum {
        Quorum::Available { voters, .. } => {
            description.voters = voters.iter().map(|voter| voter.id).collect();
            // The controller of one of klamm's combined nodes has an id of its own.
            let brokers = description.brokers();
            if is_combined(properties) && brokers.iter().all(|id| !description.voters.contains(id)) {
                description.voters = brokers.into_iter().take(voters.len()).collect();
            }
        }
        Quorum::Unknown => description.notes.omit("the controllers").add("The controllers are unknown."),
        Quorum::Unavailable(error) => {
            description.notes.add(format!(
                "There is no active controller ({error}), so a majority of the controllers crashes."
            ));
            description.voters = configured_voters(properties, description);
            description.lost_quorum = Some(unreachable);
            return;
        }
    }
    for broker in unreachable {
        description.notes.omit("the unreachable brokers").list(
            "These brokers did not respond, but run here, because the controller has not fenced them",
            broker,
        );
    }
}

fn is_combined(properties: &SortedMap<String, String>) -> bool {
    properties.get("process.roles").is_some_and(|roles| roles.contains("controller"))
}

/// Returns the voters of a quorum that cannot describe itself.
fn configured_voters(
    properties: &SortedMap<String, String>,
    description: &mut Description,
) -> SortedSet<i32> {
    let listed = properties.get("controller.quorum.voters").into_iter().flat_map(|voters| voters.split(','));
    let voters =
        SortedSet::from_iter(listed.filter_map(|voter| voter.split_once('@')?.0.trim().parse().ok()));
    if !voters.is_empty() {
        return voters;
    }
    if is_combined(properties) {
        description.notes.add("The voters are unknown, and up to five brokers are assumed to be voters.");
        return description.brokers().into_iter().take(5).collect();
    }
    description.notes.add("The voters are unknown, and three dedicated controllers are assumed.");
    SortedSet::from_iter(ASSUMED_CONTROLLERS)
}

/// Adds the properties that a scenario takes over. Returns all properties of the first broker.
fn add_server_properties(
    cluster: &mut Cluster,
    observed: &Observed,
    description: &mut Description,
) -> SortedMap<String, String> {
    description
        .notes
        .add("Listeners, log directories, thread pools, quotas and security settings are not copied.");
    let copied = |properties: &SortedMap<String, String>| {
        let mut copied = properties.clone();
        copied.retain(|key, value| {
            let is_copied = COPIED_PROPERTIES.iter().any(|prefix| key.starts_with(prefix));
            is_copied && !key.starts_with("log.dir") && !is_unsupported_class(key, value)
        });
        copied
    };
    let mut first: Option<SortedMap<String, String>> = None;
    for broker in observed.brokers.iter().filter(|broker| broker.unreachable.is_none()) {
        let id = broker.id;
        match configs(cluster, Some(id), &id.to_string()) {
            Err(error) => {
                description.notes.add(format!("The properties of broker {id} are unknown: {error}"))
            }
            Ok(properties) => {
                if copied(first.get_or_insert_with(|| properties.clone())) != copied(&properties) {
                    description
                        .notes
                        .omit("some server properties")
                        .list("These brokers get the first broker's properties instead of their own", id);
                }
            }
        }
    }
    if first.is_none() {
        description.notes.omit("the server properties");
    }
    let first = first.unwrap_or_default();
    for (key, _) in first.iter().filter(|(key, value)| is_unsupported_class(key, value)) {
        description.notes.list("These properties select plugins that klamm cannot load", key);
    }
    description.config = copied(&first);
    first
}

/// Returns the settings of a broker that are neither defaults nor secrets, or else the overrides of
/// a topic.
fn configs(
    cluster: &mut Cluster,
    broker: Option<i32>,
    name: &str,
) -> anyhow::Result<SortedMap<String, String>> {
    let resource = DescribeConfigsResource::default()
        .with_resource_type(if broker.is_some() { BROKER_RESOURCE } else { TOPIC_RESOURCE })
        .with_resource_name(name.to_owned().into())
        .with_configuration_keys(None);
    let request = DescribeConfigsRequest::default().with_resources(vec![resource]);
    let response = match broker {
        Some(id) => cluster.broker(id)?.send(4, &request)?,
        None => cluster.send(4, &request)?,
    };
    let mut configs = SortedMap::new();
    for result in response.results {
        check_error(result.error_code, None)?;
        for config in result.configs {
            let is_own = match broker {
                Some(_) => config.config_source != DEFAULT_CONFIG,
                None => config.config_source == TOPIC_OVERRIDE,
            };
            if let Some(value) = config.value.filter(|_| is_own && !config.is_sensitive) {
                configs.insert(config.name.to_string(), value.to_string());
            }
        }
    }
    Ok(configs)
}
