//! The endpoints that wait for records and consumer groups.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

use klamm_diagnosis::explain::describe_wait;
use klamm_diagnosis::report::views::FullRecord;
use klamm_server::{Cursor, RecordWait, WaitError, block_on};
use klamm_world::LogRecord;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::groups::group;
use crate::error::ApiError;
use crate::hosted::{HostedCluster, cluster_dead_error};
use crate::request::ApiRequest;
use crate::route::{Reply, ResponseFormat, Route, post, query, query_json};
use crate::{grammar, wait};

/// The size of a piece of a streamed response.
const PIECE_BYTES: usize = 64 << 10;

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

/// One request of a wait for records with a condition.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RecordsPoll {
    /// The number of records to wait for.
    count: usize,
    /// The number of records in the earlier pages that meet the condition.
    #[serde(default)]
    matched: usize,
    /// Whether the caller has a condition, which a timeout's message then mentions.
    #[serde(default)]
    has_condition: bool,
    /// The maximum real time of the whole wait. The default is `30s`.
    #[schemars(regex(pattern = grammar::TIME))]
    timeout: Option<String>,
    /// The cursor of the previous page.
    cursor: Option<String>,
}

/// The records that no earlier page had. A binary key, value or header is given only in base64.
#[derive(Debug, Serialize, JsonSchema)]
struct RecordsPage {
    records: Vec<FullRecord>,
    cursor: String,
    /// Whether all partitions have been read to their end. If enough records have matched, the wait
    /// is then over.
    complete: bool,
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

fn poll(hosted: &HostedCluster, request: &ApiRequest, poll: RecordsPoll) -> Result<RecordsPage, ApiError> {
    let (timeout, server) = (wait::timeout(poll.timeout.as_deref())?, hosted.running_server()?);
    let cursor = poll.cursor.as_deref().map(str::parse).transpose().map_err(ApiError::invalid)?;
    let mut cursor = cursor.unwrap_or_else(Cursor::start);
    let (topic, RecordsPoll { count, matched, has_condition, .. }) = (request.path_param(0), poll);
    let wait = RecordWait { topic, count, has_condition, timeout, describe: describe_wait };
    let page = run(request, server.poll_records(wait, matched, &mut cursor))?;
    let records = page.records.into_iter().map(|record| FullRecord::from(record).without_lossy_text());
    Ok(RecordsPage { records: records.collect(), cursor: cursor.to_string(), complete: page.is_complete })
}

/// Returns a JSON array that is never in memory as a whole.
fn stream(records: Vec<LogRecord>) -> Reply {
    let (mut records, mut separator) = (records.into_iter(), "");
    let elements = std::iter::from_fn(move || {
        let mut piece = Vec::new();
        while piece.len() < PIECE_BYTES
            && let Some(record) = records.next()
        {
            piece.extend(std::mem::replace(&mut separator, ",").bytes());
            serde_json::to_writer(&mut piece, &FullRecord::from(record)).ok()?;
        }
        (!piece.is_empty()).then_some(piece)
    });
    Reply::JsonStream(Box::new([b"[".to_vec()].into_iter().chain(elements).chain([b"]\n".to_vec()])))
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
                let (topic, count) = (request.path_param(0), query.count.unwrap_or(0));
                let wait =
                    RecordWait { topic, count, has_condition: false, timeout, describe: describe_wait };
                Ok(stream(run(request, server.wait_for_records(wait, |_| true))?))
            },
        ),
        post(
            ("POST", "/v1/topics/{topic}/poll"),
            "pollRecords",
            "Waits for the next page of a topic's committed records, so that the caller can apply a \
             condition to each record once.",
            None,
            poll,
        ),
        query_json(
            ("GET", "/v1/groups/{group}/consuming"),
            "waitUntilConsuming",
            "Waits until a group will receive the next record of every partition of a topic, and \
             returns the group.",
            |hosted, request, query: ConsumingQuery| {
                let (timeout, server) = (wait::timeout(query.timeout.as_deref())?, hosted.running_server()?);
                run(
                    request,
                    server.wait_until_consuming(request.path_param(0), &query.topic, timeout, describe_wait),
                )?;
                group(hosted, request)
            },
        ),
        query_json(
            ("GET", "/v1/groups/{group}/caught-up"),
            "waitUntilCaughtUp",
            "Waits until a group's committed offsets have passed every committed record, and returns \
             the group.",
            |hosted, request, query: CaughtUpQuery| {
                let (timeout, server) = (wait::timeout(query.timeout.as_deref())?, hosted.running_server()?);
                run(request, server.wait_until_caught_up(request.path_param(0), timeout, describe_wait))?;
                group(hosted, request)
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
