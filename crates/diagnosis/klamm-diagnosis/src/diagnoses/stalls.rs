//! The explanations of the clients that are stuck, as `klamm why --client` gives them.
//!
//! What holds up a client replaces any guess that it is paused, has stopped polling or has given
//! up.

use klamm_history::FaultRef;
use klamm_sorted::{DynSort as _, SortedSet};
use klamm_wire::StrBytes;
use klamm_world::World;

use super::Case;
use super::reads::FETCH_TIME;
use super::rejections::is_routine;
use crate::cause::Cause;
use crate::explain::{Explain as _, Fact, Question, Reason};
use crate::finding::{Finding, FindingKind};
use crate::text::printable;

/// The number of clients that are explained. Each explanation searches the trace.
const MAX_CLIENTS: usize = 16;
/// The number of sentences about all clients.
const MAX_SENTENCES: usize = 4;

/// Returns whether a sentence states something other than the client that holds it up.
const fn is_obstacle(reason: &Reason) -> bool {
    match &reason.fact {
        // These have findings or diagnoses, which also cover a consumer that has since been closed.
        Some(Fact::NotFetching { .. } | Fact::SilentMember { .. } | Fact::Evicted { .. }) => false,
        Some(Fact::Unowned { .. } | Fact::BelowMinBytes { .. }) => false,
        // The account lists the faults anyway.
        Some(Fact::Fault { .. }) => false,
        Some(Fact::Rejected { api, error, .. }) => !is_routine(*api, *error),
        Some(fact) => fact.is_trouble(),
        None => false,
    }
}

/// Returns whether a sentence states that a broker delays a client's requests.
const fn is_delay(reason: &Reason) -> bool {
    use Fact::{NoResponse, Queued, QuotaExceeded, ShareLocksExhausted};
    matches!(
        reason.fact,
        Some(NoResponse { .. } | Queued { .. } | QuotaExceeded { .. } | ShareLocksExhausted { .. })
    )
}

/// Returns whether a finding only shows that its client makes no progress.
const fn is_symptom(finding: &Finding) -> bool {
    use FindingKind as Kind;
    match finding.kind {
        Kind::PartitionNotFetched | Kind::ConsumerStopped | Kind::JoinPending => true,
        Kind::ConsumerStuck | Kind::NotCommitted => finding.cause_detail.is_none(),
        _ => false,
    }
}

fn cause_of(reason: &Reason) -> Option<Cause> {
    Some(match reason.fact.as_ref()? {
        Fact::Rejected { api, error, .. } => {
            Cause::RequestFailed { api: format!("{api:?}"), error: Some(error.name().to_owned()) }
        }
        Fact::NoResponse { api, .. } => Cause::RequestFailed { api: format!("{api:?}"), error: None },
        Fact::Redirected { broker, .. } => Cause::FetchRedirected { broker: *broker },
        Fact::QuotaExceeded { .. } => Cause::FetchThrottled,
        _ => return None,
    })
}

/// Returns the sentences that matter most, in their order.
fn shorten(reasons: &[Reason]) -> Vec<String> {
    let mut kept = Vec::from_iter(reasons.iter().enumerate());
    kept.retain(|(_, reason)| is_obstacle(reason) || !reason.fact.as_ref().is_some_and(Fact::is_trouble));
    kept.dyn_sort_by_key(|(_, reason)| !is_obstacle(reason));
    kept.truncate(MAX_SENTENCES);
    kept.dyn_sort_by_key(|(position, _)| *position);
    kept.into_iter().map(|(_, reason)| printable(&reason.sentence)).collect()
}

impl Case<'_> {
    /// Gives the findings about stuck clients their causes, and returns the sentences that no
    /// finding states already.
    pub(super) fn explain_stalls(&self, world: &World, findings: &mut [&mut Finding]) -> Vec<String> {
        use FindingKind::{ProducerStopped, RecordNotRetried, RequestRejected};
        let is_suspect = |finding: &&&mut Finding| {
            is_symptom(finding)
                || matches!(finding.kind, RequestRejected | RecordNotRetried | ProducerStopped)
        };
        let suspects = findings.iter().filter(is_suspect).filter_map(|finding| finding.client.clone());
        let suspects: SortedSet<StrBytes> = suspects.map(StrBytes::from).collect();
        let others = self.clients.by_id.keys().filter(|client| !suspects.contains(*client));

        let mut sentences = Vec::new();
        for client in suspects.iter().chain(others).take(MAX_CLIENTS) {
            let Some(explanation) = world.why(&Question::Client(client.clone())) else { continue };
            let mut reasons = explanation.reasons;
            // A client without unfinished work is not held up by its group, or by its last error.
            if !reasons.iter().any(if suspects.contains(client) { is_obstacle } else { is_delay }) {
                continue;
            }
            let mut own =
                Vec::from_iter(findings.iter_mut().filter(|it| it.client.as_deref() == Some(client)));
            let is_error = |reason: &Reason| matches!(reason.fact, Some(Fact::Rejected { .. }));
            // A client that has not retried after an error may have stopped because of it.
            if self.is_retrying(client)
                || reasons.iter().any(|reason| is_obstacle(reason) && !is_error(reason))
            {
                for finding in own.iter_mut().filter(|finding| is_symptom(finding)) {
                    self.replace_cause(finding, &reasons);
                }
            }
            if own.iter().any(|finding| matches!(finding.kind, RequestRejected | RecordNotRetried)) {
                reasons.retain(|reason| !is_error(reason));
            }
            if reasons.iter().any(is_obstacle) {
                let new = Vec::from_iter(shorten(&reasons).into_iter().filter(|it| !sentences.contains(it)));
                sentences.extend(new);
            }
        }
        sentences.truncate(MAX_SENTENCES);
        sentences
    }

    /// Returns `true` if a client got an error shortly before now, or before it disconnected.
    fn is_retrying(&self, client: &StrBytes) -> bool {
        let mut connections = self.model.history.connections().filter(|(_, it)| it.identity.name() == client);
        connections.any(|(id, connection)| {
            let end = self.model.history.closed_by_client(id).unwrap_or_else(|| self.model.now());
            connection.setbacks().iter().any(|setback| end.time.since(setback.last) < FETCH_TIME)
        })
    }

    fn replace_cause(&self, finding: &mut Finding, reasons: &[Reason]) {
        let fault = reasons.iter().find_map(|reason| match reason.fact {
            Some(Fact::Fault { fault }) => Some(FaultRef::Injected(fault)),
            _ => None,
        });
        finding.cause = Some(shorten(reasons).join(" "));
        finding.cause_detail = reasons.iter().find_map(cause_of);
        finding.fault = finding.fault.take().or_else(|| self.model.faults.get(fault));
        finding.fix.clear();
        finding.is_explained = true;
    }
}
