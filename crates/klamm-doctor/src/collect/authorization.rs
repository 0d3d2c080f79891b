//! Reports authorization failures as missing permissions, instead of as cluster problems.

use klamm_net_client::client::Connection;
use klamm_wire::ErrorCode;
use klamm_wire::messages::{DescribeTransactionsRequest, TransactionalId};

use crate::observed::Gap;

/// A transactional id that no application uses.
const PROBE_TRANSACTIONAL_ID: &str = "klamm doctor authorization probe";

/// If a gap is caused by `CLUSTER_AUTHORIZATION_FAILED`, replaces its reason with the missing
/// permission.
pub(super) fn explain_authorization_failure(gap: &mut Gap) {
    if gap.reason.contains(&ErrorCode::ClusterAuthorizationFailed.to_string()) {
        gap.reason = missing_permission("Describe", "the cluster");
    }
}

/// Formats the message for a missing permission.
pub(super) fn missing_permission(operation: &str, resource: &str) -> String {
    format!("this client lacks {operation} permission on {resource}")
}

/// Returns an error that names the missing permission if any of the topic error codes is
/// `TOPIC_AUTHORIZATION_FAILED`.
pub(super) fn check_topic_authorization(
    operation: &str,
    errors: impl IntoIterator<Item = i16>,
) -> anyhow::Result<()> {
    let unauthorized = |code: &i16| *code == ErrorCode::TopicAuthorizationFailed.code();
    match errors.into_iter().filter(unauthorized).count() {
        0 => Ok(()),
        1 => Err(anyhow::anyhow!(missing_permission(operation, "1 topic"))),
        count => Err(anyhow::anyhow!(missing_permission(operation, &format!("{count} topics")))),
    }
}

/// Returns whether this client may describe all transactions. Coordinators silently omit those that
/// it may not describe.
pub(super) fn can_describe_all_transactions(connection: &mut Connection) -> anyhow::Result<bool> {
    let id = TransactionalId(PROBE_TRANSACTIONAL_ID.to_owned().into());
    let request = DescribeTransactionsRequest::default().with_transactional_ids(vec![id]);
    let unauthorized = ErrorCode::TransactionalIdAuthorizationFailed.code();
    let states = connection.send(0, &request)?.transaction_states;
    Ok(states.iter().all(|state| state.error_code != unauthorized))
}
