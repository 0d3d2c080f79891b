//! The baseline file, which lists the failures that a team has accepted.

use std::io;
use std::path::Path;
use std::str::FromStr;

use klamm_points::{Name, Step};

use crate::class::Class;
use crate::discovery::Test;
use crate::runner::Error;
use crate::trial::Trial;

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
        let text = std::fs::read_to_string(file).map_err(|error| match error.kind() {
            io::ErrorKind::InvalidData => Error::new("it is not UTF-8; save it in that encoding"),
            _ => Error::new(error.to_string()),
        });
        let baseline = text.and_then(|text| text.parse());
        baseline
            .map_err(|error| Error::new(format!("cannot use the baseline file {}: {error}", file.display())))
    }

    /// Returns the entry that accepts a failure.
    pub(crate) fn find(&self, class: Class, key: &str) -> Option<&Accepted> {
        self.0.iter().find(|entry| entry.class == class && entry.key == key)
    }
}

/// Returns the text of a name, or its order if it differs between runs.
pub(crate) fn lasting(name: &Name) -> String {
    if name.order.is_some() { Name { text: String::new(), ..*name }.to_string() } else { name.to_string() }
}

/// Returns a trial's faults and test, without the client ids, partitions and offsets.
pub(crate) fn key(test: &Test, trial: &Trial) -> String {
    let fault = |Step { action, point }: &Step| {
        let names = [(point.api.has_group(), &point.group), (point.api.has_topic(), &point.topic)];
        let names = names.into_iter().filter(|(is_used, _)| *is_used).map(|(_, name)| lasting(name));
        [format!("{action}@{:?}", point.api)].into_iter().chain(names).collect::<Vec<_>>().join(":")
    };
    let faults = trial.plan.0.iter().map(fault).collect::<Vec<_>>().join("+");
    // A lone `#` in a test's name would start the reason.
    let name = test.name().unwrap_or_default().split_whitespace().filter(|word| *word != "#");
    [&*faults].into_iter().chain(name).collect::<Vec<_>>().join(" ")
}

impl FromStr for Baseline {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        let lines = (1..).zip(text.split(['\n', '\r']).map(str::trim));
        let entries = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#')).map(|(number, line)| {
            let invalid = |problem: &str| Error::new(format!("line {number}: {problem}"));
            let words: Vec<_> = line.split_whitespace().collect();
            let end = words.iter().position(|word| *word == "#").unwrap_or(words.len());
            let reason = words.get(end + 1..).unwrap_or_default().join(" ");
            match &words[..end] {
                [class, key @ ..] if key.first().is_some_and(|fault| fault.contains('@')) => {
                    let class = class.parse().map_err(|error: Error| invalid(&error.message))?;
                    if reason.is_empty() || reason == "REASON" {
                        return Err(invalid("the entry has no reason; end it with \" # \" and why the failure is accepted"));
                    }
                    Ok(Accepted { class, key: key.join(" "), reason })
                }
                _ => Err(invalid("expected CLASS FAULT [TEST] # REASON; copy the line from the output of an exploration")),
            }
        });
        entries.collect::<Result<_, _>>().map(Self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_from_a_windows_editor_is_read() {
        let text =
            "\u{feff}# Accepted\r\n\r\nduplicate\tlose-response@Produce:t  A#b c # the sink # dedupes \r\n";
        let baseline: Baseline = text.parse().unwrap();
        assert_eq!(
            baseline.find(Class::Duplicate, "lose-response@Produce:t A#b c").unwrap().reason,
            "the sink # dedupes"
        );
        assert!(baseline.find(Class::Lost, "lose-response@Produce:t A#b c").is_none());
    }

    #[test]
    fn comment_ends_at_a_carriage_return() {
        let baseline: Baseline = "# Accepted\rlost failover@Produce:t # metrics\r".parse().unwrap();
        assert!(baseline.find(Class::Lost, "failover@Produce:t").is_some());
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
