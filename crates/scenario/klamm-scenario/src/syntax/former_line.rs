//! The wording that trace lines had in earlier releases.
//!
//! Stored scenarios search trace lines for text, so their patterns match either wording.
//! Otherwise a `never` check for the former text would pass without checking anything.

use klamm_common::{EventKind, TraceKind};

/// On each line, a description and its former text, separated by a tab. `{}` is a placeholder. The
/// first line that matches applies.
const DESCRIPTIONS: &str = include_str!("former_descriptions.tsv");

/// Returns whether the event's line contains `text`, in its current or its former wording.
pub(crate) fn line_contains(kind: &TraceKind, text: &str) -> bool {
    let mut line = kind.to_string();
    if line.contains(text) {
        return true;
    }
    if let Some(description) = kind.description()
        && let Some((before, after)) = line.rsplit_once(description)
    {
        line = format!("{before}{}{after}", former_description(description));
    }
    line.contains(text)
        || former_phrases(kind)
            .iter()
            .fold(line, |line, (now, former)| line.replacen(now, former, 1))
            .contains(text)
}

/// Returns the former text of a description, which may be a chain such as `context: cause`.
fn former_description(mut rest: &str) -> String {
    let mut text = String::new();
    loop {
        let mut entries = DESCRIPTIONS.lines().filter_map(|line| line.split_once('\t'));
        match entries.find_map(|(now, former)| Some((now, former, captures(now, rest)?))) {
            Some((now, former, mut values)) if now.ends_with(": {}") => {
                rest = values.pop().unwrap_or_default();
                text += &fill(former, &values);
            }
            Some((_, former, values)) => return text + &fill(former, &values),
            None => {
                let Some((context, cause)) = rest.split_once(": ") else { return text + rest };
                text.extend([context, ": "]);
                rest = cause;
            }
        }
    }
}

/// Returns the values of the template's placeholders, or `None` if `text` does not match it.
fn captures<'a>(template: &str, text: &'a str) -> Option<Vec<&'a str>> {
    let Some((head, suffix)) = template.rsplit_once("{}") else { return (template == text).then(Vec::new) };
    let mut literals = head.split("{}");
    let mut rest = text.strip_prefix(literals.next()?)?.strip_suffix(suffix)?;
    let mut values = Vec::new();
    for literal in literals {
        let (value, after) = rest.split_once(literal)?;
        values.push(value);
        rest = after;
    }
    values.push(rest);
    Some(values)
}

/// Replaces the template's placeholders with `values`. Placeholders without a value are removed.
fn fill(template: &str, values: &[&str]) -> String {
    let values = values.iter().copied().chain(std::iter::repeat(""));
    template.split("{}").zip(values).flat_map(<[&str; 2]>::from).collect()
}

/// Returns the reworded phrases of an event's line, as pairs of current and former text.
fn former_phrases(kind: &TraceKind) -> &'static [(&'static str, &'static str)] {
    match kind.kind() {
        EventKind::BrokerShuttingDown => &[("in controlled shutdown", "shuts down in order")],
        EventKind::VoteAnswered | EventKind::IsrRefused | EventKind::RegistrationRefused => {
            &[(" rejected: ", " refused: ")]
        }
        EventKind::TransactionRefused => &[(" rejected ", " refuses ")],
        EventKind::RequestRefused => &[(" rejected by ", " refused by ")],
        EventKind::ControllerDeposed => {
            &[("lost quorum leadership of", "led the metadata quorum in"), ("state reverted", "state")]
        }
        EventKind::ClientLoggedIn => &[("authenticated as", "logged in as")],
        EventKind::LoginRefused => &[("authentication from", "login from"), (" failed: ", " refused: ")],
        EventKind::LogDirectoryOffline => &[(" offline: ", " goes offline: ")],
        EventKind::LogSetAside => &[("stray log renamed to", "its log is set aside as")],
        EventKind::ReplicaMoveBegan => &[(" started moving to ", " begins to move to ")],
        EventKind::ReplicaMoveEnded => {
            &[(" move to ", " does not move to "), (" abandoned", ""), (" moved to ", " has moved to ")]
        }
        EventKind::MetadataNotTaken => &[(" not applied: ", " not taken: ")],
        EventKind::MetadataLogNotClosed => {
            &[("metadata log not closed cleanly", "the metadata log was not closed in order")]
        }
        EventKind::IdleTimeSkipped => &[("idle time skipped until", "nothing happens until")],
        EventKind::ClientMetricsPushed => &[("more were dropped", "more were left out")],
        EventKind::RequestForgotten => &[("gets no response to", "gets no answer to")],
        EventKind::MarkerGivenUp => {
            &[(": marker for ", ": the marker of "), (" abandoned: ", " is given up: ")]
        }
        _ => &[],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use klamm_common::NodeId;

    #[test]
    fn current_and_former_wording_both_match() {
        let event = TraceKind::BrokerShuttingDown { broker: NodeId(2) };
        assert!(line_contains(&event, "broker 2 in controlled shutdown"));
        assert!(line_contains(&event, "broker 2 shuts down in order"));
        assert!(!line_contains(&event, "broker 3 shuts down in order"));
    }

    #[test]
    fn former_description_matches_inside_a_chain_of_causes() {
        let cause = "OAuth token rejected: JWT claim sub is not a string".to_owned();
        let event = TraceKind::LoginRefused { host: "a".into(), cause };
        assert!(line_contains(&event, "failed: its token is refused: its claim sub is no text"));
        assert!(!line_contains(&event, "is no number"));
        let text = "dropped the response to the Produce request".to_owned();
        assert!(line_contains(&TraceKind::FaultFired { fault: 0, text }, "drop the answer"));
    }
}
