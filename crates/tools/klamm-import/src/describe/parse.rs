//! Parses the output of `kafka-topics --describe` (`TopicCommand`).
//!
//! Pasted output has lost its tabs, gained line breaks, or stands among prompts and log lines. The
//! parser therefore looks for labels instead of lines and columns.

use anyhow::ensure;
use klamm_sorted::SortedMap;

use super::{Description, Partition};

/// The labels that follow a topic's name. Confluent's tool adds the last three.
const LABELS: [&str; 16] = [
    "TopicId",
    "PartitionCount",
    "ReplicationFactor",
    "Configs",
    "MarkedForDeletion",
    "Partition",
    "Leader",
    "Replicas",
    "Isr",
    "Adding Replicas",
    "Removing Replicas",
    "Elr",
    "LastKnownElr",
    "Offline",
    "Observers",
    "LiveObservers",
];

/// The narrowest width at which lines are assumed to be wrapped.
const MIN_WRAP_WIDTH: usize = 60;

type Fields<'a> = SortedMap<&'static str, &'a str>;

impl Description {
    /// Parses pasted output. If it describes a partition several times, the last one counts.
    ///
    /// # Errors
    ///
    /// Returns an error if the text describes no partition.
    pub fn parse(text: &str) -> anyhow::Result<Self> {
        let text =
            unwrap_lines(text).replace("\\t", " ").replace("&nbsp;", " ").replace("**", "").replace('|', " ");
        let mut description = Self::default();
        let mut entries = text.split("Topic:");
        let mut line: usize = 1 + entries.next().unwrap_or_default().matches('\n').count();
        for entry in entries {
            if description.add(entry).is_none() {
                description
                    .notes
                    .omit("some lines of the output")
                    .list("These lines of the output are incomplete or invalid", line);
            }
            line += entry.matches('\n').count();
        }
        ensure!(
            description.partitions().next().is_some(),
            "it has no complete line such as `Topic: orders Partition: 0 Leader: 1 Replicas: 1,2 Isr: 1,2`; give the \
             output of kafka-topics --describe"
        );
        Ok(description)
    }

    /// Adds what follows one `Topic:`. Returns `None` if that is an invalid topic or partition.
    fn add(&mut self, entry: &str) -> Option<()> {
        let (name, rest) = take_while(entry.trim_start_matches(is_separator), |character| {
            character.is_ascii_alphanumeric() || "._-".contains(character)
        });
        let (fields, unread) = fields(rest);
        if name.is_empty() || fields.is_empty() {
            // Other text can have the word too.
            return (!entry.contains("Replicas:")).then_some(());
        }
        if let Some(count) = fields.get("PartitionCount") {
            let topic = self.topics.entry(name.to_owned()).or_default();
            topic.partition_count = count.parse().ok()?;
            topic.config = configs(fields.get("Configs").unwrap_or(&""));
            if unread.trim().lines().next().is_some_and(|line| line.contains('=')) {
                self.notes.omit("some topic settings").list(
                    "The settings of these topics may be incomplete, because their line is broken; join it",
                    name,
                );
            }
            return Some(());
        }
        let index: i32 = fields.get("Partition")?.parse().ok().filter(|index| *index >= 0)?;
        let list = |label: &str| ids(fields.get(label)?);
        let partition = Partition {
            leader: match *fields.get("Leader")? {
                "none" | "-1" => None,
                id => Some(id.parse().ok()?),
            },
            replicas: list("Replicas").filter(|replicas| !replicas.is_empty())?,
            isr: list("Isr")?,
            elr: list("Elr"),
            is_reassigning: ["Adding Replicas", "Removing Replicas"]
                .into_iter()
                .filter_map(list)
                .any(|ids| !ids.is_empty()),
        };
        if let Some(offline) = list("Offline") {
            self.offline.get_or_insert_default().extend(offline);
        }
        let partitions = &mut self.topics.entry(name.to_owned()).or_default().partitions;
        if partitions.get(&index).is_some_and(|earlier| *earlier != partition) {
            self.notes.list(
                "The output has several states of these partitions, and only the last is used",
                format!("{name}-{index}"),
            );
        }
        partitions.insert(index, partition);
        Some(())
    }
}

/// Joins the lines that a terminal or a mail program has broken at a fixed width. The line breaks
/// move to the end of the joined line, so that later lines keep their numbers.
fn unwrap_lines(text: &str) -> String {
    let width = |line: &str| {
        line.chars()
            .fold(0, |column, character| if character == '\t' { column + 8 - column % 8 } else { column + 1 })
    };
    let widest: usize = text.lines().filter(|line| line.contains("Topic:")).map(width).max().unwrap_or(0);
    let continues = |line: &str| {
        let is_output = line
            .chars()
            .all(|character| character.is_ascii_alphanumeric() || " \t,.:=_-*/".contains(character));
        is_output && take_label(line).is_none() && !line.trim_start().starts_with("Topic:")
    };
    let (mut joined, mut line_breaks) = (String::new(), 0);
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        joined += line;
        line_breaks += 1;
        let is_broken = widest >= MIN_WRAP_WIDTH
            && width(line) == widest
            && lines.peek().is_some_and(|next| continues(next));
        if !is_broken {
            joined += &"\n".repeat(std::mem::take(&mut line_breaks));
        }
    }
    joined
}

/// Reads labels and their values. Also returns the rest, from the first text that is neither.
fn fields(mut text: &str) -> (Fields<'_>, &str) {
    let mut fields = Fields::new();
    while let Some((label, rest)) = take_label(text) {
        // A quoted email repeats its marker after each line break.
        let start = rest.trim_start_matches(is_separator);
        let (value, after) = match label {
            _ if take_label(rest).is_some() => ("", rest),
            "Configs" | "TopicId" | "MarkedForDeletion" => {
                take_while(start, |character| !character.is_whitespace() && !"`<\\".contains(character))
            }
            _ => take_ids(start),
        };
        // After an empty value, the next line can start with a number that is not a value.
        let is_on_next_line = rest[..rest.len() - start.len()].contains(['\n', '\r']);
        let ends_field = take_label(after).is_some()
            || after.split(['\n', '\r']).next().is_some_and(|rest| rest.trim().is_empty());
        fields.entry(label).or_insert(if is_on_next_line && !ends_field { "" } else { value });
        text = after;
    }
    (fields, text)
}

fn take_label(text: &str) -> Option<(&'static str, &str)> {
    let text = text.trim_start_matches(is_separator);
    LABELS.into_iter().find_map(|label| Some((label, text.strip_prefix(label)?.strip_prefix(':')?)))
}

/// Takes a number, a list of numbers, or a word that stands for none.
fn take_ids(text: &str) -> (&str, &str) {
    if let Some(word) = ["none", "-1", "N/A"].into_iter().find(|word| text.starts_with(word)) {
        return text.split_at(word.len());
    }
    let mut follows_comma = false;
    take_while(text, |character| {
        follows_comma = character == ',' || (follows_comma && character.is_whitespace());
        follows_comma || character.is_ascii_digit()
    })
}

fn take_while(text: &str, mut accepts: impl FnMut(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(|character| !accepts(character)).unwrap_or(text.len()))
}

const fn is_separator(character: char) -> bool {
    character.is_whitespace() || character == '>'
}

fn ids(text: &str) -> Option<Vec<i32>> {
    text.split_terminator(',').map(|id| id.trim().parse().ok().filter(|id| *id >= 0)).collect()
}

/// Parses `KEY=VALUE,…`. A part without `=` continues a list.
pub fn configs(text: &str) -> SortedMap<String, String> {
    let mut pairs: Vec<(String, String)> = Vec::new();
    for part in text.split(',') {
        match (part.split_once('='), pairs.last_mut()) {
            (Some((key, value)), _) => pairs.push((key.trim().to_owned(), value.trim().to_owned())),
            (None, Some((_, value))) => value.extend([",", part.trim()]),
            (None, None) => {}
        }
    }
    pairs.into_iter().collect()
}
