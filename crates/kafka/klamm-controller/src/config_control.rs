//! Dynamic configuration of topics, brokers, groups and client metrics
//! (`ConfigurationControlManager`, `ControllerConfigurationValidator`).

use klamm_common::Rejection;
use klamm_common::config::{
    ConfigError, ConfigKey, ConfigKind, broker, broker_key, cordoned_log_dirs, topic, topic_key,
    validate_dynamic_broker_configs, validate_group_configs, validate_group_defaults, validate_topic_configs,
};
use klamm_metadata::client_metrics::ClientMetricsSubscription;
use klamm_metadata::record::{ClearElrRecord, ConfigRecord};
use klamm_metadata::{ConfigResource, ConfigResourceKind, MetadataRecord};
use klamm_sorted::SortedMap;
use klamm_wire::{ErrorCode, StrBytes};

use crate::state::ClusterState;
use klamm_metadata::topic_name;

/// The maximum length of a config value, in characters.
const MAX_VALUE_LENGTH: usize = i16::MAX as usize;

/// An IncrementalAlterConfigs operation (`AlterConfigOp.OpType`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ConfigOp {
    Set,
    Delete,
    Append,
    Subtract,
}

impl ConfigOp {
    pub(crate) const fn from_code(code: i8) -> Option<Self> {
        match code {
            0 => Some(Self::Set),
            1 => Some(Self::Delete),
            2 => Some(Self::Append),
            3 => Some(Self::Subtract),
            _ => None,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Set => "SET",
            Self::Delete => "DELETE",
            Self::Append => "APPEND",
            Self::Subtract => "SUBTRACT",
        }
    }
}

/// Operations and their operands, by config key.
pub(crate) type ConfigOps = SortedMap<StrBytes, (ConfigOp, Option<StrBytes>)>;

/// Returns the records that apply `ops` to a resource. `new` is true if the resource is being
/// created.
pub(crate) fn incremental_alter(
    state: &ClusterState,
    resource: &ConfigResource,
    ops: &ConfigOps,
    new: bool,
) -> Result<Vec<MetadataRecord>, Rejection> {
    let current = state.image.configs.get(resource);
    let mut changed = Vec::new();
    for (key, (op, operand)) in ops {
        let old = current.and_then(|keys| keys.get(key));
        let value = match op {
            ConfigOp::Set => operand.clone(),
            ConfigOp::Delete => None,
            ConfigOp::Append | ConfigOp::Subtract => Some(edit_list(resource, key, *op, old, operand)?),
        };
        // Write broker configs even if unchanged: the broker then reloads what the key refers to,
        // such as a certificate.
        if value.as_ref() != old || resource.kind == ConfigResourceKind::Broker {
            changed.push(config_record(resource, key, value));
        }
    }
    validate_and_build_records(state, resource, changed, Vec::new(), new)
}

/// Returns the records that replace a resource's entire configuration with `configs`, for the
/// legacy AlterConfigs API.
pub(crate) fn legacy_alter(
    state: &ClusterState,
    resource: &ConfigResource,
    configs: &SortedMap<StrBytes, Option<StrBytes>>,
) -> Result<Vec<MetadataRecord>, Rejection> {
    let empty = SortedMap::new();
    let current = state.image.configs.get(resource).unwrap_or(&empty);
    let changed = configs
        .iter()
        .filter(|(key, value)| {
            current.get(*key) != value.as_ref() || resource.kind == ConfigResourceKind::Broker
        })
        .map(|(key, value)| config_record(resource, key, value.clone()))
        .collect();
    let deleted = current
        .keys()
        .filter(|key| !configs.contains_key(*key))
        .map(|key| config_record(resource, key, None))
        .collect();
    validate_and_build_records(state, resource, changed, deleted, false)
}

fn config_record(resource: &ConfigResource, key: &StrBytes, value: Option<StrBytes>) -> ConfigRecord {
    ConfigRecord {
        resource_type: resource.kind.code(),
        resource_name: resource.name.clone(),
        name: key.clone(),
        value,
    }
}

fn validate_and_build_records(
    state: &ClusterState,
    resource: &ConfigResource,
    changed: Vec<ConfigRecord>,
    deleted: Vec<ConfigRecord>,
    new: bool,
) -> Result<Vec<MetadataRecord>, Rejection> {
    validate(state, resource, &changed, &deleted, new)?;
    // The ELR depends on min.insync.replicas, so clear it when that changes (KIP-966).
    let changes_min_isr =
        changed.iter().chain(&deleted).any(|record| &*record.name == topic::MIN_INSYNC_REPLICAS.name());
    let mut records: Vec<MetadataRecord> =
        changed.into_iter().chain(deleted).map(MetadataRecord::Config).collect();
    if changes_min_isr && state.image.features.elr_enabled() {
        let topic_name = match resource.kind {
            ConfigResourceKind::Topic => resource.name.clone(),
            _ => StrBytes::default(),
        };
        records.push(MetadataRecord::ClearElr(ClearElrRecord { topic_name }));
    }
    Ok(records)
}

/// Adds the records that make it safe to enable ELR: sets a cluster-level `min.insync.replicas` if
/// there is none, and removes all broker-level overrides (`maybeGenerateElrSafetyRecords`).
pub(crate) fn prepare_for_elr(state: &ClusterState, records: &mut Vec<MetadataRecord>) {
    let name = StrBytes::from_static_str(topic::MIN_INSYNC_REPLICAS.name());
    let has_override = |resource: &ConfigResource| {
        state.image.configs.get(resource).is_some_and(|keys| keys.contains_key(&name))
    };
    let cluster = ConfigResource::broker_default();
    if !has_override(&cluster) {
        let min_isr = state.config.topic(&SortedMap::new()).get(topic::MIN_INSYNC_REPLICAS);
        let value = Some(StrBytes::from_string(min_isr.to_string()));
        records.push(config_record(&cluster, &name, value).into());
    }
    let is_broker_override = |resource: &&ConfigResource| {
        resource.kind == ConfigResourceKind::Broker && !resource.name.is_empty() && has_override(resource)
    };
    let brokers = state.image.configs.iter().map(|(resource, _)| resource).filter(is_broker_override);
    records.extend(brokers.map(|broker| config_record(broker, &name, None).into()));
}

fn key_of(kind: ConfigResourceKind, name: &str) -> Option<&'static ConfigKey> {
    match kind {
        ConfigResourceKind::Topic => topic_key(name),
        ConfigResourceKind::Broker => broker_key(name),
        _ => None,
    }
}

/// Appends entries to, or subtracts entries from, a list config. An unset list starts from the
/// key's default.
fn edit_list(
    resource: &ConfigResource,
    key: &StrBytes,
    op: ConfigOp,
    old: Option<&StrBytes>,
    operand: &Option<StrBytes>,
) -> Result<StrBytes, Rejection> {
    let definition = key_of(resource.kind, key);
    if definition.is_none_or(|definition| definition.kind != ConfigKind::List) {
        let message = match (resource.kind, op) {
            (ConfigResourceKind::Broker, ConfigOp::Append) => {
                format!("Config value append is not allowed for config key: {key}")
            }
            (ConfigResourceKind::Broker, _) => {
                format!("Config value subtract is not allowed for config key: {key}")
            }
            _ => format!("Can't {} to key {key} because its type is not LIST.", op.name()),
        };
        return Err(Rejection::from_message(ErrorCode::InvalidConfig, message));
    }
    let old = old.map(|value| &**value).or_else(|| definition?.default).unwrap_or("");
    let mut entries: Vec<&str> = old.split(',').filter(|entry| !entry.is_empty()).collect();
    for entry in operand.as_deref().unwrap_or("").split(',') {
        match op {
            ConfigOp::Subtract => {
                if let Some(at) = entries.iter().position(|other| *other == entry) {
                    entries.remove(at);
                }
            }
            _ if entries.contains(&entry) => {}
            _ => entries.push(entry),
        }
    }
    Ok(StrBytes::from_string(entries.join(",")))
}

fn validate(
    state: &ClusterState,
    resource: &ConfigResource,
    changed: &[ConfigRecord],
    deleted: &[ConfigRecord],
    new: bool,
) -> Result<(), Rejection> {
    let existing = state.configs(resource);
    let mut all = existing.clone();
    for record in changed.iter().chain(deleted) {
        match &record.value {
            None => {
                all.remove(&*record.name);
            }
            Some(value) if value.chars().count() > MAX_VALUE_LENGTH => {
                let reason =
                    format!("the value of {} has more than {MAX_VALUE_LENGTH} characters", record.name);
                let message = format!(
                    "The configuration value cannot be added because it exceeds the maximum value size of \
                     {MAX_VALUE_LENGTH} bytes."
                );
                return Err(Rejection::new(ErrorCode::InvalidConfig, reason).with_message(message));
            }
            Some(value) => {
                all.insert(record.name.to_string(), value.to_string());
            }
        }
    }
    // Start with the checks that a Kafka broker runs before it forwards a change to its own
    // configuration.
    validate_resource(state, resource, &existing, &all)?;
    for record in changed.iter().chain(deleted) {
        check_min_isr_with_elr(state, resource, record)?;
        check_cordoned_log_dirs(state, resource, record)?;
    }
    if new { Ok(()) } else { check_exists(state, resource) }
}

/// Checks that, with ELR enabled, `min.insync.replicas` is neither altered at the broker level nor
/// removed at the cluster level (KIP-966).
fn check_min_isr_with_elr(
    state: &ClusterState,
    resource: &ConfigResource,
    record: &ConfigRecord,
) -> Result<(), Rejection> {
    let name = topic::MIN_INSYNC_REPLICAS.name();
    if &*record.name != name
        || resource.kind != ConfigResourceKind::Broker
        || !state.image.features.elr_enabled()
    {
        return Ok(());
    }
    let reject = |message: String| Err(Rejection::from_message(ErrorCode::InvalidConfig, message));
    if !resource.name.is_empty() {
        return reject(format!("Broker-level {name} cannot be altered while ELR is enabled."));
    }
    match record.value {
        None => reject(format!("Cluster-level {name} cannot be removed while ELR is enabled.")),
        Some(_) => Ok(()),
    }
}

/// Rejects `cordoned.log.dirs` if the cluster's `metadata.version` does not support it
/// (`isCordonedLogDirsDisabled`).
fn check_cordoned_log_dirs(
    state: &ClusterState,
    resource: &ConfigResource,
    record: &ConfigRecord,
) -> Result<(), Rejection> {
    let name = broker::CORDONED_LOG_DIRS.name();
    if resource.kind != ConfigResourceKind::Broker
        || &*record.name != name
        || state.image.features.supports_cordoned_log_dirs()
    {
        return Ok(());
    }
    let message = format!("{name} cannot be set before metadata.version is 4.3-IV0.");
    Err(Rejection::from_message(ErrorCode::InvalidConfig, message))
}

fn validate_resource(
    state: &ClusterState,
    resource: &ConfigResource,
    existing: &SortedMap<String, String>,
    all: &SortedMap<String, String>,
) -> Result<(), Rejection> {
    let invalid = |message: String| Rejection::from_message(ErrorCode::InvalidRequest, message);
    let invalid_config =
        |error: ConfigError| Rejection::from_message(ErrorCode::InvalidConfig, error.to_string());
    match resource.kind {
        ConfigResourceKind::Topic => {
            if resource.name.is_empty() {
                return Err(invalid("Default topic resources are not allowed.".to_owned()));
            }
            topic_name::validate(&resource.name)
                .map_err(|message| Rejection::from_message(ErrorCode::InvalidTopicException, message))?;
            validate_topic_configs(&state.config, existing, all).map_err(invalid_config)
        }
        ConfigResourceKind::Broker => {
            if !resource.name.is_empty() {
                let id: i32 = resource
                    .name
                    .parse()
                    .map_err(|_| invalid("Unable to parse broker name as a base 10 number.".to_owned()))?;
                if id < 0 {
                    return Err(invalid("Invalid negative broker ID.".to_owned()));
                }
            }
            // KAFKA-13609: Kafka's brokers report an invalid value as INVALID_REQUEST.
            let mut config = state.config.clone();
            config.set_dynamic(all.clone());
            validate_dynamic_broker_configs(config.release(), all, !resource.name.is_empty())
                .and_then(|()| cordoned_log_dirs(&config).map(drop))
                .and_then(|()| validate_group_defaults(&config))
                .map_err(|error| invalid(error.to_string()))
        }
        ConfigResourceKind::Group if resource.name.is_empty() => {
            Err(invalid("Default group resources are not allowed.".to_owned()))
        }
        ConfigResourceKind::Group => validate_group_configs(&state.config, all).map_err(invalid_config),
        ConfigResourceKind::ClientMetrics if resource.name.is_empty() => {
            Err(invalid("Subscription name can't be empty".to_owned()))
        }
        ConfigResourceKind::ClientMetrics => ClientMetricsSubscription::read(all).map(drop),
        ConfigResourceKind::BrokerLogger => Err(invalid("Unknown resource type BROKER_LOGGER".to_owned())),
    }
}

/// Checks that the resource exists (`QuorumController.ConfigResourceExistenceChecker`).
fn check_exists(state: &ClusterState, resource: &ConfigResource) -> Result<(), Rejection> {
    match resource.kind {
        ConfigResourceKind::Topic if state.image.topics.id(&resource.name).is_none() => {
            Err(Rejection::from_message(
                ErrorCode::UnknownTopicOrPartition,
                format!("The topic '{}' does not exist.", resource.name),
            ))
        }
        ConfigResourceKind::Broker if !resource.name.is_empty() => {
            let id = klamm_common::NodeId(resource.name.parse().unwrap_or(-1));
            if state.image.cluster.broker(id).is_none() && id != state.node {
                return Err(Rejection::from_message(
                    ErrorCode::BrokerIdNotRegistered,
                    format!("No node with id {id} found."),
                ));
            }
            Ok(())
        }
        _ => Ok(()),
    }
}
