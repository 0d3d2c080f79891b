//! The route table, in the order of the OpenAPI description.

mod clock;
mod cluster;
mod coordinators;
mod explain;
mod exploration;
mod faults;
mod findings;
mod group_offsets;
mod groups;
mod metrics;
mod nodes;
mod overview;
mod produce;
mod proxied;
mod recording;
mod records;
mod report;
mod requests;
mod scopes;
mod search;
pub(crate) mod steps;
mod subjects;
mod timeline;
mod timeline_entry;
mod topic_details;
mod topics;
mod trace;
mod waits;

pub(crate) use self::proxied::Proxied;
pub(crate) use self::steps::SessionResult;
use crate::route::Route;

/// Returns all routes.
pub(crate) fn routes() -> Vec<Route> {
    let parts = [
        cluster::routes(),
        scopes::routes(),
        overview::routes(),
        nodes::routes(),
        topics::routes(),
        topic_details::routes(),
        records::routes(),
        search::routes(),
        produce::routes(),
        groups::routes(),
        group_offsets::routes(),
        waits::routes(),
        coordinators::routes(),
        subjects::routes(),
        metrics::routes(),
        clock::routes(),
        steps::routes(),
        faults::routes(),
        requests::routes(),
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
