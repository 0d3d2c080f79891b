//! HTML reports: the [`history`] of a recorded run, and the web UI as a single file that shows it.
//!
//! Every build has `web-ui.html`, which `cargo xtask codegen web-ui` bundles from `studio/`. It
//! shows reports and the console. The course, free play and branches also need an engine. A served
//! page uses the binary's. A file needs the WebAssembly engine, which `cargo xtask install` and
//! `cargo xtask release` add.

#[cfg(feature = "page")]
mod extract;
pub mod history;
#[cfg(feature = "page")]
mod page;
#[cfg(feature = "page")]
mod reduced;
#[cfg(feature = "page")]
mod rerun;
#[cfg(feature = "page")]
mod start;
#[cfg(feature = "page")]
mod test_report;
#[cfg(feature = "views")]
pub mod views;
mod wait;

#[cfg(feature = "page")]
pub use extract::{EmbeddedRecording, extract_recording};
#[cfg(feature = "page")]
pub use page::{Page, PageError};
#[cfg(feature = "page")]
pub use reduced::ReducedReport;
#[cfg(feature = "page")]
pub use start::StartData;
#[cfg(feature = "page")]
pub use test_report::{ActionLog, RunPosition, SourceLine, TestReport};
pub use wait::Wait;
