//! Names the injected errors that clients get.

use klamm_common::{EventKind, TopicPartition, TraceKind};
use klamm_wire::ApiKey;
use klamm_wire::request_groups::GROUP_APIS;

use super::Explainer;
use crate::fault::armed::RequestRule;
use crate::fault::{RequestAction, RequestOrigin};

impl Explainer<'_> {
    /// Names the armed errors for a partition. Returns `true` if there are any.
    pub(super) fn injected_errors(&mut self, api: ApiKey, at: &TopicPartition) -> bool {
        self.name_errors(&format!("{api:?} requests for {at}"), &|RequestRule { on, .. }| {
            on.api.is_none_or(|own| own == api)
                && on.topic.as_ref().is_none_or(|topic| *topic == at.topic)
                && on.partition.is_none_or(|partition| partition == at.partition)
        })
    }

    /// Names the armed errors for a group.
    pub(super) fn injected_group_errors(&mut self, group: &str) {
        self.name_errors(&format!("Requests for group {group}"), &|rule| {
            rule.on.api.is_none_or(|api| GROUP_APIS.contains(&api))
                && rule.options.group.as_ref().is_none_or(|own| **own == *group)
        });
    }

    fn name_errors(&mut self, requests: &str, applies: &dyn Fn(&RequestRule) -> bool) -> bool {
        let (faults, before) = (&self.world.faults, self.reasons.len());
        for rule in &faults.requests {
            if let (RequestAction::Error(error), Some(spec)) = (rule.action, faults.registry.spec(rule.id))
                && matches!(rule.on.from, None | Some(RequestOrigin::Clients))
                && applies(rule)
            {
                let (id, error) = (rule.id, error.name());
                let armed = self.last(
                    EventKind::FaultArmed,
                    |event| matches!(event.kind, TraceKind::FaultArmed { fault, .. } if fault == id.0),
                );
                let sentence =
                    format!("{requests} can fail with {error}, which fault {id} injects ({spec}).");
                self.add_with_event(sentence, armed);
            }
        }
        self.reasons.len() > before
    }
}
