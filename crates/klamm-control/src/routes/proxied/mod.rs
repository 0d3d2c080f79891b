//! The API for an external cluster behind `klamm proxy`. It serves the endpoints that a client or a
//! proxy can implement. Endpoints that need klamm's own brokers return `NEEDS_KLAMM`.

mod before;
mod looks;

use std::sync::Arc;
use std::time::{Duration, Instant};

use klamm_proxy::Proxy;
use klamm_scenario::Session;
use klamm_theatre::Remote;
use klamm_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use klamm_wire::messages::metadata_response::MetadataResponseTopic;
use klamm_wire::messages::{
    CreateTopicsRequest, DeleteTopicsRequest, MetadataResponse, ResponseKind, TopicName,
};
use klamm_wire::{ApiKey, Request, Response};
use klamm_world::{FaultId, FaultStatus};
use parking_lot::Mutex;
use serde_json::Value;

use self::before::Before;
use crate::ask::Ask;
use crate::refusal::Refusal;
use crate::route::{Reply, Route, json};
use crate::routes::faults::{Fault, NewFault};
use crate::routes::steps::{Ended, Outcome, Steps, message, wrong};
use crate::routes::topics::NewTopic;
use crate::turns::Turns;

/// The timeout for creating or deleting a topic.
const PATIENCE: Duration = Duration::from_secs(30);
const TIMEOUT_MS: i32 = 30_000;
const PAUSE: Duration = Duration::from_millis(20);
const CREATE_TOPICS: (ApiKey, i16) = (ApiKey::CreateTopics, 5);
const DELETE_TOPICS: (ApiKey, i16) = (ApiKey::DeleteTopics, 5);

/// An external cluster behind a proxy.
pub(crate) struct Proxied {
    proxy: Arc<Proxy>,
    /// A client that inspects the cluster directly, bypassing the proxy and its faults.
    cluster: Mutex<Remote>,
    turns: Turns<Before>,
}

type Run = fn(&Proxied, &Ask) -> Result<Reply, Refusal>;

/// The handlers of the supported endpoints, by `operationId`.
const ROWS: &[(&str, Run)] = &[
    ("cluster", |of, _| json(looks::cluster(&of.proxy, &of.seen(Some(Vec::new()))?))),
    ("nodes", |of, _| json(of.nodes()?)),
    ("node", |of, ask| json(of.node(ask)?)),
    ("topics", |of, _| {
        let seen = of.seen(None)?;
        json(looks::topics(&of.cluster.lock(), &seen))
    }),
    ("topic", |of, ask| json(of.topic(ask.name(0))?)),
    ("partition", |of, ask| json(of.partition(ask)?)),
    ("createTopic", |of, ask| json(of.create(ask.body(None)?)?)),
    ("deleteTopic", |of, ask| json(of.delete(ask.name(0))?)),
    ("steps", |of, ask| {
        let Steps { steps } = ask.body(Some("steps"))?;
        let played = of.take(ask, |session| session.play("steps", &steps.text()))?;
        json(Outcome::of(&played.map_err(|mistakes| wrong(&mistakes))?))
    }),
    ("endSteps", |of, ask| json(Ended::from(of.take(ask, Session::end)?))),
    ("faults", |of, _| json(of.faults())),
    ("fault", |of, ask| json(Fault::from(of.fault(ask)?))),
    ("injectFault", |of, ask| {
        let NewFault { step } = ask.body(Some("step"))?;
        let played = of.take(ask, |session| session.inject("step", &step.text()))?;
        let (rows, ids) = played.map_err(|mistakes| wrong(&mistakes))?;
        if let Some(message) = message(&rows) {
            return Err(Refusal::impossible("IMPOSSIBLE", message));
        }
        json(ids.iter().filter_map(|id| of.proxy.fault(*id)).map(Fault::from).collect::<Vec<_>>())
    }),
    ("healFaults", |of, _| {
        of.proxy.heal_all();
        json(of.faults())
    }),
    ("healFault", |of, ask| {
        // The only possible error means that the fault has already ended.
        let _ = of.proxy.heal(of.fault(ask)?.id);
        json(Fault::from(of.fault(ask)?))
    }),
];

impl Proxied {
    /// Connects to the proxy's upstream cluster.
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster does not respond.
    pub(crate) fn new(proxy: Arc<Proxy>) -> Result<Self, String> {
        let cluster = Mutex::new(Remote::open(proxy.upstream(), proxy.access())?);
        let turns = Turns::new(Before::new(proxy.clone())?, || false);
        Ok(Self { proxy, cluster, turns })
    }

    /// Handles a request, or returns an error that lists what is supported behind a proxy.
    pub(crate) fn run(&self, route: &Route, ask: &Ask) -> Result<Reply, Refusal> {
        if let Some((_, run)) = ROWS.iter().find(|(name, _)| *name == route.name) {
            return run(self, ask);
        }
        let can = "you can inspect and change topics and partitions, run steps that need only a client or a \
             proxy, and inject faults between clients and brokers";
        let message = format!(
            "{} {} requires klamm's own brokers, but this is an external cluster; through the proxy, \
             {can}",
            route.method, route.path
        );
        Err(Refusal::impossible("NEEDS_KLAMM", message))
    }

    /// Runs steps in the shared session, one request at a time.
    fn take<T>(&self, ask: &Ask, take: impl FnOnce(&mut Session<Before>) -> T) -> Result<T, Refusal> {
        let taken = self.turns.take(ask, take);
        taken.ok_or_else(|| Refusal::invalid("the steps were cancelled because the client disconnected"))
    }

    /// Fetches the metadata of these topics, or of all topics if `topics` is `None`.
    fn seen(&self, topics: Option<Vec<&str>>) -> Result<MetadataResponse, Refusal> {
        self.cluster.lock().metadata(topics).ok_or_else(|| {
            let message =
                format!("no broker responds at {}; restart the upstream cluster", self.proxy.upstream());
            Refusal::new(hyper::StatusCode::SERVICE_UNAVAILABLE, "CLUSTER_DEAD", message)
        })
    }

    fn nodes(&self) -> Result<Vec<Value>, Refusal> {
        Ok(looks::nodes(&self.proxy, &self.seen(Some(Vec::new()))?))
    }

    fn node(&self, ask: &Ask) -> Result<Value, Refusal> {
        let id = ask.number(0, "the node id")?;
        self.nodes()?.into_iter().find(|node| node["id"] == id).ok_or_else(|| {
            Refusal::unknown("NODE_NOT_FOUND", format!("broker {id} is not known to the proxy"))
        })
    }

    fn topic(&self, name: &str) -> Result<Value, Refusal> {
        let topic = self.known(name)?;
        Ok(looks::topic(&self.cluster.lock(), &topic))
    }

    fn known(&self, name: &str) -> Result<MetadataResponseTopic, Refusal> {
        let found = self.seen(Some(vec![name]))?.topics.into_iter().find(|topic| topic.error_code == 0);
        found.ok_or_else(|| {
            Refusal::unknown("UNKNOWN_TOPIC_OR_PARTITION", format!("topic {name:?} does not exist"))
        })
    }

    fn partition(&self, ask: &Ask) -> Result<Value, Refusal> {
        let (mut topic, at) = (self.topic(ask.name(0))?, ask.number(1, "the partition index")?);
        let partitions = topic["partitions"].as_array_mut();
        let found = partitions.and_then(|all| all.iter_mut().find(|partition| partition["partition"] == at));
        found.map(Value::take).ok_or_else(|| {
            let message = format!("topic {:?} has no partition {at}", ask.name(0));
            Refusal::unknown("UNKNOWN_TOPIC_OR_PARTITION", message)
        })
    }

    /// Sends a request to any broker, which forwards it to the controller.
    fn ask(&self, api: (ApiKey, i16), request: impl Into<Request>) -> Result<ResponseKind, Refusal> {
        let answer = self.cluster.lock().ask_broker(None, api, &request.into());
        match answer {
            Some(Response::Other(kind)) => Ok(*kind),
            _ => self.seen(Some(Vec::new())).and_then(|_| {
                Err(Refusal::impossible(
                    "REQUEST_TIMED_OUT",
                    format!("the {:?} request received no response", api.0),
                ))
            }),
        }
    }

    fn create(&self, new: NewTopic) -> Result<Value, Refusal> {
        let config = |(name, value): (String, String)| {
            CreatableTopicConfig::default().with_name(name.into()).with_value(Some(value.into()))
        };
        let topic = CreatableTopic::default()
            .with_name(TopicName(new.name.clone().into()))
            .with_num_partitions(new.partitions.unwrap_or(-1))
            .with_replication_factor(new.replication_factor.unwrap_or(-1))
            .with_configs(new.configs.into_iter().map(config).collect());
        let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(TIMEOUT_MS);
        if let ResponseKind::CreateTopics(answer) = self.ask(CREATE_TOPICS, request)? {
            for topic in answer.topics {
                looks::refused(topic.error_code, topic.error_message.as_deref())?;
            }
        }
        let leads = |topic: &MetadataResponseTopic| {
            !topic.partitions.is_empty()
                && topic.partitions.iter().all(|partition| partition.leader_id.0 >= 0)
        };
        self.wait(|| self.known(&new.name).is_ok_and(|topic| leads(&topic)))?;
        self.topic(&new.name)
    }

    fn delete(&self, name: &str) -> Result<Value, Refusal> {
        let was = self.topic(name)?;
        let request = DeleteTopicsRequest::default()
            .with_topic_names(vec![TopicName(name.to_owned().into())])
            .with_timeout_ms(TIMEOUT_MS);
        if let ResponseKind::DeleteTopics(answer) = self.ask(DELETE_TOPICS, request)? {
            for topic in answer.responses {
                looks::refused(topic.error_code, topic.error_message.as_deref())?;
            }
        }
        self.wait(|| self.known(name).is_err())?;
        Ok(was)
    }

    fn wait(&self, done: impl Fn() -> bool) -> Result<(), Refusal> {
        let began = Instant::now();
        while !done() {
            if began.elapsed() > PATIENCE {
                let message =
                    format!("timed out after {PATIENCE:?} waiting for the topic change to reach the brokers");
                return Err(Refusal::impossible("REQUEST_TIMED_OUT", message));
            }
            std::thread::sleep(PAUSE);
        }
        Ok(())
    }

    fn faults(&self) -> Vec<Fault> {
        self.proxy.faults().into_iter().map(Fault::from).collect()
    }

    fn fault(&self, ask: &Ask) -> Result<FaultStatus, Refusal> {
        let id = ask.number(0, "the fault id")?;
        let found = u32::try_from(id).ok().and_then(|id| self.proxy.fault(FaultId(id)));
        found.ok_or_else(|| Refusal::unknown("FAULT_NOT_FOUND", format!("fault {id} does not exist")))
    }
}

#[cfg(test)]
mod tests {
    use super::ROWS;
    use crate::routes::routes;

    #[test]
    fn every_row_is_a_request_of_the_description() {
        let routes = routes();
        for (name, _) in ROWS {
            assert!(routes.iter().any(|route| route.name == *name), "no route is named {name}");
        }
    }
}
