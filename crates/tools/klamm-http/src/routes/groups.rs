//! Endpoints for groups, as seen by their coordinators.

use klamm_diagnosis::report::views::{Group, groups};

use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::request::ApiRequest;
use crate::route::{Route, get};

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(("GET", "/v1/groups"), "groups", "Lists all groups.", |hosted, _| {
            Ok(hosted.server().inspect(groups))
        }),
        get(("GET", "/v1/groups/{group}"), "group", "Returns a group.", group),
    ]
}

/// Returns the group in a request's path.
pub(super) fn group(hosted: &HostedCluster, request: &ApiRequest) -> Result<Group, ApiError> {
    let id = request.path_param(0);
    let found = hosted.server().inspect(groups).into_iter().find(|group| group.id == id);
    found.ok_or_else(|| ApiError::not_found("GROUP_ID_NOT_FOUND", format!("group {id:?} does not exist")))
}
