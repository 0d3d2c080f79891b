//! Points: requests that are named by their content, so that they can be found in another run.

use std::fmt;

use crate::plan::names::{Name, escape, unescape};
use crate::plan::traffic::Traffic;

/// The partition of a point that matches every partition of its topic.
pub const ANY_PARTITION: i32 = -1;

/// Returns whether a service or a dependency can have this name.
pub fn is_process_name(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.chars().all(|character| character.is_ascii_alphanumeric() || "-_".contains(character))
}

/// Returns "the service", followed by its name if it has one.
pub fn describe_service(name: &str) -> String {
    format!("the service {name}").trim_end().to_owned()
}

/// The kind of request at a point.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Api {
    Produce,
    Fetch,
    /// JoinGroup, or the ConsumerGroupHeartbeat with which a member joins (KIP-848).
    JoinGroup,
    OffsetCommit,
    TxnOffsetCommit,
    EndTxn,
    /// A request to the Schema Registry that registers a schema under a subject.
    RegisterSchema,
    /// A request to the Schema Registry for a version of a subject, by number or by schema.
    LookUpSchema,
    /// A request to the Schema Registry for the schema with an id or a GUID.
    FetchSchema,
    /// No request, but the moment before the service starts. Its point may have a topic.
    Start,
    /// The first Metadata request on a connection.
    Metadata,
}

impl Api {
    const ALL: [Self; 10] = [
        Self::Produce,
        Self::Fetch,
        Self::JoinGroup,
        Self::OffsetCommit,
        Self::TxnOffsetCommit,
        Self::EndTxn,
        Self::RegisterSchema,
        Self::LookUpSchema,
        Self::FetchSchema,
        Self::Metadata,
    ];

    /// Returns whether a point of this API has a group.
    pub const fn has_group(self) -> bool {
        matches!(self, Self::JoinGroup | Self::OffsetCommit | Self::TxnOffsetCommit)
    }

    /// Returns whether this is a request to the Schema Registry.
    pub const fn is_for_registry(self) -> bool {
        matches!(self, Self::RegisterSchema | Self::LookUpSchema | Self::FetchSchema)
    }

    const fn has_partition(self) -> bool {
        matches!(self, Self::Produce | Self::Fetch | Self::OffsetCommit | Self::TxnOffsetCommit)
    }

    /// Returns whether a point of this API has a topic or a subject.
    pub const fn has_topic(self) -> bool {
        self.has_partition() || self.has_subject()
    }

    /// Returns whether only one client reaches each position, which then identifies the client.
    pub(crate) const fn has_unique_positions(self) -> bool {
        matches!(self, Self::Produce | Self::OffsetCommit | Self::TxnOffsetCommit)
    }

    const fn has_subject(self) -> bool {
        matches!(self, Self::RegisterSchema | Self::LookUpSchema)
    }
}

/// Identifies one run of a scenario.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ScenarioId {
    pub id: String,
    pub variant: Option<String>,
}

impl ScenarioId {
    /// Parses the output of `Display`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let parts: Option<Vec<String>> = text.split(':').map(unescape).collect();
        match &parts.filter(|parts| parts.iter().all(|part| !part.is_empty()))?[..] {
            [id] => Some(Self { id: id.clone(), variant: None }),
            [id, variant] => Some(Self { id: id.clone(), variant: Some(variant.clone()) }),
            _ => None,
        }
    }

    /// Returns a noun phrase, such as "the scenario APP-08 (outage)".
    pub fn describe(&self) -> String {
        let variant = self.variant.as_ref().map(|variant| format!(" ({variant})")).unwrap_or_default();
        format!("the scenario {}{variant}", self.id)
    }
}

/// Formats the id as `ID[:VARIANT]`.
impl fmt::Display for ScenarioId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&escape(&self.id))?;
        self.variant.as_ref().map_or(Ok(()), |variant| write!(f, ":{}", escape(variant)))
    }
}

/// The first request of a client that reaches a position.
///
/// Batching varies between runs, so a later request matches if none has exactly this position.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Point {
    pub api: Api,
    /// The `client.id`, or the user name of a request to the Schema Registry.
    pub client: Name,
    /// The group id, or an empty string if the API has none.
    pub group: Name,
    /// The topic or the subject, or an empty string if the API has neither.
    pub topic: Name,
    pub partition: i32,
    /// The offset that is written, fetched or committed. For EndTxn, the number of the client's
    /// transaction, from 1. For the Schema Registry, the number of the request, from 1. For
    /// Metadata, 0.
    pub position: i64,
    /// The name of the service that sends the request. It is empty if there is only one service
    /// without a name, or if all share a fixed address.
    pub service: String,
    /// The name of the dependency that a fault at this point stops, or an empty string.
    pub dependency: String,
    /// The timing of the input under which a service reaches this point, unless it is the default.
    pub traffic: Option<Traffic>,
    /// The scenario that starts at this point, if there is one.
    pub scenario: Option<ScenarioId>,
}

impl Point {
    /// Creates a point without a group or a partition.
    pub fn new(api: Api, client: &str, position: i64) -> Self {
        let (group, topic, service, dependency, traffic, scenario) = Default::default();
        Self {
            api,
            client: Name::new(client),
            group,
            topic,
            partition: 0,
            position,
            service,
            dependency,
            traffic,
            scenario,
        }
    }

    /// Creates the point of [`Api::Start`]. `topic` may be empty.
    pub fn start(topic: &str) -> Self {
        Self::new(Api::Start, "", 0).in_subject(topic)
    }

    /// Sets the group.
    #[must_use]
    pub fn in_group(self, group: &str) -> Self {
        Self { group: Name::new(group), ..self }
    }

    /// Sets the topic and the partition.
    #[must_use]
    pub fn in_partition(self, topic: &str, partition: i32) -> Self {
        Self { topic: Name::new(topic), partition, ..self }
    }

    /// Sets the subject of a request to the Schema Registry.
    #[must_use]
    pub fn in_subject(self, subject: &str) -> Self {
        Self { topic: Name::new(subject), ..self }
    }

    /// Returns a key that is equal for all positions of this point within a run.
    #[must_use]
    pub fn stream(&self) -> Self {
        Self { position: 0, ..self.clone() }
    }

    /// Returns a key that is equal for all partitions and positions of this point within a run. An
    /// application usually handles them with the same code.
    #[must_use]
    pub fn class(&self) -> Self {
        Self { partition: 0, ..self.stream() }
    }

    /// Returns the client, the group and the topic.
    pub const fn names(&self) -> [&Name; 3] {
        [&self.client, &self.group, &self.topic]
    }

    /// Like [`Point::names`], to change them.
    pub const fn names_mut(&mut self) -> [&mut Name; 3] {
        [&mut self.client, &mut self.group, &mut self.topic]
    }

    /// Returns whether a point of another run is in the same class.
    pub fn resembles(&self, other: &Self) -> bool {
        self.api == other.api
            && self.service == other.service
            && self.names().iter().zip(other.names()).all(|(own, other)| own.resembles(other))
    }

    /// Returns a noun phrase for the request.
    pub fn describe(&self) -> String {
        let Self { api, partition, position, .. } = self;
        let [client, group, topic] = self.names().map(|name| name.text.as_str());
        let number = if *position == 1 { "the request".to_owned() } else { format!("request {position}") };
        let http_request = if client.is_empty() { number } else { format!("{number} of {client}") };
        let client = if client.is_empty() { "a client without an id" } else { client };
        let offset = match *partition {
            ANY_PARTITION => format!("offset {position} of any partition of {topic}"),
            _ => format!("{topic}-{partition} offset {position}"),
        };
        match api {
            Api::Produce => format!("the Produce request of {client} for {offset}"),
            Api::Fetch => format!("the Fetch request of {client} for {offset}"),
            Api::JoinGroup => format!("the request of {client} to join group {group}"),
            Api::OffsetCommit => format!("the commit of {client} (group {group}) for {offset}"),
            Api::TxnOffsetCommit => {
                format!("the transactional commit of {client} (group {group}) for {offset}")
            }
            Api::EndTxn => format!("the EndTxn request of {client} for its transaction number {position}"),
            Api::RegisterSchema => format!("{http_request} to register a schema under {topic}"),
            Api::LookUpSchema => format!("{http_request} to look up a version of {topic}"),
            Api::FetchSchema => format!("{http_request} to fetch a schema by its id"),
            Api::Metadata => format!("the first Metadata request of {client}"),
            Api::Start => "the start of the service".to_owned(),
        }
    }

    /// Parses the output of `Display`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let mut fields = text.split(':');
        let first = fields.next()?;
        let (service, name) = match first.split_once('/') {
            Some((service, name)) => (is_process_name(service).then_some(service)?, name),
            None => ("", first),
        };
        if first == "Start" {
            let topic = Name::parse(fields.next().unwrap_or_default())?;
            return fields.next().is_none().then(|| Self::start(&topic.text));
        }
        let api = Api::ALL.into_iter().find(|api| format!("{api:?}") == name)?;
        let mut point = Self { client: Name::parse(fields.next()?)?, ..Self::new(api, "", 0) };
        service.clone_into(&mut point.service);
        if api.has_group() {
            point.group = Name::parse(fields.next()?)?;
        }
        if api.has_partition() {
            point.topic = Name::parse(fields.next()?)?;
            point.partition = match fields.next()? {
                "any" => ANY_PARTITION,
                index => index.parse().ok()?,
            };
        }
        if api.has_subject() {
            point.topic = Name::parse(fields.next()?)?;
        }
        point.position = fields.next()?.parse().ok()?;
        fields.next().is_none().then_some(point)
    }
}

/// Formats the point as `[SERVICE/]API:CLIENT[:GROUP][:TOPIC:PARTITION][:SUBJECT]:POSITION`, or
/// `Start[:TOPIC]`.
impl fmt::Display for Point {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.api == Api::Start {
            return write!(f, "Start{}{}", if self.topic.text.is_empty() { "" } else { ":" }, self.topic);
        }
        if !self.service.is_empty() {
            write!(f, "{}/", self.service)?;
        }
        write!(f, "{:?}:{}", self.api, self.client)?;
        if self.api.has_group() {
            write!(f, ":{}", self.group)?;
        }
        if self.api.has_partition() {
            match self.partition {
                ANY_PARTITION => write!(f, ":{}:any", self.topic)?,
                index => write!(f, ":{}:{index}", self.topic)?,
            }
        }
        if self.api.has_subject() {
            write!(f, ":{}", self.topic)?;
        }
        write!(f, ":{}", self.position)
    }
}
