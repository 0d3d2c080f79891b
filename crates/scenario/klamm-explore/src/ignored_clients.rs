//! The clients that the user has excluded with `--ignore-client`.
//!
//! A pattern is a `client.id`, or a role: `producer=TOPIC` or `consumer=TOPIC`, optionally followed
//! by `@CLIENT_ID`, or `group=GROUP`. A name is a glob pattern, or `/N` for its order in the run.
//! `registry=REQUEST` is a glob pattern for requests to the Schema Registry.

use klamm_diagnosis::{Finding, FindingKind};
use klamm_server::plan::{Api, Name, Point, Sighting, matches_glob};
use klamm_sorted::SortedMap;

/// The start of a pattern for requests to the Schema Registry.
pub(crate) const REGISTRY_PREFIX: &str = "registry=";

/// Returns the name of a request to the Schema Registry, which is `API:USER[:SUBJECT]:NUMBER` as in
/// a token.
pub(crate) fn registry_request(point: &Point, subject: &str, number: &str) -> String {
    let subject = if point.api.has_topic() { format!(":{subject}") } else { String::new() };
    format!("{:?}:{}{subject}:{number}", point.api, point.client.text)
}

fn matches_registry_request(pattern: &str, point: &Point) -> bool {
    let Some(pattern) = pattern.strip_prefix(REGISTRY_PREFIX) else { return false };
    let order = point.topic.order.map(|order| format!("/{order}"));
    let number = point.position.to_string();
    let mut subjects = [&point.topic.text].into_iter().chain(&order);
    point.api.is_for_registry()
        && subjects.any(|subject| matches_glob(pattern, &registry_request(point, subject, &number)))
}

/// What a client does with a topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    Producer,
    Consumer,
}

impl Role {
    /// Returns the role of the client that sends a request, if it is one for Kafka's records.
    pub(crate) const fn of_request(api: Api) -> Option<Self> {
        match api {
            Api::Produce | Api::EndTxn => Some(Self::Producer),
            Api::Fetch | Api::JoinGroup | Api::OffsetCommit | Api::TxnOffsetCommit => Some(Self::Consumer),
            _ => None,
        }
    }

    /// Returns the role of the client that a finding is about.
    pub(crate) const fn of_finding(finding: &Finding) -> Self {
        match finding.kind {
            FindingKind::RecordLost
            | FindingKind::RecordDuplicated
            | FindingKind::RecordsReordered
            | FindingKind::RecordNotRetried
            | FindingKind::TransactionLeftOpen
            | FindingKind::ProducerFenced
            | FindingKind::WeakAcks
            | FindingKind::NoIdempotence => Self::Producer,
            _ => Self::Consumer,
        }
    }

    /// Returns a noun phrase for a client that has this role.
    pub(crate) fn describe(self, id: &str, topic: &Name) -> String {
        let space = if id.is_empty() { "" } else { " " };
        format!("the {}{space}{id} of {}", self.name(), topic.text)
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Producer => "producer",
            Self::Consumer => "consumer",
        }
    }
}

/// What a request or a finding shows about its client.
#[derive(Debug, Clone)]
pub(crate) struct Subject {
    pub(crate) client: String,
    pub(crate) role: Option<Role>,
    pub(crate) topic: Option<Name>,
    pub(crate) group: Option<Name>,
}

impl Subject {
    pub(crate) fn of_point(point: &Point) -> Self {
        let role = Role::of_request(point.api);
        Self {
            client: point.client.text.clone(),
            role,
            topic: (role.is_some() && point.api.has_topic()).then(|| point.topic.clone()),
            group: point.api.has_group().then(|| point.group.clone()),
        }
    }

    /// Takes the order of the finding's names from the requests of its run.
    pub(crate) fn of_finding(finding: &Finding, sightings: &[Sighting]) -> Self {
        let ordered = |text: &str, name_of: fn(&Point) -> &Name| {
            let mut names = sightings.iter().map(|sighting| name_of(&sighting.point));
            names.find(|name| name.text == text).cloned().unwrap_or_else(|| Name::new(text))
        };
        Self {
            client: finding.client.clone().unwrap_or_default(),
            role: Some(Role::of_finding(finding)),
            topic: finding.topic.as_deref().map(|topic| ordered(topic, |point| &point.topic)),
            group: finding.group.as_deref().map(|group| ordered(group, |point| &point.group)),
        }
    }

    fn matches(&self, pattern: &str) -> bool {
        let has_name = |name: &Option<Name>, pattern: &str| {
            name.as_ref().is_some_and(|name| matches_name(pattern, name))
        };
        let has_role = match pattern.split_once('=') {
            Some(("group", group)) => has_name(&self.group, group),
            Some((role, rest)) if self.role.map(Role::name) == Some(role) => {
                let (topic, client) = rest.split_once('@').unwrap_or((rest, "*"));
                has_name(&self.topic, topic) && matches_glob(client, &self.client)
            }
            _ => false,
        };
        has_role || matches_glob(pattern, &self.client)
    }
}

fn matches_name(pattern: &str, name: &Name) -> bool {
    match pattern.strip_prefix('/').and_then(|order| order.parse().ok()) {
        Some(order) => name.order == Some(order),
        None => matches_glob(pattern, &name.text),
    }
}

/// The patterns of `--ignore-client`, applied to one run.
pub(crate) struct IgnoredClients<'a> {
    patterns: &'a [String],
    sightings: &'a [Sighting],
    /// For each client id and role, whether a pattern matches all of its requests with a topic.
    by_topic: SortedMap<(&'a str, Option<Role>), bool>,
    /// For each client id, whether a pattern matches all of its groups.
    by_group: SortedMap<&'a str, bool>,
    /// For each group that commits, whether a pattern matches all of its commits.
    by_commit: SortedMap<&'a str, bool>,
}

impl<'a> IgnoredClients<'a> {
    pub(crate) fn new(patterns: &'a [String], sightings: &'a [Sighting]) -> Self {
        let (by_topic, by_group, by_commit) = Default::default();
        let mut ignored = Self { patterns, sightings, by_topic, by_group, by_commit };
        for Sighting { point, .. } in sightings {
            let subject = Subject::of_point(point);
            let (client, is_match) = (point.client.text.as_str(), ignored.matches(&subject));
            if subject.topic.is_some() {
                *ignored.by_topic.entry((client, subject.role)).or_insert(true) &= is_match;
                *ignored.by_topic.entry((client, None)).or_insert(true) &= is_match;
            }
            if subject.group.is_some() {
                *ignored.by_group.entry(client).or_insert(true) &= is_match;
            }
            if subject.group.is_some() && subject.topic.is_some() {
                *ignored.by_commit.entry(&point.group.text).or_insert(true) &= is_match;
            }
        }
        ignored
    }

    fn matches(&self, subject: &Subject) -> bool {
        self.patterns.iter().any(|pattern| subject.matches(pattern))
    }

    /// Returns whether an ignored client sent a request. A request that names no topic or no group
    /// belongs to the client's other requests.
    pub(crate) fn sent(&self, point: &Point) -> bool {
        let (subject, client) = (Subject::of_point(point), point.client.text.as_str());
        let by_topic = self.by_topic.get(&(client, subject.role));
        let by_others = match point.api {
            Api::Fetch => self.by_group.get(client),
            Api::JoinGroup => self.by_commit.get(point.group.text.as_str()).or(by_topic),
            Api::EndTxn | Api::Metadata => by_topic,
            _ => None,
        };
        self.matches(&subject)
            || by_others == Some(&true)
            || self.patterns.iter().any(|pattern| matches_registry_request(pattern, point))
    }

    /// Returns whether a finding is about an ignored client.
    pub(crate) fn is_subject_of(&self, finding: &Finding) -> bool {
        finding.client.is_some() && self.matches(&Subject::of_finding(finding, self.sightings))
    }
}

#[cfg(test)]
mod tests {
    use klamm_server::plan::{Step, Tracker};

    use super::*;

    /// All clients have the same id, except one that also writes the input.
    const REQUESTS: [&str; 9] = [
        "lose-response@Produce:c:in-7:0:0",
        "lose-response@Produce:other:in-7:0:1",
        "move-coordinator@JoinGroup:c:app:0",
        "lose-response@Fetch:c:in-7:0:0",
        "lose-response@Produce:c:out:0:0",
        "lose-response@OffsetCommit:c:app:in-7:0:1",
        "move-coordinator@JoinGroup:c:check:0",
        "lose-response@Fetch:c:out:0:0",
        "lose-response@OffsetCommit:c:check:out:0:1",
    ];

    fn ignored(pattern: &str) -> Vec<usize> {
        ignored_among(REQUESTS, pattern)
    }

    fn ignored_among<const N: usize>(requests: [&str; N], pattern: &str) -> Vec<usize> {
        let mut tracker = Tracker::default();
        let sightings = requests.map(|token| {
            let mut point = token.parse::<Step>().unwrap().point;
            tracker.number(&mut point);
            Sighting::new(point, 0)
        });
        let patterns = [pattern.to_owned()];
        let ignored = IgnoredClients::new(&patterns, &sightings);
        (0..sightings.len()).filter(|index| ignored.sent(&sightings[*index].point)).collect()
    }

    #[test]
    fn role_and_topic_select_one_of_the_clients_that_share_an_id() {
        assert_eq!(ignored("producer=in-7"), [0, 1]);
        assert_eq!(ignored("producer=in-*@c"), [0]);
        assert_eq!(ignored("producer=/2"), [4]);
        assert_eq!(ignored("consumer=out"), [6, 7, 8]);
        assert_eq!(ignored("group=check"), [6, 8]);
        assert_eq!(ignored("group=*"), [2, 3, 5, 6, 7, 8]);
        assert_eq!(ignored("oth*"), [1]);
    }

    #[test]
    fn registry_pattern_selects_requests_without_a_user_name() {
        let requests = [
            "registry-down@LookUpSchema::in-value:1",
            "registry-down@LookUpSchema::in-value:2",
            "registry-down@RegisterSchema::out-value:1",
            "registry-down@FetchSchema::1",
            "lose-response@Produce::out:0:1",
        ];
        let ignored = |pattern| ignored_among(requests, pattern);
        assert_eq!(ignored("registry=LookUpSchema::in-value:1"), [0]);
        assert_eq!(ignored("registry=*:in-value:*"), [0, 1]);
        assert_eq!(ignored("registry=RegisterSchema::/2:*"), [2]);
        assert_eq!(ignored("registry=FetchSchema::1"), [3]);
        assert_eq!(ignored("registry=*"), [0, 1, 2, 3]);
    }
}
