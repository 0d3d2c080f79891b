//! The faults that were corrected after a release, and that its recordings replay as they were.

use klamm_wire::legacy_errors;

use super::{ClusterFault, CutMode, DiskFault, Fault, FaultSpec, LogWork, NetworkFault, RequestAction};

/// A release of klamm after which the effects of some faults were corrected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum FormerRelease {
    /// 0.3.0 and earlier.
    V0_3,
    /// 0.4.0 and earlier.
    V0_4,
}

impl FaultSpec {
    /// Returns `true` if the fault was corrected right after this release, or is built on one that
    /// was.
    pub(crate) fn was_corrected_after(&self, release: FormerRelease) -> bool {
        match release {
            FormerRelease::V0_3 => self.was_corrected_after_0_3(),
            FormerRelease::V0_4 => self.was_corrected_after_0_4(),
        }
    }

    const fn was_corrected_after_0_3(&self) -> bool {
        self.request_fault().is_some()
            || matches!(
                self,
                Self::NotEnoughReplicas { .. }
                    | Self::ExpireCredentials
                    | Self::Redeliver { .. }
                    | Self::Basic(
                        Fault::Breakpoint(_)
                            | Fault::Disk { fault: DiskFault::Slow { .. }, .. }
                            | Fault::Network(
                                NetworkFault::Cut { fate: CutMode::Lost, .. }
                                    | NetworkFault::Partition { fate: CutMode::Lost, .. }
                            )
                    )
            )
    }

    fn was_corrected_after_0_4(&self) -> bool {
        if let Some(fault) = self.request_fault() {
            return matches!(fault.action, RequestAction::Error(error) if legacy_errors::is_replaced(error));
        }
        matches!(
            self,
            Self::TimeOutTransaction { .. }
                | Self::TimeOutNextTransaction { .. }
                | Self::RebalanceMidBatch { .. }
                | Self::Redeliver { .. }
                | Self::Basic(Fault::Cluster(ClusterFault::Log {
                    work: LogWork::ApplyRetention | LogWork::Compact,
                    ..
                }))
        )
    }
}
