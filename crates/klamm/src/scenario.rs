//! Starts a cluster from a scenario's header, and plays its steps next to the test's clients.

use std::path::PathBuf;
use std::sync::Arc;

use klamm_scenario::{ApplicationScenario, ScenarioChoice};
use klamm_scenario_live::application::{GivenTopology, apply_header};
use klamm_server::{ServerSettings, StartError, TopologyOverrides};

use crate::{Builder, Cluster, Error};

/// The part of a builder that selects a scenario.
#[derive(Debug, Clone, Default)]
pub(crate) struct ScenarioOptions {
    file: Option<PathBuf>,
    choice: ScenarioChoice,
    pub(crate) given: GivenTopology,
    loaded: Option<Arc<ApplicationScenario>>,
}

impl ScenarioOptions {
    pub(crate) fn load(
        &mut self,
        settings: &ServerSettings,
    ) -> Result<Option<Arc<ApplicationScenario>>, StartError> {
        let Some(file) = &self.file else {
            let ScenarioChoice { variant, topic, group, .. } = &self.choice;
            let given = [("variant", variant), ("new topic name", topic), ("new group name", group)];
            let Some((noun, Some(name))) = given.into_iter().find(|(_, name)| name.is_some()) else {
                return Ok(None);
            };
            return Err(StartError::Settings(format!(
                "the {noun} {name} needs a scenario; call Builder::scenario"
            )));
        };
        let name = file.display().to_string();
        let text = std::fs::read_to_string(file)
            .map_err(|error| StartError::Settings(format!("cannot read the scenario {name}: {error}")))?;
        let choice = ScenarioChoice { kafka_version: settings.kafka_version.clone(), ..self.choice.clone() };
        let scenario = ApplicationScenario::load(&name, &text, &choice);
        self.loaded = Some(Arc::new(scenario.map_err(|error| StartError::Settings(error.to_string()))?));
        Ok(self.loaded.clone())
    }

    /// Applies the header of the loaded scenario, and returns its topics.
    pub(crate) fn apply(
        &self,
        settings: &mut ServerSettings,
        topology: &TopologyOverrides,
        is_secured: bool,
    ) -> Result<Vec<&str>, StartError> {
        let Some(scenario) = &self.loaded else { return Ok(Vec::new()) };
        let given = GivenTopology { first_broker_id: topology.first_broker_id, is_secured, ..self.given };
        apply_header(scenario, given, settings).map_err(StartError::Settings)?;
        Ok(scenario.topics())
    }
}

/// These methods require the `scenarios` feature.
impl Builder {
    /// Takes the brokers, settings and topics from a scenario file's header. The start fails if
    /// another option contradicts it. [`Cluster::play_scenario`] plays its steps.
    pub fn scenario(mut self, file: impl Into<PathBuf>) -> Self {
        self.scenario.file = Some(file.into());
        self
    }

    /// Selects a variant of the scenario. The default is its first.
    pub fn variant(mut self, name: impl Into<String>) -> Self {
        self.scenario.choice.variant = Some(name.into());
        self
    }

    /// Gives the scenario's only topic this name. If it has several, pass `OLD=NEW,OLD=NEW`.
    pub fn rename_topic(mut self, name: impl Into<String>) -> Self {
        self.scenario.choice.topic = Some(name.into());
        self
    }

    /// Gives the scenario's only group this name.
    pub fn rename_group(mut self, name: impl Into<String>) -> Self {
        self.scenario.choice.group = Some(name.into());
        self
    }
}

/// # Scenarios
///
/// This method requires the `scenarios` feature.
impl Cluster {
    /// Plays the steps of [`Builder::scenario`], once the scenario's `application` is ready.
    ///
    /// Unlike in [`Cluster::run`], `advance` waits instead of moving the cluster's clock, so the
    /// test's clients keep sending heartbeats. In virtual time, that wait is skipped.
    ///
    /// # Errors
    ///
    /// Returns an error if a step fails or the cluster has no scenario, and
    /// [`Error::Timeout`] if the application does not become ready.
    #[track_caller]
    pub fn play_scenario(&self) -> impl Future<Output = Result<(), Error>> + use<'_> {
        let handle = self.handle();
        handle
            .history
            .act_async("play scenario".to_owned(), handle.steps.play(&handle.server, handle.monitor()))
    }
}
