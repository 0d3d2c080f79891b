//! The broker components that request handlers use.

use klamm_coordinator::group::GroupCoordinator;
use klamm_coordinator::share_coordinator::ShareCoordinator;
use klamm_coordinator::transaction::TransactionCoordinator;
use klamm_metadata::Authorizer;

use crate::coordinators::{BrokerHost, Coordinators, PendingCoordinatorWork};
use crate::replication::ReplicaManager;
use crate::services::BrokerServices;
use crate::share::manager::SharePartitionManager;
use crate::telemetry::ClientMetricsManager;

/// The state that a request handler operates on.
#[derive(Debug, Clone)]
pub(crate) struct BrokerComponents {
    /// Configuration, storage, metadata and quotas.
    pub(crate) services: BrokerServices,
    pub(crate) replica_manager: ReplicaManager,
    /// The share partitions that this broker leads.
    pub(crate) share: SharePartitionManager,
    /// Client metrics.
    pub(crate) telemetry: ClientMetricsManager,
    pub(crate) coordinators: Coordinators,
    /// The coordinators' timers and in-flight requests.
    pub(crate) coordinator_work: PendingCoordinatorWork,
}

impl BrokerComponents {
    /// Returns the group coordinator and its host interface.
    pub(crate) fn groups(&mut self) -> (&mut GroupCoordinator, BrokerHost<'_>) {
        let (coordinators, host) = self.with_host();
        (&mut coordinators.groups, host)
    }

    /// Returns the transaction coordinator and its host interface.
    pub(crate) fn transactions(&mut self) -> (&mut TransactionCoordinator, BrokerHost<'_>) {
        let (coordinators, host) = self.with_host();
        (&mut coordinators.transactions, host)
    }

    /// Returns the share coordinator and its host interface.
    pub(crate) fn share_coordinator(&mut self) -> (&mut ShareCoordinator, BrokerHost<'_>) {
        let (coordinators, host) = self.with_host();
        (&mut coordinators.share_coordinator, host)
    }

    /// Returns all coordinators and their host interface.
    pub(crate) fn with_host(&mut self) -> (&mut Coordinators, BrokerHost<'_>) {
        let Self { services, replica_manager, share, coordinators, coordinator_work, .. } = self;
        (
            coordinators,
            BrokerHost {
                services,
                replica_manager,
                share,
                coordinator_work,
                authorizer: Authorizer::default(),
            },
        )
    }
}
