//! Replays a recording to build its timeline, and restores the cluster at any timeline entry.

mod file;
mod timeline;

use std::io::Cursor;
use std::sync::Arc;

use klamm_diagnosis::report::history::{LastLog, MAX_INSTANTS, RunHistory, fidelity_note};
use klamm_history::Clients;
use klamm_scenario::report::{LogState, Report, State, Summary};
use klamm_scenario::{Timeline, records_per_log};
use klamm_world::recording::{RecordingError, RecordingReader, Replay};
use klamm_world::{ForkError, Input, World};

use self::timeline::BoundedTimeline;

/// Maximum number of checkpoints to keep.
const MAX_CHECKPOINTS: usize = 12;
/// The initial distance between checkpoints, in instants.
const STRIDE: u64 = 5_000;

/// A recording that has been replayed to its end.
pub(crate) struct RecordedRun {
    /// Evenly spaced, starting at the beginning of the run.
    checkpoints: Vec<Checkpoint>,
    /// The instant count at which each timeline entry was created.
    entries: Vec<u64>,
}

/// A replay that is paused after a number of instants.
struct Checkpoint {
    replay: Replay<Cursor<Arc<[u8]>>>,
    instants: u64,
}

/// The result of replaying a recording.
pub(crate) struct ReplayResult {
    pub(crate) report: Report,
    /// Notes on what is missing from the replay, or differs from the recorded run.
    pub(crate) notes: Vec<String>,
    /// The sorted `client.id`s of all clients that sent a request. An empty string stands for
    /// clients without one.
    pub(crate) clients: Vec<String>,
}

impl Checkpoint {
    fn fork(&self) -> Result<Self, ForkError> {
        Ok(Self { replay: self.replay.fork()?, instants: self.instants })
    }

    fn step(&mut self, on_input: impl FnOnce(&Input)) -> Result<bool, RecordingError> {
        let has_more = self.replay.step_instant(on_input)?;
        self.instants += u64::from(has_more);
        Ok(has_more)
    }
}

impl RecordedRun {
    /// Replays a recording from `klamm serve --record`, optionally gzip-compressed. `ends` is the
    /// text of the final timeline entry.
    pub(crate) fn replay(name: &str, file: &[u8], ends: &str) -> Result<(Self, ReplayResult), String> {
        let bytes = file::decompress(file)?;
        let reader = RecordingReader::start(Cursor::new(bytes)).map_err(|error| error.to_string())?;
        let settings = reader.settings();
        let (seed, version) = (settings.seed, settings.kafka_version.to_string());
        let mut current = Checkpoint { replay: Replay::start(reader), instants: 0 };
        let mut checkpoints = vec![current.fork().map_err(|error| error.to_string())?];
        current.replay.world_mut().subscribe(Clients::External);

        let (mut timeline, mut entries, mut stride) =
            (Timeline::default(), BoundedTimeline::default(), STRIDE);
        let (mut notes, mut clients) = (Vec::new(), Vec::<String>::new());
        // A broker's log cannot be read while it is down, so the logs are followed throughout.
        let mut history = RunHistory::default();
        loop {
            let mut applied = None;
            let stepped = current.step(|input| {
                applied = Some(input.clone());
                if let Input::Request(request) = input {
                    let client = request.client_id.as_deref().unwrap_or_default();
                    if let Err(checkpoint) = clients.binary_search_by(|known| known.as_str().cmp(client)) {
                        clients.insert(checkpoint, client.to_owned());
                    }
                    timeline.on_request(request);
                }
            });
            match stepped {
                Ok(true) => {}
                Ok(false) => break,
                Err(error) => {
                    notes.push(format!("The run after the last timeline entry is missing: {error}."));
                    break;
                }
            }
            let events = current.replay.world_mut().take_instant();
            history.observe(current.replay.world(), applied.as_ref(), &events, current.replay.outputs());
            timeline.on_events(events.trace);
            timeline.on_outputs(current.replay.outputs(), current.replay.world());
            if let Some(mut entry) = timeline.poll_entry(current.replay.world()) {
                add_stopped_logs(&history, current.replay.world(), &mut entry.state);
                entries.push(entry, current.instants);
            }
            if current.instants == MAX_INSTANTS {
                notes.push(
                    "The run is too long for the web UI, so everything after the last timeline entry \
                     is omitted. Use `klamm replay` to see its final state."
                        .to_owned(),
                );
                break;
            }
            if current.instants.is_multiple_of(stride) {
                checkpoints.push(current.fork().map_err(|error| error.to_string())?);
                if checkpoints.len() > MAX_CHECKPOINTS {
                    stride *= 2;
                    checkpoints.retain(|checkpoint| checkpoint.instants % stride == 0);
                }
            }
        }
        let mut last = timeline.finish(current.replay.world(), ends);
        add_stopped_logs(&history, current.replay.world(), &mut last.state);
        entries.push(last, current.instants);
        notes.extend(fidelity_note(current.replay.fidelity()));
        let (entries, instants) = entries.finish();
        let report = Report {
            file: name.to_owned(),
            id: name.to_owned(),
            title: "recorded run".to_owned(),
            version: Some(version),
            variant: None,
            seed,
            unexplained_errors: Vec::new(),
            skipped: 0,
            entries,
            summary: Summary::default(),
        };
        Ok((Self { checkpoints, entries: instants }, ReplayResult { report, notes, clients }))
    }

    /// Restores the cluster at a timeline entry. With `capture`, it includes the network messages
    /// since the previous entry.
    pub(crate) fn world_at(&self, entry: usize, capture: bool) -> Result<World, String> {
        let entries = self.entries.len();
        let to = self.entries.get(entry).copied().ok_or_else(|| {
            format!("the step is out of range: the recording has {entries} timeline entries, numbered from 0")
        })?;
        let before =
            entry.checked_sub(1).and_then(|before| self.entries.get(before)).copied().unwrap_or_default();
        let from = if capture { before } else { to };
        let checkpoint = self.checkpoints.iter().rfind(|checkpoint| checkpoint.instants <= from);
        let checkpoint = checkpoint.ok_or("the recording has no initial checkpoint")?;
        let mut checkpoint = checkpoint.fork().map_err(|error| error.to_string())?;
        while checkpoint.instants < to {
            if capture && checkpoint.instants == before {
                checkpoint.replay.world_mut().watch_network();
            }
            if !checkpoint.step(|_| {}).map_err(|error| error.to_string())? {
                break;
            }
        }
        Ok(checkpoint.replay.finish().0)
    }
}

/// Adds the logs of the brokers that are down to a snapshot of the latest instant.
fn add_stopped_logs(history: &RunHistory, world: &World, state: &mut State) {
    for (name, partition) in state.partitions.iter_mut() {
        for (broker, log) in partition.replicas.iter_mut().filter(|(broker, _)| !world.is_up(*broker)) {
            let last = history.last_log(name, *broker, records_per_log(world));
            *log = last.map(|LastLog { status, records }| LogState::new(&status, records));
        }
    }
}
