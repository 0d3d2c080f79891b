//! The scenarios of `--scenario`, and their adaptation to a service.

use std::time::Duration;

use crate::service::{Expectation, OBSERVED};
use crate::{Scenario, Scenarios, Untried};
use klamm_common::trace::phrases::List;
use klamm_scenario::{ApplicationScenario, RecordContent, Roles, ScenarioChoice};
use klamm_server::plan::{Plan, ScenarioId, Step};
use klamm_sorted::{SortedMap, SortedSet};
use serde::{Deserialize, Serialize};

use super::Settings;
use crate::supervisor::UsageError;
use crate::supervisor::application::{self, Contents, load_scenario, read_records};

/// The text of a selected scenario.
pub struct ScenarioText {
    /// Its file, or the id of an included one.
    pub name: String,
    pub text: String,
    /// Whether the user has named it, so that it must fit.
    pub is_named: bool,
}

/// A scenario, and what klamm has learned about the service. A run's cluster reads this from its
/// directory, because the scenario's file may be a pipe.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Definition {
    name: String,
    text: String,
    variant: Option<String>,
    inputs: SortedSet<String>,
    outputs: SortedSet<String>,
    groups: SortedSet<String>,
    no_commits: bool,
    min_wait: Duration,
}

impl Definition {
    fn roles(&self) -> Roles {
        Roles { inputs: self.inputs.clone(), outputs: self.outputs.clone(), groups: self.groups.clone() }
    }

    pub(super) fn load(&self, settings: &Settings) -> Result<ApplicationScenario, UsageError> {
        let choice = ScenarioChoice {
            variant: self.variant.clone(),
            service: Some(self.roles()),
            no_commits: self.no_commits,
            min_wait: self.min_wait,
            ..settings.scenario_choice.clone()
        };
        load_scenario(&self.name, &self.text, &choice)
    }
}

/// A scenario that the user has selected.
struct Source {
    definition: Definition,
    id: String,
    /// The variants to try. A scenario without any has one that is `None`.
    variants: Vec<Option<String>>,
    /// Whether the user has named it, so that it must fit.
    is_named: bool,
}

/// The scenarios that the user has selected.
pub(super) struct Selected(Vec<Source>);

impl Selected {
    /// Validates the scenarios. One that the user has named replaces an included one with its id.
    pub(super) fn new(settings: &Settings, texts: Vec<ScenarioText>) -> Result<Self, UsageError> {
        let mut sources: Vec<Source> = Vec::new();
        for ScenarioText { name, text, is_named } in texts {
            if !is_named && sources.iter().any(|other| other.id == name) {
                continue;
            }
            let source = Source { is_named, ..Source::new(settings, name, text)? };
            if let Some(other) = sources.iter().find(|other| other.id == source.id) {
                let (first, second) = (&other.definition.name, &source.definition.name);
                let problem = format!("the scenarios {first} and {second} both have the id {}", source.id);
                return Err(UsageError(format!("{problem}, which must identify one in a token; change it")));
            }
            sources.push(source);
        }
        Ok(Self(sources))
    }

    /// Adapts the scenarios to a service that has run without faults.
    pub(super) fn adapt(&self, settings: &Settings, service: &Expectation) -> anyhow::Result<Scenarios> {
        let mut scenarios = Scenarios::default();
        if self.0.is_empty() {
            return Ok(scenarios);
        }
        let (template, contents) = (describe_service(settings, service), placeholders(settings)?);
        // The scenarios that each note is about.
        let mut adapted: SortedMap<String, SortedSet<&str>> = SortedMap::new();
        let mut setups: Vec<ApplicationScenario> = Vec::new();
        for source in &self.0 {
            for variant in &source.variants {
                let Definition { name, text, .. } = source.definition.clone();
                let mut definition = Definition { name, text, variant: variant.clone(), ..template.clone() };
                let loaded = definition.load(settings)?;
                let group = loaded.application().and_then(|application| application.group.as_ref());
                definition.no_commits |= group.is_some_and(|group| !definition.groups.contains(group));
                let id = ScenarioId { id: source.id.clone(), variant: variant.clone() };
                match source.check(&loaded, &definition, &contents) {
                    Ok(supplied) => {
                        for note in notes(&loaded, &definition) {
                            adapted.entry(note).or_default().insert(&source.id);
                        }
                        let setup = setups.iter().position(|earlier| earlier.has_same_setup(&supplied));
                        let setup = setup.unwrap_or(setups.len());
                        scenarios.fitting.push(summarize(id, setup, &definition, &supplied, &contents)?);
                        setups.push(supplied);
                    }
                    Err(reason) if source.is_named => {
                        scenarios.unfit.push(Untried { plan: Plan(vec![Step::of_scenario(id)]), reason });
                    }
                    Err(reason) => {
                        scenarios.omissions.push(format!("Left out: {}, because {reason}.", source.id));
                    }
                }
            }
        }
        if scenarios.fitting.is_empty() && scenarios.unfit.is_empty() {
            let reasons = scenarios.omissions.join(" ");
            return Err(UsageError(format!("no included scenario fits the service. {reasons}")).into());
        }
        scenarios.omissions.dedup();
        for (note, ids) in adapted {
            scenarios.notes.push(format!("In {}, {note}.", List(&Vec::from_iter(ids))));
        }
        Ok(scenarios)
    }
}

impl Source {
    fn new(settings: &Settings, name: String, text: String) -> Result<Self, UsageError> {
        let choice = settings.scenario_choice.clone();
        let loaded = load_scenario(&name, &text, &choice)?;
        let mut variants: Vec<Option<String>> = loaded.variants.iter().cloned().map(Some).collect();
        if variants.is_empty() || choice.variant.is_some() {
            variants = vec![choice.variant];
        }
        let definition = Definition { name, text, ..Definition::default() };
        Ok(Self { definition, id: loaded.id, variants, is_named: true })
    }

    /// Returns the scenario with contents for its records, or a clause that states why it does not
    /// fit the service.
    fn check(
        &self,
        loaded: &ApplicationScenario,
        definition: &Definition,
        contents: &Contents,
    ) -> Result<ApplicationScenario, String> {
        if let Err(mismatch) = loaded.check_topics(&definition.roles()) {
            let advice = if self.is_named { "; see --rename-topic" } else { "" };
            return Err(format!("{mismatch}{advice}"));
        }
        let group = loaded.application().and_then(|application| application.group.as_ref());
        if !self.is_named && loaded.needs_group() && group.is_some_and(|it| !definition.groups.contains(it)) {
            return Err("it needs a service with exactly one group".to_owned());
        }
        if !self.is_named && loaded.needs_commits() && definition.no_commits {
            return Err("it needs a service that commits its offsets".to_owned());
        }
        application::supply(loaded, contents, "--records")
    }
}

/// Returns a definition without a scenario.
fn describe_service(settings: &Settings, service: &Expectation) -> Definition {
    let [first, second] = &service.states;
    let is_ignored = |topic: &str| {
        topic == OBSERVED
            || settings.ignore_topic.iter().any(|it| klamm_server::plan::matches_glob(it, topic))
    };
    // A group with a generated id has no name that a scenario could use.
    let groups: SortedSet<String> = first.groups.intersection(&second.groups).cloned().collect();
    let inputs = settings.records.iter().filter(|_| settings.writes_input());
    Definition {
        inputs: inputs.map(|records| records.topic.clone()).collect(),
        outputs: second.output.keys().filter(|topic| !is_ignored(topic)).cloned().collect(),
        no_commits: !service.commits() || groups.is_empty(),
        groups,
        min_wait: service.timing.allowed_silence(second),
        ..Definition::default()
    }
}

/// Returns as many distinct contents as the files have records. Only a cluster can encode the real
/// ones.
fn placeholders(settings: &Settings) -> Result<Contents, UsageError> {
    let mut contents = Contents::new();
    for option in settings.records.iter().filter(|_| settings.writes_input()) {
        let of_topic = contents.entry(option.topic.clone()).or_default();
        for _ in read_records(option)?.lines {
            let value = Some(of_topic.len().to_string().into_bytes());
            of_topic.push(RecordContent { value, ..RecordContent::default() });
        }
    }
    Ok(contents)
}

/// Returns clauses about how a scenario is adapted to the service.
fn notes(scenario: &ApplicationScenario, definition: &Definition) -> Vec<String> {
    let mut notes = Vec::new();
    if !scenario.renamed.is_empty() {
        notes.push(format!("klamm used the service's names: {}", List(&scenario.renamed)));
    }
    if definition.no_commits && scenario.application().is_some_and(|application| application.group.is_some())
    {
        notes.push(
            "a wait for the group to catch up ended once the service had fetched every record".to_owned(),
        );
    }
    for topic in scenario.written_topics().into_iter().filter(|topic| !definition.inputs.contains(*topic)) {
        notes.push(format!(
            "{topic} was not compared, because the steps write to it and --records has no file for it"
        ));
    }
    notes
}

/// Counts the records in the order of `workload/scenario.rs`: those of the files that the steps do
/// not use, and then those of the steps.
fn summarize(
    id: ScenarioId,
    setup: usize,
    definition: &Definition,
    supplied: &ApplicationScenario,
    contents: &Contents,
) -> anyhow::Result<Scenario> {
    let (written, of_steps) = (supplied.written_topics(), supplied.supplied_records().all());
    let unused = contents.iter().filter(|(topic, _)| !written.contains(&topic.as_str()));
    let first: usize = unused.map(|(_, contents)| contents.len()).sum();
    let special = (first..).zip(of_steps).filter(|(_, record)| record.name.is_none());
    Ok(Scenario {
        id,
        setup,
        definition: serde_json::to_string(definition)?,
        records: first + of_steps.len(),
        special_records: special.map(|(index, _)| index).collect(),
    })
}
