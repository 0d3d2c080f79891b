//! The WebAssembly engine of the web UI: runs scenarios and interactive clusters through a JSON
//! request/response API.
//!
//! [`Engine`] does not depend on the browser. On `wasm32-unknown-unknown`, JavaScript calls it
//! through the exported `klamm_*` functions.

#[cfg(target_arch = "wasm32")]
mod ffi;
mod engine;
mod messages;
mod snapshot;
mod step_details;
mod session;
mod recorded;
mod request;
mod scripts;
mod grammar;

pub use engine::Engine;
