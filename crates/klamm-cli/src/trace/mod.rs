//! `klamm trace`: prints the events of trace files and recordings, filtered and merged by time.

pub(crate) mod file;

use std::io::Write as _;
use std::path::PathBuf;

use klamm_common::printable;
use klamm_common::{Timestamp, narrate};
use klamm_sorted::DynSort as _;

use self::file::Entry;
use crate::duration;
use crate::errors::UsageError;
use crate::help::{Group, HelpLayout as _};
use crate::replay::{check_fidelity, print_warnings};

/// The headings of `--help`.
const OPTION_GROUPS: &[Group] =
    &[Group { heading: "Filters", members: &["topic", "partition", "node", "kind", "from", "to"] }];

/// Print the events of trace files or recordings (from `klamm serve --trace-file` or `--record`),
/// merged by time
#[derive(clap::Args)]
#[command(option_groups = OPTION_GROUPS)]
#[command(main_options = &["why", "json", "topic", "node", "kind"])]
#[command(examples = &[
    "klamm trace run.rec --kind BecameLeader --json  # find the id of an event",
    "klamm trace run.rec --why 812                   # print its causes",
])]
pub(crate) struct Arguments {
    /// Trace files, recordings or HTML reports
    #[arg(required = true)]
    file: Vec<PathBuf>,
    /// Show only events for this topic
    #[arg(long)]
    topic: Option<String>,
    /// Show only events for this partition number
    #[arg(long)]
    partition: Option<i32>,
    /// Show only events from this node
    #[arg(long)]
    node: Option<i32>,
    /// Show only events of this kind, such as `HighWatermarkMoved`
    #[arg(long, value_parser = clap::builder::PossibleValuesParser::new(klamm_common::TraceKind::NAMES), hide_possible_values = true)]
    kind: Option<String>,
    /// Show only events at or after this time since cluster start, such as 1.5s, 200ms, 2m or 1h
    #[arg(long, value_name = "DURATION", value_parser = time)]
    from: Option<Timestamp>,
    /// Show only events at or before this time
    #[arg(long, value_name = "DURATION", value_parser = time)]
    to: Option<Timestamp>,
    /// Explain the event with this id (as shown by --json) and print its chain of causes, root
    /// cause first
    #[arg(long, value_name = "ID", conflicts_with_all = ["topic", "partition", "node", "kind", "from", "to"])]
    why: Option<u64>,
    /// Show the complete entries of truncated files, such as those from a killed process
    #[arg(long)]
    allow_truncated: bool,
    /// Print one JSON object per event
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    print_warnings();
    if let (Some(from), Some(to)) = (arguments.from, arguments.to)
        && from > to
    {
        return Err(UsageError(format!("--from {from} is after --to {to}")).into());
    }
    // Read every file first, so that nothing is printed if one is invalid.
    let (mut entries, mut fidelities) = (Vec::new(), Vec::new());
    for file in &arguments.file {
        let (events, fidelity) = file::read(file, arguments.allow_truncated)?;
        entries.extend(events);
        fidelities.push(fidelity);
    }
    let shown: Vec<Entry> = match arguments.why {
        Some(_) if arguments.file.len() > 1 => {
            return Err(UsageError(
                "--why requires a single file, because event ids are per file".to_owned(),
            )
            .into());
        }
        Some(id) => cause_chain(&entries, id)?,
        None => {
            // The sort is stable: events with the same timestamp keep their order in the file.
            entries.dyn_sort_by_key(|entry| entry.at);
            entries.into_iter().filter(|entry| arguments.matches(entry)).collect()
        }
    };
    let mut stdout = crate::output::stdout();
    if arguments.why.is_some() && !arguments.json {
        let scenes: Option<Vec<_>> = shown.iter().map(Entry::scene).collect();
        for sentence in scenes.iter().flat_map(|scenes| narrate(scenes)) {
            writeln!(stdout, "{}", printable(&sentence))?;
        }
        if scenes.is_some() {
            writeln!(stdout)?;
        }
    }
    for entry in shown {
        if arguments.json {
            writeln!(stdout, "{}", entry.json())?;
        } else {
            writeln!(stdout, "{}", printable(&entry.line()))?;
        }
    }
    drop(stdout);
    let files = arguments.file.iter().zip(&fidelities);
    files.map(|(file, fidelity)| check_fidelity(file, fidelity)).fold(Ok(()), Result::and)
}

impl Arguments {
    fn matches(&self, entry: &Entry) -> bool {
        self.topic.as_ref().is_none_or(|topic| entry.topic.as_ref() == Some(topic))
            && self.partition.is_none_or(|partition| entry.partition == Some(partition))
            && self.node.is_none_or(|node| entry.node == Some(node))
            && self.kind.as_ref().is_none_or(|kind| entry.kind == *kind)
            && self.from.is_none_or(|from| entry.at >= from)
            && self.to.is_none_or(|to| entry.at <= to)
    }
}

fn cause_chain(entries: &[Entry], id: u64) -> Result<Vec<Entry>, UsageError> {
    let find = |id: u64| entries.iter().find(|entry| entry.id == id);
    let mut next = Some(find(id).ok_or_else(|| UsageError(format!("event {id} not found in the file")))?);
    let mut chain = Vec::new();
    while let Some(entry) = next {
        chain.push(entry.clone());
        // A cause must precede its effect. This rules out cycles in a malformed file.
        next = entry.cause.filter(|cause| *cause < entry.id).and_then(find);
    }
    chain.reverse();
    Ok(chain)
}

/// Parses a duration since the start of the cluster.
fn time(text: &str) -> Result<Timestamp, String> {
    duration::parse(text).map(|duration| Timestamp::ZERO + duration)
}
