//! The endpoint that explains the cluster's state in plain sentences.

use klamm_common::{EventId, NarrativeEvent, NodeId, narrate};
use klamm_server::Server;
use klamm_views::{About, Sentence, Why, partition};
use klamm_wire::StrBytes;
use klamm_world::Question;
use schemars::JsonSchema;
use serde::Deserialize;

use super::topics;
use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::request::ApiRequest;
use crate::route::{ResponseFormat, Route, json, query};

/// The subject to explain: a partition, a group or a trace event.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ExplainQuery {
    /// The partition to explain, such as `orders-0`.
    partition: Option<String>,
    /// The aspect of the partition to explain: `high-watermark` (the default), `leader`, `isr`,
    /// `produce` or `consume`.
    about: Option<About>,
    /// With `about=isr`, the broker id of the replica to explain.
    replica: Option<i32>,
    /// With `about=consume`, the offset of the record.
    offset: Option<i64>,
    /// With `about=consume`, whether the consumer uses `isolation.level=read_committed`.
    read_committed: Option<bool>,
    /// Instead of a partition, a group. Explains why it is rebalancing or not making progress.
    group: Option<String>,
    /// Instead of a partition, the id of a trace event. Explains what caused it.
    event: Option<u64>,
}

impl ExplainQuery {
    fn explain(self, hosted: &HostedCluster) -> Result<Why, ApiError> {
        let server = hosted.server();
        match (&self.partition, &self.group, self.event) {
            (Some(partition), None, None) => self.explain_partition(hosted, partition),
            (None, Some(group), None) => {
                self.reject_partition_params()?;
                let question = Question::Group(StrBytes::from(group.clone()));
                let explanation = server.inspect(|world| world.why(&question));
                explanation.map(Why::from).ok_or_else(|| {
                    ApiError::not_found("GROUP_ID_NOT_FOUND", format!("group {group:?} does not exist"))
                })
            }
            (None, None, Some(event)) => {
                self.reject_partition_params()?;
                explain_event(&server, EventId(event))
            }
            _ => Err(ApiError::invalid(
                "specify exactly one subject: ?partition=orders-0, ?group=billing or ?event=12 (a \
                 trace event id)",
            )),
        }
    }

    /// Returns an error if a partition-only parameter is given without a partition.
    fn reject_partition_params(&self) -> Result<(), ApiError> {
        let given = [
            ("about", self.about.is_some()),
            ("replica", self.replica.is_some()),
            ("offset", self.offset.is_some()),
            ("read_committed", self.read_committed.is_some()),
        ];
        match given.iter().find(|(_, is_given)| *is_given) {
            Some((name, _)) => Err(ApiError::invalid(format!("`{name}` requires `partition`"))),
            None => Ok(()),
        }
    }

    fn explain_partition(&self, hosted: &HostedCluster, name: &str) -> Result<Why, ApiError> {
        let about = self.about.unwrap_or_default();
        let given = [
            ("replica", self.replica.is_some(), About::Isr, "isr"),
            ("offset", self.offset.is_some(), About::Consume, "consume"),
            ("read_committed", self.read_committed.is_some(), About::Consume, "consume"),
        ];
        if let Some((name, _, _, with)) =
            given.iter().find(|(_, is_given, with, _)| *is_given && *with != about)
        {
            return Err(ApiError::invalid(format!("`{name}` requires about={with}")));
        }
        let Some(topic_partition) = partition(name) else {
            return Err(ApiError::invalid(format!(
                "invalid partition {name:?}; expected TOPIC-INDEX, such as orders-0"
            )));
        };
        let path_params = vec![topic_partition.topic.to_string(), topic_partition.partition.to_string()];
        let question = match about {
            About::Isr => Question::Isr(topic_partition, self.replica.map(NodeId)),
            About::Consume => Question::Consume {
                partition: topic_partition,
                offset: self.offset,
                read_committed: self.read_committed.unwrap_or_default(),
            },
            _ => about.question(topic_partition),
        };
        if let Some(explanation) = hosted.server().inspect(|world| world.why(&question)) {
            return Ok(explanation.into());
        }
        // Look the partition up for its error, which reports whether the topic or the index is
        // unknown.
        let request = ApiRequest { path_params, ..ApiRequest::default() };
        topics::partition(hosted, &request)?;
        Err(ApiError::conflict(
            "UNKNOWN_TOPIC_OR_PARTITION",
            format!("no running controller has metadata for {name}"),
        ))
    }
}

/// Explains an event by its chain of causes.
fn explain_event(server: &Server, id: EventId) -> Result<Why, ApiError> {
    let chain = server.inspect(|world| {
        let chain = world.trace().why(id).into_iter().rev();
        chain.map(|event| (event.id.0, NarrativeEvent::from(event))).collect::<Vec<_>>()
    });
    if chain.is_empty() {
        let message = format!("event {} is not retained; GET /v1/trace lists the retained events", id.0);
        return Err(ApiError::not_found("RESOURCE_NOT_FOUND", message));
    }
    let (ids, scenes): (Vec<_>, Vec<_>) = chain.into_iter().unzip();
    let sentences = narrate(&scenes).into_iter().zip(ids);
    Ok(Why {
        sentences: sentences.map(|(text, id)| Sentence { text, events: vec![id], fact: None }).collect(),
    })
}

pub(super) fn routes() -> Vec<Route> {
    vec![query(
        ("GET", "/v1/why"),
        "why",
        "Explains the current state of a partition or group, or the causes of a trace event, in plain \
         sentences.",
        ResponseFormat::Json(|generator| generator.subschema_for::<Why>()),
        |hosted, _, params: ExplainQuery| json(params.explain(hosted)?),
    )]
}
