//! Guesses which clients are the test's own, from the flow of records in the run without faults.
//!
//! The guess ranks their faults last, and can excuse a duplicate or an error. Connections identify
//! the clients. Ids cannot separate them, because both often use the library's default.

use klamm_diagnosis::{Finding, Guarantee};
use klamm_server::plan::{Api, Name, Point, Sighting};
use klamm_sorted::SortedSet;

use crate::discovery::Test;
use crate::explanation::Suggestion;
use crate::ignored_clients::{IgnoredClients, REGISTRY_PREFIX, Role, Subject, registry_request};
use crate::own_schemas;
use crate::run::Run;
use crate::selection::Selection;

/// The clients that look like the test's own.
#[derive(Debug, Default)]
pub(crate) struct OwnClients {
    connections: SortedSet<(u64, Api)>,
    /// The groups with which the test reads.
    groups: SortedSet<Name>,
    clients: SortedSet<Client>,
}

/// A client, as `--ignore-client` can name it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Client {
    OfTopic {
        role: Role,
        topic: Name,
        id: String,
    },
    Group(Name),
    /// All requests to the Schema Registry with the API, the user and the subject of this stream.
    Registry(Box<Point>),
}

impl OwnClients {
    /// Infers only what the user has not declared. Patterns for producers and consumers say nothing
    /// about requests to the Schema Registry, and vice versa.
    pub(crate) fn infer(run: &Run, selection: &Selection) -> Self {
        let (sightings, patterns) = (&run.journal.sightings, &selection.ignored_clients);
        let mut own =
            if selection.knows_own_clients() { Self::default() } else { Self::from_requests(sightings) };
        let ignored = IgnoredClients::new(patterns, sightings);
        let knows_own_schemas = selection.has_service
            || patterns.iter().any(|pattern| pattern.starts_with(REGISTRY_PREFIX))
            || sightings.iter().any(|seen| seen.point.api.is_for_registry() && ignored.sent(&seen.point));
        if !knows_own_schemas {
            let streams =
                own_schemas::infer(sightings, &|write| own.sent(write) || ignored.sent(&write.point));
            own.clients.extend(streams.into_iter().map(|stream| Client::Registry(stream.into())));
        }
        own
    }

    fn from_requests(sightings: &[Sighting]) -> Self {
        let traffic = Traffic::new(sightings);
        let mut own = Self::default();
        own.add_producers(&traffic);
        own.add_consumers(&traffic);
        own.add_observers(&traffic);
        own
    }

    /// Adds the producers that write nothing but the input of a pipeline.
    fn add_producers(&mut self, traffic: &Traffic<'_>) {
        let application: SortedSet<u64> = traffic
            .of(Api::Produce)
            .filter(|write| !traffic.is_input(write))
            .map(|write| write.connection)
            .collect();
        for write in traffic.of(Api::Produce).filter(|write| !application.contains(&write.connection)) {
            self.add(write, Role::Producer);
        }
    }

    /// Adds the consumers that read nothing but the output of a pipeline.
    fn add_consumers(&mut self, traffic: &Traffic<'_>) {
        let reads = traffic.of(Api::Fetch).chain(traffic.of(Api::OffsetCommit));
        let (of_output, of_application): (Vec<_>, Vec<_>) = reads.partition(|read| traffic.is_output(read));
        let connections: SortedSet<u64> = of_application.iter().map(|read| read.connection).collect();
        // A group that also reads the input, as with a retry topic, is the application's.
        let groups: SortedSet<&Name> = of_application.iter().map(|read| &read.point.group).collect();
        let topics: SortedSet<&Name> = traffic
            .of(Api::OffsetCommit)
            .filter(|commit| groups.contains(&commit.point.group))
            .map(|commit| &commit.point.topic)
            .collect();
        for read in of_output {
            if !connections.contains(&read.connection) && !topics.contains(&read.point.topic) {
                self.add(read, Role::Consumer);
            }
        }
    }

    /// Adds the groups that check the input too, and so subscribe to more than the application.
    fn add_observers(&mut self, traffic: &Traffic<'_>) {
        for commit in traffic.of(Api::OffsetCommit).filter(|commit| commit.traits.reads_more) {
            let (client, group) = (&commit.point.client.text, &commit.point.group);
            let reads_result = traffic.results.iter().any(|result| result.point.topic == commit.point.topic);
            if !reads_result || !self.clients.insert(Client::Group(group.clone())) {
                continue;
            }
            self.groups.insert(group.clone());
            let mut commits = traffic.of(Api::OffsetCommit);
            let is_id_shared =
                commits.any(|other| other.point.client.text == *client && other.point.group != *group);
            if !is_id_shared {
                let reads = traffic.of(Api::Fetch).filter(|read| read.point.client.text == *client);
                self.connections.extend(reads.map(|read| (read.connection, Api::Fetch)));
            }
        }
    }

    fn add(&mut self, sighting: &Sighting, role: Role) {
        let point = &sighting.point;
        self.connections.insert((sighting.connection, point.api));
        self.groups.extend(point.api.has_group().then(|| point.group.clone()));
        self.clients.insert(Client::OfTopic {
            role,
            topic: point.topic.clone(),
            id: point.client.text.clone(),
        });
    }

    /// Returns whether one of these clients sent a request of the run without faults.
    pub(crate) fn sent(&self, sighting: &Sighting) -> bool {
        if sighting.point.api.is_for_registry() {
            return self.clients.contains(&Client::Registry(sighting.point.stream().into()));
        }
        self.connections.contains(&(sighting.connection, sighting.point.api))
            || self.groups.contains(&sighting.point.group)
    }

    /// Returns whether these clients are the ones that a fault has affected in another run.
    ///
    /// A broker that crashes at one client's request also affects the others, so the findings
    /// outrank the fault's point. Duplicate input, however, causes the application's duplicates.
    pub(crate) fn are_affected_in(&self, run: &Run, reference: &Run) -> bool {
        let is_own = |finding: &&Finding| {
            self.include(&Subject::of_finding(finding, &run.journal.sightings), reference)
        };
        let (own, others): (Vec<_>, Vec<_>) =
            run.new_findings.iter().filter(|finding| finding.breaks.is_some()).partition(is_own);
        if others.iter().any(|finding| finding.breaks == Some(Guarantee::AtLeastOnce)) {
            return false;
        }
        let is_hit = run.journal.fired.last().is_some_and(|step| {
            if step.point.api.is_for_registry() {
                return usual_request(&step.point, reference).is_some_and(|request| self.sent(request));
            }
            let mut subject = Subject::of_point(&step.point);
            if step.action.inserts() {
                subject.role = Some(Role::Consumer);
            }
            self.include(&subject, reference)
        });
        is_hit || (!own.is_empty() && others.is_empty())
    }

    /// Returns whether these clients sent all of a subject's requests in the run without faults.
    fn include(&self, subject: &Subject, reference: &Run) -> bool {
        let sightings = &reference.journal.sightings;
        let is_known =
            |text: &str| sightings.iter().any(|seen| seen.point.names().iter().any(|name| name.text == text));
        let fits = |name: &Name, usual: &Name| {
            name.text == usual.text || (!is_known(&name.text) && name.resembles(usual))
        };
        let is_id_known = is_known(&subject.client);
        let mut requests = Vec::new();
        for sighting in sightings {
            let point = &sighting.point;
            let has_same_names = match (&subject.group, &subject.topic) {
                (Some(group), _) if point.api.has_group() => fits(group, &point.group),
                (_, Some(topic)) => fits(topic, &point.topic),
                (_, None) => false,
            };
            let has_same_id = !is_id_known || point.client.text == subject.client;
            if has_same_names && has_same_id && Role::of_request(point.api) == subject.role {
                requests.push(sighting);
            }
        }
        !requests.is_empty() && requests.iter().all(|request| self.sent(request))
    }

    /// Returns a noun phrase for each client.
    pub(crate) fn descriptions(&self) -> Vec<String> {
        self.clients.iter().map(Client::describe).collect()
    }
}

/// Returns a request of the run without faults that corresponds to a point of another run.
fn usual_request<'a>(point: &Point, reference: &'a Run) -> Option<&'a Sighting> {
    let mut similar = reference.journal.sightings.iter().filter(|seen| seen.point.resembles(point));
    let has_same_names = |seen: &&Sighting| {
        seen.point.topic.text == point.topic.text && seen.point.client.text == point.client.text
    };
    similar.clone().find(has_same_names).or_else(|| similar.next())
}

/// Returns the option that declares the test's clients, for a run that has failed.
///
/// Those are the inferred ones if the failure is theirs. If none were inferred, one producer and
/// one consumer share a topic, and either may be the test's.
pub(crate) fn suggestion(test: &Test, run: &Run, selection: &Selection) -> Option<Suggestion> {
    let registry_step = run.journal.fired.last().filter(|step| step.point.api.is_for_registry());
    let is_same_kind = |client: &&Client| matches!(client, Client::Registry(_)) == registry_step.is_some();
    let inferred = Vec::from_iter(test.own_clients.clients.iter().filter(is_same_kind).cloned());
    let clients = if run.evidence.looks_like_own_client && !inferred.is_empty() {
        inferred
    } else if let Some(step) = registry_step.filter(|_| !selection.has_service) {
        return ambiguous_request(&step.point, test, run);
    } else if inferred.is_empty() && !selection.knows_own_clients() {
        vec![ambiguous_client(run, &test.reference)?]
    } else {
        return None;
    };
    let descriptions = Vec::from_iter(clients.iter().map(Client::describe)).join(" and ");
    let condition =
        format!("{descriptions} {} the test's own", if clients.len() == 1 { "is" } else { "are" });
    let patterns: SortedSet<String> = clients.iter().map(|client| client.pattern(test, run)).collect();
    Some(Suggestion::repeated(condition, "--ignore-client", patterns))
}

/// Returns the option that excludes one request to the Schema Registry. The test and the
/// application may send the same request, so only its number separates them.
fn ambiguous_request(point: &Point, test: &Test, run: &Run) -> Option<Suggestion> {
    let usual = &usual_request(point, &test.reference)?.point;
    let pattern = registry_pattern(usual, &point.position.to_string(), test, run);
    Some(Suggestion::new(format!("{} is the test's own", point.describe()), "--ignore-client", &pattern))
}

/// Returns the value of `--ignore-client` for the requests of a stream whose number matches.
fn registry_pattern(stream: &Point, number: &str, test: &Test, run: &Run) -> String {
    let points = run.journal.sightings.iter().map(|sighting| &sighting.point);
    let subject = name_pattern(&stream.topic, points.map(|point| &point.topic).collect(), test);
    format!("{REGISTRY_PREFIX}{}", registry_request(stream, &subject, number))
}

/// Returns the client that a run's last fault has hit, if its topic is both written and read.
fn ambiguous_client(run: &Run, reference: &Run) -> Option<Client> {
    let step = run.journal.fired.last().filter(|step| !step.action.inserts())?;
    let sightings = &reference.journal.sightings;
    let mut usual = sightings.iter().map(|sighting| &sighting.point);
    let point = usual.find(|point| point.api.has_topic() && point.resembles(&step.point))?;
    let has =
        |api: Api| sightings.iter().any(|seen| seen.point.api == api && seen.point.topic == point.topic);
    let role = Role::of_request(point.api).filter(|_| has(Api::Produce) && has(Api::Fetch))?;
    Some(Client::OfTopic { role, topic: point.topic.clone(), id: point.client.text.clone() })
}

impl Client {
    fn describe(&self) -> String {
        match self {
            Self::OfTopic { role, topic, id } => role.describe(id, topic),
            Self::Group(group) => format!("the group {}", group.text),
            Self::Registry(stream) => {
                let verb = if stream.api == Api::RegisterSchema { "registers" } else { "looks up" };
                format!("the Schema Registry client that {verb} {}", stream.topic.text)
            }
        }
    }

    /// Returns the value of `--ignore-client`. `run` shows which parts of names are generated.
    fn pattern(&self, test: &Test, run: &Run) -> String {
        let points = || run.journal.sightings.iter().map(|sighting| &sighting.point);
        match self {
            Self::Registry(stream) => registry_pattern(stream, "*", test, run),
            Self::Group(group) => {
                format!("group={}", name_pattern(group, points().map(|point| &point.group).collect(), test))
            }
            Self::OfTopic { role, topic, id } => {
                let mut usual = test.reference.journal.sightings.iter().map(|sighting| &sighting.point);
                let is_shared = usual.any(|point| {
                    point.topic == *topic
                        && Role::of_request(point.api) == Some(*role)
                        && point.client.text != *id
                });
                let is_id_stable = points().any(|point| point.client.text == *id);
                let client = if is_shared && is_id_stable { format!("@{id}") } else { String::new() };
                let topic = name_pattern(topic, points().map(|point| &point.topic).collect(), test);
                format!("{}={topic}{client}", role.name())
            }
        }
    }
}

/// Returns a pattern for a name of the run without faults that also matches in later runs. `later`
/// has the names of the same kind in one of them.
fn name_pattern(name: &Name, later: Vec<&Name>, test: &Test) -> String {
    let is_generated = test.generated_names.contains(&name.text);
    let other = later
        .iter()
        .find(|other| other.text == name.text)
        .or_else(|| later.iter().find(|other| other.order == name.order));
    let pattern = other.map_or_else(|| name.text.clone(), |other| common_words(&name.text, &other.text));
    let matches = SortedSet::from_iter(
        later.iter().filter(|other| klamm_server::plan::matches_glob(&pattern, &other.text)),
    );
    let is_specific = matches.len() <= 1 && pattern.contains(char::is_alphanumeric);
    let is_lasting = !is_generated || pattern.contains('*');
    match name.order {
        Some(order) if !is_specific || !is_lasting => format!("/{order}"),
        _ => pattern,
    }
}

/// Returns a name with `*` for the words in which it differs from another.
fn common_words(name: &str, other: &str) -> String {
    let is_separator = |character: char| !character.is_alphanumeric();
    let mut other_words = other.split_inclusive(is_separator);
    let mut pattern = String::new();
    for word in name.split_inclusive(is_separator) {
        if other_words.next() == Some(word) {
            pattern += word;
        } else if !pattern.ends_with('*') {
            pattern.push('*');
        }
    }
    pattern
}

/// The requests of a run without faults.
struct Traffic<'a> {
    sightings: &'a [Sighting],
    /// The first write to each topic.
    first_writes: Vec<&'a Sighting>,
    /// Those that were sent while a client was reading records of another topic.
    results: Vec<&'a Sighting>,
}

impl<'a> Traffic<'a> {
    fn new(sightings: &'a [Sighting]) -> Self {
        let mut written = SortedSet::new();
        let writes = sightings.iter().filter(|sighting| sighting.point.api == Api::Produce);
        let first_writes: Vec<_> = writes.filter(|write| written.insert(&write.point.topic)).collect();
        let results = first_writes.iter().copied().filter(|write| write.traits.follows_read).collect();
        Self { sightings, first_writes, results }
    }

    fn of(&self, api: Api) -> impl Iterator<Item = &'a Sighting> + use<'a> {
        self.sightings.iter().filter(move |sighting| sighting.point.api == api)
    }

    fn first_write(&self, topic: &Name) -> Option<&'a Sighting> {
        self.first_writes.iter().copied().find(|write| write.point.topic == *topic)
    }

    fn first_read(&self, topic: &Name) -> Option<&'a Sighting> {
        self.of(Api::Fetch).find(|read| read.point.topic == *topic)
    }

    /// Returns whether a write is by the client that starts a pipeline.
    fn is_input(&self, write: &Sighting) -> bool {
        let Some(first) = self.first_write(&write.point.topic) else { return false };
        let is_pipeline = !self.results.is_empty() && self.first_read(&write.point.topic).is_some();
        is_pipeline && !first.traits.follows_read && first.point.client == write.point.client
    }

    /// Returns whether a fetch or a commit is for the topic that ends a pipeline.
    fn is_output(&self, read: &Sighting) -> bool {
        let Some(write) = self.first_write(&read.point.topic) else { return false };
        let read_from =
            self.first_read(&read.point.topic).map_or(0, |first| first.request).max(write.request);
        let leads_to_writes = self.results.iter().any(|result| result.request > read_from);
        // The application restores its state from a compacted topic.
        write.traits.follows_read && !leads_to_writes && !read.traits.is_compacted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the connections that are inferred. All clients have the same id. A request is a
    /// connection, an API and a topic, and `reacts` is a Produce request that follows a read.
    fn own(requests: &[(u64, &str, &str)]) -> Vec<u64> {
        let sighting = |(number, (connection, kind, topic)): (u64, &(u64, &str, &str))| {
            let point = match *kind {
                "reads" => Point::new(Api::Fetch, "c", 0),
                "commits" => Point::new(Api::OffsetCommit, "c", 1).in_group("g"),
                "observes" => Point::new(Api::OffsetCommit, "c", 1).in_group("observer"),
                _ => Point::new(Api::Produce, "c", 0),
            };
            let mut sighting =
                Sighting { connection: *connection, ..Sighting::new(point.in_partition(topic, 0), number) };
            sighting.traits.follows_read = *kind == "reacts";
            sighting.traits.reads_more = *kind == "observes";
            sighting
        };
        let sightings: Vec<_> = (0..).zip(requests).map(sighting).collect();
        let own = OwnClients::from_requests(&sightings);
        sightings.iter().filter(|sighting| own.sent(sighting)).map(|sighting| sighting.connection).collect()
    }

    const PIPELINE: [(u64, &str, &str); 4] =
        [(1, "writes", "in"), (2, "reads", "in"), (3, "reacts", "out"), (4, "reads", "out")];

    #[test]
    fn ends_of_a_pipeline_are_the_tests() {
        assert_eq!(own(&PIPELINE), [1, 4]);
        assert_eq!(own(&[&PIPELINE[..], &[(5, "reacts", "last"), (6, "reads", "last")]].concat()), [1, 6]);
    }

    #[test]
    fn group_that_reads_more_than_the_application_is_the_tests() {
        let commits = [(5, "commits", "in"), (6, "observes", "in"), (6, "observes", "out")];
        assert_eq!(own(&[&PIPELINE[..3], &commits].concat()), [1, 6, 6]);
    }

    #[test]
    fn one_producer_and_one_consumer_are_ambiguous() {
        assert_eq!(own(&PIPELINE[..2]), [0; 0]);
    }

    #[test]
    fn clients_that_also_do_the_applications_work_are_not_the_tests() {
        assert_eq!(own(&[&PIPELINE[..], &[(1, "reacts", "out")]].concat()), [4]);
        assert_eq!(own(&[&PIPELINE[..], &[(5, "commits", "in"), (5, "commits", "out")]].concat()), [1]);
    }

    #[test]
    fn generated_words_become_wildcards() {
        assert_eq!(common_words("orders", "orders"), "orders");
        assert_eq!(common_words("shop-17-ab-in", "shop-93-cd-in"), "shop-*in");
    }
}
