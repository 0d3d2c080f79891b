//! Formats the results of clients as report lines.

use super::step_error::StepError;
use crate::report::{ClientOutcome, ClientResult, Operation};

/// Describes the result of a request: `succeeded`, or `failed with` and the error name.
pub(super) fn outcome(error: &StepError) -> String {
    if error.is_none() { "succeeded".to_owned() } else { format!("failed with {error}") }
}

/// Formats a number of records.
pub(super) fn count_records(count: usize) -> String {
    format!("{count} {}", if count == 1 { "record" } else { "records" })
}

/// Returns the line for the result of an admin request.
pub(super) fn admin_result(error: &StepError, message: Option<&str>) -> ClientResult {
    let suffix = message.filter(|message| !message.is_empty()).map(|message| format!(": {message}"));
    let text = format!("{}{}", outcome(error), suffix.unwrap_or_default());
    ClientResult { outcome: Some(ClientOutcome::of_admin(text.clone()).with_error(error)), text }
}

/// The lines of a producer. Consecutive records with the same result share one line, which stays
/// open while the next result may extend it.
#[derive(Debug, Clone, Default)]
pub(crate) struct ResultLines {
    lines: Vec<ClientResult>,
    range: Option<ResultRange>,
}

#[derive(Debug, Clone)]
struct ResultRange {
    first: String,
    last: String,
    count: usize,
    error: StepError,
    from: i64,
    next: i64,
}

impl ResultLines {
    /// Adds a line that is not a result.
    pub(crate) fn line(&mut self, client: &str, text: String) {
        self.push(client, ClientResult::info(client, text));
    }

    /// Adds a complete line.
    pub(crate) fn push(&mut self, client: &str, line: ClientResult) {
        self.close_range(client);
        self.lines.push(line);
    }

    /// Adds a failed attempt that the producer will retry.
    pub(crate) fn retry(&mut self, client: &str, records: &[String], error: &StepError) {
        self.close_range(client);
        let quoted: Vec<_> = records.iter().map(|record| format!("\"{record}\"")).collect();
        let summary = format!("{} failed with {error}, retrying", quoted.join(", "));
        self.lines.push(ClientResult {
            text: format!("{client}: {summary}"),
            outcome: Some(ClientOutcome::new(client, Operation::Send, summary).with_error(error)),
        });
    }

    /// Adds the result of a batch.
    pub(crate) fn result(&mut self, client: &str, records: &[String], error: &StepError, offset: i64) {
        let (Some(first), Some(last)) = (records.first(), records.last()) else { return };
        let count = i64::try_from(records.len()).unwrap_or(i64::MAX);
        let next = if offset < 0 { offset } else { offset + count };
        match &mut self.range {
            Some(range) if range.error == *error && range.next == offset => {
                last.clone_into(&mut range.last);
                range.count += records.len();
                range.next = next;
            }
            _ => {
                self.close_range(client);
                self.range = Some(ResultRange {
                    first: first.clone(),
                    last: last.clone(),
                    count: records.len(),
                    error: error.clone(),
                    from: offset,
                    next,
                });
            }
        }
    }

    fn close_range(&mut self, client: &str) {
        let Some(range) = self.range.take() else { return };
        let (first, last) = (&range.first, &range.last);
        let quoted = match range.count {
            1 => format!("\"{first}\""),
            2 => format!("\"{first}\", \"{last}\""),
            _ => format!("\"{first}\" … \"{last}\""),
        };
        let offsets = match (range.from, range.count) {
            (from, _) if from < 0 => String::new(),
            (from, 1) => format!(" at offset {from}"),
            (from, _) => format!(" at offsets {from} to {}", range.next - 1),
        };
        let outcome = match (range.error.is_none(), range.from < 0) {
            (true, false) => "acknowledged".to_owned(),
            // With `acks=0`, there is no response and therefore no offset.
            (true, true) => "sent without acknowledgment".to_owned(),
            (false, _) => format!("failed with {}", range.error),
        };
        let summary = format!("{quoted} {outcome}{offsets}");
        let mut outcome = ClientOutcome::new(client, Operation::Send, &summary);
        // With `acks=0`, the producer does not know the result.
        if range.from >= 0 || !range.error.is_none() {
            outcome = outcome.with_error(&range.error);
        }
        self.lines.push(ClientResult { text: format!("{client}: {summary}"), outcome: Some(outcome) });
    }

    /// Returns all lines.
    pub(crate) fn finish(mut self, client: &str) -> Vec<ClientResult> {
        self.close_range(client);
        self.lines
    }
}

#[cfg(test)]
mod tests {
    use klamm_wire::ErrorCode;

    use super::*;

    #[test]
    fn consecutive_records_with_one_result_share_a_line() {
        let records = |names: &str| names.split(' ').map(str::to_owned).collect::<Vec<_>>();
        let mut lines = ResultLines::default();
        lines.result("p", &records("a"), &StepError::NONE, 1);
        lines.retry("p", &records("b c"), &ErrorCode::RequestTimedOut.into());
        lines.result("p", &records("b c"), &ErrorCode::RequestTimedOut.into(), -1);
        lines.result("p", &records("d e f"), &StepError::NONE, 2);
        lines.result("p", &records("g"), &StepError::NONE, -1);
        let lines = lines.finish("p");
        let lines: Vec<_> = lines.iter().map(|line| &*line.text).collect();
        let expected = [
            r#"p: "a" acknowledged at offset 1"#,
            r#"p: "b", "c" failed with REQUEST_TIMED_OUT, retrying"#,
            r#"p: "b", "c" failed with REQUEST_TIMED_OUT"#,
            r#"p: "d" … "f" acknowledged at offsets 2 to 4"#,
            r#"p: "g" sent without acknowledgment"#,
        ];
        assert_eq!(lines, expected);
    }
}
