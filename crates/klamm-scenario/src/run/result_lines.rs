//! Formats produce results as report lines. Consecutive records with the same result share one
//! line.

/// The finished lines, and the open range that the next result may extend.
#[derive(Debug, Default)]
pub(crate) struct ResultLines {
    lines: Vec<String>,
    range: Option<ResultRange>,
}

#[derive(Debug)]
struct ResultRange {
    first: String,
    last: String,
    count: usize,
    error: String,
    from: i64,
    next: i64,
}

impl ResultLines {
    /// Adds a line that is not a result.
    pub(crate) fn line(&mut self, client: &str, text: String) {
        self.close_range(client);
        self.lines.push(format!("{client} {text}"));
    }

    /// Adds the result of a batch.
    pub(crate) fn result(&mut self, client: &str, records: &[String], error: &str, offset: i64) {
        let (Some(first), Some(last)) = (records.first(), records.last()) else { return };
        let count = i64::try_from(records.len()).unwrap_or(i64::MAX);
        let next = if offset < 0 { offset } else { offset + count };
        match &mut self.range {
            Some(range) if range.error == error && range.next == offset => {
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
                    error: error.to_owned(),
                    from: offset,
                    next,
                });
            }
        }
    }

    fn close_range(&mut self, client: &str) {
        let Some(range) = self.range.take() else { return };
        let names = match range.count {
            1 => range.first,
            2 => format!("{} {}", range.first, range.last),
            _ => format!("{} … {}", range.first, range.last),
        };
        let offsets = match (range.from, range.count) {
            (from, _) if from < 0 => String::new(),
            (from, 1) => format!(" at offset {from}"),
            (from, _) => format!(" at offsets {from} to {}", range.next - 1),
        };
        self.lines.push(format!("{client} {names}: {}{offsets}", range.error));
    }

    /// Returns all lines.
    pub(crate) fn finish(mut self, client: &str) -> Vec<String> {
        self.close_range(client);
        self.lines
    }
}
