//! Reports authorization failures as missing permissions, instead of as cluster problems.

use klamm_wire::ErrorCode;
use klamm_wire::messages::{DescribeTransactionsRequest, TransactionalId};

use crate::client::Connection;
use crate::observed::Gap;

/// A transactional id that no application uses.
const NOBODYS: &str = "klamm doctor authorization probe";

/// If a gap is caused by `CLUSTER_AUTHORIZATION_FAILED`, replaces its reason with the missing
/// permission.
pub(super) fn name_right(gap: &mut Gap) {
    if gap.why.contains(&ErrorCode::ClusterAuthorizationFailed.to_string()) {
        gap.why = lacks("Describe", "the cluster");
    }
}

/// Formats the message for a missing permission.
pub(super) fn lacks(operation: &str, resource: &str) -> String {
    format!("this client lacks {operation} permission on {resource}")
}

/// Returns an error that names the missing permission if any of the topic error codes is
/// `TOPIC_AUTHORIZATION_FAILED`.
pub(super) fn lacking_on_topics(
    operation: &str,
    errors: impl IntoIterator<Item = i16>,
) -> anyhow::Result<()> {
    let refused = |code: &i16| *code == ErrorCode::TopicAuthorizationFailed.code();
    match errors.into_iter().filter(refused).count() {
        0 => Ok(()),
        1 => Err(anyhow::anyhow!(lacks(operation, "1 topic"))),
        count => Err(anyhow::anyhow!(lacks(operation, &format!("{count} topics")))),
    }
}

/// Returns whether this client may describe all transactions. Coordinators silently omit those that
/// it may not describe.
pub(super) fn sees_transactions(connection: &mut Connection) -> anyhow::Result<bool> {
    let id = TransactionalId(NOBODYS.to_owned().into());
    let request = DescribeTransactionsRequest::default().with_transactional_ids(vec![id]);
    let refused = ErrorCode::TransactionalIdAuthorizationFailed.code();
    let told = connection.ask(0, &request)?.transaction_states;
    Ok(told.iter().all(|state| state.error_code != refused))
}
