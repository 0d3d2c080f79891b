//! Connection options shared by the commands that act as a Kafka client.

use std::path::{Path, PathBuf};

use clap::Args;
pub(crate) use klamm_net_client::client::{
    ClientSecurityConfig, Cluster, Connection, OffsetSpec, Topic, check_error,
};

use crate::errors::UsageError;

/// Options for connecting to a cluster.
#[derive(Args)]
pub(crate) struct Bootstrap {
    /// Comma-separated list of bootstrap brokers [default: bootstrap.servers from --command-config,
    /// or 127.0.0.1:9092]
    #[arg(long = "bootstrap-server", alias = "bootstrap", global = true, value_name = "HOST:PORT")]
    bootstrap: Option<String>,
    /// Client properties file, as used by Kafka's tools (security.protocol, sasl.jaas.config, ...)
    #[arg(long, global = true, value_name = "FILE")]
    command_config: Option<PathBuf>,
}

impl Bootstrap {
    pub(crate) fn connect(&self) -> anyhow::Result<Cluster> {
        let (servers, security) = self.resolve()?;
        Cluster::connect_with(&servers, security)
    }

    /// Returns the bootstrap servers and the security settings.
    pub(crate) fn resolve(&self) -> Result<(String, ClientSecurityConfig), UsageError> {
        let security = security(self.command_config.as_deref())?;
        let configured = self.bootstrap.as_deref().or_else(|| security.bootstrap());
        Ok((configured.unwrap_or("127.0.0.1:9092").to_owned(), security))
    }
}

/// Reads the `--command-config` file.
pub(crate) fn security(file: Option<&Path>) -> Result<ClientSecurityConfig, UsageError> {
    let read = file.map_or_else(|| Ok(ClientSecurityConfig::default()), ClientSecurityConfig::read);
    read.map_err(|error| UsageError(format!("--command-config: {error}")))
}
