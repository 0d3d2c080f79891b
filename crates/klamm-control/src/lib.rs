//! The HTTP control API, which lets a test in any language control and inspect a running cluster as
//! a Rust test can.
//!
//! Each endpoint is an entry in one route table (`routes`), with its path, input, output and
//! handler. Both request dispatch and the OpenAPI description use that table. The schemas of steps
//! are generated from the scenario language's grammar table.

mod answer;
mod ask;
mod body;
mod client_families;
mod control;
mod exposition;
mod grammar;
mod guard;
mod openapi;
mod page;
mod path;
mod refusal;
mod route;
mod routes;
mod served;
mod stage;
mod turns;

pub use control::Control;
pub use openapi::openapi;
