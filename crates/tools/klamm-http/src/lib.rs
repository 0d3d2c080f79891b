//! The HTTP control API, which lets a test in any language control and inspect a running cluster as
//! a Rust test can.
//!
//! Each endpoint is an entry in one route table (`routes`), with its path, input, output and
//! handler. Both request dispatch and the OpenAPI description use that table. The schemas of steps
//! are generated from the scenario language's grammar table.

// Checking that a connection's task is `Send` descends through the types of hyper and the cluster.
#![recursion_limit = "256"]

mod actions;
mod body;
mod broker_client;
mod client_metrics;
mod dispatch;
mod engine;
mod error;
mod grammar;
mod hosted;
mod included;
mod instance;
mod leader_log;
mod openapi;
mod page;
mod path;
mod platform;
mod prometheus_format;
mod request;
mod route;
mod routes;
mod schemas;
mod search;
mod server;
mod turns;
mod wait;
mod web_ui;

pub use engine::EngineCommand;
pub use included::{IncludedScenario, included_scenarios};
pub use openapi::openapi;
pub use server::{ControlListener, ControlServer, PageServer};
