//! Says what happened to an application's records (findings), and why a cluster is in its current
//! state ([`explain`]).
//!
//! [`analyze`] replays a recording and observes the requests of external clients, the responses
//! that reached them, and the trace. Nothing is tracked while the cluster runs. Simulated clients
//! are not analyzed, but the records that they write are.
//!
//! - `observer.rs` runs the replay, and passes what it observes to the modules below.
//! - `faults.rs` and `logs.rs` model the cluster. A complete history has the clients.
//! - `producers/`, `consumers/` and `transactions.rs` derive the findings.
//! - `diagnoses/` adds the rejected requests, the facts and the guesses, and `account.rs` selects
//!   what a failed test prints.
//! - `cause/` has the causes of the findings, and their sentences.
//! - `experiment/` tries on copies of a cluster what would end a block.
//! - `fix.rs` has all advice.

mod account;
#[cfg(feature = "activity")]
pub mod activity;
mod analysis;
mod analyzer;
mod cause;
mod consumers;
mod diagnoses;
#[cfg(feature = "experiment")]
pub mod experiment;
pub mod explain;
mod faults;
mod finding;
mod fix;
mod library;
mod logs;
mod observer;
mod producers;
#[cfg(feature = "report")]
pub mod report;
mod schemas;
pub mod summary;
mod text;
mod transactions;
#[cfg(feature = "activity")]
mod volume;

use std::io::Read;

use klamm_common::EventId;
use klamm_history::Clients;
use klamm_world::recording::{Fidelity, RecordingError, RecordingReader, Replay};

use crate::observer::Observer;

pub use analysis::Analysis;
pub use analyzer::Analyzer;
pub use cause::{Cause, Departure, FailedAttempt};
pub use faults::FiredFault;
pub use finding::{FailedSend, Finding, FindingKind, Guarantee, Severity, UnknownName};
pub use fix::FIXES;

/// Replays a recording and returns its findings.
///
/// If the recording is truncated or the replay diverges from the recorded run, the findings cover
/// the run up to that point, and [`Analysis::incomplete`] has the reason.
///
/// # Errors
///
/// Returns an error if the source cannot be read, is not a recording, or is corrupt.
pub fn analyze(recording: impl Read) -> Result<Analysis, RecordingError> {
    analyze_since(recording, EventId(0))
}

/// Like [`analyze`], but omits the findings and faults that were already there at the trace event
/// `since`, and have not changed. They belong to earlier tests on a shared cluster.
///
/// # Errors
///
/// See [`analyze`].
pub fn analyze_since(recording: impl Read, since: EventId) -> Result<Analysis, RecordingError> {
    replay_with(recording, &mut Observer::new(since))
}

fn replay_with(recording: impl Read, observer: &mut Observer) -> Result<Analysis, RecordingError> {
    let mut replay = Replay::start(RecordingReader::start(recording)?);
    replay.world_mut().subscribe(Clients::External);
    let incomplete = loop {
        match observer.step(&mut replay) {
            Ok(_) if matches!(replay.fidelity(), Fidelity::Departed { .. }) => {
                break Some(replay.fidelity().to_string());
            }
            Ok(true) => {}
            Ok(false) if *replay.fidelity() == Fidelity::Same => break None,
            Ok(false) => break Some(replay.fidelity().to_string()),
            Err(error @ RecordingError::CutShort { .. }) => break Some(error.to_string()),
            Err(error) => return Err(error),
        }
    };
    Ok(observer.analysis(replay.world(), incomplete))
}
