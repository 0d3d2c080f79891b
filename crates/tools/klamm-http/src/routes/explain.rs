//! The endpoint that explains the cluster's state in plain sentences.

use klamm_common::{EventId, NarrativeEvent, NodeId, narrate};
use klamm_diagnosis::experiment::{self, Experiment};
use klamm_diagnosis::explain::{Explain as _, Question, Scope};
use klamm_diagnosis::report::views::{About, Sentence, Why, partition};
use klamm_server::Server;
use klamm_wire::StrBytes;
use schemars::JsonSchema;
use serde::Deserialize;

use super::topics;
use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::request::ApiRequest;
use crate::route::{Route, query_json};

/// The subject to explain: a partition, a group, a transactional id, a client, the leaders or a
/// trace event.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ExplainQuery {
    /// The partition to explain, such as `orders-0`.
    partition: Option<String>,
    /// The aspect of the partition to explain: `high-watermark`, `leader`, `isr`, `produce`,
    /// `consume` or `retention`. The default is the high watermark, and then what blocks writes and
    /// reads.
    about: Option<About>,
    /// With `about=isr` or `about=retention`, the broker id of the replica to explain.
    replica: Option<i32>,
    /// With `about=consume` or `about=retention`, the offset of the record.
    offset: Option<i64>,
    /// With `about=consume`, whether the consumer uses `isolation.level=read_committed`.
    read_committed: Option<bool>,
    /// Instead of a partition, a group. Explains why it is rebalancing or not making progress.
    group: Option<String>,
    /// Instead of a partition, a `transactional.id`. Explains why its transactions do not start or
    /// end.
    transactional_id: Option<String>,
    /// Instead of a partition, a `client.id`. Explains what has happened to its latest requests.
    client: Option<String>,
    /// Instead of a partition, `true` to explain how the leaders are spread over the brokers.
    leaders: Option<bool>,
    /// The `client.id` that the question is about. Faults that select other clients are left out.
    client_id: Option<String>,
    /// Instead of a partition, the id of a trace event. Explains what caused it.
    event: Option<u64>,
}

impl ExplainQuery {
    fn explain(self, hosted: &HostedCluster) -> Result<Why, ApiError> {
        let asks_leaders = self.leaders == Some(true);
        let subjects = [
            self.partition.is_some(),
            self.group.is_some(),
            self.transactional_id.is_some(),
            self.client.is_some(),
            asks_leaders,
            self.event.is_some(),
        ];
        if subjects.into_iter().filter(|is_given| *is_given).count() != 1 {
            return Err(ApiError::invalid(
                "specify exactly one subject: ?partition=orders-0, ?group=billing, ?transactional_id=payments, \
                 ?client=shop, ?leaders=true or ?event=12 (a trace event id)",
            ));
        }
        let is_about_clients = self.group.is_some()
            || self.transactional_id.is_some()
            || matches!(self.about, Some(About::Produce | About::Consume));
        if self.client_id.is_some() && !is_about_clients {
            return Err(ApiError::invalid(
                "`client_id` requires `group`, `transactional_id`, about=produce or about=consume",
            ));
        }
        if let Some(partition) = &self.partition {
            return self.explain_partition(hosted, partition);
        }
        self.reject_partition_params()?;
        if let Some(group) = &self.group {
            let explanation = self.ask(hosted, &Question::Group(StrBytes::from(group.clone())));
            explanation
                .ok_or_else(|| hosted.server().inspect(|world| super::groups::missing_group(world, group)))
        } else if let Some(id) = &self.transactional_id {
            let explanation = self.ask(hosted, &Question::Transaction(StrBytes::from(id.clone())));
            explanation.ok_or_else(|| {
                ApiError::not_found(
                    "TRANSACTIONAL_ID_NOT_FOUND",
                    format!("transactional id {id:?} does not exist"),
                )
            })
        } else if let Some(id) = &self.client {
            self.ask(hosted, &Question::Client(StrBytes::from(id.clone()))).ok_or_else(|| {
                let message = format!(
                    "no client with the client.id {id:?} has sent a request recently; check its client.id and \
                     its bootstrap servers"
                );
                ApiError::not_found("RESOURCE_NOT_FOUND", message)
            })
        } else if let Some(event) = self.event {
            explain_event(&hosted.server(), EventId(event))
        } else {
            self.ask(hosted, &Question::Balance).ok_or_else(|| {
                ApiError::conflict("BROKER_NOT_AVAILABLE", "no node is running; start one first")
            })
        }
    }

    fn ask(&self, hosted: &HostedCluster, question: &Question) -> Option<Why> {
        let scope = Scope { client_id: self.client_id.as_deref(), ..Scope::default() };
        let (mut explanation, experiment) = hosted.server().inspect(|world| {
            Some((world.why_for(question, scope)?, Experiment::prepare(world, question, scope.client_id)))
        })?;
        // The cluster keeps running meanwhile.
        explanation.reasons.extend(experiment::reasons(experiment));
        Some(explanation.into())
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
        let is_retention = about == About::Retention;
        let misplaced = [
            (
                "replica",
                self.replica.is_some() && about != About::Isr && !is_retention,
                "isr or about=retention",
            ),
            (
                "offset",
                self.offset.is_some() && about != About::Consume && !is_retention,
                "consume or about=retention",
            ),
            ("read_committed", self.read_committed.is_some() && about != About::Consume, "consume"),
        ];
        if let Some((name, _, with)) = misplaced.iter().find(|(_, is_misplaced, _)| *is_misplaced) {
            return Err(ApiError::invalid(format!("`{name}` requires about={with}")));
        }
        let Some(topic_partition) = partition(name) else {
            return Err(ApiError::invalid(format!(
                "invalid partition {name:?}; expected TOPIC-INDEX, such as orders-0"
            )));
        };
        let path_params = vec![topic_partition.topic.to_string(), topic_partition.partition.to_string()];
        let question = match about {
            _ if self.about.is_none() => Question::Partition(topic_partition),
            About::Isr => Question::Isr(topic_partition, self.replica.map(NodeId)),
            About::Consume => Question::Consume {
                partition: topic_partition,
                offset: self.offset,
                read_committed: self.read_committed.unwrap_or_default(),
            },
            About::Retention => Question::Retention {
                partition: topic_partition,
                offset: self.offset,
                replica: self.replica.map(NodeId),
            },
            _ => about.question(topic_partition),
        };
        if let Some(explanation) = self.ask(hosted, &question) {
            return Ok(explanation);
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
    vec![query_json(
        ("GET", "/v1/why"),
        "why",
        "Explains the current state of a partition, a group, a transaction, a client or the leaders, or the causes of a trace event, in plain \
         sentences.",
        |hosted, _, params: ExplainQuery| params.explain(hosted),
    )]
}
