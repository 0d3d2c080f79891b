//! The endpoints that wait for records and consumer groups.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

use klamm_diagnosis::explain::describe_wait;
use klamm_diagnosis::report::views::{FullRecord, Group};
use klamm_server::{WaitError, block_on};
use schemars::JsonSchema;
use serde::Deserialize;

use super::groups::group;
use crate::error::ApiError;
use crate::hosted::cluster_dead_error;
use crate::request::ApiRequest;
use crate::route::{ResponseFormat, Route, json, query};
use crate::{grammar, wait};

/// The wait for a topic's records.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CommittedRecordsQuery {
    /// The number of records to wait for. The default is 0.
    count: Option<usize>,
    /// The maximum real time to wait. The default is `30s`.
    #[schemars(regex(pattern = grammar::TIME))]
    timeout: Option<String>,
}

/// The wait for a group to consume a topic.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ConsumingQuery {
    /// The topic, which does not have to exist yet.
    topic: String,
    /// The maximum real time to wait. The default is `30s`.
    #[schemars(regex(pattern = grammar::TIME))]
    timeout: Option<String>,
}

/// The wait for a group to catch up.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CaughtUpQuery {
    /// The maximum real time to wait. The default is `30s`.
    #[schemars(regex(pattern = grammar::TIME))]
    timeout: Option<String>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        query(
            ("GET", "/v1/topics/{topic}/committed-records"),
            "waitForRecords",
            "Waits until a topic has at least `count` records that a `read_committed` consumer would \
             read, and returns those of all partitions.",
            ResponseFormat::Json(|generator| generator.subschema_for::<Vec<FullRecord>>()),
            |hosted, request, query: CommittedRecordsQuery| {
                let (timeout, server) = (wait::timeout(query.timeout.as_deref())?, hosted.running_server()?);
                let count = query.count.unwrap_or(0);
                let records = run(
                    request,
                    server.wait_for_records(request.path_param(0), count, timeout, describe_wait),
                )?;
                json(Vec::from_iter(records.into_iter().map(FullRecord::from)))
            },
        ),
        query(
            ("GET", "/v1/groups/{group}/consuming"),
            "waitUntilConsuming",
            "Waits until a group will receive the next record of every partition of a topic, and \
             returns the group.",
            ResponseFormat::Json(|generator| generator.subschema_for::<Group>()),
            |hosted, request, query: ConsumingQuery| {
                let (timeout, server) = (wait::timeout(query.timeout.as_deref())?, hosted.running_server()?);
                run(
                    request,
                    server.wait_until_consuming(request.path_param(0), &query.topic, timeout, describe_wait),
                )?;
                json(group(hosted, request)?)
            },
        ),
        query(
            ("GET", "/v1/groups/{group}/caught-up"),
            "waitUntilCaughtUp",
            "Waits until a group's committed offsets have passed every committed record, and returns \
             the group.",
            ResponseFormat::Json(|generator| generator.subschema_for::<Group>()),
            |hosted, request, query: CaughtUpQuery| {
                let (timeout, server) = (wait::timeout(query.timeout.as_deref())?, hosted.running_server()?);
                run(request, server.wait_until_caught_up(request.path_param(0), timeout, describe_wait))?;
                json(group(hosted, request)?)
            },
        ),
    ]
}

/// Blocks until a wait ends. Whenever the wait wakes, it is abandoned if the client has
/// disconnected, so that this needs no timer.
pub(super) fn run<T>(
    request: &ApiRequest,
    wait: impl Future<Output = Result<T, WaitError>>,
) -> Result<T, ApiError> {
    let mut wait = pin!(wait);
    block_on(poll_fn(|context| {
        if request.is_cancelled() {
            return Poll::Ready(Err(wait::cancelled_error()));
        }
        wait.as_mut().poll(context).map_err(|error| match error {
            WaitError::Timeout(message) => wait::timeout_error(message),
            WaitError::UnsupportedGroup(message) => ApiError::invalid(message),
            WaitError::Stopped(reason) => cluster_dead_error(&reason),
        })
    }))
}
