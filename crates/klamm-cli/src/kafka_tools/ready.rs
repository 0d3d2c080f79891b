//! `cub` and `ub`, the readiness checks of Confluent's images.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::Parser;
use klamm_net::client::SchemaRegistryClient;

use super::admin;
use crate::client::{self, ClientSecurityConfig, Cluster};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Wait for a service
#[derive(Parser)]
#[command(arg_required_else_help = false)]
pub(super) enum Arguments {
    /// Wait until a cluster has enough brokers
    KafkaReady {
        /// Minimum number of brokers
        expected_brokers: usize,
        /// Timeout in seconds
        timeout: u32,
        /// Comma-separated list of bootstrap brokers
        #[arg(short, long = "bootstrap_broker_list", alias = "bootstrap-servers", value_name = "HOST:PORT")]
        bootstrap_servers: String,
        /// Client properties file; the security settings apply
        #[arg(short, long, value_name = "FILE")]
        config: Option<PathBuf>,
    },
    /// Wait until a Schema Registry responds
    SrReady {
        host: String,
        port: u16,
        /// Timeout in seconds
        timeout: u32,
        /// Use HTTPS
        #[arg(long)]
        secure: bool,
        /// User for Basic authentication
        #[arg(long, requires = "password")]
        username: Option<String>,
        /// Password of that user
        #[arg(long, requires = "username")]
        password: Option<String>,
    },
}

pub(super) fn run(arguments: Arguments) -> anyhow::Result<()> {
    match arguments {
        Arguments::KafkaReady { expected_brokers, timeout, bootstrap_servers, config } => {
            kafka_ready(expected_brokers, timeout, &admin::with_hosts(&bootstrap_servers), config.as_deref())
        }
        Arguments::SrReady { host, port, timeout, secure, username, password } => {
            let url =
                format!("http{}://{}", if secure { "s" } else { "" }, klamm_common::host_port(&host, port));
            let user = username.zip(password).map(|(name, password)| format!("{name}:{password}"));
            let timeout = Duration::from_secs(timeout.into());
            let client =
                SchemaRegistryClient::new(&url, &ClientSecurityConfig::default(), user.as_deref(), timeout)?;
            client.get("/config").map(drop).context("the Schema Registry is not ready")
        }
    }
}

fn kafka_ready(
    expected_brokers: usize,
    timeout: u32,
    bootstrap_servers: &str,
    config: Option<&Path>,
) -> anyhow::Result<()> {
    let (start, timeout) = (Instant::now(), Duration::from_secs(timeout.into()));
    let security = client::security(config)?;
    loop {
        let brokers = admin::retry_for(timeout.saturating_sub(start.elapsed()), || {
            Cluster::connect_with(bootstrap_servers, security.clone())?.broker_ids()
        });
        let found = brokers.context("the cluster is not ready")?.len();
        if found >= expected_brokers {
            return Ok(());
        }
        ensure!(
            start.elapsed() < timeout,
            "expected {expected_brokers} brokers, but found {found} after {timeout:?}"
        );
        std::thread::sleep(POLL_INTERVAL);
    }
}
