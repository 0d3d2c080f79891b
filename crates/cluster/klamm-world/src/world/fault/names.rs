//! Notices a fault whose topic or group does not exist, as after a typo.

use klamm_common::describe_unknown_name;
use klamm_wire::StrBytes;

use crate::fault::{Fault, FaultId};
use crate::world::World;

impl World {
    /// Returns a warning if a fault has never fired, and its topic or group neither exists nor
    /// existed when it was injected.
    pub fn unknown_name_warning(&self, id: FaultId) -> Option<String> {
        let fault = self.faults.registry.get(id).filter(|_| self.faults.with_unknown_names.contains(&id))?;
        let problem = self.unknown_name(fault).filter(|_| self.fault(id).is_some_and(|it| it.fired == 0))?;
        Some(format!("fault {id} ({fault}) never fired, and {problem}"))
    }

    /// Describes the fault's topic or group if that does not exist.
    pub(super) fn unknown_name(&self, fault: &Fault) -> Option<String> {
        // Without a running controller, the topics are unknown.
        if let (Some(topic), Some(metadata)) = (named_topic(fault), self.metadata())
            && metadata.topics.by_name(topic).is_none()
        {
            return Some(describe_unknown_name("topic", topic, self.topics().keys().map(|name| &**name)));
        }
        let group = named_group(fault)?;
        let mut groups: Vec<StrBytes> = self.groups().into_keys().collect();
        // A group's coordinator may be down.
        groups.extend(self.history().members().map(|(member, _)| member.group.clone()));
        (!groups.contains(group))
            .then(|| describe_unknown_name("group", group, groups.iter().map(|name| &**name)))
    }
}

fn named_topic(fault: &Fault) -> Option<&StrBytes> {
    match fault {
        Fault::LoseUnreplicatedRecords { partition, .. } => Some(&partition.topic),
        Fault::Breakpoint(breakpoint) => Some(&breakpoint.partition.as_ref()?.topic),
        Fault::Request(fault) => fault.on.topic.as_ref(),
        _ => None,
    }
}

const fn named_group(fault: &Fault) -> Option<&StrBytes> {
    match fault {
        Fault::RebalanceMidBatch { group, .. } => Some(group),
        Fault::Request(fault) => fault.on.group.as_ref(),
        _ => None,
    }
}
