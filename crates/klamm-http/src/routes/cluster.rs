//! Endpoints for the cluster as a whole.

use klamm_json::{Cluster, Snapshot};

use super::nodes::addresses;
use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::route::{Route, get};

fn cluster(hosted: &HostedCluster) -> Result<Cluster, ApiError> {
    let server = hosted.server();
    Ok(server.inspect(|world| Cluster::new(world, &addresses(&server))))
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
                Ok(server.inspect(|world| Snapshot::new(world, &addresses(&server))))
            },
        ),
        get(
            ("POST", "/v1/reset"),
            "reset",
            "Resets the cluster to its startup configuration, at the same addresses. All topics, \
             records, groups, faults and step state are discarded, and the clock runs again. Clients \
             must reconnect.",
            |hosted, _| {
                hosted.reset()?;
                cluster(hosted)
            },
        ),
    ]
}
