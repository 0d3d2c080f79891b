//! The options that take a cluster from a scenario's header.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::ArgAction;
use clap::builder::NonEmptyStringValueParser;
use klamm_explore::supervisor::application::load_scenario;
use klamm_scenario::{ApplicationScenario, ScenarioChoice};
use klamm_server::records::file::RecordsOption;

use super::Arguments;
use crate::errors::UsageError;
use crate::scenario::read_text;

#[derive(clap::Args)]
#[group(skip)]
pub(crate) struct ScenarioOptions {
    /// Start the cluster and the topics of this scenario, a file or the id of an included one
    ///
    /// POST /v1/steps/play then plays its steps.
    #[arg(long, value_name = "FILE", action = ArgAction::Set, num_args = 1)]
    #[arg(conflicts_with_all = ["compose", "from_env", "control"])]
    pub(crate) scenario: Vec<PathBuf>,
    /// Variant of the scenario [default: its first]
    #[arg(long, value_name = "NAME", requires = "scenario")]
    variant: Option<String>,
    /// Give the scenario's only topic this name, or rename several with OLD=NEW,OLD=NEW
    #[arg(long, value_name = "NAME", requires = "scenario", value_parser = NonEmptyStringValueParser::new())]
    rename_topic: Option<String>,
    /// Give the scenario's only group this name
    #[arg(long, value_name = "NAME", requires = "scenario", value_parser = NonEmptyStringValueParser::new())]
    rename_group: Option<String>,
    /// The scenario, once it has been read. The file may be a pipe.
    #[arg(skip)]
    pub(super) loaded: Option<Arc<ApplicationScenario>>,
}

impl Arguments {
    /// Returns the scenario of `--scenario`. Prints its errors if it is invalid.
    pub(crate) fn load_scenario(&mut self) -> Result<Option<Arc<ApplicationScenario>>, UsageError> {
        let (choice, options) = (&self.scenario_choice(), &mut self.scenario);
        if let Some(path) = options.scenario.first().filter(|_| options.loaded.is_none()) {
            options.loaded =
                Some(Arc::new(load_scenario(&path.display().to_string(), &read(path)?, choice)?));
        }
        Ok(options.loaded.clone())
    }

    /// Returns the selected variant of the scenario of `--scenario`, or else all of them.
    pub(crate) fn load_variants(
        &self,
        choice: &ScenarioChoice,
    ) -> Result<Vec<ApplicationScenario>, UsageError> {
        let Some(path) = self.scenario.scenario.first() else { return Ok(Vec::new()) };
        let (name, text) = (path.display().to_string(), read(path)?);
        let first = load_scenario(&name, &text, choice)?;
        if choice.variant.is_some() || first.variants.is_empty() {
            return Ok(vec![first]);
        }
        let choices = first
            .variants
            .into_iter()
            .map(|variant| ScenarioChoice { variant: Some(variant), ..choice.clone() });
        choices.map(|choice| load_scenario(&name, &text, &choice)).collect()
    }

    /// Makes the cluster start with a result of [`Self::load_variants`].
    pub(crate) fn use_scenario(&mut self, scenario: ApplicationScenario) {
        self.scenario.loaded = Some(Arc::new(scenario));
    }

    /// Returns a clause about an option that a second cluster cannot use again, if there is one.
    pub(crate) fn single_use(&self, other_records: &[RecordsOption]) -> Option<String> {
        let outputs =
            [("--data-dir", &self.data_dir), ("--record", &self.record), ("--trace-file", &self.trace_file)];
        if let Some((option, _)) = outputs.iter().find(|(_, path)| path.is_some()) {
            return Some(format!("{option} stores only one"));
        }
        let records = self.records.iter().chain(other_records).map(|records| &records.path);
        let pipe = records.chain(&self.properties).find(|path| path.exists() && !path.is_file())?;
        Some(format!("{} is not a regular file, so it can be read only once", pipe.display()))
    }

    /// Returns the variant, the release and the names that the options select.
    pub(crate) fn scenario_choice(&self) -> ScenarioChoice {
        ScenarioChoice {
            variant: self.scenario.variant.clone(),
            kafka_version: self.kafka_version.clone(),
            topic: self.scenario.rename_topic.clone(),
            group: self.scenario.rename_group.clone(),
            ..ScenarioChoice::default()
        }
    }

    /// Replaces `--scenario` for one run of an exploration. The topics of the scenario's header
    /// replace those of `--topic`, which the other runs need.
    pub(crate) fn set_scenario(&mut self, scenario: Option<ApplicationScenario>) {
        let topics = scenario.as_ref().map(ApplicationScenario::topics).unwrap_or_default();
        self.topic.retain(|text| !topics.contains(&text.split(':').next().unwrap_or_default()));
        self.scenario.scenario.clear();
        self.scenario.loaded = scenario.map(Arc::new);
    }
}

/// Reads a file or an included scenario.
pub(crate) fn read(path: &Path) -> Result<String, UsageError> {
    read_text(path).map_err(|error| {
        UsageError(format!(
            "cannot read the scenario {}: {error}; give a file, or an id from `klamm scenario list`",
            path.display()
        ))
    })
}
