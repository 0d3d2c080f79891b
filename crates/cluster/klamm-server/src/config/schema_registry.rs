//! The settings of the Schema Registry.

use std::path::PathBuf;

use crate::config::sasl_config::User;

/// The settings of a cluster's Schema Registry, which listens on the brokers' host.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SchemaRegistrySettings {
    /// The port. With 0, the registry uses a free port.
    pub port: u16,
    /// A directory of schema files to register during startup.
    pub schemas: Option<PathBuf>,
    /// Patterns for the files and directories in `schemas` that are not registered.
    pub excluded_schemas: Vec<String>,
    /// The host names by which clients may address the registry, in addition to local names and the
    /// advertised host.
    pub allowed_hosts: Vec<String>,
    /// The initial global compatibility level, such as `FULL`. Defaults to `BACKWARD`.
    pub compatibility: Option<String>,
    /// The clients that may use the registry.
    pub access: SchemaRegistryAccess,
}

/// The clients that may use a Schema Registry.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum SchemaRegistryAccess {
    /// The users of the brokers' first listener, or any client if that listener does not
    /// authenticate clients.
    #[default]
    Cluster,
    /// Any client.
    Open,
    /// These users.
    Users(Vec<User>),
}
