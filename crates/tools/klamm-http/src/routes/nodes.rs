//! Endpoints to inspect brokers and controllers and to control their processes.

use klamm_common::NodeId;
use klamm_diagnosis::report::views::{Node, nodes};
use klamm_server::{NodeError, Server, block_on};
use klamm_world::Fault;
use klamm_world::fault::NodeFault;

use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::request::ApiRequest;
use crate::route::{Route, get};

/// Returns each broker's id and advertised `host:port`.
pub(super) fn addresses(server: &Server) -> Vec<(i32, String)> {
    let brokers = server.brokers().iter();
    brokers.map(|endpoint| (endpoint.id, klamm_common::host_port(&endpoint.host, endpoint.port))).collect()
}

fn all(hosted: &HostedCluster) -> Vec<Node> {
    let server = hosted.server();
    server.inspect(|world| nodes(world, &addresses(&server)))
}

fn node(hosted: &HostedCluster, request: &ApiRequest) -> Result<Node, ApiError> {
    let id = request.int_path_param(0, "the node id")?;
    let all = all(hosted);
    let ids: Vec<_> = all.iter().map(|node| node.id.to_string()).collect();
    let found = all.into_iter().find(|node| node.id == id);
    found.ok_or_else(|| {
        ApiError::not_found(
            "BROKER_ID_NOT_REGISTERED",
            format!("node {id} does not exist; the nodes are {}", ids.join(", ")),
        )
    })
}

fn to_api_error(error: NodeError) -> ApiError {
    ApiError::conflict("NODE_FAILED", error.to_string())
}

/// Creates a route that applies an action to a node's process and returns the node's new state.
fn act(
    path: &'static str,
    name: &'static str,
    doc: &'static str,
    act: impl Fn(&Server, &Node) -> Result<(), ApiError> + Send + Sync + 'static,
) -> Route {
    get(("POST", path), name, doc, move |hosted, request| {
        let before = node(hosted, request)?;
        act(&*hosted.running_server()?, &before)?;
        node(hosted, request)
    })
}

fn inject(server: &Server, node: &Node, fault: NodeFault) -> Result<(), ApiError> {
    let fault = Fault::Node { node: NodeId(node.id), fault };
    server.inject(fault).map(drop).map_err(|error| ApiError::conflict("IMPOSSIBLE", error.to_string()))
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(("GET", "/v1/nodes"), "nodes", "Lists all brokers and controllers.", |hosted, _| Ok(all(hosted))),
        get(("GET", "/v1/nodes/{node}"), "node", "Returns a broker or controller.", node),
        act(
            "/v1/nodes/{node}/stop",
            "stopNode",
            "Shuts a node down gracefully. A broker hands over its leaderships first. Responds once \
             the node is down.",
            |server, node| block_on(server.stop_node(node.id)).map_err(to_api_error),
        ),
        act(
            "/v1/nodes/{node}/start",
            "startNode",
            "Starts a stopped node with its existing disk and port.",
            |server, node| block_on(server.start_node(node.id)).map_err(to_api_error),
        ),
        act(
            "/v1/nodes/{node}/restart",
            "restartNode",
            "Restarts a node with its existing disk and port. A running node is shut down gracefully \
             first.",
            |server, node| {
                if node.up {
                    block_on(server.stop_node(node.id)).map_err(to_api_error)?;
                }
                block_on(server.start_node(node.id)).map_err(to_api_error)
            },
        ),
        act(
            "/v1/nodes/{node}/crash",
            "crashNode",
            "Kills a node's process. All written data survives.",
            |server, node| block_on(server.crash_node(node.id)).map_err(to_api_error),
        ),
        act(
            "/v1/nodes/{node}/power-loss",
            "powerLoss",
            "Simulates a power loss on a node. Only flushed data is guaranteed to survive.",
            |server, node| block_on(server.power_loss(node.id)).map_err(to_api_error),
        ),
        act(
            "/v1/nodes/{node}/silent-power-loss",
            "silentPowerLoss",
            "Simulates a power loss after which nothing responds. Connections stay open and new ones \
             time out, until the node is started.",
            |server, node| block_on(server.silent_power_loss(node.id)).map_err(to_api_error),
        ),
        act(
            "/v1/nodes/{node}/pause",
            "pauseNode",
            "Pauses a node's process, like SIGSTOP. Its connections stay open, but it processes \
             nothing.",
            |server, node| inject(server, node, NodeFault::Pause),
        ),
        act(
            "/v1/nodes/{node}/resume",
            "resumeNode",
            "Resumes a paused node, which then processes all queued messages.",
            |server, node| inject(server, node, NodeFault::Resume),
        ),
    ]
}
