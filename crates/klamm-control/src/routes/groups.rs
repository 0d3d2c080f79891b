//! Endpoints for groups, as seen by their coordinators.

use klamm_shapes::groups;

use crate::refusal::Refusal;
use crate::route::{Route, get};

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(("GET", "/v1/groups"), "groups", "Lists all groups.", |served, _| {
            Ok(served.server().look(groups))
        }),
        get(("GET", "/v1/groups/{group}"), "group", "Returns a group.", |served, ask| {
            let found = served.server().look(groups).into_iter().find(|group| group.id == ask.name(0));
            found.ok_or_else(|| {
                Refusal::unknown("GROUP_ID_NOT_FOUND", format!("group {:?} does not exist", ask.name(0)))
            })
        }),
    ]
}
