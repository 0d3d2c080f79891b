//! The faults that were corrected after a release, and that its recordings replay as they were.

use klamm_wire::legacy_errors;

use super::{ClusterFault, CutMode, DiskFault, Fault, LogWork, NetworkFault, RequestAction};

/// A release of klamm after which the effects of some faults were corrected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum FormerRelease {
    /// 0.3.0 and earlier.
    V0_3,
    /// 0.4.0 and earlier.
    V0_4,
    /// 0.6.0 and earlier.
    V0_6,
}

impl FormerRelease {
    /// Returns `true` if the fault was corrected right after this release, or is built on one that
    /// was.
    pub(crate) fn precedes_correction_of(self, fault: &Fault) -> bool {
        match self {
            Self::V0_3 => was_corrected_after_0_3(fault),
            Self::V0_4 => was_corrected_after_0_4(fault),
            Self::V0_6 => fault.awaited_ids().has_wildcard(),
        }
    }
}

const fn was_corrected_after_0_3(fault: &Fault) -> bool {
    matches!(
        fault,
        Fault::Request(_)
            | Fault::NotEnoughReplicas { .. }
            | Fault::ExpireCredentials
            | Fault::Redeliver { .. }
            | Fault::Breakpoint(_)
            | Fault::Disk { fault: DiskFault::Slow { .. }, .. }
            | Fault::Network(
                NetworkFault::Cut { fate: CutMode::Lost, .. }
                    | NetworkFault::Partition { fate: CutMode::Lost, .. }
            )
    )
}

fn was_corrected_after_0_4(fault: &Fault) -> bool {
    if let Fault::Request(fault) = fault {
        return matches!(fault.action, RequestAction::Error(error) if legacy_errors::is_replaced(error));
    }
    matches!(
        fault,
        Fault::TimeOutTransaction { .. }
            | Fault::TimeOutNextTransaction { .. }
            | Fault::RebalanceMidBatch { .. }
            | Fault::Redeliver { .. }
            | Fault::Cluster(ClusterFault::Log { work: LogWork::ApplyRetention | LogWork::Compact, .. })
    )
}
