//! Endpoints to inject, inspect and heal faults.

use klamm_server::Server;
use klamm_world::{Command, FaultId, FaultStatus, World};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::steps::{Script, message, wrong};
use crate::ask::Ask;
use crate::refusal::Refusal;
use crate::route::{Route, get, post};
use crate::served::Served;

/// A step that injects a fault.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewFault {
    pub(super) step: Script,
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
}

impl From<FaultStatus> for Fault {
    fn from(status: FaultStatus) -> Self {
        Self {
            id: status.id.0,
            text: status.fault.to_string(),
            armed: status.armed,
            fired: status.fired,
            held: status.held,
        }
    }
}

fn faults(server: &Server) -> Vec<Fault> {
    server.look(World::faults).into_iter().map(Fault::from).collect()
}

fn fault(served: &Served, ask: &Ask) -> Result<Fault, Refusal> {
    let id = ask.number(0, "the fault id")?;
    let found = faults(&served.server()).into_iter().find(|fault| i64::from(fault.id) == i64::from(id));
    found.ok_or_else(|| Refusal::unknown("FAULT_NOT_FOUND", format!("fault {id} does not exist")))
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(
            ("GET", "/v1/faults"),
            "faults",
            "Lists all injected faults, including those that have ended.",
            |served, _| Ok(faults(&served.server())),
        ),
        post(
            ("POST", "/v1/faults"),
            "injectFault",
            "Injects a fault, given as a step such as `fault`, `cut` or `disk`. Returns the resulting \
             faults.",
            Some("step"),
            |served, ask, NewFault { step }: NewFault| {
                let text = step.text();
                let played = served.steps(ask, |session| session.inject("step", &text))?;
                let (rows, ids) = played.map_err(|mistakes| wrong(&mistakes))?;
                if let Some(message) = message(&rows) {
                    return Err(Refusal::impossible("IMPOSSIBLE", message));
                }
                let status =
                    |world: &World| ids.iter().filter_map(|id| world.fault(*id)).map(Fault::from).collect();
                Ok::<Vec<Fault>, _>(served.server().look(status))
            },
        ),
        get(
            ("DELETE", "/v1/faults"),
            "healFaults",
            "Heals all faults and releases everything that they hold.",
            |served, _| {
                served.alive()?.command(Command::HealAll);
                Ok(faults(&served.server()))
            },
        ),
        get(
            ("GET", "/v1/faults/{fault}"),
            "fault",
            "Returns a fault, including how often it has fired and how many messages it holds.",
            fault,
        ),
        get(
            ("DELETE", "/v1/faults/{fault}"),
            "healFault",
            "Heals a fault and releases everything that it holds.",
            |served, ask| {
                let found = fault(served, ask)?;
                let server = served.alive()?;
                if found.armed {
                    // The only possible error means that the fault has ended in the meantime.
                    let _ = server.heal(FaultId(found.id));
                }
                fault(served, ask)
            },
        ),
    ]
}
