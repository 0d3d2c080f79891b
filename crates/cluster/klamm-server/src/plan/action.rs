//! The faults that an exploration injects.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use klamm_sorted::SortedSet;

use crate::plan::point::Api;
use crate::plan::token::ParseError;

/// The least duration of an [`Action::Long`]. It exceeds the five minutes of librdkafka's
/// `message.timeout.ms`, of `max.poll.interval.ms` and of `metadata.max.age.ms`.
const LONG_DURATION: Duration = Duration::from_mins(6);

/// A fault that can be injected at a point.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Action {
    /// The broker handles the request, then closes the connection instead of responding.
    LoseResponse,
    /// The broker rejects the request with an error that clients should retry.
    RetriableError,
    /// The partition's leader crashes. At a Produce request, it has not replicated the records yet.
    Failover,
    /// The group rebalances. At a commit, the member has lost its partitions.
    Rebalance,
    /// The group's or the transaction's coordinator moves to another broker.
    MoveCoordinator,
    /// The coordinator aborts the transaction because it has timed out.
    TransactionTimeout,
    /// The service is killed, and the broker does not handle the request.
    CrashBefore,
    /// The broker handles the request, and the service is killed before it gets the response.
    CrashAfter,
    /// The service is shut down gracefully and started again, as in a deployment.
    Restart,
    /// The broker rejects the records with an error that clients do not retry.
    NonRetriableError,
    /// A record with a null value is inserted.
    Tombstone,
    /// A record that is valid in no common format is inserted.
    UndecodableRecord,
    /// A transaction marker is inserted, which takes an offset that consumers never receive.
    OffsetGap,
    /// The Schema Registry closes the connection of the request and of its first retries.
    RegistryDown,
    /// The Schema Registry responds with status 503 once.
    RegistryError,
    /// The Schema Registry responds with status 429 once.
    RegistryRateLimit,
    /// The Schema Registry responds after a few seconds.
    RegistrySlow,
    /// The broker that receives the request crashes, and stays down.
    BrokerOutage,
    /// The broker rejects the records because its disk has failed. Clients should retry.
    StorageError,
    /// All brokers crash, and start again later.
    BrokersDown,
    /// The brokers accept connections, but hold all requests.
    BrokersUnresponsive,
    /// Writes with `acks=all` to the topic fail with `NOT_ENOUGH_REPLICAS`.
    NotEnoughReplicas,
    /// The brokers are restarted gracefully, one at a time.
    RollingRestart,
    /// The clients' connections are closed, and their SASL authentication fails.
    ExpireCredentials,
    /// A second process of the service starts, and later shuts down gracefully.
    SecondInstance,
    /// The service's writes fail, and then it is killed.
    CrashWhileWritesFail,
    /// The service is killed, and its group members remain until their sessions time out.
    CrashKeepMember,
    /// The service's processes are stopped for longer than its session timeout.
    Suspend,
    /// The topic is created only after the service has started.
    LateTopic,
    /// The topic gains a partition.
    AddPartitions,
    /// The topic is deleted and created again.
    RecreateTopic,
    /// One command of the user injects a fault, and another heals it.
    Custom,
    /// A dependency of the service, such as a database, is stopped and later started again.
    DependencyDown,
    /// An input of a service without a test gets a copy of a record, in an aborted transaction.
    AbortedRecord,
    /// A lasting fault that outlasts the clients' default timeouts. If it changes a topic, they
    /// must notice that by themselves.
    Long(&'static Self),
    /// The cluster handles no request of any client for this time. This is not explored: it shows
    /// whether a test waits long enough for a recovery.
    Delay { millis: u32 },
    /// The broker rejects the records with `INVALID_TIMESTAMP`, which no fault returns. This is not
    /// explored: it shows whether the error of a send reaches the test.
    OtherError,
    /// The steps of the scenario that the point names are played next to the service.
    Scenario,
}

const NAMES: [(Action, &str); 43] = [
    (Action::LoseResponse, "lose-response"),
    (Action::RetriableError, "retriable-error"),
    (Action::Failover, "failover"),
    (Action::Rebalance, "rebalance"),
    (Action::MoveCoordinator, "move-coordinator"),
    (Action::TransactionTimeout, "transaction-timeout"),
    (Action::CrashBefore, "crash-before"),
    (Action::CrashAfter, "crash-after"),
    (Action::Restart, "restart"),
    (Action::NonRetriableError, "non-retriable-error"),
    (Action::Tombstone, "tombstone"),
    (Action::UndecodableRecord, "undecodable-record"),
    (Action::OffsetGap, "offset-gap"),
    (Action::RegistryDown, "registry-down"),
    (Action::RegistryError, "registry-error"),
    (Action::RegistryRateLimit, "registry-rate-limit"),
    (Action::RegistrySlow, "registry-slow"),
    (Action::BrokerOutage, "broker-outage"),
    (Action::StorageError, "storage-error"),
    (Action::BrokersDown, "brokers-down"),
    (Action::BrokersUnresponsive, "brokers-unresponsive"),
    (Action::NotEnoughReplicas, "not-enough-replicas"),
    (Action::RollingRestart, "rolling-restart"),
    (Action::ExpireCredentials, "expire-credentials"),
    (Action::SecondInstance, "second-instance"),
    (Action::CrashWhileWritesFail, "crash-while-writes-fail"),
    (Action::CrashKeepMember, "crash-keep-member"),
    (Action::Suspend, "suspend"),
    (Action::LateTopic, "late-topic"),
    (Action::AddPartitions, "add-partitions"),
    (Action::RecreateTopic, "recreate-topic"),
    (Action::Custom, "custom"),
    (Action::DependencyDown, "dependency-down"),
    (Action::AbortedRecord, "aborted-record"),
    (Action::Long(&Action::BrokersDown), "long-brokers-down"),
    (Action::Long(&Action::BrokersUnresponsive), "long-brokers-unresponsive"),
    (Action::Long(&Action::NotEnoughReplicas), "long-not-enough-replicas"),
    (Action::Long(&Action::Suspend), "long-suspend"),
    (Action::Long(&Action::LateTopic), "long-late-topic"),
    (Action::Long(&Action::AddPartitions), "long-add-partitions"),
    (Action::Long(&Action::RecreateTopic), "long-recreate-topic"),
    (Action::Long(&Action::Custom), "long-custom"),
    (Action::Long(&Action::DependencyDown), "long-dependency-down"),
];

/// The recipes that inject the same fault as an action, by the names that tests call them by.
const RECIPES: [(&str, Action); 11] = [
    ("lose-ack", Action::LoseResponse),
    ("reject-produce", Action::NonRetriableError),
    ("lose-unreplicated-records", Action::Failover),
    ("fail-over", Action::Failover),
    ("rebalance-mid-batch", Action::Rebalance),
    ("time-out-next-transaction", Action::TransactionTimeout),
    ("time-out-transaction", Action::TransactionTimeout),
    ("move-group-coordinator", Action::MoveCoordinator),
    ("move-transaction-coordinator", Action::MoveCoordinator),
    ("insert-tombstone", Action::Tombstone),
    ("insert-poison-pill", Action::UndecodableRecord),
];

/// Every supported combination, with the most promising first. The number is how many equivalent
/// points are tried: 1 where client libraries usually hide the fault from the application.
///
/// The lasting faults come first, so that the short ones run while they wait.
pub const RANKING: [(Action, Api, usize); 85] = [
    (Action::Long(&Action::DependencyDown), Api::Fetch, 1),
    (Action::Long(&Action::DependencyDown), Api::Produce, 1),
    (Action::Long(&Action::Custom), Api::Fetch, 1),
    (Action::Long(&Action::Custom), Api::Produce, 1),
    (Action::Long(&Action::BrokersDown), Api::Produce, 1),
    (Action::Long(&Action::NotEnoughReplicas), Api::Produce, 1),
    (Action::Long(&Action::BrokersUnresponsive), Api::Produce, 1),
    (Action::Long(&Action::Suspend), Api::Fetch, 1),
    (Action::Long(&Action::BrokersDown), Api::Fetch, 1),
    (Action::Long(&Action::BrokersDown), Api::Start, 1),
    (Action::Long(&Action::BrokersUnresponsive), Api::Fetch, 1),
    (Action::Long(&Action::LateTopic), Api::Start, 1),
    (Action::Long(&Action::RecreateTopic), Api::Fetch, 1),
    (Action::Long(&Action::AddPartitions), Api::Fetch, 1),
    (Action::DependencyDown, Api::Fetch, 1),
    (Action::DependencyDown, Api::Produce, 1),
    (Action::Custom, Api::Fetch, 1),
    (Action::Custom, Api::Produce, 1),
    (Action::CrashWhileWritesFail, Api::Produce, 1),
    (Action::BrokersDown, Api::Produce, 1),
    (Action::NotEnoughReplicas, Api::Produce, 1),
    (Action::Suspend, Api::Fetch, 1),
    (Action::CrashKeepMember, Api::Fetch, 1),
    (Action::BrokersDown, Api::Fetch, 1),
    (Action::BrokersDown, Api::Start, 1),
    (Action::BrokersUnresponsive, Api::Produce, 1),
    (Action::BrokersUnresponsive, Api::Fetch, 1),
    (Action::SecondInstance, Api::Fetch, 1),
    (Action::SecondInstance, Api::Produce, 1),
    (Action::ExpireCredentials, Api::Fetch, 1),
    (Action::ExpireCredentials, Api::Produce, 1),
    (Action::LateTopic, Api::Start, 1),
    (Action::RollingRestart, Api::Fetch, 1),
    (Action::RollingRestart, Api::Produce, 1),
    (Action::RecreateTopic, Api::Fetch, 1),
    (Action::AddPartitions, Api::Fetch, 1),
    (Action::Rebalance, Api::OffsetCommit, 3),
    (Action::LoseResponse, Api::Produce, 3),
    (Action::CrashAfter, Api::OffsetCommit, 3),
    (Action::CrashBefore, Api::OffsetCommit, 3),
    (Action::Failover, Api::Produce, 3),
    (Action::NonRetriableError, Api::Produce, 3),
    (Action::TransactionTimeout, Api::EndTxn, 3),
    (Action::Rebalance, Api::TxnOffsetCommit, 3),
    (Action::AbortedRecord, Api::Start, 1),
    (Action::RegistryDown, Api::FetchSchema, 2),
    (Action::RegistryDown, Api::RegisterSchema, 2),
    (Action::RegistryDown, Api::LookUpSchema, 2),
    (Action::Tombstone, Api::Produce, 2),
    (Action::UndecodableRecord, Api::Produce, 2),
    (Action::OffsetGap, Api::Produce, 2),
    (Action::CrashBefore, Api::Produce, 3),
    (Action::CrashAfter, Api::Produce, 3),
    (Action::CrashBefore, Api::EndTxn, 2),
    (Action::CrashAfter, Api::EndTxn, 2),
    (Action::Restart, Api::OffsetCommit, 2),
    (Action::Restart, Api::Fetch, 2),
    (Action::Restart, Api::Produce, 1),
    (Action::RetriableError, Api::Produce, 2),
    (Action::RegistryError, Api::FetchSchema, 1),
    (Action::RegistryError, Api::RegisterSchema, 1),
    (Action::RegistryError, Api::LookUpSchema, 1),
    (Action::CrashBefore, Api::Fetch, 2),
    (Action::LoseResponse, Api::EndTxn, 2),
    (Action::LoseResponse, Api::OffsetCommit, 2),
    (Action::MoveCoordinator, Api::OffsetCommit, 2),
    (Action::MoveCoordinator, Api::EndTxn, 1),
    (Action::Failover, Api::Fetch, 2),
    (Action::Rebalance, Api::Fetch, 1),
    (Action::RetriableError, Api::OffsetCommit, 1),
    (Action::RetriableError, Api::EndTxn, 1),
    (Action::LoseResponse, Api::Fetch, 1),
    (Action::MoveCoordinator, Api::JoinGroup, 1),
    (Action::RegistryRateLimit, Api::FetchSchema, 1),
    (Action::RegistryRateLimit, Api::RegisterSchema, 1),
    (Action::RegistryRateLimit, Api::LookUpSchema, 1),
    (Action::RegistrySlow, Api::FetchSchema, 1),
    (Action::RegistrySlow, Api::RegisterSchema, 1),
    (Action::RegistrySlow, Api::LookUpSchema, 1),
    (Action::BrokerOutage, Api::EndTxn, 1),
    (Action::BrokerOutage, Api::OffsetCommit, 1),
    (Action::BrokerOutage, Api::Produce, 1),
    (Action::BrokerOutage, Api::Fetch, 1),
    (Action::StorageError, Api::Produce, 1),
    (Action::LoseResponse, Api::Metadata, 1),
];

impl Action {
    /// Returns the action's name in tokens and options.
    pub fn name(self) -> &'static str {
        let unlisted = match self {
            Self::OtherError => "other-error",
            Self::Scenario => "scenario",
            _ => "delay",
        };
        NAMES.iter().find(|(action, _)| *action == self).map_or(unlisted, |(_, name)| name)
    }

    /// Returns what the action does, whatever its duration.
    #[must_use]
    pub const fn base(self) -> Self {
        match self {
            Self::Long(base) => *base,
            _ => self,
        }
    }

    /// Returns whether the action is in the set `long`.
    pub const fn is_long(self) -> bool {
        matches!(self, Self::Long(_))
    }

    /// Returns the duration of a lasting fault, given that of the exploration's usual ones.
    pub fn duration(self, usual: Duration) -> Duration {
        if self.is_long() { usual.max(LONG_DURATION) } else { usual }
    }

    /// Returns whether the action can be injected at a request of this API.
    pub(crate) fn is_supported(self, api: Api) -> bool {
        match self {
            Self::Delay { .. } => true,
            Self::OtherError => api == Api::Produce,
            _ => RANKING.iter().any(|entry| (entry.0, entry.1) == (self, api)),
        }
    }

    /// Parses the output of `Display`.
    pub(crate) fn parse(text: &str) -> Result<Self, ParseError> {
        if text == Self::OtherError.name() {
            return Ok(Self::OtherError);
        }
        let millis = text.strip_prefix("delay-").and_then(|rest| rest.strip_suffix("ms")?.parse().ok());
        millis.map_or_else(|| text.parse(), |millis| Ok(Self::Delay { millis }))
    }

    /// Returns whether the action starts or stops a process of the service.
    pub const fn needs_service(self) -> bool {
        matches!(
            self.base(),
            Self::CrashBefore
                | Self::CrashAfter
                | Self::Restart
                | Self::SecondInstance
                | Self::CrashWhileWritesFail
                | Self::CrashKeepMember
                | Self::Suspend
        )
    }

    /// Returns whether the fault lasts for a while. The journal then also has its end.
    pub const fn is_lasting(self) -> bool {
        self.changes_topic()
            || matches!(
                self.base(),
                Self::BrokersDown
                    | Self::BrokersUnresponsive
                    | Self::NotEnoughReplicas
                    | Self::RollingRestart
                    | Self::ExpireCredentials
                    | Self::SecondInstance
                    | Self::CrashWhileWritesFail
                    | Self::CrashKeepMember
                    | Self::Suspend
                    | Self::Custom
                    | Self::DependencyDown
                    | Self::Scenario
            )
    }

    /// Returns whether the fault creates or changes a topic, which clients learn from metadata.
    pub const fn changes_topic(self) -> bool {
        matches!(self.base(), Self::LateTopic | Self::AddPartitions | Self::RecreateTopic)
    }

    /// Returns whether the action writes to the log. It then affects the topic's consumers instead
    /// of the client at the point.
    pub const fn inserts(self) -> bool {
        matches!(self, Self::Tombstone | Self::UndecodableRecord | Self::OffsetGap)
    }

    /// Returns whether the fault is short, and occurs on a well-run cluster with valid data.
    const fn is_default(self) -> bool {
        !self.inserts()
            && !self.is_lasting()
            && !matches!(
                self,
                Self::NonRetriableError | Self::BrokerOutage | Self::StorageError | Self::AbortedRecord
            )
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Delay { millis } => write!(f, "delay-{millis}ms"),
            _ => f.write_str(self.name()),
        }
    }
}

/// Parses the name of an action, or of a recipe as any language spells it.
impl FromStr for Action {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let letters = |name: &str| name.replace(['-', '_'], "").to_ascii_lowercase();
        let mut names = NAMES.into_iter().map(|(action, name)| (name, action)).chain(RECIPES);
        names.find(|(name, _)| letters(name) == letters(text)).map(|(_, action)| action).ok_or_else(|| {
            let names = NAMES.map(|(_, name)| name).join(", ");
            ParseError(format!("unknown fault {text:?}; the faults are {names}"))
        })
    }
}

/// The actions that an exploration may use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ActionSet {
    actions: SortedSet<Action>,
    /// Whether it includes the set `default` or `all`.
    has_defaults: bool,
}

impl ActionSet {
    /// Returns whether the set contains an action.
    pub fn contains(&self, action: Action) -> bool {
        self.actions.contains(&action)
    }

    /// Returns the set without any action.
    pub const fn empty() -> Self {
        Self { actions: SortedSet::new(), has_defaults: false }
    }

    /// Returns whether the set has no action.
    pub fn is_empty(&self) -> bool {
        self.actions.is_empty()
    }

    /// Removes an action, also in its long form.
    pub fn remove(&mut self, action: Action) {
        self.actions.retain(|other| other.base() != action);
    }

    /// Returns whether the set has an action of the set `long`.
    pub fn has_long(&self) -> bool {
        self.actions.iter().any(|action| action.is_long())
    }

    /// Adds the long form of each action, if the set includes `default` or `all`.
    pub fn add_long_defaults(&mut self) {
        for action in actions(Action::is_long) {
            if self.has_defaults && self.contains(action.base()) {
                self.actions.insert(action);
            }
        }
    }

    /// Adds the actions that satisfy a condition to the sets `default` and `all`.
    pub fn extend_defaults(&mut self, condition: fn(Action) -> bool) {
        self.actions.extend(actions(condition).filter(|action| self.has_defaults && !action.is_long()));
    }
}

fn actions(condition: fn(Action) -> bool) -> impl Iterator<Item = Action> {
    NAMES.into_iter().map(|(action, _)| action).filter(move |action| condition(*action))
}

impl Default for ActionSet {
    fn default() -> Self {
        Self { actions: actions(Action::is_default).collect(), has_defaults: true }
    }
}

/// Parses a comma-separated list of `default`, `all`, `lasting`, `long` and names of actions.
impl FromStr for ActionSet {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let mut set = Self::empty();
        for name in text.split(',').map(str::trim) {
            set.has_defaults |= matches!(name, "default" | "all");
            match name {
                "default" => set.actions.extend(actions(Action::is_default)),
                "all" => set
                    .actions
                    .extend(actions(|action| !action.is_lasting() && action != Action::AbortedRecord)),
                "lasting" => set.actions.extend(actions(|action| action.is_lasting() && !action.is_long())),
                "long" => set.actions.extend(actions(Action::is_long)),
                _ => set.actions.extend([name.parse::<Action>().map_err(|error| {
                    ParseError(format!("{error}, or the sets default, all, lasting and long"))
                })?]),
            }
        }
        Ok(set)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_set_long_has_long_faults() {
        let mut released: ActionSet = "default,all,lasting".parse().unwrap();
        released.extend_defaults(Action::is_lasting);
        assert!(!released.has_long());
        let long: ActionSet = "long".parse().unwrap();
        assert!(long.contains(Action::Long(&Action::BrokersDown)) && !long.contains(Action::BrokersDown));
    }

    #[test]
    fn recipe_names_select_their_faults() {
        let expected: ActionSet = "lose-response,failover,rebalance".parse().unwrap();
        assert_eq!("lose_ack, failOver,rebalance-mid-batch".parse(), Ok(expected));
    }
}
