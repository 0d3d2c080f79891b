//! Reads the files that `klamm scenario from` wrote up to release 0.6.0.

use crate::line::{Line, Value};

/// The first line of such a file. Later releases must start their files with another line.
const SIGNATURE: &str =
    "// This repeats what the clients did in a recording. It does not test the application.";

/// Turns `poll at-least=1`, with which such a file only ends a poll early, into `stop-after=1`.
pub(super) fn upgrade(text: &str, lines: &mut [Line]) {
    if text.trim_start_matches('\u{feff}').lines().next() != Some(SIGNATURE) {
        return;
    }
    for line in lines.iter_mut().filter(|line| line.keyword == "poll") {
        if line.props.iter().any(|(name, _)| name == "stop-after") {
            continue;
        }
        for (name, count) in &mut line.props {
            if name == "at-least" && count.value == Value::Int(1) {
                "stop-after".clone_into(name);
            }
        }
    }
}
