//! Compiles lines into steps. Resolves names and, before anything runs, rejects impossible faults
//! and expectations that could never be checked.

mod admin;
mod application;
mod clients;
mod cluster;
mod configs;
mod controllers;
mod events;
mod expectations;
mod faults;
pub(crate) mod fragment;
mod limits;
mod load;
mod members;
mod nodes;
pub(crate) mod portable;
mod records;
mod repeat;
mod runs;
mod share;
mod steps;
mod topics;
mod transactions;
mod users;
mod validate;
mod values;

use std::time::Duration;

use klamm_common::{LegacyBehaviors, NodeId, TopicPartition};
use klamm_metadata::Acl;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::KafkaVersion;

pub use self::application::ApplicationSpec;
pub use self::cluster::ClusterSpec;
use self::repeat::Repeats;
use self::runs::{each_or_none, list, report_unused_blocks};
pub(crate) use self::users::SASL_LISTENER;
use self::values::LineValues;
use crate::error::{ScenarioError, ScenarioErrors};
use crate::line::{Line, Scenario, Span, Value};
use crate::step::{AdminOp, Step, TopicSpec};

/// A validated scenario.
#[derive(Debug, Clone)]
pub(crate) struct Plan {
    pub(crate) id: String,
    pub(crate) title: String,
    /// One run per Kafka version and variant.
    pub(crate) runs: Vec<Run>,
}

/// One run of a scenario.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Run {
    /// The Kafka version, if the file lists any.
    pub(crate) version: Option<String>,
    pub(crate) variant: Option<String>,
    pub(crate) cluster: ClusterSpec,
    pub(crate) topics: Vec<TopicSpec>,
    pub(crate) application: Option<ApplicationSpec>,
    /// The requests that create the users and ACLs before the first step, each with the message to
    /// report if it fails.
    pub(crate) users: Vec<(AdminOp, String)>,
    pub(crate) steps: Vec<PlannedStep>,
}

/// A step with its source.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct PlannedStep {
    pub(crate) step: Step,
    /// The source line, without its block.
    pub(crate) text: String,
    /// The lines of the block, unless they are steps.
    pub(crate) block: Vec<String>,
    pub(crate) span: Span,
}

/// The symbol table: everything that is declared at some point of the file.
#[derive(Debug, Clone, Default)]
pub(crate) struct Symbols {
    brokers: SortedSet<NodeId>,
    controllers: SortedSet<NodeId>,
    combined: klamm_world::CombinedNodes,
    topics: SortedMap<String, i32>,
    producers: SortedMap<String, SentRecords>,
    /// The producers that have run a background load.
    loads: SortedSet<String>,
    /// The transactional producers.
    transactional: SortedSet<String>,
    consumers: SortedSet<String>,
    /// The passwords, by user.
    users: SortedMap<String, String>,
    /// The passwords for PLAIN, which are fixed when the cluster starts.
    plain_users: SortedMap<String, String>,
    /// The existing ACLs.
    acls: SortedSet<Acl>,
    /// The share consumers.
    share_consumers: SortedSet<String>,
    /// The consumers that have a group.
    group_consumers: SortedSet<String>,
    /// The groups of those consumers.
    groups: SortedSet<String>,
    down: SortedSet<NodeId>,
    /// The brokers that a `fail-over` may have crashed. Its target is known only at run time.
    maybe_down: SortedSet<NodeId>,
    /// The nodes that a disk fault may halt at any time, even after they have been started again.
    may_halt: SortedSet<NodeId>,
    paused: SortedSet<NodeId>,
    /// The brokers that have or may have a replica of each partition. No entry if the controller
    /// chose the placement.
    replicas: SortedMap<TopicPartition, SortedSet<NodeId>>,
    /// Every topic that is created anywhere in the file.
    all_topics: SortedSet<String>,
    /// The group of each consumer that has one.
    group_of: SortedMap<String, String>,
    /// The groups that have members or committed offsets.
    active_groups: SortedSet<String>,
    /// Whether any group has been used, so that coordinators exist.
    has_coordinators: bool,
    /// Whether a lasting fault was injected and not all faults are healed.
    has_active_faults: bool,
    /// The names of all faults.
    faults: SortedSet<String>,
    /// The named faults that are not healed.
    armed: SortedSet<String>,
    /// Whether a fault's name can be reused after that fault has ended.
    allows_name_reuse: bool,
    /// Whether a real application runs next to the steps. Its topics and groups need no
    /// declaration.
    has_application: bool,
    /// The time limit of a wait without `within`, if it is not the usual one.
    default_wait: Option<Duration>,
}

impl Symbols {
    /// Returns the time limit of `expect-eventually` or `await-fired`.
    fn wait_limit(&self, line: &Line) -> Duration {
        line.prop_time("within").or(self.default_wait).unwrap_or(Duration::from_secs(60))
    }
}

/// The records that a producer has sent.
#[derive(Debug, Clone, Default)]
struct SentRecords {
    records: SortedSet<String>,
    /// For each prefix of `count`, a number below which all names are taken.
    next_numbers: SortedMap<String, usize>,
    /// The records whose results no step has checked, with their positions in the order of sending.
    unchecked: SortedMap<String, usize>,
    next_position: usize,
}

/// Plans every run of a scenario.
pub(crate) fn plan(name: &str, text: &str, scenario: &Scenario) -> Result<Plan, ScenarioErrors> {
    plan_until(name, text, scenario, None).map(|(plan, _)| plan)
}

/// Like `plan`, but also returns the symbol table of each run after its first `until` steps.
pub(crate) fn plan_until(
    name: &str,
    text: &str,
    scenario: &Scenario,
    until: Option<usize>,
) -> Result<(Plan, Vec<Symbols>), ScenarioErrors> {
    plan_runs(name, text, scenario, until, &Symbols::default())
}

/// Like `plan`, for steps that run next to a real application.
pub(crate) fn plan_with_application(
    name: &str,
    text: &str,
    scenario: &Scenario,
    default_wait: Duration,
) -> Result<Plan, ScenarioErrors> {
    let default_wait = Some(default_wait);
    let names = Symbols { has_application: true, has_coordinators: true, default_wait, ..Symbols::default() };
    plan_runs(name, text, scenario, None, &names).map(|(plan, _)| plan)
}

fn plan_runs(
    name: &str,
    text: &str,
    scenario: &Scenario,
    until: Option<usize>,
    initial_names: &Symbols,
) -> Result<(Plan, Vec<Symbols>), ScenarioErrors> {
    let mut diagnostics = Vec::new();
    let mut used_blocks = SortedSet::new();
    let (mut id, mut title) = (String::new(), String::new());
    match scenario.lines.iter().find(|line| line.keyword != "note") {
        Some(line) if line.keyword == "scenario" => {
            id = line.text(0);
            title = line.prop_text("title").unwrap_or_default();
        }
        other => diagnostics.push(
            ScenarioError::new(
                "a scenario must start with a `scenario` line",
                other.map_or_else(Span::default, |line| line.span),
                "expected `scenario` before this",
            )
            .help(
                "for example: scenario \"ACK-02\" title=\"acks=1: an acknowledged record is lost on \
                 failover\"",
            ),
        ),
    }
    let versions = list(scenario, "versions", &mut diagnostics);
    let variants = list(scenario, "variants", &mut diagnostics);
    for line in scenario.lines.iter().filter(|line| line.keyword == "versions") {
        for version in &line.args {
            if let Value::Text(text) = &version.value
                && let Err(error) = text.parse::<KafkaVersion>()
            {
                diagnostics.push(ScenarioError::new(
                    error.to_string(),
                    version.span,
                    "unknown Kafka version",
                ));
            }
        }
    }
    let budget = limits::budget_per_run(text, versions.len().max(1).saturating_mul(variants.len().max(1)))
        .map_err(|error| ScenarioErrors::new(name, text, vec![error]))?;
    let (mut runs, mut captured_symbols) = (Vec::new(), Vec::new());
    for version in each_or_none(&versions) {
        for variant in each_or_none(&variants) {
            let mut planner = Planner {
                run: Run { version: version.clone(), variant: variant.clone(), ..Run::default() },
                names: initial_names.clone(),
                diagnostics: &mut diagnostics,
                used_blocks: &mut used_blocks,
                variants: &variants,
                steps_started: false,
                elapsed: Duration::ZERO,
                until,
                budget: Some(budget),
                captured_symbols: Symbols::default(),
                repeats: Repeats::default(),
            };
            planner.set_release();
            planner.set_nodes();
            planner.header(&scenario.lines);
            planner.set_nodes();
            planner.names.all_topics = validate::created_topics(&scenario.lines);
            planner.steps(&scenario.lines);
            if planner.must_stop() {
                return Err(ScenarioErrors::new(name, text, diagnostics));
            }
            runs.push(planner.run);
            captured_symbols.push(planner.captured_symbols);
        }
    }
    report_unused_blocks(&scenario.lines, &used_blocks, &mut diagnostics);
    if diagnostics.is_empty() {
        Ok((Plan { id, title, runs }, captured_symbols))
    } else {
        Err(ScenarioErrors::new(name, text, diagnostics))
    }
}

struct Planner<'a> {
    run: Run,
    names: Symbols,
    diagnostics: &'a mut Vec<ScenarioError>,
    /// The offsets of the `for-versions` and `when` blocks that apply to at least one run.
    used_blocks: &'a mut SortedSet<usize>,
    variants: &'a [String],
    /// Whether the first step has been seen, which ends the header.
    steps_started: bool,
    /// A lower bound on the time elapsed since the first step.
    elapsed: Duration,
    /// The number of steps after which to capture the symbol table.
    until: Option<usize>,
    /// The symbol table after `until` steps.
    captured_symbols: Symbols,
    /// The bytes that ranges and lists may still expand to, or `None` once they have exceeded it.
    budget: Option<usize>,
    repeats: Repeats,
}

impl Planner<'_> {
    fn report_error(&mut self, message: impl Into<String>, span: Span, label: impl Into<String>) {
        self.diagnostics.push(ScenarioError::new(message, span, label));
    }

    /// Reports a value that is none of the `known` ones, and suggests the nearest.
    fn report_unknown<'k>(
        &mut self,
        noun: &str,
        given: &str,
        span: Span,
        known: impl IntoIterator<Item = &'k str>,
    ) {
        let diagnostic = ScenarioError::new(format!("unknown {noun} `{given}`"), span, "unknown");
        self.diagnostics.push(diagnostic.suggest(given, known));
    }

    fn set_release(&mut self) {
        if let Some(release) = self.run.version.as_deref().and_then(|version| version.parse().ok()) {
            self.run.cluster.release = release;
            self.run.cluster.legacy = LegacyBehaviors::of(release);
        }
    }

    /// Reads the cluster definition. This comes first because all other lines refer to it.
    fn header(&mut self, lines: &[Line]) {
        for line in lines {
            match line.keyword.as_str() {
                "cluster" => self.cluster(line),
                "config" => {
                    self.server_configs(line);
                    self.run.cluster.configs.extend(line.configs());
                }
                "legacy-behavior" => {
                    for arg in &line.args {
                        let Value::Text(text) = &arg.value else { continue };
                        self.run.cluster.legacy_switches.push(text.clone());
                        if let Err(error) = self.run.cluster.legacy.set(text) {
                            self.diagnostics.push(ScenarioError::new(error.to_string(), arg.span, "unknown"));
                        }
                    }
                }
                "for-versions" | "when" if self.applies(line) => self.header(&line.block),
                _ => {}
            }
        }
    }

    /// Returns the scenario's partition if it has exactly one.
    fn only_partition(&self) -> Option<TopicPartition> {
        let mut topics = self.names.topics.iter();
        match (topics.next(), topics.next()) {
            (Some((topic, 1)), None) => Some(TopicPartition::new(topic.clone(), 0)),
            _ => None,
        }
    }

    fn resolve_partition(&mut self, text: &str, span: Span) -> Option<TopicPartition> {
        let (topic, index) = crate::syntax::validate::parse_partition(text)?;
        match self.names.topics.get(topic) {
            Some(count) if index < *count => Some(TopicPartition::new(topic.to_owned(), index)),
            Some(count) => {
                let count = *count;
                self.report_error(
                    format!("topic `{topic}` has no partition {index}"),
                    span,
                    format!("valid partitions are 0 to {}", count - 1),
                );
                None
            }
            None if self.names.has_application => Some(TopicPartition::new(topic.to_owned(), index)),
            None => {
                self.unknown_topic(topic, span);
                None
            }
        }
    }

    fn unknown_topic(&mut self, topic: &str, span: Span) {
        let diagnostic = ScenarioError::new(format!("unknown topic `{topic}`"), span, "not declared");
        self.diagnostics.push(diagnostic.suggest(topic, self.names.topics.keys().map(String::as_str)));
    }

    /// Resolves the partition in an argument, defaulting to the scenario's only partition.
    fn partition_at(&mut self, line: &Line, at: usize) -> Option<TopicPartition> {
        match line.args.get(at) {
            Some(arg) => self.resolve_partition(&line.text(at), arg.span),
            None => self.default_partition(line),
        }
    }

    /// Resolves the partition in a property, defaulting to the scenario's only partition.
    fn partition_prop(&mut self, line: &Line, name: &str) -> Option<TopicPartition> {
        match (line.get(name), line.prop_text(name)) {
            (Some(value), Some(text)) => self.resolve_partition(&text, value.span),
            _ => self.default_partition(line),
        }
    }

    fn default_partition(&mut self, line: &Line) -> Option<TopicPartition> {
        let only = self.only_partition();
        if only.is_none() {
            // Names are reused only in steps for a running cluster.
            let scope = if self.names.allows_name_reuse { "cluster" } else { "file" };
            let label = format!("this {scope} does not have exactly one partition");
            let help = match line.keyword.as_str() {
                "load" => "name a topic, as in topic=t, or one partition, as in to=t-0",
                _ => "name the partition, for example t-0",
            };
            self.diagnostics.push(ScenarioError::new("missing partition", line.span, label).help(help));
        }
        only
    }
}
