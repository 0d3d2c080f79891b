//! The plan file format: KDL that can be read, edited and run again.

use std::fmt::Write as _;
use std::time::Duration;

use kdl::{KdlDocument, KdlNode, KdlValue};
use klamm_common::breakpoint::BreakpointKind;
use klamm_common::legacy_behavior::LegacyBehaviors;
use klamm_common::{NodeId, Timestamp};
use klamm_world::{LinkSettings, ProducerSpec, TransactionalSpec, WatcherSpec};

use crate::cleanup_policy::CleanupPolicy;
use crate::members::Member;
use crate::options::{Options, Profile, Topic};
use crate::plan::{Action, Plan, PlannedFault, SPARE_CONTROLLERS};
use crate::request::{APIS, RequestEffect, RequestFaultSpec};
use crate::transactions;

/// The release whose effects the faults of a new plan have. A file without it has those of 0.3.0.
const FAULTS: &str = "0.5";

/// A plan file: the plan, and the invariant that it violated when it was written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlanFile {
    pub plan: Plan,
    /// The id of the violated invariant, or `None` if the file names none.
    pub breaks: Option<String>,
}

/// An error from parsing a plan file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {description}")]
pub struct PlanFileError {
    /// The line number, starting at 1.
    pub line: usize,
    /// A description of the problem and of what was expected.
    pub description: String,
}

impl PlanFile {
    /// Formats the file as KDL.
    pub fn render(&self) -> String {
        let o = &self.plan.options;
        let mut text = String::from("// Run it again with: cargo xtask sim FILE\n");
        let breaks = self.breaks.as_ref().map(|id| format!(" breaks={id:?}")).unwrap_or_default();
        let faults = if o.has_former_faults { String::new() } else { format!(" faults={FAULTS:?}") };
        let _ =
            writeln!(text, "simulation seed={} profile={:?}{breaks}{faults} {{", o.seed, o.profile.name());
        let _ = writeln!(
            text,
            "    cluster brokers={} controllers={}{} latency-us={} jitter-us={} duration-ms={}",
            o.brokers,
            o.controllers,
            if o.combined { " combined=#true" } else { "" },
            o.link.latency.as_micros(),
            o.link.jitter.as_micros(),
            o.duration.as_millis()
        );
        for (behavior, on) in o.legacy.old() {
            let _ = writeln!(text, "    era {:?}", format!("{behavior}={on}"));
        }
        for (key, value) in &o.config {
            let _ = writeln!(text, "    config {key:?} {value:?}");
        }
        for t in &o.topics {
            let _ = write!(
                text,
                "    topic {:?} partitions={} replicas={} min-isr={} unclean=#{}",
                t.name, t.partitions, t.replicas, t.min_isr, t.unclean
            );
            if let Some(bytes) = t.segment_bytes {
                let _ = write!(text, " segment-bytes={bytes}");
            }
            text.push('\n');
        }
        for (topic, cleanup) in &o.cleanup_policies {
            let _ = write!(text, "    life {topic:?} compact=#{}", cleanup.compact);
            if let Some(time) = cleanup.retention {
                let _ = write!(text, " retention-ms={}", time.as_millis());
            }
            if let Some(bytes) = cleanup.retention_bytes {
                let _ = write!(text, " retention-bytes={bytes}");
            }
            text.push('\n');
        }
        for p in &o.producers {
            let _ = writeln!(
                text,
                "    producer {:?} acks={} idempotent=#{} records={} batch={} interval-us={} in-flight={}",
                p.topic.to_string(),
                p.acks,
                p.idempotent,
                p.records,
                p.batch,
                p.interval.as_micros(),
                p.in_flight
            );
        }
        for spec in &o.transactional {
            let _ = writeln!(text, "    {}", transactions::render(spec));
        }
        for topic in &o.consumers {
            let _ = writeln!(text, "    consumer {topic:?}");
        }
        for topic in &o.readers {
            let _ = writeln!(text, "    reader {topic:?}");
        }
        for w in &o.watchers {
            let interval = w.interval.as_millis();
            let _ = writeln!(text, "    watcher {:?} interval-ms={interval}", w.topic.to_string());
        }
        for m in &o.members {
            let (session, joins) = (m.session.as_millis(), m.joins.as_millis());
            let leaves = m.leaves.map(|at| format!(" leaves-ms={}", at.as_millis())).unwrap_or_default();
            let _ = writeln!(
                text,
                "    member {:?} modern=#{} static=#{} cooperative=#{} session-ms={session} joins-ms={joins}{leaves} vanishes=#{}",
                m.topic, m.modern, m.is_static, m.cooperative, m.vanishes
            );
        }
        for d in &self.plan.faults {
            let (at, lasts) = (d.at.0 / 1_000_000, d.duration.as_millis());
            let _ = writeln!(text, "    {} id={} at-ms={at} lasts-ms={lasts}", description(&d.action), d.id);
        }
        text.push_str("}\n");
        text
    }

    /// Parses a plan file.
    ///
    /// # Errors
    ///
    /// Returns the first error if the text is not a valid plan.
    pub fn parse(text: &str) -> Result<Self, PlanFileError> {
        let document = klamm_scenario::kdl_parser::parse(text).map_err(|error| PlanFileError {
            line: line_at(text, error.span.start),
            description: format!("{}; {}", error.message, error.help),
        })?;
        let [root] = document.nodes() else {
            return Err(PlanFileError {
                line: 1,
                description: "expected exactly one top-level `simulation` node".to_owned(),
            });
        };
        let root = Node { text, node: root };
        if root.name() != "simulation" {
            return Err(root.invalid("expected simulation seed=… { … }"));
        }
        let faults = root.node.get("faults");
        if faults.is_some_and(|faults| faults.as_string() != Some(FAULTS)) {
            return Err(root.invalid(&format!(
                "expected faults={FAULTS:?}; a later release of klamm may have written this plan"
            )));
        }
        let mut options = Options {
            has_former_faults: faults.is_none(),
            seed: root.number("seed")?,
            profile: root.string_property("profile")?.parse().unwrap_or(Profile::Default),
            legacy: LegacyBehaviors::NEWEST,
            duration: Duration::ZERO,
            brokers: 0,
            controllers: 1,
            combined: false,
            link: LinkSettings::default(),
            config: klamm_sorted::SortedMap::new(),
            topics: Vec::new(),
            cleanup_policies: klamm_sorted::SortedMap::new(),
            producers: Vec::new(),
            transactional: Vec::new(),
            consumers: Vec::new(),
            readers: Vec::new(),
            watchers: Vec::new(),
            members: Vec::new(),
            weights: klamm_sorted::SortedMap::new(),
            mean_fault_interval: Duration::ZERO,
        };
        let mut faults = Vec::new();
        for node in root.node.children().map(KdlDocument::nodes).unwrap_or_default() {
            let node = Node { text, node };
            match node.name() {
                "cluster" => {
                    options.brokers = node.number("brokers")?;
                    options.controllers = node.number("controllers")?;
                    options.combined = node.node.get("combined").is_some() && node.flag("combined")?;
                    options.link.latency = Duration::from_micros(node.number("latency-us")?);
                    options.link.jitter = Duration::from_micros(node.number("jitter-us")?);
                    options.duration = Duration::from_millis(node.number("duration-ms")?);
                }
                "era" => options
                    .legacy
                    .set(node.string_argument(0)?)
                    .map_err(|error| node.invalid(&error.to_string()))?,
                "config" => {
                    options
                        .config
                        .insert(node.string_argument(0)?.to_owned(), node.string_argument(1)?.to_owned());
                }
                "topic" => options.topics.push(Topic {
                    name: node.string_argument(0)?.to_owned(),
                    partitions: node.number("partitions")?,
                    replicas: node.number("replicas")?,
                    min_isr: node.number("min-isr")?,
                    unclean: node.flag("unclean")?,
                    segment_bytes: node
                        .node
                        .get("segment-bytes")
                        .map(|_| node.number("segment-bytes"))
                        .transpose()?,
                }),
                "life" => {
                    let cleanup = CleanupPolicy {
                        compact: node.flag("compact")?,
                        retention: node.optional("retention-ms")?.map(Duration::from_millis),
                        retention_bytes: node.optional("retention-bytes")?,
                    };
                    options.cleanup_policies.insert(node.string_argument(0)?.to_owned(), cleanup);
                }
                "producer" => options.producers.push(ProducerSpec {
                    topic: node.string_argument(0)?.to_owned().into(),
                    acks: node.number("acks")?,
                    idempotent: node.flag("idempotent")?,
                    records: node.number("records")?,
                    batch: node.number("batch")?,
                    interval: Duration::from_micros(node.number("interval-us")?),
                    in_flight: node.number("in-flight")?,
                }),
                "transactional" => options.transactional.push(node.transactional()?),
                "reader" => options.readers.push(node.string_argument(0)?.to_owned()),
                "consumer" => options.consumers.push(node.string_argument(0)?.to_owned()),
                "watcher" => options.watchers.push(WatcherSpec {
                    topic: node.string_argument(0)?.to_owned().into(),
                    interval: Duration::from_millis(node.number::<u64>("interval-ms")?.max(1)),
                }),
                "member" => options.members.push(Member {
                    topic: node.string_argument(0)?.to_owned(),
                    is_static: node.flag("static")?,
                    modern: node.flag("modern")?,
                    cooperative: node.flag("cooperative")?,
                    session: Duration::from_millis(node.number("session-ms")?),
                    joins: Duration::from_millis(node.number("joins-ms")?),
                    leaves: node.optional("leaves-ms")?.map(Duration::from_millis),
                    vanishes: node.flag("vanishes")?,
                }),
                _ => faults.push(PlannedFault {
                    id: node.number("id")?,
                    at: Timestamp::from_millis(node.number("at-ms")?),
                    action: node.parse_action(&options)?,
                    duration: Duration::from_millis(node.number("lasts-ms")?),
                }),
            }
        }
        if options.brokers < 1 || options.controllers < 1 {
            return Err(root.invalid("expected a cluster with at least one broker and one controller"));
        }
        let breaks = root.node.get("breaks").and_then(KdlValue::as_string).map(str::to_owned);
        Ok(Self { plan: Plan { options, faults }, breaks })
    }
}

fn description(description: &Action) -> String {
    match description {
        Action::Crash(node) => format!("crash {node}"),
        Action::PowerLoss(node) => format!("power-loss {node}"),
        Action::Stop(node) => format!("stop {node}"),
        Action::Pause(node) => format!("pause {node}"),
        Action::Cut { from, to, both, lost } => format!("cut {from} {to} both=#{both} lost=#{lost}"),
        Action::Isolate(node) => format!("isolate {node}"),
        Action::Slow { from, to, by } => format!("slow {from} {to} by-ms={}", by.as_millis()),
        Action::Skew(node, millis) => format!("skew {node} by-ms={millis}"),
        Action::Disk(node, full) => format!("disk {node} full=#{full}"),
        Action::Topic(id) => format!("extra-topic {id}"),
        Action::MinIsr { topic, value } => format!("min-isr {topic} {value}"),
        Action::Elect => "elect".to_owned(),
        Action::Reassign { topic, partition, replicas } => {
            let replicas: Vec<_> = replicas.iter().map(ToString::to_string).collect();
            format!("reassign {topic} {partition} {}", replicas.join(" "))
        }
        Action::DeleteRecords { topic, partition } => format!("delete-records {topic} {partition}"),
        Action::Request(RequestFaultSpec { api, to, percent, action }) => {
            let (action, by) = action.name();
            let mut text = format!("request \"{api:?}\" {action:?} percent={percent}");
            if let Some(by) = by {
                let _ = write!(text, " by-ms={}", by.as_millis());
            }
            if let Some(to) = to {
                let _ = write!(text, " to={to}");
            }
            text
        }
        Action::Breakpoint(node, at) => format!("breakpoint {node} {:?}", at.name()),
        Action::Voter(node) => format!("voter {node}"),
        Action::Coordinator { transactions, partition, pause } => {
            format!("coordinator {partition} transactions=#{transactions} pause=#{pause}")
        }
    }
}

struct Node<'a> {
    text: &'a str,
    node: &'a KdlNode,
}

impl<'a> Node<'a> {
    fn name(&self) -> &'a str {
        self.node.name().value()
    }

    fn invalid(&self, description: &str) -> PlanFileError {
        PlanFileError {
            line: line_at(self.text, self.node.name().span().offset()),
            description: format!("{}: {description}", self.name()),
        }
    }

    fn number<T: TryFrom<i128>>(&self, key: &str) -> Result<T, PlanFileError> {
        let value = self.node.get(key).and_then(KdlValue::as_integer);
        let number = value.and_then(|value| T::try_from(value).ok());
        number.ok_or_else(|| self.invalid(&format!("expected {key}=NUMBER")))
    }

    fn optional<T: TryFrom<i128>>(&self, key: &str) -> Result<Option<T>, PlanFileError> {
        self.node.get(key).map(|_| self.number(key)).transpose()
    }

    fn flag(&self, key: &str) -> Result<bool, PlanFileError> {
        let value = self.node.get(key).and_then(KdlValue::as_bool);
        value.ok_or_else(|| self.invalid(&format!("expected {key}=#true or {key}=#false")))
    }

    fn string_property(&self, key: &str) -> Result<&'a str, PlanFileError> {
        let value = self.node.get(key).and_then(KdlValue::as_string);
        value.ok_or_else(|| self.invalid(&format!("expected {key}=\"…\"")))
    }

    fn string_argument(&self, at: usize) -> Result<&'a str, PlanFileError> {
        let value = self.node.get(at).and_then(KdlValue::as_string);
        value.ok_or_else(|| self.invalid("expected a quoted string argument"))
    }

    fn argument<T: TryFrom<i128>>(&self, at: usize) -> Result<T, PlanFileError> {
        let value =
            self.node.get(at).and_then(KdlValue::as_integer).and_then(|value| T::try_from(value).ok());
        value.ok_or_else(|| self.invalid(&format!("expected a number as argument {}", at + 1)))
    }

    /// Parses an argument as the id of a node in the cluster.
    fn node_argument(&self, at: usize, options: &Options) -> Result<NodeId, PlanFileError> {
        self.check_node_id(self.argument(at)?, options)
    }

    fn check_node_id(&self, id: i32, options: &Options) -> Result<NodeId, PlanFileError> {
        let known = (1..=options.brokers).contains(&id) || (100..100 + options.controllers).contains(&id);
        if known { Ok(NodeId(id)) } else { Err(self.invalid(&format!("unknown node id {id}"))) }
    }

    fn topic(&self, at: usize, options: &Options) -> Result<usize, PlanFileError> {
        let topic: usize = self.argument(at)?;
        if topic < options.topics.len() {
            Ok(topic)
        } else {
            Err(self.invalid(&format!("unknown topic index {topic}")))
        }
    }

    fn transactional(&self) -> Result<TransactionalSpec, PlanFileError> {
        let reads = self.node.get("reads").and_then(KdlValue::as_string);
        Ok(TransactionalSpec {
            id: self.string_argument(0)?.to_owned().into(),
            topic: self.string_argument(1)?.to_owned().into(),
            reads: reads.map(|topic| topic.to_owned().into()),
            timeout: Duration::from_millis(self.number("timeout-ms")?),
            transactions: self.number("transactions")?,
            batches: self.number("batches")?,
            batch: self.number("batch")?,
            interval: Duration::from_micros(self.number("interval-us")?),
            aborts: self.number("aborts")?,
            rest: Duration::from_millis(self.number("rest-ms")?),
            v2: self.flag("v2")?,
            hasty: self.flag("hasty")?,
        })
    }

    fn parse_action(&self, options: &Options) -> Result<Action, PlanFileError> {
        let node = || self.node_argument(0, options);
        let pair = || -> Result<(NodeId, NodeId), PlanFileError> {
            let (from, to) = (self.node_argument(0, options)?, self.node_argument(1, options)?);
            if from == to {
                Err(self.invalid("the two ends of a link must be different nodes"))
            } else {
                Ok((from, to))
            }
        };
        Ok(match self.name() {
            "crash" => Action::Crash(node()?),
            "power-loss" => Action::PowerLoss(node()?),
            "stop" => Action::Stop(node()?),
            "pause" => Action::Pause(node()?),
            "isolate" => Action::Isolate(node()?),
            "cut" => {
                let (from, to) = pair()?;
                Action::Cut { from, to, both: self.flag("both")?, lost: self.flag("lost")? }
            }
            "slow" => {
                let (from, to) = pair()?;
                Action::Slow { from, to, by: Duration::from_millis(self.number("by-ms")?) }
            }
            "skew" => Action::Skew(node()?, self.number("by-ms")?),
            "disk" => Action::Disk(node()?, self.flag("full")?),
            "voter" => {
                let spare_controllers =
                    100 + options.controllers..100 + options.controllers + SPARE_CONTROLLERS;
                let id: i32 = self.argument(0)?;
                Action::Voter(if spare_controllers.contains(&id) { NodeId(id) } else { node()? })
            }
            "extra-topic" => Action::Topic(self.argument(0)?),
            "min-isr" => Action::MinIsr { topic: self.topic(0, options)?, value: self.argument(1)? },
            "elect" => Action::Elect,
            "reassign" => {
                let count = self.node.entries().iter().filter(|entry| entry.name().is_none()).count();
                let replicas = (2..count).map(|at| self.argument(at)).collect::<Result<_, _>>()?;
                Action::Reassign { topic: self.topic(0, options)?, partition: self.argument(1)?, replicas }
            }
            "delete-records" => {
                Action::DeleteRecords { topic: self.topic(0, options)?, partition: self.argument(1)? }
            }
            "request" => {
                let (api, action) = (self.string_argument(0)?, self.string_argument(1)?);
                let known = APIS.iter().map(|(api, _)| *api).find(|known| format!("{known:?}") == api);
                let api = known.ok_or_else(|| {
                    let known = APIS.map(|(api, _)| format!("{api:?}")).join(", ");
                    self.invalid(&format!("unknown API {api:?}; expected one of {known}"))
                })?;
                let to = match self.node.get("to") {
                    Some(_) => Some(self.check_node_id(self.number("to")?, options)?),
                    None => None,
                };
                let by = || self.number("by-ms").ok().map(Duration::from_millis);
                let action = RequestEffect::from_name(action, by).ok_or_else(|| {
                    let names = RequestEffect::names();
                    self.invalid(&format!(
                        "invalid action {action:?}; expected one of {names} (delays also need \
                         by-ms=NUMBER)"
                    ))
                })?;
                Action::Request(RequestFaultSpec { api, to, percent: self.number("percent")?, action })
            }
            "breakpoint" => {
                let at: BreakpointKind = self.string_argument(1)?.parse().map_err(
                    |error: <BreakpointKind as std::str::FromStr>::Err| self.invalid(&error.to_string()),
                )?;
                Action::Breakpoint(node()?, at)
            }
            "coordinator" => Action::Coordinator {
                transactions: self.flag("transactions")?,
                partition: self.argument(0)?,
                pause: self.flag("pause")?,
            },
            _ => {
                return Err(self.invalid(
                    "unknown keyword; expected one of cluster, era, config, topic, life, producer, \
                     transactional, consumer, reader, watcher, member, crash, power-loss, stop, pause, \
                     isolate, cut, slow, skew, disk, voter, extra-topic, min-isr, elect, reassign, \
                     delete-records, request, breakpoint, coordinator",
                ));
            }
        })
    }
}

fn line_at(text: &str, offset: usize) -> usize {
    text.bytes().take(offset).filter(|byte| *byte == b'\n').count() + 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::PlanParams;

    #[test]
    fn plans_round_trip_through_files() {
        for seed in 1..60 {
            let profile = [Profile::Default, Profile::Replication, Profile::Transactions][seed as usize % 3];
            let mut plan = Plan::from_seed(seed, &PlanParams { profile, ..PlanParams::default() });
            let file = PlanFile { plan: plan.clone(), breaks: Some("S2".to_owned()) };
            let text = file.render();
            // The file omits the generation parameters, because nothing is generated from a parsed
            // plan.
            plan.options.weights.clear();
            plan.options.mean_fault_interval = Duration::ZERO;
            assert_eq!(
                PlanFile::parse(&text),
                Ok(PlanFile { plan, breaks: Some("S2".to_owned()) }),
                "{text}"
            );
        }
    }

    #[test]
    fn file_of_an_earlier_release_keeps_its_faults() {
        let text = PlanFile { plan: Plan::from_seed(1, &PlanParams::default()), breaks: None }.render();
        let has_former_faults =
            |text: &str| PlanFile::parse(text).map(|file| file.plan.options.has_former_faults);
        assert_eq!(has_former_faults(&text), Ok(false));
        assert_eq!(has_former_faults(&text.replace(" faults=\"0.5\"", "")), Ok(true));
        assert!(has_former_faults(&text.replace("faults=\"0.5\"", "faults=\"9\"")).is_err());
    }

    #[test]
    fn parse_errors_report_the_line() {
        let good = PlanFile { plan: Plan::from_seed(1, &PlanParams::default()), breaks: None }.render();
        for (invalid, expected) in [
            ("simulation seed=1 profile=\"default\" {\n    frob 1\n}", "line 2: frob"),
            ("simulation seed=1 profile=\"default\" {", "line 1"),
            ("simulation profile=\"default\" {}", "line 1: simulation: expected seed=NUMBER"),
            (&*good.replacen("brokers=", "borkers=", 1), "line 3: cluster: expected brokers=NUMBER"),
        ] {
            let error = PlanFile::parse(invalid).unwrap_err().to_string();
            assert!(error.starts_with(expected), "{error}");
        }
        let cut = "simulation seed=1 profile=\"small\" {\n cluster brokers=1 controllers=1 latency-us=0 jitter-us=0 duration-ms=1\n \
                   crash 7 id=0 at-ms=1 lasts-ms=1\n}";
        assert_eq!(PlanFile::parse(cut).unwrap_err().to_string(), "line 3: crash: unknown node id 7");
    }
}
