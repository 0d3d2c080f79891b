//! Applies a scenario's header to the settings of a server.

use std::fmt::Display;
use std::sync::Arc;

use klamm_scenario::{ApplicationScenario, ClusterSpec};
use klamm_server::{ServerSettings, Setup};
use klamm_world::LinkSettings;

use crate::lockstep::SASL_LISTENER;

/// The number of trace events that expectations can search.
const TRACE_CAPACITY: usize = 1 << 20;

/// The options that the user has set, and that cannot be distinguished from their defaults
/// otherwise.
#[derive(Debug, Clone, Copy, Default)]
pub struct GivenTopology {
    pub brokers: Option<u16>,
    pub controllers: Option<u16>,
    pub first_broker_id: Option<i32>,
    /// Whether a security protocol is set.
    pub is_secured: bool,
}

/// Makes a server start the cluster of a scenario, with its users, ACLs and topics. Call this after
/// the server properties have been applied.
///
/// # Errors
///
/// Returns a message if the settings contradict the header.
pub fn apply_header(
    scenario: &Arc<ApplicationScenario>,
    given: GivenTopology,
    settings: &mut ServerSettings,
) -> Result<(), String> {
    let cluster: &ClusterSpec = scenario.cluster();
    check(scenario, given, settings).map_err(|problem| {
        format!(
            "an option contradicts scenario {}: {problem}; remove the option, or edit the scenario",
            scenario.id
        )
    })?;
    settings.brokers = u16::try_from(cluster.brokers.len()).map_err(|error| error.to_string())?;
    settings.controllers = u16::try_from(cluster.controllers.len()).map_err(|error| error.to_string())?;
    settings.broker_ids = cluster.brokers.iter().map(|id| id.0).collect();
    settings.combined = cluster.combined.brokers();
    settings.kafka_version = Some(cluster.release.to_string());
    settings.legacy_behaviors.extend_from_slice(&cluster.legacy_switches);
    settings.config.extend(cluster.configs.clone());
    if let Some(warning) = klamm_common::config::unused_keys_warning(cluster.configs.keys()) {
        tracing::warn!("{warning}");
    }
    if !cluster.racks.is_empty() {
        settings.racks = racks(cluster);
    }
    if settings.link == LinkSettings::default() {
        settings.link = link(cluster);
    }
    // As with `klamm scenario run --seed`, the user's seed overrides the file's.
    if settings.seed.is_none() && !klamm_server::has_seed_variable() {
        settings.seed = Some(cluster.seed);
    }
    if cluster.sasl_listener {
        settings.listeners.push(SASL_LISTENER.parse()?);
    }
    settings.trace_capacity = settings.trace_capacity.max(TRACE_CAPACITY);
    settings.keep_recording = true;
    let scenario = Arc::clone(scenario);
    settings.setup = Some(Setup(Arc::new(move |connection| {
        scenario.set_up(&|key, version, request| connection.send(None, key, version, request))
    })));
    Ok(())
}

fn racks(cluster: &ClusterSpec) -> Vec<String> {
    cluster.brokers.iter().map(|id| cluster.racks.get(id).cloned().unwrap_or_default()).collect()
}

const fn link(cluster: &ClusterSpec) -> LinkSettings {
    LinkSettings { latency: cluster.latency, jitter: cluster.jitter }
}

/// Returns a clause for the first setting that contradicts the header.
fn check(
    scenario: &ApplicationScenario,
    given: GivenTopology,
    settings: &ServerSettings,
) -> Result<(), String> {
    let cluster: &ClusterSpec = scenario.cluster();
    check_same("the number of brokers", cluster.brokers.len(), given.brokers.map(usize::from))?;
    check_same("the number of controllers", cluster.controllers.len(), given.controllers.map(usize::from))?;
    // Server properties can set the id too.
    let configured_id =
        Some(settings.first_broker_id).filter(|id| *id != ServerSettings::default().first_broker_id);
    check_same("the first broker's id", cluster.brokers[0].0, given.first_broker_id.or(configured_id))?;
    if !settings.broker_ids.is_empty() && settings.broker_nodes() != cluster.brokers {
        return Err("it has other broker ids".to_owned());
    }
    if !settings.combined.is_empty() && cluster.combined.brokers().is_empty() {
        return Err("it has no combined nodes".to_owned());
    }
    if !cluster.racks.is_empty() && !settings.racks.is_empty() {
        check_same("the list of racks", racks(cluster).join(","), Some(settings.racks.join(",")))?;
    }
    for (key, value) in &cluster.configs {
        if settings.config.get(key).is_some_and(|other| other != value) {
            // The values can be secrets.
            return Err(format!("it sets {key} to another value"));
        }
    }
    if let Some(topic) = settings.topics.iter().find(|topic| scenario.topics().contains(&&*topic.name)) {
        return Err(format!("it already creates the topic {}", topic.name));
    }
    let links = [settings.link, link(cluster)];
    if links[0] != links[1] && !links.contains(&LinkSettings::default()) {
        return Err("it sets another latency or jitter".to_owned());
    }
    if settings.data_dir.is_some() {
        return Err("it starts with empty disks in memory, not with a data directory".to_owned());
    }
    if cluster.sasl_listener
        && (given.is_secured || !settings.users.is_empty() || !settings.is_unauthenticated())
    {
        return Err("it has its own users and SASL listener".to_owned());
    }
    check_legacy_switches(cluster, &settings.legacy_behaviors)
}

fn check_same<T: PartialEq + Display>(subject: &str, in_header: T, given: Option<T>) -> Result<(), String> {
    match given {
        Some(given) if given != in_header => Err(format!("{subject} is {in_header}, not {given}")),
        _ => Ok(()),
    }
}

fn check_legacy_switches(cluster: &ClusterSpec, given: &[String]) -> Result<(), String> {
    for switch in given {
        let mut wanted = cluster.legacy;
        // The server reports an unknown switch.
        if wanted.set(switch).is_err() {
            continue;
        }
        for own in &cluster.legacy_switches {
            let mut actual = wanted;
            if actual.set(own).is_ok() && actual != wanted {
                return Err(format!("it has the legacy behavior {own}, not {switch}"));
            }
        }
    }
    Ok(())
}
