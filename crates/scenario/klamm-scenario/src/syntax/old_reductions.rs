//! Reads the files that `klamm scenario from` wrote up to release 0.6.0.

use crate::line::{Line, Spanned, Value};

/// The first line of such a file. Later releases must start their files with another line.
const SIGNATURE: &str =
    "// This repeats what the clients did in a recording. It does not test the application.";

/// Rewrites the steps of such a file whose defaults have changed since.
pub(super) fn upgrade(text: &str, lines: &mut [Line]) {
    if text.trim_start_matches('\u{feff}').lines().next() != Some(SIGNATURE) {
        return;
    }
    for line in lines {
        match line.keyword.as_str() {
            "poll" => upgrade_poll(line),
            "fault" => upgrade_fault(line),
            _ => {}
        }
    }
}

/// Turns `at-least=1`, with which such a file only ends a poll early, into `stop-after=1`.
fn upgrade_poll(line: &mut Line) {
    if has_property(line, "stop-after") {
        return;
    }
    for (name, count) in &mut line.props {
        if name == "at-least" && count.value == Value::Int(1) {
            "stop-after".clone_into(name);
        }
    }
}

/// Makes a Fetch fault without a sender match followers too, as it did in the recording.
fn upgrade_fault(line: &mut Line) {
    let is_fetch = line.args.first().is_some_and(|api| api.value == Value::from("Fetch"));
    if is_fetch && !has_property(line, "from") && !has_property(line, "client") {
        line.props.push(("from".to_owned(), Spanned { value: "any".into(), span: line.span }));
    }
}

fn has_property(line: &Line, property: &str) -> bool {
    line.props.iter().any(|(name, _)| name == property)
}
