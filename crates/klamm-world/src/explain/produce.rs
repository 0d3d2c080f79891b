//! Explains why a Produce request with `acks=all` is waiting or being rejected.

use klamm_common::trace::phrases::{replicas, seconds};
use klamm_common::{EventKind, TopicPartition};
use klamm_wire::{ApiKey, ErrorCode};

use super::{Explainer, replicas_are};

impl Explainer<'_> {
    pub(super) fn produce(&mut self, at: &TopicPartition) -> Option<()> {
        let has_injected_error = self.injected_errors(ApiKey::Produce, at);
        let Some((leader, facts)) = self.leader_state(at, &format!("Producers cannot write to {at}"))? else {
            return Some(());
        };
        if let Some(error) = facts.produce_error {
            let cause = match error {
                ErrorCode::NotEnoughReplicas => format!(
                    "only {} in the ISR and min.insync.replicas is {}",
                    replicas_are(&facts.isr),
                    facts.min_isr
                ),
                _ => format!("broker {leader} is not the leader"),
            };
            let sentence = format!(
                "Produce requests to {at} with acks=all are rejected with {}, because {cause}.",
                error.name()
            );
            self.add_with_event(sentence, self.last_of(EventKind::IsrChanged, at));
            self.explain_missing_replicas(at, leader, &facts);
        }
        if let Some((count, first)) = facts.waiting {
            let (produces, each) = if count == 1 {
                ("Produce request is waiting", "it")
            } else {
                ("Produce requests are waiting", "the first")
            };
            let left = seconds(self.until(leader, first));
            self.add(format!(
                "{count} {produces} for the high watermark of {at} to pass the written records. If it \
                 does not, {each} will fail with REQUEST_TIMED_OUT in {left}."
            ));
        }
        if facts.produce_error.is_none() && facts.high_watermark < facts.log_end {
            return self.high_watermark(at);
        }
        if facts.produce_error.is_none() && !has_injected_error {
            self.add(format!(
                "A Produce request to {at} with acks=all is acknowledged once the whole ISR has its \
                 records, that is, as soon as {} them.",
                match &facts.isr[..] {
                    [_] => format!("{} has", replicas(&facts.isr)),
                    isr => format!("{} have", replicas(isr)),
                }
            ));
        }
        Some(())
    }
}
