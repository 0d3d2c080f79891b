//! What `klamm run --scenario` and `klamm explore` share to run an application next to a scenario.
//!
//! Their time limits are in `klamm_server::plan::application`, and their verdicts come from
//! `klamm-explore`.

mod cpu;
mod input;
mod records;
mod steps;

pub(crate) use self::cpu::CpuMeter;
pub use self::input::{load_scenario, print_diagnostics, read_records};
pub(crate) use self::records::{Contents, content_of, describe_short_load, supply};
pub(crate) use self::steps::{Stage, Steps, format_step, outage};
