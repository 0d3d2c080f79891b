//! Faults that time out a transaction.

use klamm_common::NodeId;
use klamm_wire::{Request, StrBytes};

use crate::fault::{FaultError, FaultId};
use crate::input::Output;
use crate::world::World;

impl World {
    /// Returns the coordinator of a producer's open transaction, if that transaction can time out.
    pub(super) fn open_transaction(&self, transactional_id: &StrBytes) -> Result<NodeId, FaultError> {
        let (coordinator, view) = self.check_transactional_id(transactional_id)?;
        let reason = if view.state != "Ongoing" {
            format!("it has no open transaction (its state is {}); send a record in one first", view.state)
        } else if view.pending.is_some() {
            "its coordinator is still writing a change to it; try again when that has completed".to_owned()
        } else if view.timeout_ms == i32::MAX {
            "it uses two-phase commit, which has no timeout".to_owned()
        } else if !self.is_responsive(coordinator) {
            "its coordinator is paused; resume that broker first".to_owned()
        } else {
            return Ok(coordinator);
        };
        Err(FaultError::Senseless(format!("cannot time out the transaction of {transactional_id}: {reason}")))
    }

    /// Returns `true` if `request` commits an open transaction that `node` coordinates.
    pub(super) fn commits_transaction(
        &self,
        node: NodeId,
        transactional_id: &StrBytes,
        request: &Request,
    ) -> bool {
        matches!(request, Request::EndTxn(end) if end.committed && end.transactional_id.0 == *transactional_id)
            && self.open_transaction(transactional_id) == Ok(node)
    }

    /// Makes a coordinator abort an open transaction as timed out.
    pub(super) fn time_out_transaction(
        &mut self,
        id: FaultId,
        coordinator: NodeId,
        transactional_id: &StrBytes,
        out: &mut Vec<Output>,
    ) {
        self.fire_once(id, coordinator, || format!("timed out the transaction of {transactional_id}"));
        self.step_broker(coordinator, out, |broker, ctx| broker.time_out_transaction(ctx, transactional_id));
    }
}
