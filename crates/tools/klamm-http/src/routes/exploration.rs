//! Endpoints with which a test framework explores faults, and a regression test replays one.

use klamm_explore::Selection;
use klamm_server::plan::{Plan, Step};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::route::{Route, post, query_json};

/// The faults for one run of an explored test.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewExploration {
    /// One of the `tokens` of a run without faults. If it is absent, no fault is injected.
    token: Option<String>,
}

/// The faults that a regression test replays.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct FaultToken {
    /// A token from the output of an exploration.
    token: String,
}

#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ExplorationQuery {
    /// The faults to list in `tokens`, separated by commas: `default`, `all` or names of faults.
    faults: Option<String>,
    /// Glob patterns for the client ids that get no faults, separated by commas.
    ignore_clients: Option<String>,
}

/// The state of a run of an explored test.
#[derive(Debug, Serialize, JsonSchema)]
struct Exploration {
    /// A sentence for each fault that has fired.
    fired: Vec<String>,
    /// The tokens of the faults that have not fired.
    pending: Vec<String>,
    /// The tokens of the faults that are worth a run, with the most promising first. They apply to
    /// the requests since the last fault fired.
    tokens: Vec<String>,
}

fn parse(token: &str) -> Result<Plan, ApiError> {
    token.parse().map_err(|error| ApiError::invalid(format!("{error}")))
}

fn exploration(hosted: &HostedCluster, query: ExplorationQuery) -> Result<Exploration, ApiError> {
    let mut selection = Selection::default();
    if let Some(faults) = query.faults {
        selection.actions = faults.parse().map_err(|error| ApiError::invalid(format!("{error}")))?;
    }
    let patterns = query.ignore_clients.unwrap_or_default();
    selection.ignored_clients = patterns.split_terminator(',').map(str::to_owned).collect();
    let (journal, pending) = hosted.server().exploration().ok_or_else(|| {
        let message = "the cluster has not been explored since its start or reset; use POST /v1/exploration";
        ApiError::conflict("IMPOSSIBLE", message)
    })?;
    Ok(Exploration {
        fired: journal.describe_faults(),
        pending: pending.0.iter().map(Step::to_string).collect(),
        tokens: selection.steps(journal.since_fault()).iter().map(Step::to_string).collect(),
    })
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        post(
            ("POST", "/v1/exploration"),
            "explore",
            "Starts one run of an explored test: lists the points in the client requests from now on, \
             and injects the faults of a token at theirs.",
            Some("token"),
            |hosted, _, NewExploration { token }| {
                let plan = token.as_deref().map(parse).transpose()?.unwrap_or_default();
                if plan.0.iter().any(|step| step.action.needs_service() || step.point.traffic.is_some()) {
                    return Err(ApiError::invalid("only klamm explore --service can stop the application"));
                }
                hosted.running_server()?.explore(plan);
                exploration(hosted, ExplorationQuery::default())
            },
        ),
        query_json(
            ("GET", "/v1/exploration"),
            "exploration",
            "Returns the faults that have fired in this run, and the tokens of those to try in further \
             runs.",
            |hosted, _, query| exploration(hosted, query),
        ),
        post(
            ("POST", "/v1/exploration/replay"),
            "replayFault",
            "Injects the faults of a token when their requests arrive, and returns their descriptions. \
             `POST /v1/steps/end` reports those that never fired.",
            Some("token"),
            |hosted, _, FaultToken { token }| {
                let plan = parse(&token)?;
                let descriptions: Vec<String> = plan.0.iter().map(|step| step.describe(None)).collect();
                hosted
                    .running_server()?
                    .replay_fault(plan)
                    .map_err(|error| ApiError::invalid(error.to_string()))?;
                Ok(descriptions)
            },
        ),
    ]
}
