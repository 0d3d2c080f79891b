//! Replays a recording and verifies that the replay matches the recorded run.

use std::fmt;
use std::io::Read;

use klamm_common::Timestamp;
use klamm_sorted::SortedMap;

use super::{Recorded, RecordingError, RecordingOrigin, RecordingReader, TEXT_DIGESTED};
use crate::input::{Input, Output};
use crate::world::{ForkError, World};

/// The result of comparing a replay with the recorded run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fidelity {
    /// All digests so far match the recording, apart from [`Replay::skipped_digests`].
    Same,
    /// A digest did not match. From then on, the replay has a different history.
    Departed {
        /// The time of the last matching digest.
        after: Timestamp,
        /// The time of the first digest that did not match.
        by: Timestamp,
        /// The version of klamm that wrote the recording.
        release: String,
    },
    /// The recording has no digests that this build can compute.
    Unknown {
        /// A human-readable reason.
        why: String,
    },
}

/// Formats the result as a sentence without final punctuation.
impl fmt::Display for Fidelity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Same => f.write_str("the replay matches the recorded run"),
            Self::Departed { after, by, release } => write!(
                f,
                "the replay diverges from the recorded run between {after} and {by} (recorded with \
                 klamm {release}, replayed with klamm {})",
                RecordingOrigin::current().release
            ),
            Self::Unknown { why } => {
                write!(f, "the replay cannot be verified against the recorded run: {why}")
            }
        }
    }
}

/// A step-by-step replay of a recording.
#[derive(Debug)]
pub struct Replay<R> {
    reader: RecordingReader<R>,
    /// The next entry, if it has already been read.
    next: Option<(Timestamp, Recorded)>,
    world: World,
    outputs: Vec<Output>,
    fidelity: Fidelity,
    /// The time of the last matching digest.
    last_match: Timestamp,
    matched_digests: u64,
    skipped_digests: u64,
}

impl<R: Read> Replay<R> {
    /// Starts a replay with the world in its initial state.
    pub fn start(reader: RecordingReader<R>) -> Self {
        let mut world = World::new(reader.settings().clone(), SortedMap::new());
        let unknown = |why| Fidelity::Unknown { why };
        let fidelity = match reader.origin() {
            None => {
                unknown("the recording was written by a version of klamm without trace digests".to_owned())
            }
            Some(origin) => match origin.unknown_kind() {
                Some(kind) => unknown(format!(
                    "the recording was written by klamm {}, whose `{kind}` events this version does \
                     not have",
                    origin.release
                )),
                None => {
                    world.digest_trace(|name| origin.kinds.iter().any(|kind| kind == name));
                    if reader.format == TEXT_DIGESTED {
                        world.trace_mut().include_text_in_digest();
                    }
                    Fidelity::Same
                }
            },
        };
        Self {
            reader,
            next: None,
            world,
            outputs: Vec::new(),
            fidelity,
            last_match: Timestamp::ZERO,
            matched_digests: 0,
            skipped_digests: 0,
        }
    }

    /// Replays the next entry. Returns `false` at the end of the recording.
    ///
    /// # Errors
    ///
    /// Returns an error if the recording cannot be read.
    pub fn step(&mut self) -> Result<bool, RecordingError> {
        let Some((now, recorded)) = self.take_next()? else { return Ok(false) };
        self.outputs.clear();
        self.apply(now, recorded);
        Ok(true)
    }

    /// Like [`Replay::step`], but also stops at each deadline before the next entry, so that the
    /// caller can inspect the world at every instant at which something happened. `on_input` is
    /// called with each [`Input`] before it is applied.
    ///
    /// # Errors
    ///
    /// Same as [`Replay::step`].
    pub fn step_instant(&mut self, on_input: impl FnOnce(&Input)) -> Result<bool, RecordingError> {
        let Some((now, recorded)) = self.take_next()? else { return Ok(false) };
        self.outputs.clear();
        let until = match &recorded {
            // The time after `from` is skipped instead of being simulated.
            Recorded::Input(Input::Pass { from }) => now.min(*from),
            _ => now,
        };
        if let Some(at) = self.world.next_deadline().filter(|at| *at < until) {
            self.next = Some((now, recorded));
            self.world.handle(at, Input::Tick, &mut self.outputs);
            return Ok(true);
        }
        if let Recorded::Input(input) = &recorded {
            on_input(input);
        }
        self.apply(now, recorded);
        Ok(true)
    }

    fn take_next(&mut self) -> Result<Option<(Timestamp, Recorded)>, RecordingError> {
        match self.next.take() {
            Some(next) => Ok(Some(next)),
            None => self.reader.next_recorded(),
        }
    }

    fn apply(&mut self, now: Timestamp, recorded: Recorded) {
        match recorded {
            Recorded::Input(input) => self.world.handle(now, input, &mut self.outputs),
            Recorded::Digest(digest) => {
                self.world.handle(now, Input::Tick, &mut self.outputs);
                self.compare(now, digest);
            }
        }
    }

    /// Returns the outputs of the last step.
    pub fn outputs(&self) -> &[Output] {
        &self.outputs
    }

    /// Returns an independent replay at the same position.
    ///
    /// # Errors
    ///
    /// Same as [`World::fork`].
    pub fn fork(&self) -> Result<Self, ForkError>
    where
        R: Clone,
    {
        Ok(Self {
            reader: self.reader.clone(),
            next: self.next.clone(),
            world: self.world.fork()?,
            outputs: Vec::new(),
            fidelity: self.fidelity.clone(),
            last_match: self.last_match,
            matched_digests: self.matched_digests,
            skipped_digests: self.skipped_digests,
        })
    }

    fn compare(&mut self, now: Timestamp, digest: u64) {
        if self.fidelity != Fidelity::Same {
            return;
        }
        match self.world.trace_mut().compare_digest(digest) {
            Some(true) => {
                self.last_match = now;
                self.matched_digests += 1;
            }
            None => self.skipped_digests += 1,
            Some(false) => {
                let release = self.reader.origin().map(|origin| origin.release.clone()).unwrap_or_default();
                self.fidelity = Fidelity::Departed { after: self.last_match, by: now, release };
            }
        }
    }

    /// Returns the number of digests that have matched the recorded run.
    pub const fn matched_digests(&self) -> u64 {
        self.matched_digests
    }

    /// Returns the number of digests of an older recording that could not be compared, because they
    /// cover text that may have been reworded.
    pub const fn skipped_digests(&self) -> u64 {
        self.skipped_digests
    }

    /// Returns whether the replay has matched the recorded run so far.
    pub const fn fidelity(&self) -> &Fidelity {
        &self.fidelity
    }

    /// Returns the world in its current state.
    pub const fn world(&self) -> &World {
        &self.world
    }

    /// Returns the world mutably, for example to subscribe to its trace.
    pub const fn world_mut(&mut self) -> &mut World {
        &mut self.world
    }

    /// Ends the replay and returns the world and its fidelity.
    pub fn finish(self) -> (World, Fidelity) {
        (self.world, self.fidelity)
    }
}

/// Replays a recording to its end and returns the final world. Use [`Replay`] to also verify that
/// it matches the recorded run.
///
/// # Errors
///
/// Returns an error if the recording cannot be read.
pub fn replay(reader: RecordingReader<impl Read>) -> Result<World, RecordingError> {
    let mut replay = Replay::start(reader);
    while replay.step()? {}
    Ok(replay.finish().0)
}
