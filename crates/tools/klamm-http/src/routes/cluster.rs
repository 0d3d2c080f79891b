//! Endpoints for the cluster as a whole.

use std::time::Duration;

use klamm_diagnosis::report::views::{Cluster, Snapshot};
use klamm_scenario::Session;
use klamm_server::{NodeError, RestoreError, Server, block_on};
use klamm_world::World;

use super::nodes::addresses;
use super::steps::SessionResult;
use crate::error::ApiError;
use crate::hosted::{HostedCluster, cluster_dead_error};
use crate::request::ApiRequest;
use crate::route::{Route, get};

/// The real time within which a restored cluster must recover.
pub(super) const RESTORE_TIMEOUT: Duration = Duration::from_secs(30);

/// Describes a server's cluster, whose world is `world`.
pub(super) fn describe(server: &Server, world: &World) -> Cluster {
    let mut cluster = Cluster::new(world, &addresses(server));
    cluster.schema_registry = server.schema_registry_url().map(str::to_owned);
    cluster.bootstrap_controllers = server.bootstrap_controllers();
    cluster
}

fn cluster(hosted: &HostedCluster) -> Result<Cluster, ApiError> {
    let server = hosted.server();
    Ok(server.inspect(|world| describe(&server, world)))
}

pub(super) fn restore_error(error: RestoreError) -> ApiError {
    match error {
        RestoreError::Node(NodeError::Dead(reason)) => cluster_dead_error(&reason),
        error => ApiError::conflict("IMPOSSIBLE", error.to_string()),
    }
}

fn restore(hosted: &HostedCluster, request: &ApiRequest) -> Result<SessionResult, ApiError> {
    let unfired = hosted.run_steps(request, Session::end)?;
    block_on(hosted.running_server()?.restore(RESTORE_TIMEOUT)).map_err(restore_error)?;
    // The recovery does not belong to the next session.
    hosted.run_steps(request, Session::end)?;
    hosted.start_session();
    Ok(unfired.into())
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(("GET", "/v1/cluster"), "cluster", "Returns the cluster's addresses and nodes.", |hosted, _| {
            cluster(hosted)
        }),
        get(
            ("GET", "/v1/snapshot"),
            "snapshot",
            "Returns a snapshot of the whole cluster, including every partition and group.",
            |hosted, _| {
                let server = hosted.server();
                Ok(server.inspect(|world| Snapshot::new(world, describe(&server, world))))
            },
        ),
        get(
            ("POST", "/v1/reset"),
            "reset",
            "Resets the cluster to its startup configuration, at the same addresses. All topics, \
             records, groups, faults and step state are discarded, and the clock runs again. Clients \
             must be created again.",
            |hosted, _| {
                hosted.reset()?;
                cluster(hosted)
            },
        ),
        get(
            ("POST", "/v1/restore"),
            "restore",
            "Ends the step session, heals all faults, starts all nodes and lets the clock run at normal \
             speed. Topics, groups and connections remain. Responds once all replicas are in sync and \
             the preferred leaders are elected, and reports the faults that never fired.",
            restore,
        ),
    ]
}
