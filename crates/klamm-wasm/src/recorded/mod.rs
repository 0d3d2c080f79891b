//! Replays a recording to build its timeline, and restores the cluster at any timeline entry.

mod file;
mod rows;

use std::io::Cursor;
use std::sync::Arc;

use klamm_scenario::Timeline;
use klamm_scenario::report::Report;
use klamm_world::recording::{Fidelity, RecordingError, RecordingReader, Replay};
use klamm_world::{CannotFork, Input, World};

use self::rows::Rows;

/// Maximum number of instants to replay. An instant is a point in time at which something happens.
const MOST_MOMENTS: u64 = 5_000_000;
/// Maximum number of checkpoints to keep.
const PLACES: usize = 12;
/// The initial distance between checkpoints, in instants.
const STRIDE: u64 = 5_000;

/// A recording that has been replayed to its end.
pub(crate) struct Recorded {
    /// Evenly spaced, starting at the beginning of the run.
    places: Vec<Place>,
    /// The instant count at which each timeline entry was created.
    rows: Vec<u64>,
}

/// A replay that is paused after a number of instants.
struct Place {
    replay: Replay<Cursor<Arc<[u8]>>>,
    moments: u64,
}

/// The result of replaying a recording.
pub(crate) struct Told {
    pub(crate) report: Report,
    /// Notes on what is missing from the replay, or differs from the recorded run.
    pub(crate) notes: Vec<String>,
    /// The sorted `client.id`s of all clients that sent a request. An empty string stands for
    /// clients without one.
    pub(crate) clients: Vec<String>,
}

impl Place {
    fn fork(&self) -> Result<Self, CannotFork> {
        Ok(Self { replay: self.replay.fork()?, moments: self.moments })
    }

    fn step(&mut self, see: impl FnOnce(&Input)) -> Result<bool, RecordingError> {
        let goes_on = self.replay.moment(see)?;
        self.moments += u64::from(goes_on);
        Ok(goes_on)
    }
}

impl Recorded {
    /// Replays a recording from `klamm serve --record`, optionally gzip-compressed. `ends` is the
    /// text of the final timeline entry.
    pub(crate) fn play(name: &str, file: &[u8], ends: &str) -> Result<(Self, Told), String> {
        let bytes = file::unpacked(file)?;
        let reader = RecordingReader::begin(Cursor::new(bytes)).map_err(|error| error.to_string())?;
        let settings = reader.settings();
        let (seed, version) = (settings.seed, settings.kafka_version.to_string());
        let mut now = Place { replay: Replay::begin(reader), moments: 0 };
        let mut places = vec![now.fork().map_err(|error| error.to_string())?];
        now.replay.world_mut().listen_to_trace(true);

        let (mut chronicle, mut rows, mut stride) = (Timeline::new(), Rows::default(), STRIDE);
        let (mut notes, mut clients) = (Vec::new(), Vec::<String>::new());
        loop {
            let stepped = now.step(|input| {
                if let Input::Request(request) = input {
                    let client = request.client_id.as_deref().unwrap_or_default();
                    if let Err(place) = clients.binary_search_by(|known| known.as_str().cmp(client)) {
                        clients.insert(place, client.to_owned());
                    }
                    chronicle.on_request(request);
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
            chronicle.on_events(now.replay.world_mut().take_heard());
            chronicle.on_outputs(now.replay.outputs(), now.replay.world());
            if let Some(row) = chronicle.poll_entry(now.replay.world()) {
                rows.push(row, now.moments);
            }
            if now.moments == MOST_MOMENTS {
                notes.push(
                    "The run is too long for the web UI, so everything after the last timeline entry \
                     is omitted. Use `klamm replay` to see its final state."
                        .to_owned(),
                );
                break;
            }
            if now.moments.is_multiple_of(stride) {
                places.push(now.fork().map_err(|error| error.to_string())?);
                if places.len() > PLACES {
                    stride *= 2;
                    places.retain(|place| place.moments % stride == 0);
                }
            }
        }
        rows.push(chronicle.finish(now.replay.world(), ends), now.moments);
        if let Some(note) = note(now.replay.fidelity()) {
            notes.push(note);
        }
        let (rows, moments) = rows.finish();
        let report = Report {
            file: name.to_owned(),
            id: name.to_owned(),
            title: "recorded run".to_owned(),
            version: Some(version),
            variant: None,
            seed,
            skipped: 0,
            entries: rows,
        };
        Ok((Self { places, rows: moments }, Told { report, notes, clients }))
    }

    /// Restores the cluster at a timeline entry. With `capture`, it includes the network messages
    /// since the previous entry.
    pub(crate) fn at(&self, row: usize, film: bool) -> Result<World, String> {
        let rows = self.rows.len();
        let to = self.rows.get(row).copied().ok_or_else(|| {
            format!("the step is out of range: the recording has {rows} timeline entries, numbered from 0")
        })?;
        let before = row.checked_sub(1).and_then(|before| self.rows.get(before)).copied().unwrap_or_default();
        let from = if film { before } else { to };
        let place = self.places.iter().rfind(|place| place.moments <= from);
        let place = place.ok_or("the recording has no initial checkpoint")?;
        let mut place = place.fork().map_err(|error| error.to_string())?;
        while place.moments < to {
            if film && place.moments == before {
                place.replay.world_mut().watch_network();
            }
            if !place.step(|_| {}).map_err(|error| error.to_string())? {
                break;
            }
        }
        Ok(place.replay.end().0)
    }
}

/// Returns a note if the replay may differ from the recorded run.
fn note(fidelity: &Fidelity) -> Option<String> {
    let mut note = match fidelity {
        Fidelity::Same => return None,
        other => other.to_string(),
    };
    if let Some(first) = note.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    Some(note + ".")
}
