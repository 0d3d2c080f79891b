//! A scenario's side in the cluster's process: plays its steps, and supplies its records.
//!
//! The inputs of a run are the records of the files that the steps do not use, which klamm feeds,
//! and then those of the steps. A run without faults feeds all of them, and plays no step.

use std::borrow::Cow;
use std::fs;
use std::path::Path;
use std::sync::Mutex;

use crate::service::{Input, PartitionState, ScenarioState};
use klamm_scenario::{ApplicationScenario, Ending, ScenarioRecord};
use klamm_server::Server;
use klamm_server::plan::run_dir;
use klamm_server::records::file::Entry;
use klamm_server::records::record::ProducerRecord;
use klamm_sorted::SortedSet;

use super::arrivals::Arrivals;
use super::lock;
use super::status::ScenarioStatus;
use crate::supervisor::application::{self, Contents, Stage, Steps};
use crate::supervisor::exploration::Settings;
use crate::supervisor::exploration::cluster::announce_change;
use crate::supervisor::exploration::scenarios::Definition;

/// The scenario of a run.
pub struct ScenarioRun {
    scenario: ApplicationScenario,
    /// The indexes of the inputs that the runs without faults are fed.
    indexes: Vec<usize>,
    /// Whether this is no such run.
    plays: bool,
}

/// Plays a scenario's steps.
pub(super) struct Player {
    scenario: ApplicationScenario,
    arrivals: Mutex<Arrivals>,
    progress: Mutex<Progress>,
}

#[derive(Default)]
struct Progress {
    passed_steps: usize,
    /// The lines for the steps that have not been reported.
    timeline: String,
    /// The result, once the steps and their faults have ended.
    result: Option<ScenarioState>,
    /// A clause about what the scenario leaves unavailable.
    outage: Option<String>,
    reported_inputs: Option<Vec<Input>>,
}

/// What a scenario leaves to the feeder.
pub(super) struct Shares<'a> {
    /// The records to feed, in order.
    pub(super) entries: Vec<Entry<'a>>,
    /// The topics that are not compared, because the steps write records to them that are no input.
    pub(super) hidden_topics: SortedSet<String>,
    pub(super) player: Option<Player>,
}

impl ScenarioRun {
    /// Returns the scenario of the run in this directory, if it has one.
    pub fn read(dir: &Path, settings: &Settings) -> anyhow::Result<Option<Self>> {
        if !dir.join(run_dir::SCENARIO).exists() {
            return Ok(None);
        }
        let definition: Definition = serde_json::from_slice(&fs::read(dir.join(run_dir::SCENARIO))?)?;
        let indexes = fs::read_to_string(dir.join(run_dir::SCENARIO_RECORDS))?;
        Ok(Some(Self {
            scenario: definition.load(settings)?,
            indexes: indexes.split_whitespace().map(str::parse).collect::<Result<_, _>>()?,
            plays: fs::metadata(dir.join(run_dir::PLAN))?.len() > 0,
        }))
    }

    /// Returns the scenario whose header builds the run's cluster.
    pub fn header(&self) -> ApplicationScenario {
        if self.plays { self.scenario.clone() } else { self.scenario.without_steps() }
    }

    /// Divides the records of the files between the feeder and the steps.
    pub(super) fn divide(self, entries: Vec<Entry<'_>>) -> Result<Shares<'_>, String> {
        let mut contents = Contents::new();
        for entry in &entries {
            contents.entry(entry.file.topic.clone()).or_default().push(application::content_of(entry));
        }
        let scenario = application::supply(&self.scenario, &contents, "--records")?;
        let written: SortedSet<String> = scenario.written_topics().into_iter().map(str::to_owned).collect();
        let hidden_topics = written.iter().filter(|topic| !contents.contains_key(*topic)).cloned().collect();
        let unused =
            Vec::from_iter(entries.iter().filter(|entry| !written.contains(&entry.file.topic)).cloned());
        let mut all = unused.clone();
        for record in scenario.supplied_records().all() {
            let of_topic = entries.iter().find(|entry| entry.file.topic == *record.partition.topic);
            all.extend(of_topic.map(|entry| entry.with_record(to_producer_record(record))));
        }
        let inputs: Vec<Entry<'_>> =
            self.indexes.iter().filter_map(|index| all.get(*index).cloned()).collect();
        if !self.plays {
            return Ok(Shares { entries: inputs, hidden_topics, player: None });
        }
        let arrivals = Mutex::new(Arrivals::new(&inputs, scenario.no_commits));
        let player = Player { scenario, arrivals, progress: Mutex::default() };
        Ok(Shares { entries: unused, hidden_topics, player: Some(player) })
    }
}

fn to_producer_record(ScenarioRecord { partition, content, .. }: &ScenarioRecord) -> ProducerRecord<'static> {
    ProducerRecord {
        partition: Some(partition.partition),
        key: content.key.clone().map(Cow::Owned),
        value: content.value.clone().map(Cow::Owned),
        headers: content.headers.clone(),
        ..ProducerRecord::default()
    }
}

impl Player {
    /// Plays the steps, and ends their faults.
    pub(super) fn play(&self, stage: &Stage) {
        let server = &*stage.server;
        let mut on_step = |entry| {
            // The next step may remove records that the service has moved past.
            server.inspect(|world| lock(&self.arrivals).observe(world));
            let mut progress = lock(&self.progress);
            progress.passed_steps += 1;
            progress.timeline += &application::format_step(entry);
            announce_change();
        };
        let (Steps { played, own_requests }, restart) =
            server.explore_scenario(|| (stage.play(&self.scenario, &mut on_step), stage.end_outages()));
        let short_loads =
            played.short_loads.iter().map(|load| application::describe_short_load(load, "--records"));
        let result = ScenarioState {
            unfinished: (played.ending != Ending::Passed).then(|| played.ending.to_string()),
            delivered: Vec::new(),
            own_clients: own_requests.clients().map(str::to_owned).collect(),
            notes: short_loads.chain(restart).collect(),
        };
        let outage = server.inspect(application::outage);
        let mut progress = lock(&self.progress);
        (progress.result, progress.outage) = (Some(result), outage);
        announce_change();
    }

    /// Returns the progress of the steps, and the inputs unless they have been reported. Corrects
    /// the states of the partitions, whose offsets a scenario can reuse or skip.
    pub(super) fn status(
        &self,
        server: &Server,
        partitions: &mut [PartitionState],
    ) -> (ScenarioStatus, Option<Vec<Input>>) {
        let delivered = server.inspect(|world| {
            let mut arrivals = lock(&self.arrivals);
            arrivals.observe(world);
            partitions.iter_mut().for_each(|state| arrivals.correct(world, state));
            arrivals.delivered()
        });
        let mut progress = lock(&self.progress);
        let status = ScenarioStatus {
            sends_records: !self.scenario.supplied_records().all().is_empty(),
            creates_partitions: self.scenario.creates_partitions(),
            begun_waits: self.scenario.waits_in(progress.passed_steps + 1),
            all_waits: self.scenario.waits_in(usize::MAX),
            timeline: std::mem::take(&mut progress.timeline),
            outage: progress.outage.clone(),
            result: progress
                .result
                .clone()
                .map(|result| ScenarioState { delivered: delivered.indexes(), ..result }),
        };
        let inputs = Some(delivered.inputs(server));
        let has_changed = progress.reported_inputs != inputs;
        progress.reported_inputs.clone_from(&inputs);
        (status, inputs.filter(|_| has_changed))
    }
}
