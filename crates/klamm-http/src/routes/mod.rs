//! The route table, in the order of the OpenAPI description.

mod clock;
mod cluster;
mod explain;
mod exploration;
mod faults;
mod findings;
mod groups;
mod metrics;
mod nodes;
mod proxied;
mod recording;
mod records;
mod report;
mod steps;
mod timeline;
mod timeline_entry;
mod topics;
mod trace;

pub(crate) use self::proxied::Proxied;
use crate::route::Route;

/// Returns all routes.
pub(crate) fn routes() -> Vec<Route> {
    let parts = [
        cluster::routes(),
        nodes::routes(),
        topics::routes(),
        records::routes(),
        groups::routes(),
        metrics::routes(),
        clock::routes(),
        steps::routes(),
        faults::routes(),
        exploration::routes(),
        trace::routes(),
        timeline::routes(),
        explain::routes(),
        findings::routes(),
        recording::routes(),
        report::routes(),
    ];
    parts.into_iter().flatten().collect()
}
