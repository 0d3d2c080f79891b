//! Checks that every cause and prediction has a fact, and lists how each kind of fact is checked.

use std::time::Duration;

use klamm_diagnosis::explain::{Explanation, Fact};

use super::Verdicts;

/// The words of a sentence that states a cause or a prediction.
const CLAIMS: [&str; 6] = ["because", " will ", " cannot ", " must ", "nless ", " expires "];

/// The parts of such sentences that need no fact, each with the reason.
const EXEMPTIONS: &[(&str, &str)] = &[
    (
        "is still in the ISR, because",
        "It says why there is no `LeavesIsr`, whose absence `predictions.rs` checks.",
    ),
    ("No follower can be removed from the ISR", "It says why there is no `LeavesIsr`."),
    ("may be fenced, because", "The outcome depends on a race, and the fault has its fact."),
    ("Even after the ISR shrinks", "It introduces hidden causes, which have their facts."),
    ("without a write to", "It introduces the causes of a delay, which have their facts."),
    ("can have a leader again as soon as", "It repeats the remedy, which `causes.rs` applies."),
    ("must try another broker", "It introduces a fault, which has its fact."),
    ("will leave the ELR when it registers", "It explains why a broker is no remedy."),
    ("must first revoke", "It gets `RevocationOverdue` once the member is late."),
    ("with its next heartbeat", "The client decides when that is."),
];

/// Returns the time until which a fact predicts an event, which `predictions.rs` then awaits. A
/// new kind of fact does not compile until it is listed here, with its check.
pub(super) const fn horizon(fact: &Fact) -> Option<Duration> {
    match fact {
        Fact::LeavesIsr { after, .. }
        | Fact::Fenced { after, .. }
        | Fact::UncleanElection { after }
        | Fact::PreferredElection { after, .. }
        | Fact::ProduceTimesOut { after }
        | Fact::MemberRemoved { after, .. }
        | Fact::RebalanceProceeds { within: after }
        | Fact::TransactionTimesOut { after } => Some(*after),
        Fact::JoinsIsr { .. } => Some(Duration::ZERO),
        // `causes.rs` removes these, and `bystanders.rs` adds ones without effect.
        Fact::Blocked
        | Fact::Permanent
        | Fact::MayBePermanent
        | Fact::StuckReassignment
        | Fact::Fault(_)
        | Fact::NodeDown(_)
        | Fact::UncleanShutdown(_)
        // `retention.rs` waits for these.
        | Fact::SegmentRolls { .. }
        | Fact::SegmentDeleted { .. }
        | Fact::Compacted { .. }
        // `stalls.rs` removes these, or compares them with what it has done to the clients.
        | Fact::QuotaExceeded { .. }
        | Fact::ShareLocksExhausted { .. }
        | Fact::LockExpires { .. }
        | Fact::SilentMember { .. }
        | Fact::Redirected { .. }
        | Fact::Rejected { .. }
        | Fact::NoResponse { .. }
        // Exempt, because these repeat a node's state or the history, and predict nothing.
        // The tests in `../stalls.rs` have examples.
        | Fact::Lagging { .. }
        | Fact::StaleLeader { .. }
        | Fact::ReplicaThrottled { .. }
        | Fact::Waits { .. }
        | Fact::RevocationOverdue { .. }
        | Fact::Unassigned { .. }
        | Fact::OnlyAborted { .. }
        | Fact::NotFetching { .. }
        | Fact::Evicted { .. }
        | Fact::Unowned { .. }
        | Fact::StartedAtEnd { .. }
        // Exempt, because only a real client can set `fetch.min.bytes`.
        | Fact::BelowMinBytes { .. } => None,
    }
}

/// A sentence about the past is checked by its trace event instead.
pub(super) fn check(explanation: &Explanation, verdicts: &mut Verdicts) {
    for reason in &explanation.reasons {
        let sentence = &reason.sentence;
        let is_exempt = EXEMPTIONS.iter().any(|(part, _)| sentence.contains(part));
        if CLAIMS.iter().any(|word| sentence.contains(word)) && !is_exempt {
            let is_supported = reason.fact.is_some() || !reason.events.is_empty();
            verdicts.check("a claim has its fact", is_supported, || sentence.clone());
        }
    }
}
