//! The injected faults: their matching, their effect on messages, and their status.

use std::time::Duration;

use klamm_common::{NodeId, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::{Api, Response};
use klamm_world::fault::{
    CutMode, Fault, FaultError, FaultId, FaultStatus, Link, MatchedRequest, MessageFilter, NetworkFault,
    NetworkRules, OUTSIDE, Passage, Peer, RequestAction, RequestOrigin,
};
use klamm_world::selection::{Arrival, RequestRule, Selection};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

/// The hint appended to errors about unsupported faults.
const PROXY_LIMITS: &str = "a proxy can only inject faults into client requests and responses, and cut, slow or \
     reset links between clients and brokers";

/// All injected faults, including those that have ended.
#[derive(Debug)]
pub(crate) struct Faults {
    seed: u64,
    started_at: Instant,
    state: Mutex<State>,
    /// Wakes held messages when a fault is healed.
    changed: watch::Sender<()>,
}

#[derive(Debug, Default)]
struct State {
    faults: SortedMap<FaultId, Entry>,
    network: NetworkRules,
    /// The armed request faults, ordered by id.
    rules: Vec<RequestRule>,
}

#[derive(Debug)]
struct Entry {
    status: FaultStatus,
    /// Whether the fault was healed explicitly, as opposed to exhausted.
    is_healed: bool,
}

/// The effect of network faults on a message.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Delivery {
    /// Delivered after this delay.
    Delayed(Duration),
    /// Held until this fault is healed.
    Held(FaultId),
    Lost,
}

impl Faults {
    pub(crate) fn new(seed: u64) -> Self {
        Self { seed, started_at: Instant::now(), state: Mutex::default(), changed: watch::Sender::new(()) }
    }

    /// Arms a fault under the next free id. If `done` is set, the fault is instantaneous and is
    /// recorded as fired and ended.
    pub(crate) fn arm(&self, fault: Fault, done: bool) -> FaultId {
        let mut state = self.state.lock();
        let id = next_id(&state);
        if let (Fault::Network(fault), false) = (&fault, done) {
            state.network.arm(id, fault.clone());
        }
        if let Fault::Request(fault) = &fault {
            state.rules.push(RequestRule::new(self.seed, id, fault.on.clone(), fault.action));
        }
        let status = FaultStatus { id, fault, armed: !done, fired: done.into(), held: 0 };
        state.faults.insert(id, Entry { status, is_healed: false });
        id
    }

    pub(crate) fn next_id(&self) -> FaultId {
        next_id(&self.state.lock())
    }

    pub(crate) fn heal(&self, id: FaultId) -> Result<(), FaultError> {
        let mut state = self.state.lock();
        let entry = state.faults.get_mut(&id).ok_or(FaultError::NoFault(id))?;
        if !entry.status.armed {
            return Err(FaultError::Ended(id));
        }
        entry.status.armed = false;
        entry.is_healed = true;
        state.network.disarm(id);
        state.rules.retain(|rule| rule.id != id);
        self.changed.send_replace(());
        Ok(())
    }

    pub(crate) fn statuses(&self) -> Vec<FaultStatus> {
        self.state.lock().faults.values().map(|entry| entry.status.clone()).collect()
    }

    /// Returns whether a fault may match the request, which must then be decoded.
    pub(crate) fn may_match(&self, header: &MatchedRequest<'_>) -> bool {
        self.state.lock().rules.iter().any(|rule| rule.may_match(header))
    }

    /// Returns whether a fault that may match the request filters by topic.
    pub(crate) fn needs_topics(&self, header: &MatchedRequest<'_>) -> bool {
        self.state.lock().rules.iter().any(|rule| rule.names_topics() && rule.may_match(header))
    }

    /// Returns the faults that apply to a request. A request fault counts as fired now, and a
    /// response fault [when the response arrives](Self::record_fired).
    pub(crate) fn select(&self, arrival: Arrival<'_>) -> Selection {
        let mut state = self.state.lock();
        let selection = Selection::new(&mut state.rules, arrival, &|_| true);
        let immediate = selection.action.filter(|(_, action)| !action.applies_to_response());
        let errors = selection.errors.iter().map(|(id, _)| *id);
        state.update(errors.chain(immediate.map(|(id, _)| id)));
        selection
    }

    /// Puts the selected errors into a response, which is `None` for `acks=0`. Returns `true` if
    /// the connection must be closed instead.
    pub(crate) fn complete(&self, selection: &Selection, response: Option<&mut Response>) -> bool {
        let mut state = self.state.lock();
        let cannot_respond = response.is_none() && !selection.errors.is_empty();
        let fired = selection.complete(&mut state.rules, response);
        state.update(fired.iter().map(|(id, _)| *id));
        cannot_respond || fired.iter().any(|(_, action)| *action == RequestAction::CloseAfter)
    }

    /// Warns if an error that has just failed a whole request for the first time names a topic.
    pub(crate) fn warn_about_other_partitions(&self, id: FaultId) {
        if let Some(Entry { status: FaultStatus { fault: Fault::Request(fault), fired: 1, .. }, .. }) =
            self.state.lock().faults.get(&id)
            && fault.on.names_topics()
        {
            tracing::warn!(
                "fault {id} ({fault}) also fails any other partitions of the share session, because a \
                 proxy cannot split a ShareFetch request; use a klamm cluster to fail only some"
            );
        }
    }

    /// Returns whether the fault has been healed, for example between a request and its response.
    pub(crate) fn is_healed(&self, id: FaultId) -> bool {
        self.state.lock().faults.get(&id).is_none_or(|entry| entry.is_healed)
    }

    /// Counts a response that a fault has affected.
    pub(crate) fn record_fired(&self, id: FaultId) {
        if let Some(entry) = self.state.lock().faults.get_mut(&id) {
            entry.status.fired += 1;
        }
    }

    /// Applies the network faults to a message of `bytes` bytes between a client and a broker.
    pub(crate) fn delivery(
        &self,
        broker: NodeId,
        kind: MessageFilter,
        bytes: usize,
        sent_at: Instant,
    ) -> Delivery {
        let now = Timestamp(u64::try_from((sent_at - self.started_at).as_nanos()).unwrap_or(u64::MAX));
        let direction = if kind == MessageFilter::Requests { (OUTSIDE, broker) } else { (broker, OUTSIDE) };
        let mut state = self.state.lock();
        let State { faults, network, .. } = &mut *state;
        let mut fired = |id| {
            if let Some(entry) = faults.get_mut(&id) {
                entry.status.fired += 1;
            }
        };
        match network.passage((now, self.seed), direction, kind, || bytes as u64) {
            Passage::Arrives(delays) => {
                delays.iter().for_each(|(id, _)| fired(*id));
                Delivery::Delayed(delays.iter().map(|(_, by)| *by).sum())
            }
            Passage::Stopped(id, fate) => {
                fired(id);
                if fate == CutMode::Held { Delivery::Held(id) } else { Delivery::Lost }
            }
        }
    }

    /// Holds a message until a fault is healed.
    pub(crate) async fn hold(&self, id: FaultId) {
        let _held = Held::new(self, id);
        let mut changed = self.changed.subscribe();
        while !self.is_healed(id) {
            if changed.changed().await.is_err() {
                return;
            }
        }
    }

    fn count_held(&self, id: FaultId, change: impl Fn(usize) -> usize) {
        if let Some(entry) = self.state.lock().faults.get_mut(&id) {
            entry.status.held = change(entry.status.held);
        }
    }
}

impl State {
    /// Counts the faults that have fired, and ends those that are exhausted.
    fn update(&mut self, fired: impl Iterator<Item = FaultId>) {
        for id in fired {
            if let Some(entry) = self.faults.get_mut(&id) {
                entry.status.fired += 1;
            }
        }
        for rule in self.rules.extract_if(.., |rule| rule.has_ended()) {
            if let Some(entry) = self.faults.get_mut(&rule.id) {
                entry.status.armed = false;
            }
        }
    }
}

fn next_id(state: &State) -> FaultId {
    FaultId(state.faults.last_key_value().map_or(0, |(id, _)| id.0.saturating_add(1)))
}

/// A guard that counts a message as held by a fault.
struct Held<'a>(&'a Faults, FaultId);

impl<'a> Held<'a> {
    fn new(faults: &'a Faults, id: FaultId) -> Self {
        faults.count_held(id, |held| held + 1);
        Self(faults, id)
    }
}

impl Drop for Held<'_> {
    fn drop(&mut self) {
        self.0.count_held(self.1, |held| held.saturating_sub(1));
    }
}

/// Checks that a proxy in front of these brokers can inject the fault.
pub(crate) fn validate_fault(fault: &Fault, brokers: &[NodeId]) -> Result<(), FaultError> {
    let invalid = |reason: String| Err(FaultError::Invalid(reason));
    let known = |node: NodeId| {
        if brokers.contains(&node) {
            return Ok(());
        }
        let ids: Vec<_> = brokers.iter().map(ToString::to_string).collect();
        Err(FaultError::NoNode { node, known: format!("the brokers are {}", ids.join(", ")) })
    };
    match fault {
        Fault::Request(fault) => {
            if fault.on.names_coordinator_key() || fault.errors_after_handling {
                return invalid("this fault requires a klamm cluster".to_owned());
            }
            if fault.on.count == Some(0) {
                return invalid("the fault's request count must be at least 1".to_owned());
            }
            if matches!(fault.on.from, Some(RequestOrigin::Nodes | RequestOrigin::Node(_))) {
                return invalid(format!(
                    "cannot inject faults into requests sent by brokers; {PROXY_LIMITS}"
                ));
            }
            if let (RequestAction::Error(_), Some(api)) = (fault.action, fault.on.api)
                && !Api::of(api).served
            {
                return invalid(format!(
                    "klamm cannot build an error response for {api:?}; drop the request or close the \
                     connection instead"
                ));
            }
            fault.on.to.map_or(Ok(()), known)
        }
        Fault::Network(
            NetworkFault::Cut { link, .. }
            | NetworkFault::Latency { link, .. }
            | NetworkFault::Jitter { link, .. }
            | NetworkFault::Bandwidth { link, .. }
            | NetworkFault::Reset { link },
        ) => {
            if let Fault::Network(NetworkFault::Bandwidth { bytes_per_second: 0, .. }) = fault {
                return invalid("bandwidth must be greater than 0; use a cut to block the link".to_owned());
            }
            let Link { from, to, .. } = *link;
            match (from, to) {
                (Peer::Clients | Peer::Anyone, Peer::Node(node))
                | (Peer::Node(node), Peer::Clients | Peer::Anyone) => known(node),
                (Peer::Clients | Peer::Anyone, Peer::Anyone) | (Peer::Anyone, Peer::Clients) => Ok(()),
                _ => invalid(format!("{link} does not pass through this proxy; {PROXY_LIMITS}")),
            }
        }
        _ => invalid(format!("`{fault}` requires klamm's own brokers; {PROXY_LIMITS}")),
    }
}
