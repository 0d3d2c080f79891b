//! Endpoints that find the coordinator of a group or a transactional id.

use klamm_common::NodeId;
use klamm_world::FaultError;
use schemars::JsonSchema;
use serde::Serialize;

use crate::error::ApiError;
use crate::route::{Route, get};

/// The broker that coordinates a group or a transactional id.
#[derive(Debug, Serialize, JsonSchema)]
struct Coordinator {
    /// The broker's node id.
    coordinator: i32,
}

fn coordinator(found: Result<NodeId, FaultError>) -> Result<Coordinator, ApiError> {
    match found {
        Ok(NodeId(coordinator)) => Ok(Coordinator { coordinator }),
        Err(error) => Err(ApiError::conflict("COORDINATOR_NOT_AVAILABLE", error.to_string())),
    }
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(
            ("GET", "/v1/groups/{group}/coordinator"),
            "groupCoordinator",
            "Returns a group's coordinator. As in Kafka, the group does not have to exist.",
            |hosted, request| {
                coordinator(hosted.server().inspect(|world| world.group_coordinator(request.path_param(0))))
            },
        ),
        get(
            ("GET", "/v1/transactions/{transactional_id}/coordinator"),
            "transactionCoordinator",
            "Returns a transactional id's coordinator.",
            |hosted, request| {
                let id = request.path_param(0);
                coordinator(hosted.server().inspect(|world| world.transaction_coordinator(id)))
            },
        ),
    ]
}
