//! Runs an application's processes next to a cluster, feeds them, and judges them.
//!
//! - [`exploration`] executes the runs of `klamm explore`.
//! - [`playback`] plays one scenario for `klamm run --scenario`.
//! - [`application`] has what both need to play a scenario's steps.
//! - [`platform`] starts, signals and ends processes.

pub mod application;
mod environment;
mod errors;
mod exit;
pub mod exploration;
pub mod output;
pub mod platform;
pub mod playback;
pub mod secrets;
mod shutdown;
pub mod virtual_time;

pub use environment::Environment;
pub use errors::UsageError;
pub use exit::Exit;
pub use shutdown::ShutdownSignal;
