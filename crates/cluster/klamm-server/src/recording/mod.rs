//! Recording, replaying and observing a live run.

pub(crate) mod mirror;
pub(crate) mod network_capture;
pub(crate) mod recorder;
pub(crate) mod replay;
pub(crate) mod trace;
