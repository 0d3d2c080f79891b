//! Reads and validates Kafka server properties, and reports those that need the user's attention.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use klamm_common::config::{
    ConfigError, Scope, broker, broker_key, is_foreign, is_unsupported_class, is_unused, listener_key,
    read_properties, validate_enforceable, validate_static_broker_config,
};
use klamm_common::secrets::is_secret_config;
use klamm_common::{Accepted, Difference, LegacyBehavior};
use klamm_sorted::SortedMap;
use klamm_wire::KafkaVersion;

use crate::config::quorum;
use crate::config::settings::{ServerSettings, StartError};
use crate::config::topology::{self, TopologyOverrides};

/// Maximum size of a properties file, in bytes.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// Validated server properties, keyed by Kafka's names.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Properties {
    values: SortedMap<String, String>,
    /// The keys that do not exist in Kafka 4, each with the key that was probably meant.
    unknown: SortedMap<String, Option<String>>,
    /// Whether a file sets `log.dir` or `log.dirs`.
    has_paths: bool,
}

impl Properties {
    /// Reads a Kafka `server.properties` file.
    ///
    /// # Errors
    ///
    /// Returns an error if the file cannot be read, or contains a value that Kafka rejects. The
    /// error includes the line number.
    pub fn read(path: &Path) -> Result<Self, StartError> {
        let file_error = |reason: String| StartError::Settings(format!("{}: {reason}", path.display()));
        let mut bytes = Vec::new();
        File::open(path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)).map_err(
            |error| file_error(format!("cannot read the properties file: {}", without_errno(&error))),
        )?;
        if bytes.len() as u64 > MAX_FILE_BYTES {
            return Err(file_error("not a properties file: larger than 1 MiB".to_owned()));
        }
        let mut properties = Self::default();
        for entry in read_properties(&bytes).map_err(|error| file_error(error.to_string()))? {
            properties.has_paths |= matches!(&*entry.name, "log.dir" | "log.dirs");
            let line = entry.line;
            properties
                .set_if_known(&entry.name, entry.value.trim())
                .map_err(|error| file_error(format!("line {line}: {error}")))?;
        }
        Ok(properties)
    }

    /// Like [`Properties::set`], but ignores an unknown key, as Kafka does.
    /// [`ServerSettings::apply_properties`] reports the ignored keys.
    ///
    /// # Errors
    ///
    /// Returns an error if Kafka would reject the value.
    pub fn set_if_known(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        match self.set(name, value) {
            // The start must not ignore a plugin of another distribution.
            Err(ConfigError::UnknownBrokerKey { name, .. }) if is_unsupported_class(&name, value) => {
                self.values.insert(name, value.to_owned());
                Ok(())
            }
            Err(ConfigError::UnknownBrokerKey { name, nearest }) => {
                let nearest = nearest.filter(|_| !is_foreign(&name));
                self.unknown.insert(name, nearest);
                Ok(())
            }
            other => other,
        }
    }

    /// Sets a property, replacing any previous value.
    ///
    /// # Errors
    ///
    /// Returns an error if the key is unknown, or Kafka would reject the value.
    pub fn set(&mut self, name: impl Into<String>, value: impl Into<String>) -> Result<(), ConfigError> {
        let (name, value) = (name.into(), value.into());
        match broker_key(&name).or_else(|| listener_key(&name)) {
            // References are checked later, once all properties are known.
            Some(_) if is_reference(&value) => {}
            Some(key) if key.scope == Scope::Managed => {
                key.parse(&value)?;
            }
            // The release is not known yet. The value is checked against it at startup.
            _ => validate_static_broker_config(KafkaVersion::NEWEST, &name, &value).or_else(|error| {
                validate_static_broker_config(KafkaVersion::V3_9, &name, &value).or(Err(error))
            })?,
        }
        self.values.insert(name, value);
        Ok(())
    }
}

impl ServerSettings {
    /// Applies server properties to these settings.
    ///
    /// Properties that describe the topology (`node.id`, `listeners`, `broker.rack`, …) set the
    /// corresponding fields, unless `given` overrides them. All others go into
    /// [`ServerSettings::config`]. Returns a one-line note for the user, if needed: which
    /// properties are ignored, and how one broker's properties were extended to several.
    ///
    /// # Errors
    ///
    /// Returns an error if the listeners are inconsistent, a plugin is neither implemented nor in
    /// [`ServerSettings::accepted`], or a value is a reference (`${file:…}`) that needs
    /// `config.providers`.
    pub fn apply_properties(
        &mut self,
        properties: Properties,
        given: &TopologyOverrides,
    ) -> Result<Option<String>, StartError> {
        let Properties { mut values, unknown, has_paths } = properties;
        let plugins = remove_plugins(&mut values, &self.accepted).map_err(StartError::Settings)?;
        let voters = quorum::take_combined_voters(&mut values, given);
        let mut notes = Vec::new();
        let unused: Vec<&str> =
            values.keys().filter(|name| is_unused(name)).chain(&plugins).map(String::as_str).collect();
        if !unused.is_empty() {
            notes.push(format!("ignored by klamm: {}", unused.join(", ")));
        }
        if !unknown.is_empty() {
            let names = unknown.iter().map(|(name, nearest)| match nearest {
                Some(nearest) => format!("{name} (did you mean {nearest}?)"),
                None => name.clone(),
            });
            notes.push(format!("ignored, because unknown to Kafka 4: {}", Vec::from_iter(names).join(", ")));
        }
        if unknown.contains_key("zookeeper.connect") && !values.contains_key("process.roles") {
            // The user's own switches come later and take precedence.
            self.legacy_behaviors.insert(0, LegacyBehavior::ZookeeperAutoCreate.to_string());
        }
        let has_uppercase = |name: &&String| listener_key(name).is_some() && **name != name.to_lowercase();
        for name in values.keys().filter(has_uppercase) {
            notes.push(format!("{name}: ignored, as in Kafka, because the prefix is not in lowercase"));
        }
        // Hide unused passwords, which the cluster need not keep.
        for (_, value) in values.iter_mut().filter(|(name, _)| is_secret_config(name) && is_unused(name)) {
            "[hidden]".clone_into(value);
        }
        // References in unused properties need not be resolved.
        values.retain(|name, value| !(is_unused(name) && is_reference(value)));
        // A reference in a keystore or truststore is an error only if a listener loads that store.
        let mut references = values.iter().filter(|(_, value)| is_reference(value));
        if let Some((name, value)) = references.find(|(name, _)| !is_store_property(name)) {
            return Err(StartError::Settings(format!(
                "{name}={value}: klamm does not support config.providers; set {name} to the actual \
                 value"
            )));
        }
        if let Some(voters) = voters.filter(|_| given.brokers.is_none()) {
            self.brokers = self.brokers.max(voters);
        }
        topology::apply(self, &values, given, &mut notes)?;
        if let Some(voters) = voters {
            notes.extend(self.apply_combined_voters(voters, given.roles));
        }
        if has_paths && self.data_dir.is_none() {
            notes.push("log.dirs: ignored, because logs are kept in memory".to_owned());
        }
        values.retain(|name, _| broker_key(name).is_none_or(|key| key.scope != Scope::Managed));
        self.config.extend(values);
        Ok((!notes.is_empty()).then(|| notes.join("; ")))
    }
}

/// Removes the plugins that klamm cannot load, and returns their keys. Fails unless the user
/// accepts each of them.
fn remove_plugins(
    values: &mut SortedMap<String, String>,
    accepted: &Accepted,
) -> Result<Vec<String>, String> {
    let mut plugins = Vec::new();
    for (name, value) in &*values {
        let Err(error) = validate_enforceable(name, value) else { continue };
        // The map selects no plugin, and the listeners need it.
        if name == broker::LISTENER_SECURITY_PROTOCOL_MAP.name() {
            return Err(error.to_string());
        }
        plugins.push(Difference { name: name.clone(), message: error.to_string() });
    }
    accepted.check(&plugins)?;
    let names: Vec<String> = plugins.into_iter().map(|plugin| plugin.name).collect();
    values.retain(|name, _| !names.contains(name));
    Ok(names)
}

/// Returns whether a property configures a keystore or truststore, globally or for a listener.
pub(crate) fn is_store_property(name: &str) -> bool {
    let key = broker_key(name).or_else(|| listener_key(name)).map_or("", |key| key.name);
    ["ssl.key.", "ssl.keystore.", "ssl.truststore."].iter().any(|family| key.starts_with(family))
}

/// Returns whether a value is a config provider reference (`ConfigTransformer`), such as
/// `${file:/path:key}` or `${env:NAME}`.
pub(crate) fn is_reference(value: &str) -> bool {
    let mut references = value.split("${").skip(1).filter_map(|rest| rest.split_once('}'));
    references.any(|(reference, _)| reference.contains(':'))
}

/// Formats an I/O error without its OS error number.
fn without_errno(error: &io::Error) -> String {
    let text = error.to_string();
    text.split(" (os error").next().unwrap_or_default().to_owned()
}
