//! Tables, JSON and plain lines on standard output.

use std::io::Write as _;

pub(crate) use klamm_explore::supervisor::output::{
    ClosedStdout, ensure_open, has_colours, line, printable, stdout, warn,
};
use serde_json::{Map, Value};
use unicode_width::UnicodeWidthStr as _;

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
    let width = |column: usize| rows.iter().filter_map(|row| row.get(column)).map(|cell| cell.width()).max();
    let widths: Vec<usize> = (0..columns).map(|column| width(column).unwrap_or(0)).collect();
    let mut stdout = stdout();
    for row in rows {
        let pad = |(cell, width): (&String, &usize)| format!("{cell}{}", " ".repeat(width - cell.width()));
        let cells: Vec<_> = row.iter().zip(&widths).map(pad).collect();
        writeln!(stdout, "{}", cells.join("  ").trim_end())?;
    }
    Ok(())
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
