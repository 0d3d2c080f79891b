//! The registry of injected faults and their fire counts.

use std::collections::VecDeque;

use klamm_common::{EventId, NodeId, Timestamp, Trace, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};

use crate::fault::faulted_request::FaultedRequest;
use crate::fault::{DiskFault, Fault, FaultId, FaultStatus, Hit, Path, RequestAction};

/// Every fault that was ever injected.
#[derive(Debug, Clone, Default)]
pub struct Registry {
    all: SortedMap<FaultId, Entry>,
    armed: SortedSet<FaultId>,
    /// The nodes that have had bit rot, which outlasts its fault.
    corrupted_nodes: SortedSet<NodeId>,
    /// The number of times that a fault which can close a connection has fired.
    closing_firings: u64,
    /// The requests of the `FaultFired` events that the trace still has, in order.
    fired_requests: VecDeque<(EventId, FaultedRequest)>,
}

#[derive(Debug, Clone)]
struct Entry {
    fault: Fault,
    fired: u64,
    /// The reason that an immediate fault had no effect.
    no_effect: Option<String>,
    hits: SortedMap<Path, Hit>,
}

impl Registry {
    /// Registers a fault as armed.
    pub(crate) fn arm(&mut self, id: FaultId, fault: Fault) {
        if let Fault::Disk { node, fault: DiskFault::BitRot { .. } } = &fault {
            self.corrupted_nodes.insert(*node);
        }
        self.all.insert(id, Entry { fault, fired: 0, no_effect: None, hits: SortedMap::new() });
        self.armed.insert(id);
    }

    /// Disarms a fault. Returns `false` if it was not armed.
    pub(crate) fn disarm(&mut self, id: FaultId) -> bool {
        self.armed.remove(&id)
    }

    /// Increments the fault's fire count and records a `FaultFired` trace event.
    pub(crate) fn fired(
        &mut self,
        id: FaultId,
        at: Timestamp,
        node: Option<NodeId>,
        trace: &mut Trace,
        text: impl FnOnce() -> String,
    ) {
        if let Some(entry) = self.all.get_mut(&id) {
            entry.fired += 1;
            self.closing_firings += u64::from(closes_connection(&entry.fault));
        }
        if trace.is_enabled() {
            trace.record(at, node, TraceKind::FaultFired { fault: id.0, text: text() });
        }
    }

    /// Records the path of a message at which a fault has fired.
    pub(crate) fn hit(
        &mut self,
        id: FaultId,
        path: Path,
        at: Timestamp,
        first_hit: impl FnOnce(&Fault) -> Hit,
    ) {
        if let Some(Entry { fault, hits, .. }) = self.all.get_mut(&id) {
            hits.entry(path).or_insert_with(|| first_hit(fault)).last = at;
        }
    }

    /// Iterates over the paths on which any fault has fired, by fault.
    pub fn hits(&self) -> impl DoubleEndedIterator<Item = (FaultId, &Path, &Hit)> {
        self.all.iter().flat_map(|(id, entry)| entry.hits.iter().map(|(path, hit)| (*id, path, hit)))
    }

    /// Like [`Registry::hits`], for the faults that are armed.
    pub fn armed_hits(&self) -> impl Iterator<Item = (FaultId, &Path, &Hit)> {
        self.armed.iter().flat_map(|id| self.all[id].hits.iter().map(|(path, hit)| (*id, path, hit)))
    }

    /// Makes an immediate fault count as unfired. Its `FaultFired` event remains, because the
    /// digests of recordings include it.
    pub(crate) fn set_no_effect(&mut self, id: FaultId, reason: String) {
        if let Some(entry) = self.all.get_mut(&id) {
            entry.fired = 0;
            entry.no_effect = Some(reason);
        }
    }

    /// Returns the reason that an immediate fault had no effect.
    pub(crate) fn no_effect(&self, id: FaultId) -> Option<&str> {
        self.all.get(&id)?.no_effect.as_deref()
    }

    /// Attaches a request to the latest event of the trace.
    pub(crate) fn attach_request(&mut self, trace: &Trace, request: FaultedRequest) {
        let Some(available) = trace.available_ids() else { return };
        let expired = self.fired_requests.partition_point(|(id, _)| id < available.start());
        self.fired_requests.drain(..expired);
        self.fired_requests.push_back((*available.end(), request));
    }

    pub(crate) fn fired_request(&self, event: EventId) -> Option<FaultedRequest> {
        let index = self.fired_requests.binary_search_by_key(&event, |(id, _)| *id).ok()?;
        Some(self.fired_requests[index].1)
    }

    pub fn get(&self, id: FaultId) -> Option<&Fault> {
        self.all.get(&id).map(|entry| &entry.fault)
    }

    pub fn has_fired(&self, id: FaultId) -> bool {
        self.all.get(&id).is_some_and(|entry| entry.fired > 0)
    }

    pub fn is_armed(&self, id: FaultId) -> bool {
        self.armed.contains(&id)
    }

    pub fn armed(&self) -> impl Iterator<Item = (FaultId, &Fault)> {
        self.armed.iter().filter_map(|id| Some((*id, self.get(*id)?)))
    }

    /// Returns `true` if no fault was ever injected.
    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(crate) fn next_id(&self) -> FaultId {
        FaultId(self.all.last_key_value().map_or(0, |(id, _)| id.0.saturating_add(1)))
    }

    pub(crate) fn info(&self, id: FaultId) -> Option<FaultStatus> {
        let Entry { fault, fired, .. } = self.all.get(&id)?;
        Some(FaultStatus { id, fault: fault.clone(), armed: self.is_armed(id), fired: *fired, held: 0 })
    }

    pub fn infos(&self) -> impl Iterator<Item = FaultStatus> {
        self.all.keys().filter_map(|id| self.info(*id))
    }

    pub(crate) const fn corrupted_nodes(&self) -> &SortedSet<NodeId> {
        &self.corrupted_nodes
    }

    pub(crate) const fn closing_firings(&self) -> u64 {
        self.closing_firings
    }
}

/// Returns whether a fault can close the connection of the request at which it fires.
const fn closes_connection(fault: &Fault) -> bool {
    let Fault::Request(fault) = fault else {
        return matches!(fault, Fault::LimitApiVersion { .. });
    };
    matches!(
        fault.action,
        RequestAction::CloseBefore | RequestAction::CloseAfter | RequestAction::Truncate { .. }
    )
}
