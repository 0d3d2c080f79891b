//! The API for an external cluster behind `klamm proxy`. It serves the endpoints that a client or a
//! proxy can implement. Endpoints that need klamm's own brokers return `NEEDS_KLAMM`.

mod backend;
mod views;

use std::sync::Arc;
use std::time::{Duration, Instant};

use klamm_remote::proxy::Proxy;
use klamm_scenario::Session;
use klamm_scenario_live::{RemoteBackend, StepQueue};
use klamm_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use klamm_wire::messages::metadata_response::MetadataResponseTopic;
use klamm_wire::messages::{
    CreateTopicsRequest, DeleteTopicsRequest, MetadataResponse, ResponseKind, TopicName,
};
use klamm_wire::{ApiKey, Request, Response};
use klamm_world::{FaultId, FaultStatus};
use parking_lot::Mutex;
use serde_json::Value;

use self::backend::ProxyBackend;
use crate::error::ApiError;
use crate::request::ApiRequest;
use crate::route::{Reply, Route, json};
use crate::routes::faults::{Fault, NewFault, wait_until_fired};
use crate::routes::scopes::{EndedTest, NewTest, Test, test_id};
use crate::routes::steps::{Outcome, SessionResult, Steps, check_injected, invalid_steps_error};
use crate::routes::topics::NewTopic;
use crate::turns::Turns;

/// The timeout for creating or deleting a topic.
const TIMEOUT: Duration = Duration::from_secs(30);
const TIMEOUT_MS: i32 = 30_000;
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const CREATE_TOPICS: (ApiKey, i16) = (ApiKey::CreateTopics, 5);
const DELETE_TOPICS: (ApiKey, i16) = (ApiKey::DeleteTopics, 5);

/// An external cluster behind a proxy.
pub(crate) struct Proxied {
    proxy: Arc<Proxy>,
    /// A client that inspects the cluster directly, bypassing the proxy and its faults.
    cluster: Mutex<RemoteBackend>,
    /// The step session outside any test.
    step_queue: Arc<StepQueue<ProxyBackend>>,
    /// The step sessions of the running tests, from the outermost.
    tests: Mutex<Vec<Arc<StepQueue<ProxyBackend>>>>,
    turns: Turns,
}

type Handler = fn(&Proxied, &ApiRequest) -> Result<Reply, ApiError>;

/// The handlers of the supported endpoints, by `operationId`.
const HANDLERS: &[(&str, Handler)] = &[
    ("cluster", |proxied, _| json(views::cluster(&proxied.proxy, &proxied.metadata(Some(Vec::new()))?))),
    ("nodes", |proxied, _| json(proxied.nodes()?)),
    ("node", |proxied, api_request| json(proxied.node(api_request)?)),
    ("topics", |proxied, _| {
        let metadata = proxied.metadata(None)?;
        json(views::topics(&proxied.cluster.lock(), &metadata))
    }),
    ("topic", |proxied, api_request| json(proxied.topic(api_request.path_param(0))?)),
    ("partition", |proxied, api_request| json(proxied.partition(api_request)?)),
    ("createTopic", |proxied, api_request| json(proxied.create(api_request.body(None)?)?)),
    ("deleteTopic", |proxied, api_request| json(proxied.delete(api_request.path_param(0))?)),
    ("steps", |proxied, api_request| {
        let Steps { steps } = api_request.body(Some("steps"))?;
        let result = proxied.run_steps(api_request, |session| session.run_steps("steps", &steps.text()))?;
        json(Outcome::from_entries(result.map_err(|errors| invalid_steps_error(&errors))?))
    }),
    ("endSteps", |proxied, api_request| {
        json(SessionResult::from(proxied.run_steps(api_request, Session::end)?))
    }),
    ("restore", |proxied, api_request| {
        let unfired = proxied.run_steps(api_request, Session::end)?;
        proxied.proxy.heal_all();
        json(SessionResult::from(unfired))
    }),
    ("beginTest", |proxied, api_request| json(proxied.begin_test(api_request, api_request.body(None)?)?)),
    ("endTest", |proxied, api_request| json(proxied.end_test(api_request)?)),
    ("faults", |proxied, _| json(proxied.faults())),
    ("fault", |proxied, api_request| json(Fault::from(proxied.fault(api_request)?))),
    ("waitUntilFired", |proxied, api_request| {
        json(wait_until_fired(api_request, &api_request.query()?, || {
            Ok((proxied.fault(api_request)?, None))
        })?)
    }),
    ("injectFault", |proxied, api_request| {
        let NewFault { step } = api_request.body(Some("step"))?;
        let result = proxied.run_steps(api_request, |session| session.inject("step", &step.text()))?;
        let (entries, ids) = result.map_err(|errors| invalid_steps_error(&errors))?;
        check_injected(&entries)?;
        json(ids.iter().filter_map(|id| proxied.proxy.fault(*id)).map(Fault::from).collect::<Vec<_>>())
    }),
    ("healFaults", |proxied, _| {
        proxied.proxy.heal_all();
        json(proxied.faults())
    }),
    ("healFault", |proxied, api_request| {
        // The only possible error means that the fault has already ended.
        let _ = proxied.proxy.heal(proxied.fault(api_request)?.id);
        json(Fault::from(proxied.fault(api_request)?))
    }),
];

fn start_session(proxy: &Arc<Proxy>) -> Result<Arc<StepQueue<ProxyBackend>>, String> {
    Ok(Arc::new(StepQueue::new(ProxyBackend::new(proxy.clone())?, || false)))
}

impl Proxied {
    /// Connects to the proxy's upstream cluster.
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster does not respond.
    pub(crate) fn new(proxy: Arc<Proxy>) -> Result<Self, String> {
        let cluster = Mutex::new(RemoteBackend::open(proxy.upstream(), proxy.security())?);
        let step_queue = start_session(&proxy)?;
        Ok(Self { proxy, cluster, step_queue, tests: Mutex::default(), turns: Turns::default() })
    }

    fn begin_test(&self, api_request: &ApiRequest, test: NewTest) -> Result<Test, ApiError> {
        let id = self.turns.begin(api_request, test.into_applicant()?, |_| {
            let session =
                start_session(&self.proxy).map_err(|error| ApiError::conflict("IMPOSSIBLE", error))?;
            self.tests.lock().push(session);
            Ok(())
        })?;
        Ok(Test { id: id.0 })
    }

    /// Ends a test's session, which has injected all of its faults.
    fn end_test(&self, api_request: &ApiRequest) -> Result<EndedTest, ApiError> {
        let mut ended = EndedTest::default();
        self.turns.end(test_id(api_request)?, || {
            let faults = || Vec::from_iter(self.proxy.faults().into_iter().map(|fault| fault.armed));
            let (before, result) = (faults(), self.run_steps(api_request, Session::end));
            self.tests.lock().pop();
            ended.had_faults |= faults() != before;
            result.map(drop)
        })?;
        Ok(ended)
    }

    /// Handles a request, or returns an error that lists what is supported behind a proxy.
    pub(crate) fn run(&self, route: &Route, api_request: &ApiRequest) -> Result<Reply, ApiError> {
        if let Some((_, run)) = HANDLERS.iter().find(|(name, _)| *name == route.name) {
            return run(self, api_request);
        }
        let supported = "you can inspect and change topics and partitions, run steps that need only a client or a \
             proxy, and inject faults between clients and brokers";
        let message = format!(
            "{} {} requires klamm's own brokers, but this is an external cluster; through the proxy, \
             {supported}",
            route.method, route.path
        );
        Err(ApiError::conflict("NEEDS_KLAMM", message))
    }

    /// Runs steps in the shared session, one request at a time.
    fn run_steps<T>(
        &self,
        api_request: &ApiRequest,
        take: impl FnOnce(&mut Session<ProxyBackend>) -> T,
    ) -> Result<T, ApiError> {
        let queue = self.tests.lock().last().unwrap_or(&self.step_queue).clone();
        let result = queue.run(&api_request.cancelled, || api_request.is_disconnected(), take);
        result.ok_or_else(|| ApiError::invalid("the steps were cancelled because the client disconnected"))
    }

    /// Fetches the metadata of these topics, or of all topics if `topics` is `None`.
    fn metadata(&self, topics: Option<Vec<&str>>) -> Result<MetadataResponse, ApiError> {
        self.cluster.lock().metadata(topics).ok_or_else(|| {
            let message =
                format!("no broker responds at {}; restart the upstream cluster", self.proxy.upstream());
            ApiError::new(hyper::StatusCode::SERVICE_UNAVAILABLE, "CLUSTER_DEAD", message)
        })
    }

    fn nodes(&self) -> Result<Vec<Value>, ApiError> {
        Ok(views::nodes(&self.proxy, &self.metadata(Some(Vec::new()))?))
    }

    fn node(&self, api_request: &ApiRequest) -> Result<Value, ApiError> {
        let id = api_request.int_path_param(0, "the node id")?;
        self.nodes()?.into_iter().find(|node| node["id"] == id).ok_or_else(|| {
            ApiError::not_found("NODE_NOT_FOUND", format!("broker {id} is not known to the proxy"))
        })
    }

    fn topic(&self, name: &str) -> Result<Value, ApiError> {
        let topic = self.topic_metadata(name)?;
        Ok(views::topic(&self.cluster.lock(), &topic))
    }

    fn topic_metadata(&self, name: &str) -> Result<MetadataResponseTopic, ApiError> {
        let found = self.metadata(Some(vec![name]))?.topics.into_iter().find(|topic| topic.error_code == 0);
        found.ok_or_else(|| {
            ApiError::not_found("UNKNOWN_TOPIC_OR_PARTITION", format!("topic {name:?} does not exist"))
        })
    }

    fn partition(&self, api_request: &ApiRequest) -> Result<Value, ApiError> {
        let (mut topic, index) =
            (self.topic(api_request.path_param(0))?, api_request.int_path_param(1, "the partition index")?);
        let partitions = topic["partitions"].as_array_mut();
        let found =
            partitions.and_then(|all| all.iter_mut().find(|partition| partition["partition"] == index));
        found.map(Value::take).ok_or_else(|| {
            let message = format!("topic {:?} has no partition {index}", api_request.path_param(0));
            ApiError::not_found("UNKNOWN_TOPIC_OR_PARTITION", message)
        })
    }

    /// Sends a request to any broker, which forwards it to the controller.
    fn send_to_any_broker(
        &self,
        api: (ApiKey, i16),
        request: impl Into<Request>,
    ) -> Result<ResponseKind, ApiError> {
        let response = self.cluster.lock().send_to_broker(None, api, &request.into());
        match response {
            Some(Response::Other(kind)) => Ok(*kind),
            _ => self.metadata(Some(Vec::new())).and_then(|_| {
                Err(ApiError::conflict(
                    "REQUEST_TIMED_OUT",
                    format!("the {:?} request received no response", api.0),
                ))
            }),
        }
    }

    fn create(&self, new: NewTopic) -> Result<Value, ApiError> {
        let config = |(name, value): (String, String)| {
            CreatableTopicConfig::default().with_name(name.into()).with_value(Some(value.into()))
        };
        let topic = CreatableTopic::default()
            .with_name(TopicName(new.name.clone().into()))
            .with_num_partitions(new.partitions.unwrap_or(-1))
            .with_replication_factor(new.replication_factor.unwrap_or(-1))
            .with_configs(new.configs.into_iter().map(config).collect());
        let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(TIMEOUT_MS);
        if let ResponseKind::CreateTopics(response) = self.send_to_any_broker(CREATE_TOPICS, request)? {
            for topic in response.topics {
                views::check_error_code(topic.error_code, topic.error_message.as_deref())?;
            }
        }
        let has_leaders = |topic: &MetadataResponseTopic| {
            !topic.partitions.is_empty()
                && topic.partitions.iter().all(|partition| partition.leader_id.0 >= 0)
        };
        self.wait(|| self.topic_metadata(&new.name).is_ok_and(|topic| has_leaders(&topic)))?;
        self.topic(&new.name)
    }

    fn delete(&self, name: &str) -> Result<Value, ApiError> {
        let deleted = self.topic(name)?;
        let request = DeleteTopicsRequest::default()
            .with_topic_names(vec![TopicName(name.to_owned().into())])
            .with_timeout_ms(TIMEOUT_MS);
        if let ResponseKind::DeleteTopics(response) = self.send_to_any_broker(DELETE_TOPICS, request)? {
            for topic in response.responses {
                views::check_error_code(topic.error_code, topic.error_message.as_deref())?;
            }
        }
        self.wait(|| self.topic_metadata(name).is_err())?;
        Ok(deleted)
    }

    fn wait(&self, done: impl Fn() -> bool) -> Result<(), ApiError> {
        let start = Instant::now();
        while !done() {
            if start.elapsed() > TIMEOUT {
                let message =
                    format!("timed out after {TIMEOUT:?} waiting for the topic change to reach the brokers");
                return Err(ApiError::conflict("REQUEST_TIMED_OUT", message));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    fn faults(&self) -> Vec<Fault> {
        self.proxy.faults().into_iter().map(Fault::from).collect()
    }

    fn fault(&self, api_request: &ApiRequest) -> Result<FaultStatus, ApiError> {
        let id = api_request.int_path_param(0, "the fault id")?;
        let found = u32::try_from(id).ok().and_then(|id| self.proxy.fault(FaultId(id)));
        found.ok_or_else(|| ApiError::not_found("FAULT_NOT_FOUND", format!("fault {id} does not exist")))
    }
}

#[cfg(test)]
mod tests {
    use super::HANDLERS;
    use crate::routes::routes;

    #[test]
    fn every_handler_matches_a_route() {
        let routes = routes();
        for (name, _) in HANDLERS {
            assert!(routes.iter().any(|route| route.name == *name), "no route is named {name}");
        }
    }
}
