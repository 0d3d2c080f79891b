//! The files of initial records, and their conversion to record batches.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::Arc;

use crate::{InitialRecords, RecordBatch, Server};
use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_wire::BatchBuilder;
use klamm_wire::record::batch::{BatchHeader, HEADER_LEN};
use serde_json::Value;
use serde_json::value::RawValue;

use super::format::Format;
use super::layout::Layout;
use super::lines::{CR_ENDINGS, Lines};
use super::record::{ProducerRecord, encode_kcat_bytes};
use super::{BATCH_BYTES, Encoders, warnings};

const MAX_MIB: u64 = 64;
/// The extensions of the files in which each line must be JSON.
const JSON_EXTENSIONS: [&str; 3] = ["json", "jsonl", "ndjson"];
const YAML_EXTENSIONS: [&str; 2] = ["yaml", "yml"];
/// The first bytes of compressed files, and the names of their formats.
const COMPRESSED: [(&[u8], &str); 5] = [
    (b"\x1f\x8b\x08", "gzip"),
    (b"\x28\xb5\x2f\xfd", "zstd"),
    (b"\x04\x22\x4d\x18", "lz4"),
    (b"\xfd7zXZ\0", "xz"),
    (b"PK\x03\x04", "zip"),
];

/// A file and its topic, which is the value of `--records`.
#[derive(Debug, Clone)]
pub struct RecordsOption {
    pub topic: String,
    pub path: PathBuf,
    /// The name of the file's format, or `None` to guess it.
    format: Option<String>,
}

impl RecordsOption {
    /// Returns whether the records keep the offsets that they have in the file.
    pub fn keeps_offsets(&self) -> bool {
        self.format.as_deref().is_some_and(|name| Layout::from_name(name) == Ok(Layout::Offsets))
    }

    /// Creates the option for `TOPIC` or `TOPIC:FORMAT`. Reading the file validates the format.
    pub fn new(topic: &str, path: PathBuf) -> Self {
        match topic.split_once(':') {
            Some((topic, format)) => Self { topic: topic.to_owned(), path, format: Some(format.to_owned()) },
            None => Self { topic: topic.to_owned(), path, format: None },
        }
    }
}

impl FromStr for RecordsOption {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let option = text.split_once('=').map(|(topic, path)| Self::new(topic, path.into()));
        let is_valid = |option: &Self| {
            !option.topic.is_empty()
                && !option.path.as_os_str().is_empty()
                && option.format.as_deref().is_none_or(|name| Layout::from_name(name).is_ok())
        };
        option.filter(is_valid).ok_or(
            "expected TOPIC=FILE, such as orders=orders.jsonl, or TOPIC:values=FILE or TOPIC:dump=FILE; TOPIC:offsets=FILE keeps a dump's offsets",
        )
    }
}

/// The number of a line, and its bytes.
pub type Line = (u64, Vec<u8>);

/// The lines of a file that are not blank, or the elements of its JSON array.
pub struct RecordsFile {
    pub option: RecordsOption,
    pub lines: Vec<Line>,
    layout: Layout,
}

/// A record of a file.
#[derive(Clone)]
pub struct Entry<'a> {
    pub file: &'a RecordsOption,
    line: u64,
    pub record: ProducerRecord<'a>,
}

impl RecordsFile {
    pub fn read(option: &RecordsOption) -> Result<Self, String> {
        if option.format.is_none() && has_extension(&option.path, &YAML_EXTENSIONS) {
            let RecordsOption { topic, path, .. } = option;
            let mut error =
                format!("cannot read {}: YAML is not supported; convert it to JSON Lines", path.display());
            // A file for `--feed` has no topic, and therefore no place for a format.
            if !topic.is_empty() {
                error += &format!(", or use {topic}:values in place of {topic} to load each line as a value");
            }
            return Err(error);
        }
        let read = || {
            let (file, mut bytes) = (File::open(&option.path)?, Vec::new());
            let size = file.metadata()?.len();
            (&file).take(HEADER_LEN as u64).read_to_end(&mut bytes)?;
            if is_segment(&option.path, &bytes) {
                return Err(io::Error::other(
                    "it is a file of a Kafka log; give its directory to --import instead",
                ));
            }
            if size > MAX_MIB << 20
                || file.take((MAX_MIB << 20) + 1).read_to_end(&mut bytes)? as u64 > MAX_MIB << 20
            {
                return Err(io::Error::other(format!(
                    "it exceeds {MAX_MIB} MiB; send it with klamm produce instead"
                )));
            }
            if let Some((_, format)) = COMPRESSED.iter().find(|(start, _)| bytes.starts_with(start)) {
                return Err(io::Error::other(format!("it is compressed with {format}; decompress it first")));
            }
            let (mut input, mut line, mut lines) =
                (Lines::new(BATCH_BYTES, &bytes[..]), Vec::new(), Vec::new());
            while input.next(&mut line)? {
                if !line.trim_ascii().is_empty() {
                    lines.push((input.count(), std::mem::take(&mut line)));
                }
            }
            if input.has_cr_endings() {
                return Err(io::Error::other(CR_ENDINGS));
            }
            let lines = array_elements(&option.path, &lines)?
                .or_else(|| indented_objects(&option.path, &lines))
                .unwrap_or(lines);
            if lines.is_empty() { Err(io::Error::other("it has no records")) } else { Ok(lines) }
        };
        let lines = read().map_err(|error| format!("cannot read {}: {error}", option.path.display()))?;
        let layout = match &option.format {
            Some(name) => Layout::from_name(name)?,
            None => Layout::guess(&lines[0].1),
        };
        Ok(Self { option: option.clone(), lines, layout })
    }

    /// Checks that a line is valid JSON, if the file has a JSON extension.
    pub fn check_json(&self, line: u64, text: &[u8]) -> Result<(), String> {
        let path = &self.option.path;
        if has_extension(path, &JSON_EXTENSIONS)
            && let Err(error) = serde_json::from_slice::<Value>(&encode_kcat_bytes(text))
        {
            if let Err(error) = str::from_utf8(text) {
                return Err(format!(
                    "{} line {line}: invalid UTF-8 at byte {}; save the file as UTF-8",
                    path.display(),
                    error.valid_up_to() + 1
                ));
            }
            return Err(format!(
                "{} line {line}: invalid JSON at column {}; each line must be one record",
                path.display(),
                error.column()
            ));
        }
        Ok(())
    }

    /// Parses the records, and encodes them with the topic's schemas if the cluster has any.
    pub fn parse(&self, server: &Server) -> Result<Vec<Entry<'_>>, String> {
        let RecordsOption { topic, path, format: stated } = &self.option;
        let encoders = Encoders::of_topic(server, topic)?;
        let mut hint = String::new();
        match (stated, self.layout) {
            (None, Layout::Values) => warnings::check_values(self),
            (None, Layout::Dump) => {
                hint = format!(
                    "; the file is read as a dump because of its first line, and {topic}:values in place of {topic} \
                     loads each line as a value"
                );
            }
            (Some(_), _) | (_, Layout::Offsets) => {}
        }
        let plain = Format::Text { separator: Vec::new(), null: None, requires_key: false };
        let format = if self.layout == Layout::Values { plain } else { Format::Json };
        let entries = self.lines.iter().map(|(line, text)| {
            let invalid = |problem| format!("{} line {line}: {problem}{hint}", path.display());
            self.check_json(*line, text)?;
            let mut record = format.parse(text, &encoders).map_err(invalid)?;
            if self.layout != Layout::Offsets {
                record.offset = None;
            } else if record.offset.is_none() {
                return Err(invalid(format!("{topic}:offsets needs an integer in the field \"offset\"")));
            }
            Ok(Entry { file: &self.option, line: *line, record })
        });
        entries.collect()
    }
}

/// Returns whether a file belongs to a log segment, by its first bytes or its name.
fn is_segment(path: &Path, start: &[u8]) -> bool {
    let has_offset = path.file_name().and_then(|name| klamm_log::offset_of(name.to_str()?)).is_some();
    let is_batch = |header: BatchHeader| start[0] == 0 && header.magic == 2 && header.records_count >= 0;
    (has_offset && start.contains(&0)) || BatchHeader::read(start).is_some_and(is_batch)
}

/// Returns the objects of a JSON file in which they span several lines, as jq prints them.
fn indented_objects(path: &Path, lines: &[Line]) -> Option<Vec<Line>> {
    let (_, first) = lines.first().filter(|_| has_extension(path, &JSON_EXTENSIONS))?;
    if !serde_json::from_slice::<&RawValue>(first).is_err_and(|error| error.is_eof()) {
        return None;
    }
    let text = Vec::from_iter(lines.iter().map(|(_, line)| &line[..])).join(&b'\n');
    let objects: Result<Vec<&RawValue>, _> =
        serde_json::Deserializer::from_slice(&text).into_iter().collect();
    Some(on_single_lines(&objects.ok()?, &text, lines))
}

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|own| extensions.iter().any(|extension| own.eq_ignore_ascii_case(extension)))
}

/// Returns the elements of a file that is one JSON array, each on one line. An array on a single
/// line is one record in JSON Lines, and in a text file unless it consists of objects.
fn array_elements(path: &Path, lines: &[Line]) -> io::Result<Option<Vec<Line>>> {
    let Some((_, first)) = lines.first().filter(|(_, first)| first.trim_ascii_start().starts_with(b"["))
    else {
        return Ok(None);
    };
    let text = Vec::from_iter(lines.iter().map(|(_, line)| &line[..])).join(&b'\n');
    let elements: Vec<&RawValue> = match serde_json::from_slice(&text) {
        Ok(elements) => elements,
        Err(error)
            if has_extension(path, &["json"]) && serde_json::from_slice::<&RawValue>(first).is_err() =>
        {
            let (line, _) = lines[error.line().clamp(1, lines.len()) - 1];
            return Err(io::Error::other(format!(
                "its JSON array is invalid at line {line}, column {}",
                error.column()
            )));
        }
        Err(_) => return Ok(None),
    };
    let has_objects = !elements.is_empty() && elements.iter().all(|element| element.get().starts_with('{'));
    let is_list = has_extension(path, &["json"]) || has_objects && !has_extension(path, &JSON_EXTENSIONS);
    if lines.len() == 1 && !is_list {
        return Ok(None);
    }
    Ok(Some(on_single_lines(&elements, &text, lines)))
}

/// Puts each JSON value on one line. The values are slices of `text`, which joins the `lines`.
fn on_single_lines(elements: &[&RawValue], text: &[u8], lines: &[Line]) -> Vec<Line> {
    let (mut records, mut line, mut counted) = (Vec::new(), 0, 0);
    for element in elements {
        let start = element.get().as_ptr().addr() - text.as_ptr().addr();
        line += text[counted..start].iter().filter(|byte| **byte == b'\n').count();
        counted = start;
        // A string cannot contain a line break, so this removes only indentation.
        records.push((lines[line].0, String::from_iter(element.get().lines().map(str::trim)).into_bytes()));
    }
    records
}

impl<'a> Entry<'a> {
    /// Returns the entry with another record.
    #[must_use]
    pub const fn with_record(&self, record: ProducerRecord<'a>) -> Self {
        Self { file: self.file, line: self.line, record }
    }

    pub fn source(&self) -> String {
        format!("{} line {}", self.file.path.display(), self.line)
    }

    /// Returns the record's partition among `count`. `number` counts the topic's records.
    pub fn partition(&self, number: u64, count: i32) -> Result<TopicPartition, String> {
        let default = || self.record.default_partition(number, usize::try_from(count).unwrap_or(1).max(1));
        let index = self.record.partition.unwrap_or_else(|| i32::try_from(default()).unwrap_or(0));
        let topic = &self.file.topic;
        if !(0..count).contains(&index) {
            let remedy = "set the number of partitions with --topic NAME:PARTITIONS";
            return Err(format!("{}: topic {topic} has no partition {index}; {remedy}", self.source()));
        }
        Ok(TopicPartition::new(topic.clone(), index))
    }

    /// Encodes a batch that starts with this record.
    pub fn build(&self, partition: TopicPartition, batch: BatchBuilder) -> Result<RecordBatch, String> {
        let batch = batch.build().map_err(|error| format!("{}: {error}", self.source()))?;
        Ok(RecordBatch {
            partition,
            bytes: batch.to_bytes(),
            source: self.source(),
            offset: self.record.offset,
        })
    }
}

/// Returns the number of a topic's partitions.
pub fn partition_count(server: &Server, topic: &str) -> i32 {
    server.inspect(|world| world.topics().get(topic.as_bytes()).copied()).unwrap_or(0)
}

/// Returns the setting that loads files whenever the cluster starts. A topic that already has
/// records, from a data directory, is left alone.
pub fn initial(files: Vec<RecordsFile>) -> InitialRecords {
    InitialRecords(Arc::new(move |server| {
        let mut batches = Vec::new();
        for file in &files {
            let (topic, entries) = (&file.option.topic, file.parse(server)?);
            let count = partition_count(server, topic);
            if !(0..count)
                .any(|index| server.partition(topic, index).and_then(|status| status.log_end()) > Some(0))
            {
                batch(&entries, count, &mut batches)?;
                warnings::check_retention(server, &file.option, &batches);
            }
        }
        Ok(batches)
    }))
}

fn batch(entries: &[Entry<'_>], partitions: i32, batches: &mut Vec<RecordBatch>) -> Result<(), String> {
    let mut open: SortedMap<TopicPartition, (&Entry<'_>, BatchBuilder)> = SortedMap::new();
    let mut last_offsets: SortedMap<TopicPartition, i64> = SortedMap::new();
    for (number, entry) in (0..).zip(entries) {
        let partition = entry.partition(number, partitions)?;
        let size = entry.record.value.as_ref().map_or(0, |value| value.len());
        let follows_gap = entry
            .record
            .offset
            .is_some_and(|offset| last_offsets.insert(partition.clone(), offset) != offset.checked_sub(1));
        if open.get(&partition).is_some_and(|(_, batch)| follows_gap || batch.size() + size > BATCH_BYTES)
            && let Some((first, batch)) = open.remove(&partition)
        {
            batches.push(first.build(partition.clone(), batch)?);
        }
        entry
            .record
            .push_to(&mut open.entry(partition).or_insert_with(|| (entry, BatchBuilder::new())).1, &[]);
    }
    for (partition, (first, batch)) in open {
        batches.push(first.build(partition, batch)?);
    }
    Ok(())
}
