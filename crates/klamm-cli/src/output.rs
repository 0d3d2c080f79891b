//! Tables, JSON and plain lines on standard output.

use std::io::{self, IsTerminal, Write};
use std::sync::atomic::{AtomicBool, Ordering};

pub(crate) use klamm_common::printable;
use serde_json::{Map, Value};

/// Whether the reader of standard output, such as `head`, has closed the pipe.
static IS_CLOSED: AtomicBool = AtomicBool::new(false);

/// Standard output that discards what is written after its reader has closed the pipe. The command
/// therefore continues to its result and its exit code.
pub(crate) struct Stdout(io::StdoutLock<'static>);

/// Locks standard output.
pub(crate) fn stdout() -> Stdout {
    Stdout(io::stdout().lock())
}

impl Stdout {
    pub(crate) fn is_terminal(&self) -> bool {
        self.0.is_terminal()
    }
}

impl Write for Stdout {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        ignore_closed_pipe(self.0.write_all(bytes)).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        ignore_closed_pipe(self.0.flush())
    }
}

fn ignore_closed_pipe(result: io::Result<()>) -> io::Result<()> {
    let Err(error) = result else { return Ok(()) };
    if error.kind() != io::ErrorKind::BrokenPipe {
        return Err(io::Error::new(error.kind(), format!("cannot write to stdout: {error}")));
    }
    IS_CLOSED.store(true, Ordering::Relaxed);
    Ok(())
}

/// The end of a command that only prints, because its output has no reader. Exits with code 0.
#[derive(Debug, thiserror::Error)]
#[error("stdout was closed")]
pub(crate) struct ClosedStdout;

/// Returns an error if earlier output was discarded. A command that prints without an end calls
/// this to stop.
pub(crate) fn ensure_open() -> Result<(), ClosedStdout> {
    if IS_CLOSED.load(Ordering::Relaxed) { Err(ClosedStdout) } else { Ok(()) }
}

/// Rows of typed cells with named columns, printed as a table or as JSON objects.
pub(crate) struct Table {
    /// Lowercase column names, which are also the JSON keys.
    pub(crate) columns: &'static [&'static str],
    pub(crate) rows: Vec<Vec<Value>>,
}

impl Table {
    /// Prints the table, or one object per line if `json` is set.
    pub(crate) fn print(self, json: bool) -> anyhow::Result<()> {
        if json {
            return self.objects().iter().try_for_each(|object| line(&object.to_string()));
        }
        let header = self.columns.iter().map(|name| name.to_uppercase().replace('_', "-")).collect();
        let rows = self.rows.iter().map(|row| row.iter().map(cell).collect());
        print_aligned(&std::iter::once(header).chain(rows).collect::<Vec<_>>())
    }

    /// Converts each row to a JSON object.
    pub(crate) fn objects(self) -> Vec<Value> {
        let to_object = |row: Vec<Value>| {
            let names = self.columns.iter().map(|name| (*name).to_owned());
            Value::Object(names.zip(row).collect::<Map<_, _>>())
        };
        self.rows.into_iter().map(to_object).collect()
    }
}

/// Formats a value for a table cell.
fn cell(value: &Value) -> String {
    match value {
        Value::Null => "-".to_owned(),
        Value::String(text) => printable(text),
        Value::Array(values) => values.iter().map(cell).collect::<Vec<_>>().join(","),
        other => other.to_string(),
    }
}

/// Prints rows with each column padded to its widest cell.
fn print_aligned(rows: &[Vec<String>]) -> anyhow::Result<()> {
    let columns = rows.iter().map(Vec::len).max().unwrap_or(0);
    let width =
        |column: usize| rows.iter().filter_map(|row| row.get(column)).map(|cell| cell.chars().count()).max();
    let widths: Vec<usize> = (0..columns).map(|column| width(column).unwrap_or(0)).collect();
    let mut stdout = stdout();
    for row in rows {
        let cells: Vec<_> = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:width$}")).collect();
        writeln!(stdout, "{}", cells.join("  ").trim_end())?;
    }
    Ok(())
}

/// Prints a warning on standard error.
pub(crate) fn warn(text: &str) {
    eprintln!("klamm: {}", printable(text));
}

/// Prints one line.
pub(crate) fn line(text: &str) -> anyhow::Result<()> {
    Ok(writeln!(stdout(), "{text}")?)
}

/// Reports the result of deleting the `kind` (topic or group) called `name`. Returns the error, if
/// any, with the name as context.
pub(crate) fn report_deletion(
    kind: &str,
    name: &str,
    result: anyhow::Result<()>,
    json: bool,
) -> anyhow::Result<()> {
    if json {
        let error = result.as_ref().err().map(|error| format!("{error:#}"));
        line(&serde_json::json!({ kind: name, "deleted": error.is_none(), "error": error }).to_string())?;
    } else if result.is_ok() {
        line(&format!("deleted {}", printable(name)))?;
    }
    result.map_err(|error| error.context(format!("{kind} {name}")))
}

/// Returns whether to use colors: `stream` is a terminal and `NO_COLOR` is not set
/// (<https://no-color.org>).
pub(crate) fn has_colours(stream: &impl IsTerminal) -> bool {
    stream.is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
}
