//! The endpoint that explains the cluster's state in plain sentences.

use klamm_node::{EventId, NodeId, Scene, story};
use klamm_server::Server;
use klamm_shapes::{About, Sentence, Why, partition};
use klamm_wire::StrBytes;
use klamm_world::Question;
use schemars::JsonSchema;
use serde::Deserialize;

use super::topics;
use crate::ask::Ask;
use crate::refusal::Refusal;
use crate::route::{Answer, Route, json, query};
use crate::served::Served;

/// The subject to explain: a partition, a group or a trace event.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Asked {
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

impl Asked {
    fn answer(self, served: &Served) -> Result<Why, Refusal> {
        let server = served.server();
        match (&self.partition, &self.group, self.event) {
            (Some(partition), None, None) => self.about_partition(served, partition),
            (None, Some(group), None) => {
                self.only_of_partitions()?;
                let question = Question::Group(StrBytes::from(group.clone()));
                let answer = server.look(|world| world.why(&question));
                answer.map(Why::from).ok_or_else(|| {
                    Refusal::unknown("GROUP_ID_NOT_FOUND", format!("group {group:?} does not exist"))
                })
            }
            (None, None, Some(event)) => {
                self.only_of_partitions()?;
                led_to(&server, EventId(event))
            }
            _ => Err(Refusal::invalid(
                "specify exactly one subject: ?partition=orders-0, ?group=billing or ?event=12 (a \
                 trace event id)",
            )),
        }
    }

    /// Returns an error if a partition-only parameter is given without a partition.
    fn only_of_partitions(&self) -> Result<(), Refusal> {
        let said = [
            ("about", self.about.is_some()),
            ("replica", self.replica.is_some()),
            ("offset", self.offset.is_some()),
            ("read_committed", self.read_committed.is_some()),
        ];
        match said.iter().find(|(_, is_said)| *is_said) {
            Some((name, _)) => Err(Refusal::invalid(format!("`{name}` requires `partition`"))),
            None => Ok(()),
        }
    }

    fn about_partition(&self, served: &Served, name: &str) -> Result<Why, Refusal> {
        let about = self.about.unwrap_or_default();
        let said = [
            ("replica", self.replica.is_some(), About::Isr, "isr"),
            ("offset", self.offset.is_some(), About::Consume, "consume"),
            ("read_committed", self.read_committed.is_some(), About::Consume, "consume"),
        ];
        if let Some((name, _, _, with)) = said.iter().find(|(_, is_said, with, _)| *is_said && *with != about)
        {
            return Err(Refusal::invalid(format!("`{name}` requires about={with}")));
        }
        let Some(at) = partition(name) else {
            return Err(Refusal::invalid(format!(
                "invalid partition {name:?}; expected TOPIC-INDEX, such as orders-0"
            )));
        };
        let names = vec![at.topic.to_string(), at.partition.to_string()];
        let question = match about {
            About::Isr => Question::Isr(at, self.replica.map(NodeId)),
            About::Consume => Question::Consume {
                partition: at,
                offset: self.offset,
                read_committed: self.read_committed.unwrap_or_default(),
            },
            _ => about.question(at),
        };
        if let Some(answer) = served.server().look(|world| world.why(&question)) {
            return Ok(answer.into());
        }
        // Look the partition up for its error, which reports whether the topic or the index is
        // unknown.
        let ask = Ask { names, ..Ask::default() };
        topics::partition(served, &ask)?;
        Err(Refusal::impossible(
            "UNKNOWN_TOPIC_OR_PARTITION",
            format!("no running controller has metadata for {name}"),
        ))
    }
}

/// Explains an event by its chain of causes.
fn led_to(server: &Server, id: EventId) -> Result<Why, Refusal> {
    let chain = server.look(|world| {
        let chain = world.trace().why(id).into_iter().rev();
        chain.map(|event| (event.id.0, Scene::from(event))).collect::<Vec<_>>()
    });
    if chain.is_empty() {
        let message = format!("event {} is not retained; GET /v1/trace lists the retained events", id.0);
        return Err(Refusal::unknown("RESOURCE_NOT_FOUND", message));
    }
    let (ids, scenes): (Vec<_>, Vec<_>) = chain.into_iter().unzip();
    let sentences = story(&scenes).into_iter().zip(ids);
    Ok(Why { sentences: sentences.map(|(text, id)| Sentence { text, events: vec![id] }).collect() })
}

pub(super) fn routes() -> Vec<Route> {
    vec![query(
        ("GET", "/v1/why"),
        "why",
        "Explains the current state of a partition or group, or the causes of a trace event, in plain \
         sentences.",
        Answer::Json(|generator| generator.subschema_for::<Why>()),
        |served, _, asked: Asked| json(asked.answer(served)?),
    )]
}
