//! The endpoint that streams the cluster's timeline, which the web UI shows.

use std::time::Duration;

use klamm_node::Timestamp;
use klamm_scenario::Chronicle;
use klamm_scenario::report::{self, json};
use klamm_server::Network;
use klamm_shapes::messages;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

use super::row::Row;
use crate::route::{Answer, Coming, Reply, Route, query};

/// The interval at which to check for a new timeline entry.
const EVERY: Duration = Duration::from_millis(50);

/// The options for the timeline.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Which {
    /// Keeps the response open and streams an entry whenever something happens, until the client
    /// disconnects.
    #[serde(default)]
    follow: bool,
    /// Includes the requests and responses sent since the previous entry in `messages`, limited to
    /// the latest 2,000.
    #[serde(default)]
    messages: bool,
}

/// Renders a timeline entry as a JSON line. Like entries, messages are timed from the cluster's
/// start.
fn line(row: report::Row, network: Option<&mut Network>) -> String {
    let mut told = json::rows(&[row]).remove(0);
    if let Some(network) = network {
        told["messages"] = json!(messages(&network.take(), Timestamp::ZERO));
    }
    format!("{told}\n")
}

pub(super) fn routes() -> Vec<Route> {
    vec![query(
        ("GET", "/v1/rows"),
        "rows",
        "Returns the cluster's current state, with the latest records of each log, as a timeline \
         entry in the format of a step result. With `follow`, streams another entry whenever a trace \
         event occurs or clients write records, until the client disconnects or the cluster stops.",
        Answer::Lines(|generator| generator.subschema_for::<Row>()),
        |served, _, Which { follow, messages }: Which| {
            let server = served.server();
            let mut network = messages.then(|| server.network());
            let events = follow.then(|| server.trace());
            let (mut chronicle, first) = server.look(Chronicle::join);
            let kept = line(first, network.as_mut());
            let line_of = move |event| {
                match event {
                    Some(event) => chronicle.hear([event]),
                    None => {
                        let row = server.look(|world| chronicle.row(world))?;
                        return Some(line(row, network.as_mut()));
                    }
                }
                None
            };
            let coming = events.map(|events| Coming { events, line: Box::new(line_of), every: Some(EVERY) });
            Ok(Reply::Lines { kept, coming })
        },
    )]
}
