//! Executes the runs of an exploration, whose loop is in `klamm-explore`.
//!
//! The runner is a test framework at the other end of a pipe (`protocol.rs`), or `runner.rs`. That
//! one runs a test command (`command.rs`) or klamm itself as the test of a service (`workload/`),
//! for virtual time in a `worker.rs`.
//!
//! Workers, clusters and the guard are further processes of the current program. It must accept
//! `explore --worker`, `explore --host-cluster` and `explore --guard`.

mod cluster;
mod command;
mod context;
mod dependency;
mod deployment;
mod excerpt;
mod framework;
mod guard;
mod instance;
mod interrupt;
mod named_command;
mod ports;
mod progress;
mod protocol;
mod runner;
mod scenarios;
mod service;
mod service_log;
mod settings;
mod terminal;
mod wakeup;
mod worker;
mod workload;

pub use cluster::{Variables, announce_change};
pub use context::Context;
pub use framework::program;
pub use guard::{Guard, serve_as_guard};
pub use named_command::NamedCommand;
pub use ports::port_variable;
pub use protocol::PipeRunner;
pub use runner::ProcessRunner;
pub use scenarios::ScenarioText;
pub use service_log::read_service_log;
pub use settings::{Limit, Settings, cpus};
pub use terminal::{Terminal, plain};
pub use worker::serve_as_worker;
pub use workload::{Feeder, ScenarioRun};
