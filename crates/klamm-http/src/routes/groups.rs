//! Endpoints for groups, as seen by their coordinators.

use klamm_views::groups;

use crate::error::ApiError;
use crate::route::{Route, get};

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(("GET", "/v1/groups"), "groups", "Lists all groups.", |hosted, _| {
            Ok(hosted.server().inspect(groups))
        }),
        get(("GET", "/v1/groups/{group}"), "group", "Returns a group.", |hosted, request| {
            let found =
                hosted.server().inspect(groups).into_iter().find(|group| group.id == request.path_param(0));
            found.ok_or_else(|| {
                ApiError::not_found(
                    "GROUP_ID_NOT_FOUND",
                    format!("group {:?} does not exist", request.path_param(0)),
                )
            })
        }),
    ]
}
