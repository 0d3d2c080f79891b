//! Endpoints for the cluster as a whole.

use klamm_shapes::{Cluster, Snapshot};

use super::nodes::addresses;
use crate::refusal::Refusal;
use crate::route::{Route, get};
use crate::served::Served;

fn cluster(served: &Served) -> Result<Cluster, Refusal> {
    let server = served.server();
    Ok(server.look(|world| Cluster::new(world, &addresses(&server))))
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(("GET", "/v1/cluster"), "cluster", "Returns the cluster's addresses and nodes.", |served, _| {
            cluster(served)
        }),
        get(
            ("GET", "/v1/snapshot"),
            "snapshot",
            "Returns a snapshot of the whole cluster, including every partition and group.",
            |served, _| {
                let server = served.server();
                Ok(server.look(|world| Snapshot::new(world, &addresses(&server))))
            },
        ),
        get(
            ("POST", "/v1/reset"),
            "reset",
            "Resets the cluster to its startup configuration, at the same addresses. All topics, \
             records, groups, faults and step state are discarded, and the clock runs again. Clients \
             must reconnect.",
            |served, _| {
                served.renew()?;
                cluster(served)
            },
        ),
    ]
}
