//! The WebAssembly engine of the web UI: runs scenarios and interactive clusters through a JSON
//! request/response API.
//!
//! [`Engine`] does not depend on the browser. On `wasm32-unknown-unknown`, JavaScript calls it
//! through the exported `klamm_*` functions.

#[cfg(target_arch = "wasm32")]
mod door;
mod engine;
mod film;
mod look;
mod moment;
mod play;
mod recorded;
mod request;
mod texts;
mod words;

pub use engine::Engine;
