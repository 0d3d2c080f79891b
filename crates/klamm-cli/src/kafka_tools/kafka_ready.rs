//! `cub kafka-ready` and `ub kafka-ready`, the readiness check of Confluent's images.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::Parser;

use super::admin;
use crate::client::{self, Cluster};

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
}

pub(super) fn run(arguments: Arguments) -> anyhow::Result<()> {
    let Arguments::KafkaReady { expected_brokers, timeout, bootstrap_servers, config } = arguments;
    let (start, timeout) = (Instant::now(), Duration::from_secs(timeout.into()));
    let security = client::security(config.as_deref())?;
    loop {
        let brokers = admin::retry_for(timeout.saturating_sub(start.elapsed()), || {
            Cluster::connect_with(&bootstrap_servers, security.clone())?.broker_ids()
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
