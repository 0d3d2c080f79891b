//! Reports authorization failures as missing permissions, instead of as cluster problems.

use anyhow::{bail, ensure};
use klamm_net::client::blocking::{Connection, error_code};
use klamm_wire::ErrorCode;
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{DescribeTransactionsRequest, MetadataRequest, TransactionalId};

use super::topic_name;
use crate::doctor::findings::Area;
use crate::doctor::observed::Gap;

/// A topic name and transactional id that no application uses.
const PROBE_NAME: &str = "klamm-doctor-authorization-probe";

impl Gap {
    /// Creates the gap for a failed request.
    pub(super) fn of_error(area: Area, what: impl Into<String>, error: &anyhow::Error) -> Self {
        Self::new(area, what, describe_error(error))
    }
}

/// Describes an error, or for `CLUSTER_AUTHORIZATION_FAILED` the missing permission.
pub(super) fn describe_error(error: &anyhow::Error) -> String {
    missing_cluster_permission("Describe", error).unwrap_or_else(|| format!("{error:#}"))
}

/// Returns the missing permission if a request that needs `operation` on the cluster was not
/// authorized.
pub(super) fn missing_cluster_permission(operation: &str, error: &anyhow::Error) -> Option<String> {
    let is_unauthorized = error_code(error) == Some(ErrorCode::ClusterAuthorizationFailed);
    is_unauthorized.then(|| missing_permission(operation, "the cluster"))
}

/// Formats the message for a missing permission.
fn missing_permission(operation: &str, resource: &str) -> String {
    format!("this client lacks {operation} permission on {resource}")
}

/// Takes one error per topic. Returns the missing permission if any of them is
/// `TOPIC_AUTHORIZATION_FAILED`, and otherwise the first error.
pub(super) fn check_topic_authorization(operation: &str, errors: Vec<anyhow::Error>) -> anyhow::Result<()> {
    let unauthorized =
        |error: &&anyhow::Error| error_code(error) == Some(ErrorCode::TopicAuthorizationFailed);
    match errors.iter().filter(unauthorized).count() {
        0 => errors.into_iter().next().map_or(Ok(()), Err),
        1 => bail!(missing_permission(operation, "1 topic")),
        count => bail!(missing_permission(operation, &format!("{count} topics"))),
    }
}

/// Checks that this client may describe any topic. Brokers silently omit those that it may not.
pub(super) fn check_all_topics_visible(connection: &mut Connection) -> anyhow::Result<()> {
    // Older versions would create the topic.
    ensure!(connection.version::<MetadataRequest>(13)? >= 4, "cannot check permissions before Kafka 0.11");
    let topic = MetadataRequestTopic::default().with_name(Some(topic_name(PROBE_NAME)));
    let request =
        MetadataRequest::default().with_topics(Some(vec![topic])).with_allow_auto_topic_creation(false);
    let topics = connection.query(13, &request)?.topics;
    let is_allowed =
        topics.iter().all(|topic| topic.error_code != ErrorCode::TopicAuthorizationFailed.code());
    ensure!(is_allowed, missing_permission("Describe", "all topics"));
    Ok(())
}

/// Checks that this client may describe any transaction. Coordinators silently omit those that it
/// may not.
pub(super) fn check_all_transactions_visible(connection: &mut Connection) -> anyhow::Result<()> {
    let id = TransactionalId(PROBE_NAME.to_owned().into());
    let request = DescribeTransactionsRequest::default().with_transactional_ids(vec![id]);
    let unauthorized = ErrorCode::TransactionalIdAuthorizationFailed.code();
    let states = connection.query(0, &request)?.transaction_states;
    let is_allowed = states.iter().all(|state| state.error_code != unauthorized);
    ensure!(is_allowed, missing_permission("Describe", "all transactional ids"));
    Ok(())
}
