//! Traces error responses between nodes.

use klamm_common::{CallId, NodeId, TraceKind};
use klamm_wire::Response;

use crate::world::World;

impl World {
    /// Records a trace event for an error response, if the caller is still waiting for it.
    pub(crate) fn trace_error_response(
        &mut self,
        by: NodeId,
        caller: NodeId,
        call: CallId,
        response: &Response,
    ) {
        let Some(event) = TraceKind::from_error_response(by, response) else { return };
        let waits = |slot: usize| self.slots[slot].calls.to(by).any(|open: CallId| open == call);
        if self.slot(caller).is_some_and(waits) {
            self.trace.record(self.now(), Some(caller), event);
        }
    }
}
