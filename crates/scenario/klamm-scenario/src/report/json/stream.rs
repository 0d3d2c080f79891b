//! Writes the JSON report as a stream, one step at a time.

use std::io::{self, Write};

use serde_json::{Value, json};

use super::{diagnostics, entry, run_fields};
use crate::error::ScenarioErrors;
use crate::report::{Report, State};

/// A writer of the document that [`render`](super::render) returns.
#[derive(Debug)]
pub struct Stream<W> {
    out: W,
    has_runs: bool,
    passed: bool,
}

impl<W: Write> Stream<W> {
    /// Starts the document.
    ///
    /// # Errors
    ///
    /// Returns the writer's error.
    pub fn start(mut out: W) -> io::Result<Self> {
        out.write_all(b"{\"runs\":[")?;
        Ok(Self { out, has_runs: false, passed: true })
    }

    /// Writes a run.
    ///
    /// # Errors
    ///
    /// Returns the writer's error.
    pub fn write_run(&mut self, report: &Report) -> io::Result<()> {
        if self.has_runs {
            self.out.write_all(b",")?;
        }
        self.has_runs = true;
        self.passed &= report.passed();
        self.out.write_all(b"{\"steps\":[")?;
        for (index, step) in report.entries.iter().enumerate() {
            if index > 0 {
                self.out.write_all(b",")?;
            }
            serde_json::to_writer(&mut self.out, &entry(step))?;
        }
        self.end_object(&run_fields(report))
    }

    /// Ends the document, with the errors that have stopped the runs, if any.
    ///
    /// # Errors
    ///
    /// Returns the writer's error.
    pub fn finish(mut self, errors: Option<&ScenarioErrors>) -> io::Result<()> {
        let fields: Value = match errors {
            Some(errors) => diagnostics([errors]),
            None => json!({ "passed": self.passed }),
        };
        self.end_object(&fields)?;
        self.out.write_all(b"\n")?;
        self.out.flush()
    }

    /// Closes the array that is an object's first field, and writes the other fields.
    fn end_object(&mut self, fields: &Value) -> io::Result<()> {
        self.out.write_all(b"]")?;
        for (name, value) in fields.as_object().into_iter().flatten().filter(|(name, _)| *name != "runs") {
            write!(self.out, ",\"{name}\":{value}")?;
        }
        self.out.write_all(b"}")
    }
}

/// Returns the approximate number of bytes of a state in JSON.
pub(crate) fn estimate_size(state: &State) -> usize {
    const PARTITION: usize = 200;
    const REPLICA: usize = 280;
    const RECORD: usize = 36;
    let mut size: usize = 0;
    for partition in state.partitions.values() {
        size += PARTITION + REPLICA * partition.replicas.len();
        for log in partition.replicas.iter().filter_map(|(_, log)| log.as_ref()) {
            size += log.records.iter().map(|record| RECORD + record.value.len()).sum::<usize>();
        }
    }
    size
}
