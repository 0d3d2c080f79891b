//! The trace file format: a JSON header line, followed by one JSON line per event.

use std::fs::File;
use std::io::{BufWriter, Read as _, Write as _};
use std::path::Path;

use klamm_common::{NarrativeEvent, NodeId, Timestamp, TraceEvent};
use klamm_sorted::SortedMap;
use klamm_world::recording::{Fidelity, is_recording};
use serde_json::{Map, Value, json};

use crate::errors::UsageError;
use crate::recording_file;
use crate::replay::{extent, usage_error};

/// The trace file format version.
const VERSION: u64 = 1;
const HEADER_KEY: &str = "klamm_trace";

/// A trace event as stored in a trace file.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Entry {
    pub(crate) id: u64,
    pub(crate) cause: Option<u64>,
    pub(crate) at: Timestamp,
    pub(crate) node: Option<i32>,
    pub(crate) kind: String,
    pub(crate) topic: Option<String>,
    pub(crate) partition: Option<i32>,
    pub(crate) text: String,
    /// The event as an English sentence. `None` in files from older releases.
    pub(crate) sentence: Option<String>,
}

impl From<&TraceEvent> for Entry {
    fn from(event: &TraceEvent) -> Self {
        Self {
            id: event.id.0,
            cause: event.cause.map(|cause| cause.0),
            at: event.at,
            node: event.node.map(|node| node.0),
            kind: event.kind.name().to_owned(),
            topic: event.kind.topic().map(str::to_owned),
            partition: event.kind.partition().map(|partition| partition.partition),
            text: event.kind.to_string(),
            sentence: Some(event.sentence()),
        }
    }
}

impl Entry {
    /// Formats the entry in the same way as a trace event.
    pub(crate) fn line(&self) -> String {
        let node = self.node.map_or_else(|| "-".to_owned(), |node| node.to_string());
        let cause = self.cause.map_or_else(String::new, |cause| format!(" (after #{cause})"));
        format!("#{} {} [{node}] {}{cause}", self.id, self.at, self.text)
    }

    /// Returns the data needed to explain the event, or `None` if the file has no sentences.
    pub(crate) fn scene(&self) -> Option<NarrativeEvent> {
        Some(NarrativeEvent {
            at: self.at,
            node: self.node.map(NodeId),
            kind: self.kind.parse().ok(),
            sentence: self.sentence.clone()?,
        })
    }

    pub(crate) fn json(&self) -> Value {
        let mut fields = Map::new();
        fields.insert("id".to_owned(), self.id.into());
        fields.extend(self.cause.map(|cause| ("cause".to_owned(), cause.into())));
        fields.insert("at".to_owned(), self.at.0.into());
        fields.extend(self.node.map(|node| ("node".to_owned(), node.into())));
        fields.insert("kind".to_owned(), self.kind.as_str().into());
        fields.extend(self.topic.as_deref().map(|topic| ("topic".to_owned(), topic.into())));
        fields.extend(self.partition.map(|partition| ("partition".to_owned(), partition.into())));
        fields.insert("text".to_owned(), self.text.as_str().into());
        fields.extend(self.sentence.as_deref().map(|sentence| ("sentence".to_owned(), sentence.into())));
        Value::Object(fields)
    }

    fn read(line: &str) -> Result<Self, String> {
        let value: Value =
            serde_json::from_str(line).map_err(|error| format!("is not valid JSON: {error}"))?;
        let number = |name: &str| value.get(name).and_then(Value::as_u64);
        let int32 = |name: &str| value.get(name).and_then(Value::as_i64).and_then(|n| i32::try_from(n).ok());
        let text = |name: &str| value.get(name).and_then(Value::as_str).map(str::to_owned);
        let missing = |name: &str| format!("is not a trace event: missing field `{name}`");
        Ok(Self {
            id: number("id").ok_or_else(|| missing("id"))?,
            cause: number("cause"),
            at: Timestamp(number("at").ok_or_else(|| missing("at"))?),
            node: int32("node"),
            kind: text("kind").ok_or_else(|| missing("kind"))?,
            topic: text("topic"),
            partition: int32("partition"),
            text: text("text").ok_or_else(|| missing("text"))?,
            sentence: text("sentence"),
        })
    }
}

/// A streaming writer for trace files.
pub(crate) struct Writer(BufWriter<File>);

impl Writer {
    pub(crate) fn create(path: &Path) -> Result<Self, UsageError> {
        let create = || {
            klamm_server::check_replaceable(path, "a trace file", is_trace)?;
            let mut out = BufWriter::new(File::create(path)?);
            writeln!(out, "{}", json!({ HEADER_KEY: VERSION }))?;
            out.flush()?;
            Ok::<_, std::io::Error>(Self(out))
        };
        create().map_err(|error| UsageError(format!("cannot write the trace to {}: {error}", path.display())))
    }

    pub(crate) fn event(&mut self, event: &TraceEvent) -> std::io::Result<()> {
        writeln!(self.0, "{}", Entry::from(event).json())
    }

    pub(crate) fn flush(&mut self) -> std::io::Result<()> {
        self.0.flush()
    }
}

/// Returns whether `bytes` is the start of a trace file.
pub(crate) fn is_trace(bytes: &[u8]) -> bool {
    bytes.starts_with(format!("{{\"{HEADER_KEY}").as_bytes())
}

/// Reads all events from a trace file, or from a recording by replaying it. Also returns whether
/// they match the original run.
pub(crate) fn read(path: &Path, allow_truncated: bool) -> Result<(Vec<Entry>, Fidelity), UsageError> {
    let name = path.display();
    let unreadable = |error: std::io::Error| UsageError(format!("cannot read {name}: {error}"));
    let file = File::open(path).map_err(unreadable)?;
    // Check the first bytes before reading the rest: an unrelated file may be endless.
    let mut bytes = Vec::new();
    (&file).take(HEADER_KEY.len() as u64 + 2).read_to_end(&mut bytes).map_err(unreadable)?;
    if is_recording(&bytes) || recording_file::is_html(&bytes) {
        let mut recording = recording_file::open(path)?.reader;
        let mut entries = Vec::new();
        let show = |event: &TraceEvent| entries.push(Entry::from(event));
        let replayed = klamm_server::replay_trace(&mut recording, path, extent(allow_truncated), show);
        let fidelity = replayed.map_err(|error| usage_error(path, &error))?;
        return Ok((entries, fidelity));
    }
    if !is_trace(&bytes) {
        return Err(UsageError(format!("{name} is not a klamm trace or recording")));
    }
    (&file).read_to_end(&mut bytes).map_err(unreadable)?;
    let text = String::from_utf8(bytes)
        .map_err(|_| UsageError(format!("{name} is not a klamm trace or recording")))?;
    let complete_len = if allow_truncated { text.rfind('\n').map_or(0, |end| end + 1) } else { text.len() };
    let entries = parse(&text[..complete_len]).map_err(|(line, reason)| match line {
        0 => UsageError(format!("{name} {reason}")),
        line => UsageError(format!("{name}:{line} {reason}")),
    })?;
    Ok((entries, Fidelity::Same))
}

/// Parses a trace file. The error is the 1-based line number (0 for the whole file) and the reason.
fn parse(text: &str) -> Result<Vec<Entry>, (usize, String)> {
    let head = text.lines().next().and_then(|line| serde_json::from_str::<Value>(line).ok());
    match head.as_ref().and_then(|head| head.get(HEADER_KEY)).and_then(Value::as_u64) {
        Some(VERSION) => {}
        Some(found) => {
            return Err((
                0,
                format!("has trace format {found}, but this version of klamm reads format {VERSION}"),
            ));
        }
        None => return Err((0, "is not a klamm trace or recording".to_owned())),
    }
    let count = text.lines().count();
    if !text.ends_with('\n') {
        return Err((count, "is truncated; use --allow-truncated to show its complete entries".to_owned()));
    }
    let mut seen = SortedMap::new();
    let mut entries = Vec::with_capacity(count);
    for (line, at) in text.lines().zip(1..).skip(1) {
        let entry = Entry::read(line).map_err(|reason| (at, reason))?;
        if let Some(earlier) = seen.insert(entry.id, at) {
            return Err((at, format!("repeats event {} from line {earlier}", entry.id)));
        }
        entries.push(entry);
    }
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEADER: &str = "{\"klamm_trace\":1}\n";

    #[test]
    fn entries_round_trip_through_json() {
        let entry = Entry {
            id: 7,
            cause: Some(3),
            at: Timestamp(1_500_000_000),
            node: Some(2),
            kind: "Appended".to_owned(),
            topic: Some("t".to_owned()),
            partition: Some(0),
            text: "t-0 log end 0 -> 1".to_owned(),
            sentence: Some("Broker 2 wrote offset 0 to its log of t-0.".to_owned()),
        };
        let bare = Entry {
            cause: None,
            node: None,
            topic: None,
            partition: None,
            sentence: None,
            id: 8,
            ..entry.clone()
        };
        let text = format!("{HEADER}{}\n{}\n", entry.json(), bare.json());
        assert_eq!(parse(&text), Ok(vec![entry.clone(), bare]));
        assert_eq!(entry.line(), "#7 1.500000s [2] t-0 log end 0 -> 1 (after #3)");
    }

    #[test]
    fn parse_errors_report_the_line() {
        let event = r#"{"id":1,"at":0,"kind":"Stalled","text":"x"}"#;
        let reason = |text: &str| parse(text).unwrap_err();
        assert_eq!(reason("").0, 0);
        assert_eq!(reason("hello\n").0, 0);
        assert_eq!(
            reason("{\"klamm_trace\":9}\n"),
            (0, "has trace format 9, but this version of klamm reads format 1".to_owned())
        );
        assert_eq!(
            reason(&format!("{HEADER}{event}\n{}", &event[..20])),
            (3, "is truncated; use --allow-truncated to show its complete entries".to_owned())
        );
        assert_eq!(
            reason(&format!("{HEADER}{{\"id\":1}}\n")),
            (2, "is not a trace event: missing field `at`".to_owned())
        );
        assert!(reason(&format!("{HEADER}{event}\nnonsense\n")).1.starts_with("is not valid JSON"));
        assert_eq!(
            reason(&format!("{HEADER}{event}\n{event}\n")),
            (3, "repeats event 1 from line 2".to_owned())
        );
    }
}
