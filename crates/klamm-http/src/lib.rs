//! The HTTP control API, which lets a test in any language control and inspect a running cluster as
//! a Rust test can.
//!
//! Each endpoint is an entry in one route table (`routes`), with its path, input, output and
//! handler. Both request dispatch and the OpenAPI description use that table. The schemas of steps
//! are generated from the scenario language's grammar table.

mod dispatch;
mod request;
mod body;
mod client_metrics;
mod server;
mod prometheus_format;
mod grammar;
mod origin_check;
mod openapi;
mod web_ui;
mod path;
mod error;
mod route;
mod routes;
mod hosted;
mod instance;
mod step_queue;

pub use server::ControlServer;
pub use openapi::openapi;
