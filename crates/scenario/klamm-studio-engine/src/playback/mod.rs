//! The playback of a step: its messages and local events one at a time, each with the state that
//! follows from it.
//!
//! `recorder` observes the world while the step runs again, `message` extracts the decisive fields
//! of a message, and `snapshot` reads the state. `subject` reads what only one chapter of the
//! course draws.

mod fields;
mod message;
mod recorder;
mod snapshot;
mod subject;

use std::any::Any;

use klamm_common::{Timestamp, TopicPartition};
use klamm_scenario::backend::{Backend as _, Transport as _};
use klamm_scenario::{IncrementalRunner, OpenError, OpenOptions, SimulatedBackend};
use serde_json::Value;

use self::recorder::Recorder;
pub(crate) use self::subject::Subject;

/// Plays the first step that `opening` does not skip, for these partitions. Returns `None` if the
/// run ends before that step.
pub(crate) fn play(
    runner: &mut IncrementalRunner,
    name: &str,
    text: &str,
    opening: OpenOptions,
    partitions: &[TopicPartition],
    subject: Option<Subject>,
) -> Result<Option<Value>, OpenError> {
    let mut start_recording = |backend: &mut SimulatedBackend| {
        let client_ids = backend.client_ids();
        if let Some(recorder) =
            backend.with_world(|world| Recorder::new(world, partitions.to_vec(), subject, client_ids))
        {
            backend.replace_world_observer(Some(Box::new(recorder)));
        }
    };
    let (mut session, _) = runner.open_with(name, text, opening, &mut start_recording)?;
    let elapsed = session.elapsed();
    let backend = session.backend();
    let started_at = Timestamp::ZERO + backend.now().since(Timestamp::ZERO + elapsed);
    let Some(observer) = backend.replace_world_observer(None) else { return Ok(None) };
    let observer: Box<dyn Any> = observer;
    let Ok(recorder) = observer.downcast::<Recorder>() else { return Ok(None) };
    Ok(backend.with_world(|world| recorder.render(world, started_at)))
}
