//! The endpoint that lists and waits for the clients' requests.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_diagnosis::report::Wait;
use klamm_diagnosis::report::history::{self, RequestFilter, RequestListError};
use klamm_scenario::syntax;
use klamm_server::{NoRecording, Server};
use klamm_wire::ApiKey;
use klamm_wire::api::APIS;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::error::ApiError;
use crate::route::{Route, query_json};
use crate::{grammar, wait};

/// The filters, which are named as in the `fault` step, and the wait.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RequestsQuery {
    /// The name of a Kafka API, such as `Produce`.
    api: Option<String>,
    /// The sender. The only valid value is `clients`, which is the default.
    from: Option<String>,
    /// The id of the receiving broker.
    to: Option<i32>,
    /// The `client.id`.
    client: Option<String>,
    /// A group that the request names.
    group: Option<String>,
    /// A transactional id that the request names.
    #[serde(rename = "transactional-id")]
    transactional_id: Option<String>,
    /// A topic that the request is about.
    topic: Option<String>,
    /// A partition that the request is about, such as `orders-0`.
    of: Option<String>,
    /// The number of requests to wait for. The default is 0.
    count: Option<u64>,
    /// The maximum real time to wait. The default is `30s`.
    #[schemars(regex(pattern = grammar::TIME))]
    timeout: Option<String>,
    // Only faults have these filters. They are parsed so that the error can explain that.
    #[schemars(skip)]
    first: Option<String>,
    #[schemars(skip)]
    skip: Option<String>,
    #[schemars(skip)]
    chance: Option<String>,
    #[schemars(skip)]
    nth: Option<String>,
}

impl RequestsQuery {
    fn into_filter(self) -> Result<RequestFilter, ApiError> {
        let mut filter = RequestFilter::default();
        filter.on.group = self.group.map(Into::into);
        filter.on.transactional_id = self.transactional_id.map(Into::into);
        filter.on.api = self.api.as_deref().map(parse_api).transpose()?;
        filter.on.to = self.to.map(NodeId);
        filter.on.client_id = self.client.map(Into::into);
        filter.on.topic = self.topic.map(Into::into);
        if let Some(name) = self.of {
            let parts = name.rsplit_once('-').and_then(|(topic, index)| Some((topic, index.parse().ok()?)));
            let (topic, index) = parts.ok_or_else(|| {
                ApiError::invalid(format!("invalid partition {name:?}; expected a name such as orders-0"))
            })?;
            filter.on = filter.on.partition(topic.to_owned(), index);
        }
        // `RequestFilter::validate` rejects these filters, whatever their values are.
        if self.from.is_some_and(|from| from != "clients") {
            filter.on = filter.on.from_nodes();
        }
        if self.nth.or(self.first).or(self.skip).or(self.chance).is_some() {
            filter.on = filter.on.nth(1);
        }
        Ok(filter)
    }
}

fn parse_api(name: &str) -> Result<ApiKey, ApiError> {
    if let Some(api) = APIS.iter().find(|api| api.name == name) {
        return Ok(api.key);
    }
    let hint = match syntax::nearest(name, APIS.iter().map(|api| api.name)) {
        Some(nearest) => format!("did you mean `{nearest}`?"),
        None => "expected a name such as `Produce`".to_owned(),
    };
    Err(ApiError::invalid(format!("unknown Kafka API `{name}`; {hint}")))
}

/// A request that a client sent.
#[derive(Debug, Serialize, JsonSchema)]
struct SentRequest {
    /// The cluster time at which the request arrived, in milliseconds.
    at_ms: f64,
    /// The `client.id`.
    client: String,
    /// The id of the broker that received the request.
    broker: i32,
    /// The name of the API, such as `Produce`.
    api: String,
    /// The API version.
    version: i16,
    /// The topics that the request is about.
    topics: Vec<String>,
    /// The partitions, such as `orders-0`. An incremental fetch has all of its session.
    partitions: Vec<String>,
    /// A description of the request's contents, such as its offsets and its group.
    summary: String,
    /// `pending`, `responded`, `damaged`, `no-response`, `closed-by-broker` or `closed-by-client`.
    outcome: String,
    /// The names of the error codes in the response.
    errors: Vec<String>,
    /// The faults that fired at the request.
    faults: Vec<AppliedFault>,
}

/// A fault that fired at a request.
#[derive(Debug, Serialize, JsonSchema)]
struct AppliedFault {
    /// The fault's id.
    id: u32,
    /// What the fault did, such as `dropped the request`.
    effect: String,
}

impl From<history::SentRequest> for SentRequest {
    fn from(request: history::SentRequest) -> Self {
        let faults = request.faults.into_iter();
        Self {
            at_ms: request.at_ms,
            client: request.client,
            broker: request.broker,
            api: request.api,
            version: request.version,
            topics: request.topics,
            partitions: request.partitions,
            summary: request.summary,
            outcome: request.outcome,
            errors: request.errors,
            faults: faults.map(|fault| AppliedFault { id: fault.id, effect: fault.effect }).collect(),
        }
    }
}

pub(super) fn routes() -> Vec<Route> {
    vec![query_json(
        ("GET", "/v1/requests"),
        "requests",
        "Lists the matching requests that clients have sent in the current test, once there are at \
         least `count`. Requires `klamm serve --report`.",
        |hosted, request, query: RequestsQuery| {
            let wait = wait::parse(query.count.unwrap_or(0), query.timeout.as_deref())?;
            let mut filter = query.into_filter()?;
            let server = hosted.running_server()?;
            filter.since = Some(server.findings_start().max(hosted.session_start()));
            let requests = wait::run(wait, request, |elapsed| {
                wait::check_running(&server)?;
                poll(&server, wait, &filter, elapsed).map_err(list_error)
            })?;
            Ok(Vec::from_iter(requests.into_iter().map(SentRequest::from)))
        },
    )]
}

fn poll(
    server: &Server,
    wait: Wait,
    filter: &RequestFilter,
    elapsed: Duration,
) -> Result<Option<Vec<history::SentRequest>>, RequestListError> {
    let sent = server.count_requests(filter).map_err(no_recording_error)?;
    server.inspect(|world| filter.validate(world)).map_err(RequestListError::InvalidFilter)?;
    wait.poll_requests(filter, sent, elapsed, || server.recording().map_err(no_recording_error))
}

fn no_recording_error(reason: NoRecording) -> RequestListError {
    let advice = match reason {
        NoRecording::Off => "; unset KLAMM_REPORT, or pass --report to klamm serve",
        NoRecording::OldData | NoRecording::TooLarge => "",
    };
    RequestListError::unavailable(format!("{reason}{advice}"))
}

fn list_error(error: RequestListError) -> ApiError {
    match error {
        RequestListError::InvalidFilter(message) => ApiError::invalid(message),
        RequestListError::Unavailable(message) => ApiError::conflict("REQUESTS_UNAVAILABLE", message),
        RequestListError::Timeout(message) => wait::timeout_error(message),
    }
}
