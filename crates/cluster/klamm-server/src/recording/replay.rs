//! Replays a recording.

use std::fs::File;
use std::io::{BufReader, Read};
use std::path::Path;

use klamm_common::TraceEvent;
use klamm_world::World;
use klamm_world::recording::{Fidelity, RecordingError, RecordingReader, Replay};

/// The part of a recording to replay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Extent {
    /// The whole recording. A truncated one is rejected.
    All,
    /// The complete entries, for the recording of a killed process or a file that is still being
    /// written.
    CompleteEntries,
}

/// The result of a replay.
#[derive(Debug)]
pub struct Replayed {
    /// The final state.
    pub world: World,
    /// Whether the replay matched the recorded run.
    pub fidelity: Fidelity,
    /// The number of digests that were compared, and matched.
    pub matched_digests: u64,
}

/// Replays the recording at `path`, and reports whether the replay matched the recorded run.
///
/// # Errors
///
/// Returns an error if the file is unreadable, is not a recording in a supported format, or is
/// truncated.
pub fn replay_run(path: &Path, extent: Extent) -> Result<Replayed, RecordingError> {
    replay_from(&mut BufReader::new(File::open(path)?), path, extent)
}

/// Like [`replay_run`], for a recording that was opened from `path`.
///
/// # Errors
///
/// See [`replay_run`].
pub fn replay_from(source: &mut dyn Read, path: &Path, extent: Extent) -> Result<Replayed, RecordingError> {
    run(source, path, extent, |_| {})
}

/// Replays the recording at `path`, and renders the final cluster state.
///
/// # Errors
///
/// See [`replay_run`].
pub fn replay(path: &Path, extent: Extent) -> Result<String, RecordingError> {
    Ok(warn_if_diverged(replay_run(path, extent)?).status().to_string())
}

/// Replays the recording at `path`, and returns the final world.
///
/// # Errors
///
/// See [`replay_run`].
pub fn replay_world(path: &Path) -> Result<World, RecordingError> {
    replay_run(path, Extent::All).map(warn_if_diverged)
}

/// Like [`replay_from`], and calls `on_event` with each trace event. Returns whether the
/// events match the recorded run.
///
/// # Errors
///
/// See [`replay_run`].
pub fn replay_trace(
    source: &mut dyn Read,
    path: &Path,
    extent: Extent,
    mut on_event: impl FnMut(&TraceEvent),
) -> Result<Fidelity, RecordingError> {
    let replayed = run(source, path, extent, |world| {
        world.listen_to_trace(true);
        for event in world.take_buffered_events() {
            on_event(&event);
        }
    })?;
    Ok(replayed.fidelity)
}

/// Replays a recording, calling `observe` at the start and after each input.
fn run(
    source: &mut dyn Read,
    path: &Path,
    extent: Extent,
    mut observe: impl FnMut(&mut World),
) -> Result<Replayed, RecordingError> {
    let reader = RecordingReader::start(source)?;
    let mut replay = Replay::start(match extent {
        Extent::All => reader,
        Extent::CompleteEntries => reader.allow_truncated(),
    });
    observe(replay.world_mut());
    while replay.step()? {
        observe(replay.world_mut());
    }
    if let skipped @ 1.. = replay.skipped_digests() {
        tracing::warn!(
            "{}: {skipped} of its digests could not be verified, because they cover the messages of an older release",
            path.display()
        );
    }
    let matched_digests = replay.matched_digests();
    let (world, fidelity) = replay.finish();
    Ok(Replayed { world, fidelity, matched_digests })
}

/// Returns the world, and logs a warning if the replay diverged.
fn warn_if_diverged(replayed: Replayed) -> World {
    if matches!(replayed.fidelity, Fidelity::Departed { .. }) {
        tracing::warn!("{}", replayed.fidelity);
    }
    replayed.world
}
