//! The engine of the web UI: runs scenarios and interactive clusters through a JSON
//! request/response API.
//!
//! The `klamm` binary calls [`Engine`] for the pages that it serves. On `wasm32-unknown-unknown`,
//! JavaScript calls it through the exported `klamm_*` functions.

mod engine;
#[cfg(target_arch = "wasm32")]
mod ffi;
mod lookup;
mod messages;
mod playback;
mod recorded;
mod request;
mod scripts;
mod session;
mod snapshot;
mod step_details;

pub use engine::Engine;
