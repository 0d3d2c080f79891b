//! The baseline file, which lists the failures that a team has accepted.

use std::path::Path;
use std::str::FromStr;

use klamm_server::plan::{Name, Plan, Step};

use crate::class::Class;
use crate::discovery::Test;
use crate::runner::Error;

/// Accepted failures. A line is `CLASS FAULT [TEST] # REASON`.
#[derive(Debug, Clone, Default)]
pub struct Baseline(pub(crate) Vec<Accepted>);

#[derive(Debug, Clone)]
pub(crate) struct Accepted {
    pub(crate) class: Class,
    /// The result of [`key`].
    pub(crate) key: String,
    pub(crate) reason: String,
}

impl Baseline {
    /// Reads a baseline file.
    ///
    /// # Errors
    ///
    /// Returns an error with the path if the file cannot be read or has an invalid line.
    pub fn read(file: &Path) -> Result<Self, Error> {
        let bytes = std::fs::read(file).map_err(|error| Error::new(error.to_string()));
        let baseline = bytes.and_then(|bytes| {
            klamm_common::text::decode(&bytes).map_err(|error| Error::new(error.to_string()))?.parse()
        });
        baseline
            .map_err(|error| Error::new(format!("cannot use the baseline file {}: {error}", file.display())))
    }

    /// Returns the classes that are accepted for the faults and the test with this key.
    pub(crate) fn classes(&self, key: &str) -> Vec<Class> {
        self.0.iter().filter(|entry| entry.key == key).map(|entry| entry.class).collect()
    }

    /// Returns the reason of the entry that accepts a failure.
    pub(crate) fn reason(&self, class: Class, key: &str) -> Option<&str> {
        let entry = self.0.iter().find(|entry| entry.class == class && entry.key == key)?;
        Some(&entry.reason)
    }
}

/// Returns the text of a name, or its order if it differs between runs.
pub(crate) fn lasting(name: &Name) -> String {
    if name.order.is_some() { Name { text: String::new(), ..*name }.to_string() } else { name.to_string() }
}

/// Returns a plan's faults and their test, without client ids, partitions, offsets and traffic.
pub(crate) fn key(test: &Test, plan: &Plan) -> String {
    if plan.scenario().is_some() {
        return plan.to_string();
    }
    let mut faults = Vec::new();
    for step @ Step { point, .. } in &plan.0 {
        let separator = if point.service.is_empty() { "" } else { "/" };
        let mut fault = format!("{}@{}{separator}{:?}", step.fault(), point.service, point.api);
        if point.api.has_group() {
            fault += &format!(":{}", lasting(&point.group));
        }
        if point.api.has_topic() {
            fault += &format!(":{}", lasting(&point.topic));
        }
        faults.push(fault);
    }
    let mut key = faults.join("+");
    // A lone `#` in a test's name would start the reason.
    for word in test.name().unwrap_or_default().split_whitespace().filter(|word| *word != "#") {
        key += &format!(" {word}");
    }
    key
}

impl FromStr for Baseline {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let text = text.replace("\r\n", "\n");
        let mut entries = Vec::new();
        for (number, line) in (1..).zip(text.split(['\n', '\r']).map(str::trim)) {
            if !line.is_empty() && !line.starts_with('#') {
                entries.push(line.parse().map_err(|error| Error::new(format!("line {number}: {error}")))?);
            }
        }
        Ok(Self(entries))
    }
}

impl FromStr for Accepted {
    type Err = Error;

    fn from_str(line: &str) -> Result<Self, Error> {
        let words: Vec<_> = line.split_whitespace().collect();
        let end = words.iter().position(|word| *word == "#").unwrap_or(words.len());
        if end < 2 || !words[1].contains('@') {
            return Err(Error::new(
                "expected CLASS FAULT [TEST] # REASON; copy the line from the output of an exploration",
            ));
        }
        let (class, reason) = (words[0].parse()?, words.get(end + 1..).unwrap_or_default().join(" "));
        if reason.is_empty() || reason == "REASON" {
            return Err(Error::new(
                "the entry has no reason; end it with \" # \" and why the failure is accepted",
            ));
        }
        Ok(Self { class, key: words[1..end].join(" "), reason })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_from_a_windows_editor_is_read() {
        let text = "# Accepted\r\n\r\nduplicate\tlose-response@Produce:t  A#b c # the sink # dedupes \r\n";
        let baseline: Baseline = text.parse().unwrap();
        assert_eq!(
            baseline.reason(Class::Duplicate, "lose-response@Produce:t A#b c").unwrap(),
            "the sink # dedupes"
        );
        assert!(baseline.reason(Class::Lost, "lose-response@Produce:t A#b c").is_none());
    }

    #[test]
    fn comment_ends_at_a_carriage_return() {
        let baseline: Baseline = "# Accepted\rlost failover@Produce:t # metrics\r".parse().unwrap();
        assert_eq!(baseline.classes("failover@Produce:t"), [Class::Lost]);
    }

    #[test]
    fn invalid_entries_are_rejected_with_their_line() {
        for (line, message) in [
            ("lost failover@Produce:t", "line 2: the entry has no reason"),
            ("lost failover@Produce:t # REASON", "line 2: the entry has no reason"),
            ("gone failover@Produce:t # why", "line 2: unknown class"),
            ("failover@Produce:t # why", "line 2: expected CLASS FAULT"),
        ] {
            let error = format!("\n{line}").parse::<Baseline>().unwrap_err();
            assert!(error.message.starts_with(message), "{error}");
        }
    }
}
