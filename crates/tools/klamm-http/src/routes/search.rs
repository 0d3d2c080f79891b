//! The endpoint that searches the records of a topic.

use klamm_diagnosis::explain::describe_wait;
use klamm_world::World;
use schemars::JsonSchema;
use serde::Deserialize;

use super::topics::selected_partitions;
use super::waits;
use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::leader_log::LeaderLog;
use crate::page::{self, MAX_LIMIT};
use crate::request::ApiRequest;
use crate::route::{Route, post};
use crate::schemas::RecordDecoder;
use crate::search::{Cursor, Filter, Order, Search, SearchResult, TopicReader};
use crate::{grammar, wait};

/// The conditions of a search. A record must meet all of them.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SearchRequest {
    /// The exact key. A key with a schema also matches its JSON form, in which a string needs no
    /// quotes.
    key: Option<String>,
    /// Text that the key, the value or a header contains, in its bytes or its decoded JSON
    /// form. It is case-sensitive. In JSON, whitespace around punctuation is ignored.
    contains: Option<String>,
    /// The partition. Defaults to all.
    partition: Option<i32>,
    /// The lowest offset, inclusive.
    from_offset: Option<i64>,
    /// The highest offset, inclusive.
    to_offset: Option<i64>,
    /// The earliest timestamp, inclusive, in milliseconds since the Unix epoch.
    from_timestamp: Option<i64>,
    /// The latest timestamp, inclusive, in milliseconds since the Unix epoch.
    to_timestamp: Option<i64>,
    /// Whether the newest or the oldest records come first. Defaults to `newest`. Records of one
    /// partition are ordered by offset, and partitions are merged by timestamp.
    order: Option<Order>,
    /// The maximum number of records to return. Defaults to 50. A page also ends after 2 MiB.
    #[schemars(range(min = 1, max = MAX_LIMIT))]
    limit: Option<usize>,
    /// Truncates each key, value, header value and decoded JSON text to this many bytes. The
    /// conditions still apply to the whole record. Defaults to no limit.
    truncate: Option<u32>,
    /// The `next` of the previous page. Repeat the other fields unchanged.
    cursor: Option<String>,
    /// The `end` of an earlier search, to search only the records that were added after it.
    since: Option<String>,
    /// Whether to wait until the acknowledged records are replicated, so that the search includes
    /// them. Defaults to true.
    wait: Option<bool>,
    /// The maximum real time for that wait. The default is `30s`.
    #[schemars(regex(pattern = grammar::TIME))]
    timeout: Option<String>,
}

fn search(
    hosted: &HostedCluster,
    request: &ApiRequest,
    body: SearchRequest,
) -> Result<SearchResult, ApiError> {
    let server = hosted.running_server()?;
    let (topic, partitions) = (request.path_param(0), selected_partitions(hosted, request, body.partition)?);
    let parse = |field, text: &Option<String>| text.as_deref().map(|it| Cursor::parse(field, it)).transpose();
    let timestamps = body.from_timestamp.unwrap_or(i64::MIN)..=body.to_timestamp.unwrap_or(i64::MAX);
    let (decoder, instance) = (RecordDecoder::new(&server, topic), hosted.instance());
    let search = Search {
        filter: Filter::new(body.key.as_deref(), body.contains.as_deref(), timestamps, decoder.as_ref()),
        order: body.order.unwrap_or_default(),
        limit: page::limit(body.limit)?,
        max_bytes: body.truncate.map_or(usize::MAX, |bytes| bytes as usize),
        offsets: body.from_offset.unwrap_or(0)..body.to_offset.unwrap_or(i64::MAX).saturating_add(1),
        cursor: parse("cursor", &body.cursor)?,
        since: parse("since", &body.since)?.unwrap_or_default(),
        instance: &instance.id,
    };
    let partitions = Vec::from_iter(partitions);
    let timeout = wait::timeout(body.timeout.as_deref())?;
    let serving = |world: &World| LeaderLog::serving(world, topic, partitions.iter().copied());
    let logs = if body.wait == Some(false) {
        server.inspect(serving)
    } else {
        waits::run(request, server.read_replicated(topic, &partitions, timeout, describe_wait, serving))
            .map_err(|error| wait::with_alternative(error, "set \"wait\" to false"))?
    };
    Ok(search.run(&mut TopicReader::new(&server, topic, request), logs))
}

pub(super) fn routes() -> Vec<Route> {
    vec![post(
        ("POST", "/v1/topics/{topic}/search"),
        "searchRecords",
        "Returns a page of the records below the high watermark that match a key, text, offsets or \
         timestamps, with the state of their transactions.",
        None,
        search,
    )]
}
