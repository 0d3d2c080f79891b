//! Endpoints for groups, as seen by their coordinators.

use klamm_diagnosis::report::views::{Group, groups};
use klamm_world::{GroupLookup, World};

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
    hosted.server().inspect(|world| {
        let found = groups(world).into_iter().find(|group| group.id == id);
        found.ok_or_else(|| missing_group(world, id))
    })
}

/// Returns the error for a group that no running broker has.
pub(super) fn missing_group(world: &World, id: &str) -> ApiError {
    if world.look_up_group(&id.to_owned().into()) == GroupLookup::NoCoordinator {
        let message = format!(
            "the coordinator is unavailable, so the state of group {id:?} is unknown; try again when a broker has loaded it"
        );
        return ApiError::conflict("COORDINATOR_NOT_AVAILABLE", message);
    }
    ApiError::not_found("GROUP_ID_NOT_FOUND", format!("group {id:?} does not exist"))
}
