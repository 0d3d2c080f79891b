//! The WebAssembly engine of the web UI: runs scenarios and interactive clusters through a JSON
//! request/response API.
//!
//! [`Engine`] does not depend on the browser. On `wasm32-unknown-unknown`, JavaScript calls it
//! through the exported `klamm_*` functions.

mod engine;
#[cfg(target_arch = "wasm32")]
mod ffi;
mod messages;
mod recorded;
mod request;
mod scripts;
mod session;
mod snapshot;
mod step_details;

pub use engine::Engine;
