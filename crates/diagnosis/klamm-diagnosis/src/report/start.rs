//! The data that the web UI shows on startup, other than a test report.

use serde::Serialize;
use serde_json::Value;

/// The data that the web UI shows on startup. The studio's `start.ts` reads it.
#[derive(Debug, Clone, Copy, Serialize)]
#[serde(tag = "engine", rename_all = "lowercase")]
pub enum StartData<'a> {
    /// The running cluster whose control API served the web UI.
    Served {
        /// The keywords of the scenario language, for the help of the step input.
        keywords: &'a Value,
    },
    /// A scenario, opened at its last step. It needs the engine.
    Text {
        /// The file name.
        name: &'a str,
        /// The scenario's source text.
        text: &'a str,
    },
    /// The results of completed scenario runs.
    Reports {
        /// The output of `klamm scenario run --json`.
        reports: &'a Value,
    },
    /// The overview of an exploration.
    Exploration {
        /// The results.
        exploration: &'a Value,
    },
}
