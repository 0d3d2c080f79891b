//! Breakpoints. Most hold the message that leaves or reaches the named point. The others hold a
//! continuation inside the broker.

use klamm_common::breakpoint::BreakpointKind;
use klamm_common::{NodeId, TopicPartition};
use klamm_wire::ApiKey;

use crate::fault::armed::ExtraFilter;
use crate::fault::{Breakpoint, Fault, FaultId, RequestAction, RequestMatch, RequestOrigin};
use crate::input::Output;
use crate::node::Node;
use crate::world::World;

impl World {
    pub(crate) fn arm_breakpoint(&mut self, id: FaultId, breakpoint: Breakpoint, out: &mut Vec<Output>) {
        let Breakpoint { at, node, partition, nth } = breakpoint;
        let mut on = match at {
            BreakpointKind::AfterAppendBeforeAck => {
                RequestMatch { to: node, ..RequestMatch::api(ApiKey::Produce) }
            }
            BreakpointKind::AlterPartitionInFlight | BreakpointKind::AlterPartitionResponseInFlight => {
                let from = node.map(RequestOrigin::Node);
                RequestMatch { from, ..RequestMatch::api(ApiKey::AlterPartition) }
            }
            BreakpointKind::FollowerFetchResponseInFlight => {
                let from = node.map(RequestOrigin::Node);
                RequestMatch { from, ..RequestMatch::api(ApiKey::Fetch) }
            }
            BreakpointKind::AfterMetadataAppendBeforeReplication => {
                RequestMatch { to: node, ..RequestMatch::api(ApiKey::Fetch) }
            }
            BreakpointKind::AfterHwAdvanceBeforePurgatory
            | BreakpointKind::BetweenTruncateAndFetch
            | BreakpointKind::CoordinatorLoading => {
                for slot in 0..self.slots.len() {
                    if node.is_none_or(|node| self.slots[slot].id == node) {
                        self.arm_in_broker(slot, id, at, partition.as_ref(), nth, out);
                    }
                }
                return;
            }
        };
        if let Some(partition) = partition {
            on = on.topic_partition(&partition);
        }
        on.skip = nth.saturating_sub(1);
        let (only, action) = match at {
            BreakpointKind::AlterPartitionInFlight => (ExtraFilter::All, RequestAction::Hold),
            BreakpointKind::FollowerFetchResponseInFlight => {
                (ExtraFilter::ReplicaFetchResponses, RequestAction::HoldResponse)
            }
            BreakpointKind::AfterMetadataAppendBeforeReplication => {
                (ExtraFilter::QuorumFetchResponses, RequestAction::HoldResponse)
            }
            _ => (ExtraFilter::All, RequestAction::HoldResponse),
        };
        self.arm_request(id, on, only, action);
    }

    fn arm_in_broker(
        &mut self,
        slot: usize,
        id: FaultId,
        at: BreakpointKind,
        partition: Option<&TopicPartition>,
        nth: u32,
        _: &mut Vec<Output>,
    ) {
        if let Some(Node::Broker(broker)) = &mut self.slots[slot].node {
            broker.arm_breakpoint(id.0, at, partition.cloned(), nth);
        }
    }

    /// Arms the in-broker breakpoints of a broker that is starting.
    pub(crate) fn arm_breakpoints_of(&mut self, slot: usize, out: &mut Vec<Output>) {
        let node = self.slots[slot].id;
        let armed: Vec<_> = self
            .faults
            .registry
            .armed()
            .filter_map(|(id, fault)| match fault {
                Fault::Breakpoint(breakpoint) if breakpoint.node.is_none_or(|only| only == node) => {
                    Some((id, breakpoint.clone()))
                }
                _ => None,
            })
            .collect();
        for (id, Breakpoint { at, partition, nth, .. }) in armed {
            if matches!(
                at,
                BreakpointKind::AfterHwAdvanceBeforePurgatory
                    | BreakpointKind::BetweenTruncateAndFetch
                    | BreakpointKind::CoordinatorLoading
            ) {
                self.arm_in_broker(slot, id, at, partition.as_ref(), nth, out);
            }
        }
    }

    /// Handles a broker reaching an in-broker breakpoint.
    pub(crate) fn on_breakpoint_reached(
        &mut self,
        node: NodeId,
        fault: u32,
        at: BreakpointKind,
        partition: &TopicPartition,
    ) {
        let id = FaultId(fault);
        self.fired(id, Some(node), || format!("{at} at {partition}"));
        if at == BreakpointKind::BetweenTruncateAndFetch
            && !self.faults.requests.iter().any(|rule| rule.id == id)
        {
            // The step continues, but the next fetch is held in transit.
            let fetches = RequestMatch::api(ApiKey::Fetch).from_node(node);
            self.arm_request(id, fetches, ExtraFilter::ReplicaFetches, RequestAction::Hold);
        }
    }

    /// Returns the number of continuations that brokers hold for a breakpoint.
    pub(crate) fn held_in_brokers(&self, id: FaultId) -> usize {
        let held = self.slots.iter().map(|slot| match &slot.node {
            Some(Node::Broker(broker)) => broker.held_by_breakpoint(id.0),
            _ => 0,
        });
        held.sum()
    }

    pub(crate) fn release_breakpoint(&mut self, id: FaultId, out: &mut Vec<Output>) {
        self.disarm_request(id);
        for slot in 0..self.slots.len() {
            self.run_step(slot, out, |node, ctx| {
                if let Node::Broker(broker) = node {
                    broker.release_breakpoint(ctx, id.0);
                }
            });
        }
    }
}
