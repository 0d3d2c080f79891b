//! Connection options shared by the commands that act as a Kafka client.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
pub(crate) use klamm_net::client::blocking::{
    ClientSecurityConfig, Cluster, Connection, OffsetSpec, Partition, Topic, check_error,
};

use crate::duration::parse_up_to_a_day;
use crate::errors::UsageError;

/// Options for connecting to a cluster.
#[derive(Args)]
pub(crate) struct Bootstrap {
    /// Comma-separated bootstrap brokers [default: 127.0.0.1:9092]
    ///
    /// The default applies if neither bootstrap.servers in --command-config nor
    /// KLAMM_BOOTSTRAP_SERVERS is set.
    #[arg(long = "bootstrap-server", global = true, value_name = "HOST:PORT")]
    bootstrap: Option<String>,
    /// Client properties file, as used by Kafka's tools
    ///
    /// It has settings such as security.protocol and sasl.jaas.config.
    #[arg(long, global = true, value_name = "FILE")]
    command_config: Option<PathBuf>,
}

/// Options of the commands that retry their requests.
#[derive(Args)]
pub(crate) struct ClientOptions {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// How long to retry after a retriable error
    ///
    /// A leader change causes such an error, for example. 0s disables retries.
    #[arg(long, global = true, default_value = "30s", value_name = "DURATION", value_parser = parse_up_to_a_day)]
    pub(crate) retry_timeout: Duration,
}

impl ClientOptions {
    pub(crate) fn connect(&self) -> anyhow::Result<Cluster> {
        Ok(self.connect_with_config()?.0)
    }

    /// Connects, and also returns the client properties. They may come from a pipe, which can only
    /// be read once.
    pub(crate) fn connect_with_config(&self) -> anyhow::Result<(Cluster, ClientSecurityConfig)> {
        let (servers, config) = self.bootstrap.resolve()?;
        Ok((Cluster::connect_with(&servers, config.clone())?.with_retry_timeout(self.retry_timeout), config))
    }
}

impl Bootstrap {
    /// Returns the absolute path of the `--command-config` file.
    pub(crate) fn command_config(&self) -> Option<String> {
        let file = self.command_config.as_ref()?;
        Some(std::path::absolute(file).unwrap_or_else(|_| file.clone()).display().to_string())
    }

    /// Returns the bootstrap servers and the security settings.
    pub(crate) fn resolve(&self) -> Result<(String, ClientSecurityConfig), UsageError> {
        let security = security(self.command_config.as_deref())?;
        let from_run = std::env::var("KLAMM_BOOTSTRAP_SERVERS").ok().filter(|servers| !servers.is_empty());
        let configured = self.bootstrap.as_deref().or_else(|| security.bootstrap()).or(from_run.as_deref());
        Ok((configured.unwrap_or("127.0.0.1:9092").to_owned(), security))
    }
}

/// Returns a list of bootstrap servers without prefixes such as `PLAINTEXT://`.
pub(crate) fn without_listener_names(servers: &str) -> String {
    klamm_net::client::bootstrap_addresses(servers).collect::<Vec<_>>().join(",")
}

/// Reads the `--command-config` file.
pub(crate) fn security(file: Option<&Path>) -> Result<ClientSecurityConfig, UsageError> {
    let read = file.map_or_else(|| Ok(ClientSecurityConfig::default()), ClientSecurityConfig::read);
    read.map_err(|error| UsageError(format!("--command-config: {error}")))
}
