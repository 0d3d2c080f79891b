//! The wording that trace lines had in earlier releases.
//!
//! Existing tests and scenario files search trace lines for text, so a pattern matches either
//! wording. Otherwise a `never` check for the former text would pass without checking anything.

use super::{EventKind, TraceKind};

/// Returns whether the event's line contains `text`, in its current or its former wording.
pub(super) fn line_contains(kind: &TraceKind, text: &str) -> bool {
    let line = kind.to_string();
    if line.contains(text) {
        return true;
    }
    let phrases = former_phrases(kind);
    !phrases.is_empty()
        && phrases.iter().fold(line, |line, (now, former)| line.replacen(now, former, 1)).contains(text)
}

/// Returns the reworded phrases of an event's line, as pairs of current and former text.
fn former_phrases(kind: &TraceKind) -> &'static [(&'static str, &'static str)] {
    match kind.kind() {
        EventKind::BrokerShuttingDown => &[("in controlled shutdown", "shuts down in order")],
        EventKind::VoteAnswered | EventKind::IsrRefused | EventKind::RegistrationRefused => {
            &[(" rejected: ", " refused: ")]
        }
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
    use crate::ids::NodeId;

    #[test]
    fn current_and_former_wording_both_match() {
        let event = TraceKind::BrokerShuttingDown { broker: NodeId(2) };
        assert!(line_contains(&event, "broker 2 in controlled shutdown"));
        assert!(line_contains(&event, "broker 2 shuts down in order"));
        assert!(!line_contains(&event, "broker 3 shuts down in order"));
    }
}
