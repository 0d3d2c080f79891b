//! The history of a recorded run, for the test report: findings, events, requests and logs.
//!
//! One replay collects all of it, and [`RunHistory::export`] writes it as JSON, so that the report
//! can show any moment without an engine. A *moment* is the index of an instant at which something
//! happened. Unlike a time, it is unique.

mod decoded;
mod events;
mod export;
mod fields;
mod groups;
mod logs;
mod partition;
mod record;
mod request_list;
mod requests;
mod summary;

use crate::{Analysis, Analyzer};
use klamm_common::{EventId, NodeId, Timestamp, TopicPartition};
use klamm_history::Clients;
pub use klamm_types::fault::{AppliedFault, SentRequest};
use klamm_world::recording::{Fidelity, RecordingError, RecordingReader, Replay};
pub use klamm_world::request_list::RequestFilter;
use klamm_world::request_list::{partition_of, topic_name};
use klamm_world::{Input, Output, World};

pub use self::decoded::DecodedPayloads;
use self::events::Events;
pub use self::fields::error_name;
use self::groups::CommittedOffsets;
use self::logs::Logs;
pub use self::partition::LastLog;
pub(crate) use self::request_list::check_list_len;
pub use self::request_list::{RequestListError, list_requests};
use self::requests::Requests;

/// The maximum number of instants to replay. An instant is a point in time at which something
/// happens.
pub const MAX_INSTANTS: u64 = 5_000_000;
/// The number of records after which findings are no longer derived, to bound the memory usage.
const MAX_ANALYZED_RECORDS: usize = 1_000_000;

/// An instant of the replay.
struct Instant<'a> {
    moment: u32,
    /// The state after the instant.
    world: &'a World,
    events: &'a klamm_history::Instant,
    outputs: &'a [Output],
    decoded: &'a DecodedPayloads,
}

/// The history of a recorded run.
#[derive(Default)]
pub struct RunHistory {
    /// The time and the latest trace event of each moment.
    moments: Vec<(Timestamp, u64)>,
    events: Events,
    requests: Requests,
    logs: Logs,
    committed: CommittedOffsets,
    decoded: DecodedPayloads,
    analysis: Option<Analysis>,
    /// What is missing from the history, or differs from the recorded run.
    notes: Vec<String>,
}

fn millis(time: Timestamp) -> f64 {
    time.since(Timestamp::ZERO).as_secs_f64() * 1e3
}

/// Adds a value to a list of changes, unless it is the latest value already.
fn set_value<T: PartialEq>(changes: &mut Vec<(u32, T)>, moment: u32, value: T) {
    if changes.last().is_none_or(|(_, last)| *last != value) {
        changes.push((moment, value));
    }
}

/// Returns a sentence for the reader if a replay may differ from the recorded run.
pub fn fidelity_note(fidelity: &Fidelity) -> Option<String> {
    let mut note = match fidelity {
        Fidelity::Same => return None,
        other => other.to_string(),
    };
    if let Some(first) = note.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    Some(note + ".")
}

impl RunHistory {
    /// Replays a recording. The findings omit those from before the trace event `since`.
    ///
    /// # Errors
    ///
    /// Returns an error if the recording's header is invalid. After any later error, the history
    /// covers the run up to that point, and has a note with the reason.
    pub fn replay(
        recording: &[u8],
        since: EventId,
        decoded: DecodedPayloads,
    ) -> Result<Self, RecordingError> {
        let mut replay = Replay::start(RecordingReader::start(recording)?);
        replay.world_mut().subscribe(Clients::External);
        let mut history = Self { moments: vec![(Timestamp::ZERO, 0)], decoded, ..Self::default() };
        let payloads = history.decoded.clone();
        let mut analyzer = Analyzer::new(since).with_decoder(move |bytes, id| payloads.text(bytes, id));
        let mut incomplete = None;
        let mut missing = Some("it is too long for a report; use `klamm findings`".to_owned());
        for _ in 0..MAX_INSTANTS {
            let mut input = None;
            match replay.step_instant(|applied| input = Some(applied.clone())) {
                Ok(true) => {}
                ended => {
                    missing = ended.err().map(|error| error.to_string());
                    break;
                }
            }
            let events = replay.world_mut().take_instant();
            history.observe(replay.world(), input.as_ref(), &events, replay.outputs());
            if incomplete.is_none() {
                analyzer.observe(replay.world(), input.as_ref(), &events);
                if matches!(replay.fidelity(), Fidelity::Departed { .. }) {
                    incomplete = Some(replay.fidelity().to_string());
                } else if history.logs.appended() > MAX_ANALYZED_RECORDS {
                    let limit = format!("the run has more than {MAX_ANALYZED_RECORDS} records");
                    incomplete = Some(format!("{limit}; use `klamm findings`"));
                }
            }
        }
        history.moments.push((replay.world().now(), replay.world().trace().recorded()));
        history.requests.prune();
        history.notes.extend(missing.iter().map(|why| format!("The end of the run is missing: {why}.")));
        history.notes.extend(fidelity_note(replay.fidelity()));
        history.analysis = Some(analyzer.finish(replay.world(), incomplete.or(missing)));
        Ok(history)
    }

    /// Adds the next instant of a replay. `world` is the state after it.
    pub fn observe(
        &mut self,
        world: &World,
        input: Option<&Input>,
        events: &klamm_history::Instant,
        outputs: &[Output],
    ) {
        let is_idle =
            matches!(input, None | Some(Input::Tick)) && events.trace.is_empty() && outputs.is_empty();
        if is_idle && !self.logs.has_new_metadata(world) {
            return;
        }
        let instant =
            Instant { moment: self.last_moment() + 1, world, events, outputs, decoded: &self.decoded };
        // An instant that skips idle time ends later than its events.
        let skipped =
            events.trace.last().filter(|_| !matches!(input, Some(Input::Request(_))) && outputs.is_empty());
        self.moments.push((skipped.map_or_else(|| world.now(), |event| event.at), world.trace().recorded()));
        self.events.observe(&instant);
        let ended = self.requests.observe_requests(&instant);
        self.logs.observe(&instant, &mut self.requests);
        self.requests.observe_ends(&instant, ended);
        self.committed.observe(&instant);
    }

    /// Returns the latest known log of a replica, with its last `limit` records. Unlike the world,
    /// the history also has the logs of brokers that are down.
    pub fn last_log(&self, partition: &TopicPartition, broker: NodeId, limit: usize) -> Option<LastLog> {
        self.logs.find(partition)?.last_log(broker, limit)
    }

    fn last_moment(&self) -> u32 {
        u32::try_from(self.moments.len().saturating_sub(1)).unwrap_or(u32::MAX)
    }
}
