//! The faults of one run, and the token that names them.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use crate::plan::action::Action;
use crate::plan::point::{Api, Point, ScenarioId, describe_service, is_process_name};
use crate::plan::traffic::Traffic;

/// An invalid token, fault name or journal.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ParseError(pub(crate) String);

/// An action at a point.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Step {
    pub action: Action,
    pub point: Point,
}

impl Step {
    /// Creates the step that plays a scenario.
    pub fn of_scenario(id: ScenarioId) -> Self {
        Self { action: Action::Scenario, point: Point { scenario: Some(id), ..Point::start("") } }
    }

    /// Returns a key that is equal for steps that differ only in partition and position.
    #[must_use]
    pub fn class(&self) -> Self {
        Self { action: self.action, point: self.point.class() }
    }

    /// Returns whether only `klamm explore --service` can inject the fault.
    pub fn needs_service(&self) -> bool {
        self.action.needs_service() || self.point.api == Api::Start || self.point.traffic.is_some()
    }

    /// Returns the action's name, followed by that of the dependency that it stops.
    pub fn fault(&self) -> String {
        match self.action.base() {
            Action::DependencyDown => format!("{}.{}", self.action, self.point.dependency),
            _ => self.action.to_string(),
        }
    }

    /// Returns a sentence that describes the fault after it has fired. `duration` is the time for
    /// which it lasted, or `None` if it has not ended.
    pub fn describe(&self, duration: Option<Duration>) -> String {
        let (request, topic) = (self.point.describe(), &self.point.topic.text);
        let service = describe_service(&self.point.service);
        let length = duration.map(|length| format!(" for {:.0} s", length.as_secs_f64())).unwrap_or_default();
        let mut sentence = match (self.action, self.point.api) {
            (Action::LoseResponse, _) => format!("{request} was handled, but its response was lost"),
            (Action::RetriableError, _) => format!("{request} was rejected with a retriable error"),
            (Action::NonRetriableError, _) => format!("{request} was rejected with INVALID_RECORD"),
            (Action::Failover, Api::Produce) => {
                format!("the leader appended {request}, and crashed before replicating it")
            }
            (Action::Failover, _) => format!("the leader crashed at {request}"),
            (Action::Rebalance, Api::Fetch) => format!("the group rebalanced at {request}"),
            (Action::Rebalance, _) => format!("{request} was rejected in a rebalance"),
            (Action::MoveCoordinator, _) => format!("the coordinator moved just before {request}"),
            (Action::TransactionTimeout, _) => format!("the transaction timed out just before {request}"),
            (Action::CrashBefore, _) => format!("{service} was killed before {request} was handled"),
            (Action::CrashAfter, _) => format!("{service} was killed just after {request} was handled"),
            (Action::Restart, _) => format!("{service} was restarted gracefully at {request}"),
            (Action::Tombstone, _) => format!("a tombstone was inserted before {request}"),
            (Action::UndecodableRecord, _) => format!("an undecodable record was inserted before {request}"),
            (Action::OffsetGap, _) => format!("a transaction marker was inserted before {request}"),
            (Action::RegistryDown, _) => {
                format!("the Schema Registry was down for {request} and its retries")
            }
            (Action::RegistryError, _) => {
                format!("the Schema Registry responded to {request} with status 503")
            }
            (Action::RegistryRateLimit, _) => {
                format!("the Schema Registry responded to {request} with status 429")
            }
            (Action::RegistrySlow, _) => format!("the Schema Registry responded slowly to {request}"),
            (Action::BrokerOutage, _) => {
                format!("the broker that received {request} crashed and stayed down")
            }
            (Action::StorageError, _) => format!("{request} was rejected with KAFKA_STORAGE_ERROR"),
            (Action::BrokersDown, _) => format!("all brokers were down{length}, from {request}"),
            (Action::BrokersUnresponsive, _) => {
                format!("the brokers did not respond{length}, from {request}")
            }
            (Action::NotEnoughReplicas, _) => {
                format!("writes to {topic} failed with NOT_ENOUGH_REPLICAS{length}, from {request}")
            }
            (Action::RollingRestart, _) => {
                format!("the brokers were restarted one at a time, from {request}")
            }
            (Action::ExpireCredentials, _) => format!("authentication failed{length}, from {request}"),
            (Action::SecondInstance, _) => {
                let of = if self.point.service.is_empty() { "" } else { " of " };
                format!(
                    "a second instance{of}{} ran{length} and then shut down, from {request}",
                    self.point.service
                )
            }
            (Action::CrashWhileWritesFail, _) => {
                format!("{service} was killed after its writes to {topic} had failed{length}, from {request}")
            }
            (Action::CrashKeepMember, _) => {
                format!(
                    "{service} was killed at {request}, and restarted while its old member was registered"
                )
            }
            (Action::Suspend, _) => format!("{service} was suspended{length}, from {request}"),
            (Action::LateTopic, _) => format!("the topic {topic} did not exist{length}, from {request}"),
            (Action::AddPartitions, _) => format!("the topic {topic} gained a partition at {request}"),
            (Action::RecreateTopic, _) => {
                format!("the topic {topic} was deleted and created again, after {request}")
            }
            (Action::Custom, _) => format!("the fault of --inject lasted{length}, from {request}"),
            (Action::DependencyDown, _) => {
                format!("the dependency {} was down{length}, from {request}", self.point.dependency)
            }
            (Action::AbortedRecord, _) => {
                format!(
                    "a copy of the last record was written to the topic {topic}, and its transaction was aborted"
                )
            }
            (Action::Scenario, _) => {
                let scenario = self.point.scenario.as_ref().map(ScenarioId::describe);
                format!("{} ran{length}", scenario.as_deref().unwrap_or("a scenario"))
            }
            (Action::Long(base), _) => return Self { action: *base, ..self.clone() }.describe(duration),
            (Action::OtherError, _) => format!("{request} was rejected with INVALID_TIMESTAMP"),
            (Action::Delay { millis }, _) => format!("all requests waited for {millis} ms from {request}"),
        };
        if let Some(traffic) = &self.point.traffic {
            sentence = format!("under {}, {sentence}", traffic.describe());
        }
        sentence[..1].make_ascii_uppercase();
        sentence + "."
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(scenario) = &self.point.scenario {
            return write!(f, "{}@{scenario}", self.action);
        }
        write!(f, "{}@{}", self.fault(), self.point)?;
        self.point.traffic.as_ref().map_or(Ok(()), |traffic| write!(f, "@{traffic}"))
    }
}

impl FromStr for Step {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let invalid = || {
            ParseError(format!(
                "invalid fault token {text:?}; copy one from the output of an exploration, such as \
                 lose-response@Produce:shop:orders:0:2"
            ))
        };
        let (action, point) = text.split_once('@').ok_or_else(invalid)?;
        if action == Action::Scenario.name() {
            return ScenarioId::parse(point).map(Self::of_scenario).ok_or_else(invalid);
        }
        let (point, traffic) = match point.split_once('@') {
            Some((point, traffic)) => (point, Some(Traffic::parse(traffic).ok_or_else(invalid)?)),
            None => (point, None),
        };
        let (action, dependency) = action.split_once('.').unwrap_or((action, ""));
        let (action, mut point) = (Action::parse(action)?, Point::parse(point).ok_or_else(invalid)?);
        let stops_dependency = action.base() == Action::DependencyDown;
        if !(if stops_dependency { is_process_name(dependency) } else { dependency.is_empty() }) {
            return Err(invalid());
        }
        dependency.clone_into(&mut point.dependency);
        if !action.is_supported(point.api) {
            return Err(ParseError(format!("{} cannot be injected at {:?}", action.name(), point.api)));
        }
        if traffic.is_some() && (action.is_lasting() || point.api == Api::Start) {
            return Err(ParseError(format!(
                "{action} has its own traffic; end {text:?} before its second @"
            )));
        }
        point.traffic = traffic;
        Ok(Self { action, point })
    }
}

/// The steps of one run. Each is armed when the previous one has fired.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Plan(pub Vec<Step>);

impl Plan {
    /// Returns the timing of the run's input, if it is not the usual one.
    pub fn traffic(&self) -> Option<&Traffic> {
        self.0.first()?.point.traffic.as_ref()
    }

    /// Returns the scenario that the run plays instead of injecting other faults.
    pub fn scenario(&self) -> Option<&ScenarioId> {
        self.0.first()?.point.scenario.as_ref()
    }
}

/// Formats the replay token, which needs no quoting in a shell.
impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.iter().map(Step::to_string).collect::<Vec<_>>().join("+"))
    }
}

impl FromStr for Plan {
    type Err = ParseError;

    fn from_str(token: &str) -> Result<Self, ParseError> {
        let steps: Vec<Step> = token.split('+').map(str::parse).collect::<Result<_, _>>()?;
        if let Some(step) = steps.iter().find(|step| steps.len() > 1 && step.point.traffic.is_some()) {
            return Err(ParseError(format!(
                "a fault with traffic cannot be combined with others; replay {step} alone"
            )));
        }
        if let Some(step) = steps.iter().find(|step| steps.len() > 1 && step.point.scenario.is_some()) {
            return Err(ParseError(format!(
                "a scenario cannot be combined with other faults; replay {step} alone"
            )));
        }
        Ok(Self(steps))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_survives_any_name() {
        let mut point =
            Point::new(Api::OffsetCommit, "a b:'$(c)'@+/1\n", 2).in_group("größe%").in_partition("t", 1);
        point.group.order = Some(2);
        let plan = Plan(vec![
            Step { action: Action::Rebalance, point },
            Step { action: Action::LoseResponse, point: Point::new(Api::EndTxn, "", 1) },
            Step {
                action: Action::RegistryDown,
                point: Point::new(Api::RegisterSchema, "", 1).in_subject(":.a:b/c"),
            },
            Step { action: Action::BrokersDown, point: Point::start("") },
            "long-dependency-down.db-1@api_2/Fetch:a/1:t:0:1".parse().unwrap(),
            Step { action: Action::LateTopic, point: Point::start("in") },
            Step { action: Action::Delay { millis: 5 }, point: Point::new(Api::FetchSchema, "a", 2) },
        ]);
        let token = plan.to_string();
        assert!(token.chars().all(|c| c.is_ascii_alphanumeric() || "@:+%._-/".contains(c)), "{token}");
        assert_eq!(token.parse(), Ok(plan));
    }

    #[test]
    fn token_includes_its_traffic() {
        for traffic in ["", "@backlog", "@backlog:0:5:10", "@steady:in.v1", "@steady:relay/in"] {
            let token = format!("restart@Fetch:a:in:0:1{traffic}");
            let plan: Plan = token.parse().unwrap();
            assert_eq!((plan.to_string(), plan.traffic().is_none()), (token, traffic.is_empty()));
        }
    }

    #[test]
    fn token_of_a_scenario_has_its_id_and_its_variant() {
        for variant in [None, Some("a:b c".to_owned())] {
            let plan = Plan(vec![Step::of_scenario(ScenarioId { id: "INC+1@x".to_owned(), variant })]);
            assert_eq!(plan.to_string().parse(), Ok(plan));
        }
        assert_eq!("scenario@APP-08:outage".parse::<Plan>().unwrap().scenario().unwrap().id, "APP-08");
    }

    #[test]
    fn invalid_tokens_are_rejected() {
        for (token, message) in [
            ("", "invalid fault token"),
            ("lose-response@Produce:shop:orders:0", "invalid fault token"),
            ("lose-response@Produce:shop:orders:0:1:2", "invalid fault token"),
            ("lose-response@Produce:%ö:orders:0:1", "invalid fault token"),
            ("dependency-down@Produce:shop:orders:0:1", "invalid fault token"),
            ("failover.db@Produce:shop:orders:0:1", "invalid fault token"),
            ("failover@/Produce:shop:orders:0:1", "invalid fault token"),
            ("restart@Fetch:a:t:0:1@steady:", "invalid fault token"),
            ("restart@Fetch:a:t:0:1@backlog:3:2:1", "invalid fault token"),
            ("suspend@Fetch:a:t:0:1@backlog", "suspend has its own traffic"),
            ("restart@Fetch:a:t:0:1+restart@Fetch:a:t:0:1@backlog", "a fault with traffic cannot"),
            ("scenario@", "invalid fault token"),
            ("scenario@A+restart@Fetch:a:t:0:1", "a scenario cannot be combined"),
            ("lose@Produce:shop:orders:0:1", "unknown fault \"lose\""),
            ("tombstone@EndTxn:shop:1", "tombstone cannot be injected at EndTxn"),
        ] {
            let error = token.parse::<Plan>().unwrap_err().to_string();
            assert!(error.starts_with(message), "{token}: {error}");
        }
    }
}
