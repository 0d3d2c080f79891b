//! The endpoint that streams the cluster's timeline, which the web UI shows.

use std::time::Duration;

use klamm_common::Timestamp;
use klamm_diagnosis::report::views::messages;
use klamm_scenario::Timeline;
use klamm_scenario::report::{self, PartitionSelection, json};
use klamm_server::NetworkCapture;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

use super::timeline_entry::TimelineEntry;
use crate::route::{LiveLines, Reply, ResponseFormat, Route, query};

/// The interval at which to check for a new timeline entry.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The options for the timeline.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TimelineQuery {
    /// Keeps the response open and streams an entry whenever something happens, until the client
    /// disconnects.
    #[serde(default)]
    follow: bool,
    /// Includes the requests and responses sent since the previous entry in `messages`, limited to
    /// the latest 2,000.
    #[serde(default)]
    messages: bool,
    /// Includes only the partitions of this topic in each entry's state.
    topic: Option<String>,
    /// The number of partitions to omit from the start of each entry's state.
    skip: Option<usize>,
    /// The maximum number of partitions in each entry's state. Defaults to all.
    limit: Option<usize>,
}

/// Renders a timeline entry as a JSON line. Like entries, messages are timed from the cluster's
/// start.
fn line(entry: report::TimelineEntry, instance: &str, network: Option<&mut NetworkCapture>) -> String {
    let mut value = json::entries(&[entry]).remove(0);
    value["instance"] = instance.into();
    if let Some(network) = network {
        value["messages"] = json!(messages(&network.take(), Timestamp::ZERO));
    }
    format!("{value}\n")
}

pub(super) fn routes() -> Vec<Route> {
    vec![query(
        ("GET", "/v1/timeline"),
        "timeline",
        "Returns the cluster's current state, with the latest records of each log, as a timeline \
         entry in the format of a step result. With `follow`, streams another entry whenever a trace \
         event occurs or clients write records, until the client disconnects or the cluster stops.",
        ResponseFormat::Lines(|generator| generator.subschema_for::<TimelineEntry>()),
        |hosted, _, TimelineQuery { follow, messages, topic, skip, limit }: TimelineQuery| {
            let selection = PartitionSelection { topic, skip: skip.unwrap_or(0), limit };
            let instance = hosted.instance();
            let (server, instance) = (instance.server.clone(), instance.id.clone());
            let mut network = messages.then(|| server.network());
            let events = follow.then(|| server.trace());
            let (mut timeline, first) = server.inspect(|world| Timeline::attach_to(world, selection));
            let initial = line(first, &instance, network.as_mut());
            let mut last_poll_at: Option<Timestamp> = None;
            let render_line = move |event| {
                match event {
                    Some(event) => timeline.on_events([event]),
                    None => {
                        let entry = server.inspect(|world| {
                            // The time stands still if the clock is paused, or all nodes are down.
                            let stands_still = last_poll_at.replace(world.now()) == Some(world.now());
                            let due = timeline.poll_entry(world);
                            if stands_still && due.is_none() { timeline.flush_events(world) } else { due }
                        })?;
                        return Some(line(entry, &instance, network.as_mut()));
                    }
                }
                None
            };
            let live = events.map(|events| LiveLines {
                events,
                line: Box::new(render_line),
                tick_interval: Some(POLL_INTERVAL),
            });
            Ok(Reply::Lines { initial, live })
        },
    )]
}
