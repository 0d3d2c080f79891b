//! Translates the strings stored in trace events to standard wording for display.
//!
//! The strings in event fields are hashed into recordings, so they cannot change once released.
//! Only text for people is translated. Fields, patterns and the one-line form of
//! [`TraceKind`](super::TraceKind) keep the stored strings.

mod table;

use self::table::{REQUEST_ACTIONS, WORDING};
use super::narrative::phrases::ordinal;

/// Returns the standard wording of a stored string, or the string itself if it needs no
/// translation. In a chain of errors such as `context: cause`, the cause is translated too.
pub fn standard_wording(stored: &str) -> String {
    let mut text = String::new();
    let mut rest = stored;
    loop {
        let entry = WORDING.iter().find_map(|(from, to)| Some((*from, *to, captures(from, rest)?)));
        rest = match entry {
            Some((from, to, values)) => match values.split_last() {
                Some((cause, context)) if from.ends_with(": {}") => {
                    text.push_str(&fill(to, context));
                    cause
                }
                _ => return text + &fill(to, &values),
            },
            None => {
                let Some((context, cause)) = rest.split_once(": ") else { return text + rest };
                text.push_str(context);
                text.push_str(": ");
                cause
            }
        };
    }
}

/// Describes the `text` of a `FaultArmed` event.
pub fn injected_fault(stored: &str) -> String {
    request_fault(stored, false).unwrap_or_else(|| standard_wording(stored))
}

/// Describes the `text` of a `FaultFired` event.
pub(super) fn fired_fault(stored: &str) -> String {
    request_fault(stored, true).unwrap_or_else(|| standard_wording(stored))
}

/// Describes a request fault, which is stored as `requests: action`. Returns `None` for other
/// faults.
fn request_fault(stored: &str, fired: bool) -> Option<String> {
    let (requests, action) = stored.rsplit_once(": ")?;
    let (template, values) = REQUEST_ACTIONS.iter().find_map(|(from, when_injected, when_fired)| {
        Some((if fired { *when_fired } else { *when_injected }, captures(from, action)?))
    })?;
    Some(fill(template, &values).replace("{request}", &describe_requests(requests, fired)?))
}

/// Describes a stored request filter: `Produce about t, number 2` becomes `the 2nd Produce request
/// for t`.
fn describe_requests(stored: &str, fired: bool) -> Option<String> {
    // A client id is quoted and can contain anything, so only the text after it is parsed.
    let (quoted, rest) = stored.split_at(stored.rfind('"').map_or(0, |at| at + 1));
    let mut parts = rest.split(", ");
    let filter = parts.next()?.replace(" about ", " for ").replace(" over connection ", " on connection ");
    let filter = format!("{quoted}{filter}");
    let (noun, filter) = match filter.strip_prefix("any request") {
        Some(filter) => ("request".to_owned(), filter),
        None if filter.starts_with(|first: char| first.is_ascii_uppercase()) => {
            let (api, filter) = filter.split_at(filter.find(' ').unwrap_or(filter.len()));
            (format!("{api} request"), filter)
        }
        None => return None,
    };
    let mut text = format!("{} {noun}{filter}", if fired { "the" } else { "every" });
    for part in parts {
        text = match part.split(' ').collect::<Vec<_>>()[..] {
            ["number", number] => format!("the {} {noun}{filter}", ordinal(number.parse().ok()?)),
            ["the", "first", count] => format!("the first {count} {noun}s{filter}"),
            [count, "after", skip] => format!("{count} {noun}s{filter} (skipping the first {skip})"),
            ["after", skip] => format!("{text} (skipping the first {skip})"),
            [percent, "of", "them"] => format!("{text} (with probability {percent})"),
            _ => return None,
        };
    }
    Some(text)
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::NodeId;
    use crate::time::Timestamp;
    use crate::trace::{EventId, TraceEvent, TraceKind};

    #[test]
    fn every_entry_is_reachable_and_keeps_its_values() {
        let values = ["v1", "v2", "v3", "v4"];
        for (from, to) in WORDING {
            let count = from.matches("{}").count();
            assert_eq!(to.matches("{}").count(), count, "{from}");
            assert_eq!(standard_wording(&fill(from, &values[..count])), fill(to, &values[..count]));
        }
    }

    #[test]
    fn nested_causes_are_translated_and_other_text_is_unchanged() {
        assert_eq!(
            standard_wording("its token is refused: its claim sub names nobody"),
            "OAuth token rejected: JWT claim sub is missing or empty"
        );
        assert_eq!(standard_wording("a/b: is not text"), "a/b: not valid UTF-8");
        for text in ["", "leads nowhere", "topic created: leads nowhere"] {
            assert_eq!(standard_wording(text), text);
        }
    }

    #[test]
    fn faults_are_described() {
        for (stored, expected) in [
            (
                "Produce about orders, number 2: close after",
                "close the connection after handling the 2nd Produce request for orders",
            ),
            ("any request: delay the answer 5ms", "delay the response to every request by 5ms"),
            ("Fetch, 3 after 2: drop", "drop 3 Fetch requests (skipping the first 2)"),
            ("Fetch, after 2: hold", "hold every Fetch request (skipping the first 2)"),
            (
                "Metadata, the first 3, 10% of them: answer NOT_CONTROLLER",
                "respond with NOT_CONTROLLER to the first 3 Metadata requests (with probability 10%)",
            ),
            (
                "Fetch from client \"a, about b\" about t-0: drop",
                "drop every Fetch request from client \"a, about b\" for t-0",
            ),
            ("cut 1 -> 2 for answers", "cut 1 -> 2 for responses"),
            ("node 1: crash", "node 1: crash"),
        ] {
            assert_eq!(injected_fault(stored), expected);
        }
        assert_eq!(
            fired_fault("Produce over connection 3: drop the answer"),
            "dropped the response to the Produce request on connection 3"
        );
    }

    #[test]
    fn sentence_is_translated_but_one_line_form_is_not() {
        let kind = TraceKind::BrokerFenced { broker: NodeId(2), cause: "session ended by a fault" };
        assert_eq!(kind.to_string(), "broker 2 fenced: session ended by a fault");
        let event = TraceEvent { id: EventId(1), cause: None, at: Timestamp(0), node: None, kind };
        assert_eq!(event.sentence(), "The controller fenced broker 2: session expired by a fault.");
    }
}
