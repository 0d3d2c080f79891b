//! The endpoint that streams trace events.

use std::sync::Arc;

use klamm_common::TraceEvent;
use klamm_diagnosis::report::views::Event;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::route::{LiveLines, Reply, ResponseFormat, Route, query};

/// The filters for trace events.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TraceQuery {
    /// Returns only events of this kind, such as `LeaderElected`.
    kind: Option<String>,
    /// Returns only events from this node.
    node: Option<i32>,
    /// Returns only events about this topic.
    topic: Option<String>,
    /// Returns only events about this partition index.
    partition: Option<i32>,
    /// Returns only events after the event with this id.
    after: Option<u64>,
    /// Keeps the response open and streams new events, until the client disconnects.
    #[serde(default)]
    follow: bool,
}

impl TraceQuery {
    fn matches(&self, event: &TraceEvent) -> bool {
        self.kind.as_ref().is_none_or(|kind| kind == event.kind.name())
            && self.node.is_none_or(|node| event.node.is_some_and(|of| of.0 == node))
            && self.topic.as_ref().is_none_or(|topic| event.kind.topic() == Some(topic))
            && self.partition.is_none_or(|at| event.kind.partition().is_some_and(|of| of.partition == at))
            && self.after.is_none_or(|after| event.id.0 > after)
    }
}

fn line(event: &TraceEvent) -> String {
    let mut line = serde_json::to_string(&Event::from(event)).unwrap_or_default();
    line.push('\n');
    line
}

pub(super) fn routes() -> Vec<Route> {
    vec![query(
        ("GET", "/v1/trace"),
        "trace",
        "Returns the retained trace events, one per line. With `follow`, also streams new events \
         until the client disconnects or the cluster stops. A client that reads too slowly misses \
         events.",
        ResponseFormat::Lines(|generator| generator.subschema_for::<Event>()),
        |hosted, _, filter: TraceQuery| {
            let server = hosted.server();
            // Subscribe before reading the retained events, so that none is lost in between.
            // Duplicates are filtered by id.
            let events = filter.follow.then(|| server.trace());
            let (initial, last) = server.inspect(|world| {
                let last = world.trace().events().next_back().map_or(0, |event| event.id.0);
                let initial = world.trace().events().filter(|event| filter.matches(event)).cloned();
                (initial.collect::<Vec<_>>(), last)
            });
            let initial = initial.iter().map(line).collect();
            let line = move |event: Option<Arc<TraceEvent>>| {
                event.filter(|event| event.id.0 > last && filter.matches(event)).map(|event| line(&event))
            };
            let live = events.map(|events| LiveLines { events, line: Box::new(line), tick_interval: None });
            Ok(Reply::Lines { initial, live })
        },
    )]
}
