//! The repository's scenarios, which the web UI's course contains.

use serde::Deserialize;

use crate::web_ui::COURSE;

/// The start of the element that has them as JSON.
const START_TAG: &str = r#"<script type="application/json" id="lessons">"#;

/// A scenario that is included in the binary.
#[derive(Debug, Deserialize)]
pub struct IncludedScenario {
    /// The path in the repository, such as `scenarios/acks/ACK-01-acks-0-silent-loss.kdl`.
    pub file: String,
    pub text: String,
}

/// Returns the included scenarios, sorted by path.
///
/// # Errors
///
/// Returns an error if the generated course is damaged.
pub fn included_scenarios() -> serde_json::Result<Vec<IncludedScenario>> {
    let json = COURSE.split_once(START_TAG).map_or("", |(_, rest)| rest);
    Vec::deserialize(&mut serde_json::Deserializer::from_str(json))
}
