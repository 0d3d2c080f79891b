//! Connects like Kafka's `Admin` client, which waits for a broker that is still starting.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use clap::Args;
use klamm_common::config::read_properties;
use klamm_net_client::client::is_retriable;
use klamm_wire::StrBytes;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::describe_configs_response::DescribeConfigsResourceResult;
use klamm_wire::messages::{DescribeConfigsRequest, TopicName};

use crate::client::{self, Cluster, check_error};
use crate::errors::UsageError;
use crate::output;

const API_TIMEOUT: &str = "default.api.timeout.ms";
const DEFAULT_API_TIMEOUT: Duration = Duration::from_secs(60);
const BACKOFF: Duration = Duration::from_millis(100);

/// The timeout in requests that change metadata.
pub(super) const REQUEST_TIMEOUT_MS: i32 = 30_000;
/// The id of `ConfigResource.Type.TOPIC`.
pub(super) const TOPIC_RESOURCE: i8 = 2;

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
    pub(super) fn connect(&self) -> anyhow::Result<Cluster> {
        connect(&self.bootstrap_server, self.command_config.as_deref())
    }
}

/// Connects to a cluster, and retries for `default.api.timeout.ms`.
pub(super) fn connect(servers: &str, config: Option<&Path>) -> anyhow::Result<Cluster> {
    let security = client::security(config)?;
    let timeout = api_timeout(config)?;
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
    let Some(file) = config else { return Ok(DEFAULT_API_TIMEOUT) };
    let entries = read_properties(&std::fs::read(file)?)?;
    let Some(entry) = entries.iter().rfind(|entry| entry.name == API_TIMEOUT) else {
        return Ok(DEFAULT_API_TIMEOUT);
    };
    let invalid =
        |_| UsageError(format!("{}: {API_TIMEOUT}={}: expected a number", file.display(), entry.value));
    Ok(Duration::from_millis(entry.value.trim().parse().map_err(invalid)?))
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
    names.sort();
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
