//! Connects like Kafka's `Admin` client, which waits for a broker that is still starting.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use clap::Args;
use klamm_common::config::read_properties;
use klamm_net::client::blocking::is_retriable;
use klamm_sorted::DynSort as _;
use klamm_wire::StrBytes;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::describe_configs_response::DescribeConfigsResourceResult;
use klamm_wire::messages::{DescribeConfigsRequest, TopicName};

use super::session::Session;
use crate::client::{ClientSecurityConfig, Cluster, check_error};
use crate::errors::UsageError;
use crate::output;

const API_TIMEOUT: &str = "default.api.timeout.ms";
const DEFAULT_API_TIMEOUT: Duration = Duration::from_secs(60);
const BACKOFF: Duration = Duration::from_millis(100);

/// The timeout in requests that change metadata.
pub(super) const REQUEST_TIMEOUT_MS: i32 = 30_000;
/// The id of `ConfigResource.Type.TOPIC`.
pub(super) const TOPIC_RESOURCE: i8 = 2;
/// The id of `ConfigResource.Type.BROKER`.
pub(crate) const BROKER_RESOURCE: i8 = 4;

/// The connection options of most tools.
#[derive(Args)]
pub(super) struct AdminOptions {
    /// Comma-separated list of bootstrap brokers
    #[arg(long, value_name = "HOST:PORT")]
    pub(super) bootstrap_server: String,
    /// Client properties file; the security settings and default.api.timeout.ms apply
    #[arg(long, value_name = "FILE")]
    pub(super) command_config: Option<PathBuf>,
}

impl AdminOptions {
    pub(super) fn connect(&self, session: &Session<'_>) -> anyhow::Result<Cluster> {
        session.connect(&self.bootstrap_server, self.command_config.as_deref(), &[])
    }
}

/// Returns bootstrap servers in which a missing host is `localhost`, as it is for Java.
pub(super) fn with_hosts(servers: &str) -> String {
    let addresses = klamm_net::client::bootstrap_addresses(servers);
    Vec::from_iter(
        addresses
            .map(|address| format!("{}{address}", if address.starts_with(':') { "localhost" } else { "" })),
    )
    .join(",")
}

/// Connects to a cluster, and retries for `default.api.timeout.ms`.
pub(super) fn connect(
    servers: &str,
    config: Option<&Path>,
    properties: &[(String, String)],
) -> anyhow::Result<Cluster> {
    let security = match config {
        Some(file) => ClientSecurityConfig::read_with(file, properties),
        None => ClientSecurityConfig::from_properties(&properties.iter().cloned().collect()),
    };
    let security = security.map_err(|error| UsageError(format!("--command-config: {error}")))?;
    let (servers, timeout) = (&with_hosts(servers), api_timeout(config)?);
    let cluster = retry_for(timeout, || Cluster::connect_with(servers, security.clone()))?;
    Ok(cluster.with_retry_timeout(timeout))
}

/// Repeats an operation while it fails with a retriable error, and logs the first such error.
pub(super) fn retry_for<T>(
    timeout: Duration,
    mut attempt: impl FnMut() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let (start, mut is_first) = (Instant::now(), true);
    loop {
        match attempt() {
            Err(error) if is_retriable(&error) && start.elapsed() < timeout => {
                if std::mem::take(&mut is_first) {
                    output::warn(&format!("retrying for up to {timeout:?}: {error:#}"));
                }
                std::thread::sleep(BACKOFF);
            }
            result => return result,
        }
    }
}

fn api_timeout(config: Option<&Path>) -> anyhow::Result<Duration> {
    let Some(value) = property(API_TIMEOUT, config, &[])? else { return Ok(DEFAULT_API_TIMEOUT) };
    let invalid = |_| UsageError(format!("--command-config: {API_TIMEOUT}={value}: expected a number"));
    Ok(Duration::from_millis(value.parse().map_err(invalid)?))
}

/// Returns a client property from the command line, or else from the properties file.
pub(super) fn property(
    key: &str,
    config: Option<&Path>,
    properties: &[(String, String)],
) -> anyhow::Result<Option<String>> {
    let entries = config.map(|file| anyhow::Ok(read_properties(&std::fs::read(file)?)?)).transpose()?;
    let from_file = entries.into_iter().flatten().map(|entry| (entry.name, entry.value));
    Ok(from_file
        .chain(properties.iter().cloned())
        .rfind(|(name, _)| name == key)
        .map(|(_, value)| value.trim().to_owned()))
}

/// Returns all configs of a topic or broker.
pub(super) fn describe_configs(
    cluster: &mut Cluster,
    resource_type: i8,
    name: &str,
) -> anyhow::Result<Vec<DescribeConfigsResourceResult>> {
    let resource = DescribeConfigsResource::default()
        .with_resource_type(resource_type)
        .with_resource_name(string(name))
        .with_configuration_keys(None);
    let request =
        DescribeConfigsRequest::default().with_resources(vec![resource]).with_include_synonyms(true);
    cluster.retry(|cluster| {
        let result = only(cluster.send(4, &request)?.results)?;
        check_error(result.error_code, result.error_message.as_deref())?;
        Ok(result.configs)
    })
}

/// Returns the names of all topics, sorted.
pub(super) fn list_topics(cluster: &mut Cluster, includes_internal: bool) -> anyhow::Result<Vec<String>> {
    let topics = cluster.retry(|cluster| cluster.metadata(None, false))?.topics.into_iter();
    let topics = topics.filter(|topic| includes_internal || !topic.is_internal);
    let mut names: Vec<_> = topics.filter_map(|topic| Some(topic.name?.0.to_string())).collect();
    names.dyn_sort();
    Ok(names)
}

/// Returns the result for the only item of a request.
pub(super) fn only<T>(results: Vec<T>) -> anyhow::Result<T> {
    results.into_iter().next().context("the response contains no result")
}

pub(super) fn string(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

pub(super) fn topic_name(name: &str) -> TopicName {
    TopicName(string(name))
}

/// Formats a UUID as Kafka's `Uuid` does.
pub(super) fn uuid(bytes: &[u8; 16]) -> String {
    BASE64_URL_SAFE_NO_PAD.encode(bytes)
}
