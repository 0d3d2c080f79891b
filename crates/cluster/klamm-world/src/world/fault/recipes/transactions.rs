//! Faults that time out a transaction.

use klamm_common::state::TransactionState;
use klamm_common::{Incoming, NodeId};
use klamm_wire::{Request, StrBytes};

use crate::event::Event;
use crate::fault::armed::AbortingTransaction;
use crate::fault::{FaultError, FaultId};
use crate::input::Output;
use crate::world::World;

impl World {
    /// Returns the coordinator of a producer's open transaction, if that transaction can time out.
    pub(super) fn open_transaction(&self, transactional_id: &StrBytes) -> Result<NodeId, FaultError> {
        let (coordinator, view) = self.check_transactional_id(transactional_id)?;
        let reason = if view.state != TransactionState::Ongoing {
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
        Err(FaultError::Invalid(format!("cannot time out the transaction of {transactional_id}: {reason}")))
    }

    /// Returns the transactional id in `request`, if it matches `filter` and the request commits an
    /// open transaction that `node` coordinates.
    pub(super) fn committing_producer<'a>(
        &self,
        node: NodeId,
        filter: &StrBytes,
        request: &'a Request,
    ) -> Option<&'a StrBytes> {
        let Request::EndTxn(end) = request else { return None };
        let id = &end.transactional_id.0;
        let is_selected = end.committed && self.faults.id_syntax.matches(filter, id);
        (is_selected && self.open_transaction(id) == Ok(node)).then_some(id)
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
        if !self.faults.acts_as_in_0_4
            && self.is_writing_abort(coordinator, transactional_id)
            && let Some(slot) = self.slot(coordinator)
        {
            self.faults.aborting.push(AbortingTransaction {
                transactional_id: transactional_id.clone(),
                coordinator,
                incarnation: self.slots[slot].incarnation,
                held: Vec::new(),
            });
        }
    }

    /// Holds an EndTxn request while its coordinator writes the abort that a fault has caused, and
    /// returns any other request. The producer would get `CONCURRENT_TRANSACTIONS` instead of the
    /// error for a transaction that has timed out.
    pub(crate) fn hold_until_aborted(&mut self, node: NodeId, incoming: Incoming) -> Option<Incoming> {
        let Request::EndTxn(end) = &*incoming.request else { return Some(incoming) };
        let is_same = |transaction: &&mut AbortingTransaction| {
            transaction.coordinator == node && transaction.transactional_id == end.transactional_id.0
        };
        let Some(transaction) = self.faults.aborting.iter_mut().find(is_same) else { return Some(incoming) };
        transaction.held.push(incoming);
        None
    }

    /// Releases the requests of the transactions whose abort has been written, or has failed.
    pub(crate) fn release_aborted_transactions(&mut self) {
        for transaction in std::mem::take(&mut self.faults.aborting) {
            if self.is_writing_abort(transaction.coordinator, &transaction.transactional_id) {
                self.faults.aborting.push(transaction);
                continue;
            }
            let AbortingTransaction { coordinator: node, incarnation, held, .. } = transaction;
            for incoming in held {
                let event = Event::Handle { node, incarnation, incoming: Box::new(incoming) };
                self.schedule.push(self.now(), self.now(), event);
            }
        }
    }

    fn is_writing_abort(&self, coordinator: NodeId, transactional_id: &StrBytes) -> bool {
        let view = self.broker(coordinator).and_then(|broker| broker.transactions().remove(transactional_id));
        view.is_some_and(|view| view.pending == Some(TransactionState::PrepareAbort))
    }
}
