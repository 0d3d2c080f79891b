//! Endpoints to inject, inspect and heal faults.

use klamm_server::Server;
use klamm_world::{Command, FaultId, FaultStatus, World};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::steps::{Script, check_injected, invalid_steps_error};
use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::request::ApiRequest;
use crate::route::{Route, get, post, query_json};
use crate::{grammar, wait};

/// A step that injects a fault.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewFault {
    pub(super) step: Script,
}

/// The wait for a fault to fire.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct FiredQuery {
    /// The number of times that the fault must have fired. The default is 1.
    times: Option<u64>,
    /// The maximum real time to wait. The default is `30s`.
    #[schemars(regex(pattern = grammar::TIME))]
    timeout: Option<String>,
}

/// An injected fault.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Fault {
    id: u32,
    /// A human-readable description of the fault.
    text: String,
    /// Whether the fault can still fire.
    armed: bool,
    /// The number of times the fault has fired.
    fired: u64,
    /// The number of messages that the fault is currently holding.
    held: usize,
    /// A warning if the fault has never fired and its topic or group does not exist. Only
    /// `GET /v1/faults` and `GET /v1/faults/{fault}` set it.
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
}

impl From<FaultStatus> for Fault {
    fn from(status: FaultStatus) -> Self {
        Self {
            id: status.id.0,
            text: status.fault.to_string(),
            armed: status.armed,
            fired: status.fired,
            held: status.held,
            warning: None,
        }
    }
}

fn faults(server: &Server) -> Vec<Fault> {
    server.inspect(|world| {
        let describe =
            |info: FaultStatus| Fault { warning: world.unknown_name_warning(info.id), ..info.into() };
        world.faults().into_iter().map(describe).collect()
    })
}

fn fault(hosted: &HostedCluster, request: &ApiRequest) -> Result<Fault, ApiError> {
    let id = request.int_path_param(0, "the fault id")?;
    let found = faults(&hosted.server()).into_iter().find(|fault| i64::from(fault.id) == i64::from(id));
    found.ok_or_else(|| not_found_error(id.into()))
}

fn not_found_error(id: i64) -> ApiError {
    ApiError::not_found("FAULT_NOT_FOUND", format!("fault {id} does not exist"))
}

/// Waits until a fault has fired. `status` returns the fault, and the reason why it has not fired.
pub(super) fn wait_until_fired(
    request: &ApiRequest,
    query: &FiredQuery,
    status: impl Fn() -> Result<(FaultStatus, Option<String>), ApiError>,
) -> Result<Fault, ApiError> {
    let wait = wait::parse(query.times.unwrap_or(1), query.timeout.as_deref())?;
    wait::run(wait, request, |elapsed| {
        let (fault, reason) = status()?;
        let has_fired = wait.poll_fault(&fault, reason.as_deref(), elapsed).map_err(wait::timeout_error)?;
        Ok(has_fired.then(|| Fault::from(fault)))
    })
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(
            ("GET", "/v1/faults"),
            "faults",
            "Lists all injected faults, including those that have ended.",
            |hosted, _| Ok(faults(&hosted.server())),
        ),
        post(
            ("POST", "/v1/faults"),
            "injectFault",
            "Injects a fault, given as a step such as `lose-ack`, `redeliver`, `fault` or `cut`. \
             Returns the resulting faults.",
            Some("step"),
            |hosted, request, NewFault { step }: NewFault| {
                let text = step.text();
                let result = hosted.run_steps(request, |session| session.inject("step", &text))?;
                let (entries, ids) = result.map_err(|errors| invalid_steps_error(&errors))?;
                check_injected(&entries)?;
                let status =
                    |world: &World| ids.iter().filter_map(|id| world.fault(*id)).map(Fault::from).collect();
                Ok::<Vec<Fault>, _>(hosted.server().inspect(status))
            },
        ),
        get(
            ("DELETE", "/v1/faults"),
            "healFaults",
            "Heals all faults and releases everything that they hold.",
            |hosted, _| {
                hosted.running_server()?.command(Command::HealAll);
                Ok(faults(&hosted.server()))
            },
        ),
        get(
            ("GET", "/v1/faults/{fault}"),
            "fault",
            "Returns a fault, including how often it has fired and how many messages it holds.",
            fault,
        ),
        query_json(
            ("GET", "/v1/faults/{fault}/fired"),
            "waitUntilFired",
            "Waits until a fault has fired, and returns it.",
            |hosted, request, query: FiredQuery| {
                let server = hosted.running_server()?;
                let id = FaultId(fault(hosted, request)?.id);
                wait_until_fired(request, &query, || {
                    wait::check_running(&server)?;
                    let status = server.inspect(|world| Some((world.fault(id)?, world.unfired_reason(id))));
                    status.ok_or_else(|| not_found_error(id.0.into()))
                })
            },
        ),
        get(
            ("DELETE", "/v1/faults/{fault}"),
            "healFault",
            "Heals a fault and releases everything that it holds.",
            |hosted, request| {
                let found = fault(hosted, request)?;
                let server = hosted.running_server()?;
                if found.armed {
                    // The only possible error means that the fault has ended in the meantime.
                    let _ = server.heal(FaultId(found.id));
                }
                fault(hosted, request)
            },
        ),
    ]
}
