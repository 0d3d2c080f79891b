//! Translates a Docker Compose file, or the environment variables of Kafka's container images, into
//! server properties, brokers, listeners and topics.
//!
//! This crate reads files, but starts no programs and opens no sockets. It does not know Kafka's
//! configuration keys or tools: the caller validates the properties, and runs the tools that a
//! [`Script`] calls.

mod bitnami;
mod cluster;
mod command;
mod consulted;
mod container;
mod debezium;
mod env_file;
mod files;
mod image;
mod interpolation;
mod jaas;
mod klamm_image;
mod listeners;
mod loader;
mod node;
mod ports;
mod project;
mod redpanda;
mod role;
mod schema_registry;
mod script;
mod security;
mod service;
mod service_keys;
mod shell;
mod topics;
mod version;
mod volumes;
mod yaml;

use std::path::{Path, PathBuf};

use klamm_sorted::SortedMap;

pub use cluster::{Cluster, Topology};
pub use consulted::consulted_paths;
pub use container::{Container, ContainerListener};
pub use listeners::Listener;
pub use schema_registry::SchemaRegistry;
pub use script::{Outcome, Script, ToolError, Tools};
pub use topics::Topic;
pub use volumes::LogVolume;

/// Environment variables or server properties, by name.
pub type StringMap = SortedMap<String, String>;

/// A parser for Java properties files.
pub type PropertiesParser = fn(&[u8]) -> Result<StringMap, String>;

/// The inputs of a translation other than the compose file.
#[non_exhaustive]
pub struct Options {
    /// The environment variables of the process.
    pub variables: StringMap,
    /// Server properties that replace those of every broker. Their paths are paths of this machine.
    pub overrides: StringMap,
    /// The parser for mounted `server.properties` files.
    pub parse_properties: PropertiesParser,
    pub container_access: ContainerAccess,
}

/// The listeners that keep their addresses in the containers' network, such as `kafka:9092`.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum ContainerAccess {
    None,
    /// Those that advertise this host, apart from the listener for clients on this machine.
    Host(String),
    /// All that do not advertise `localhost`.
    All,
}

impl Options {
    /// Creates options without overrides.
    pub const fn new(variables: StringMap, parse_properties: PropertiesParser) -> Self {
        Self {
            variables,
            overrides: StringMap::new(),
            parse_properties,
            container_access: ContainerAccess::None,
        }
    }
}

/// A configuration that cannot be translated. The message names the source, the cause and the
/// remedy.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Error(String);

/// Returns the cluster that the Kafka services of a compose file describe.
///
/// # Errors
///
/// Returns an error if the file is invalid, has no Kafka broker, or describes brokers that cannot
/// form one cluster with the configured security.
pub fn from_compose_file(path: &Path, options: &Options) -> Result<Cluster, Error> {
    from_compose_files(&[path.to_owned()], options)
}

/// Like [`from_compose_file`], for files that are merged in order, or for a project's directory.
/// A directory, or the one file that Compose would find in it, includes the override file.
///
/// # Errors
///
/// See [`from_compose_file`].
pub fn from_compose_files(paths: &[PathBuf], options: &Options) -> Result<Cluster, Error> {
    let first = paths.first().ok_or_else(|| Error("no compose file was given".to_owned()))?;
    project::read(paths, options).map_err(|reason| Error(format!("{}: {reason}", first.display())))
}

/// Returns the broker that the `KAFKA_*` and `KAFKA_CFG_*` variables describe.
///
/// # Errors
///
/// Returns an error if a listener is malformed, or a file that a variable names cannot be read.
pub fn from_environment(options: &Options) -> Result<Cluster, Error> {
    Cluster::from_environment(options).map_err(|reason| Error(format!("environment: {reason}")))
}

/// Returns the configuration of a container that runs `brokers` brokers: a properties file,
/// overridden by the `KAFKA_*` and `KAFKA_CFG_*` variables. It has a [`Cluster::container`].
///
/// # Errors
///
/// Like [`from_environment`]. Also fails if the node is only a controller.
pub fn from_container(file: &Path, brokers: u16, options: &Options) -> Result<Cluster, Error> {
    container::read(file, brokers, options).map_err(|reason| Error(format!("container: {reason}")))
}
