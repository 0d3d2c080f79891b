//! Request faults for one group or transactional id, and errors that follow the handling.

use klamm_wire::StrBytes;

use super::cannot;
use crate::fault::armed::RequestRule;
use crate::fault::{FaultError, FaultId, FaultSpec, RequestAction, RequestFault, RequestFaultOptions};
use crate::world::World;

pub(super) fn for_group(group: &StrBytes) -> RequestFaultOptions {
    RequestFaultOptions { group: Some(group.clone()), ..RequestFaultOptions::default() }
}

impl World {
    /// Checks a request fault, whose group or transactional id need not exist yet.
    pub(super) fn check_request_options(
        &self,
        spec: &FaultSpec,
        fault: &RequestFault,
        options: &RequestFaultOptions,
    ) -> Result<(), FaultError> {
        options.validate(fault.on.api).map_err(|reason| cannot(spec, &reason))?;
        if options.errors_after_handling && !matches!(fault.action, RequestAction::Error(_)) {
            return Err(cannot(spec, "`errors_after_handling` requires an error as the action"));
        }
        self.check_match(&fault.on)
    }

    pub(super) fn arm_with_options(
        &mut self,
        id: FaultId,
        fault: &RequestFault,
        options: RequestFaultOptions,
    ) {
        let mut rule = RequestRule::new(self.settings.seed, id, fault.on.clone(), fault.action);
        rule.options = options;
        self.arm_rule(rule);
    }
}
