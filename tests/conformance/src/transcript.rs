//! Writes, parses and compares transcripts of responses.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};

/// A cluster's responses to a suite's requests.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Transcript {
    steps: Vec<Step>,
}

/// One step: a request in one or more versions.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Step {
    label: String,
    api: String,
    responses: BTreeMap<i16, String>,
}

/// A step whose responses differ between two transcripts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Difference {
    /// The step's label.
    pub label: String,
    /// The API and the versions that differ in this way.
    pub request: String,
    /// Kafka's response.
    pub kafka: String,
    /// klamm's response.
    pub klamm: String,
}

/// The maximum number of lines shown for each side of a difference.
const LINES: usize = 8;

/// The placeholder for a step that is missing from one transcript.
pub(crate) const MISSING_STEP: &str = "(no such step)";

impl Transcript {
    pub(crate) fn push(&mut self, label: &str, api: &str, version: i16, response: String) {
        match self.steps.last_mut() {
            Some(step) if step.label == label && step.api == api => {
                step.responses.insert(version, response);
            }
            _ => self.steps.push(Step {
                label: label.to_owned(),
                api: api.to_owned(),
                responses: BTreeMap::from([(version, response)]),
            }),
        }
    }

    /// Parses the `Display` output of a [`Transcript`].
    pub fn parse(text: &str) -> Self {
        let mut steps: Vec<Step> = Vec::new();
        let mut versions = Vec::new();
        for line in text.lines() {
            if let Some(label) = line.strip_prefix("== ") {
                let (label, api) = label.rsplit_once(" -- ").unwrap_or((label, ""));
                steps.push(Step { label: label.to_owned(), api: api.to_owned(), responses: BTreeMap::new() });
            } else if let Some(list) = line.strip_prefix("v") {
                versions = span(list);
                if let Some(step) = steps.last_mut() {
                    step.responses.extend(versions.iter().map(|version| (*version, String::new())));
                }
            } else if let Some(line) = line.strip_prefix("  ")
                && let Some(step) = steps.last_mut()
            {
                for version in &versions {
                    if let Some(response) = step.responses.get_mut(version) {
                        response.push_str(line);
                        response.push('\n');
                    }
                }
            }
        }
        Self { steps }
    }

    /// Returns the step labels in order.
    pub fn labels(&self) -> impl Iterator<Item = &str> {
        self.steps.iter().map(|step| &step.label[..])
    }

    /// Returns each response with its step's label.
    pub(crate) fn responses(&self) -> impl Iterator<Item = (&str, &str)> {
        let steps = self.steps.iter();
        steps.flat_map(|step| step.responses.values().map(|response| (&step.label[..], &response[..])))
    }

    /// Formats each step with Kafka's response, followed by klamm's where it differs.
    pub fn side_by_side(&self, klamm: &Self) -> String {
        let differences = self.compare(klamm);
        let mut out = String::new();
        for step in &self.steps {
            let _ = writeln!(out, "{}", step.label);
            step.responses.values().for_each(|response| out.push_str(&indented(response)));
            for difference in differences.iter().filter(|difference| difference.label == step.label) {
                let _ = write!(out, "  klamm instead:\n{}", indented(&difference.klamm));
            }
        }
        out
    }

    /// Compares this Kafka transcript with klamm's, and returns the differences in step order.
    pub fn compare(&self, klamm: &Self) -> Vec<Difference> {
        let ours: BTreeMap<_, _> = klamm.steps.iter().map(|step| (&step.label, step)).collect();
        let theirs: BTreeMap<_, _> = self.steps.iter().map(|step| (&step.label, step)).collect();
        let mut differences = Vec::new();
        for step in &self.steps {
            let mut spans: Vec<(Vec<i16>, &str, &str)> = Vec::new();
            for (version, kafka) in &step.responses {
                let klamm = ours.get(&step.label).and_then(|step| step.responses.get(version));
                let klamm = klamm.map_or(MISSING_STEP, String::as_str);
                if kafka.trim_end() == klamm.trim_end() {
                    continue;
                }
                match spans.last_mut() {
                    Some((versions, a, b))
                        if *a == kafka && *b == klamm && versions.last() == Some(&(version - 1)) =>
                    {
                        versions.push(*version);
                    }
                    _ => spans.push((vec![*version], kafka, klamm)),
                }
            }
            differences.extend(spans.into_iter().map(|(versions, kafka, klamm)| Difference {
                label: step.label.clone(),
                request: format!("{} {}", step.api, format_versions(&versions)),
                kafka: kafka.to_owned(),
                klamm: klamm.to_owned(),
            }));
        }
        for step in klamm.steps.iter().filter(|step| !theirs.contains_key(&step.label)) {
            differences.push(Difference {
                label: step.label.clone(),
                request: step.api.clone(),
                kafka: MISSING_STEP.to_owned(),
                klamm: String::new(),
            });
        }
        differences
    }
}

fn indented(response: &str) -> String {
    response.lines().map(|line| format!("    {line}\n")).collect()
}

/// Formats a version range as `v3` or `v3-5`.
fn format_versions(versions: &[i16]) -> String {
    match versions {
        [] => String::new(),
        [one] => format!("v{one}"),
        [first, .., last] => format!("v{first}-{last}"),
    }
}

fn span(text: &str) -> Vec<i16> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    match (first.parse(), last.parse()) {
        (Ok(first), Ok(last)) => (first..=last).collect(),
        _ => Vec::new(),
    }
}

impl fmt::Display for Transcript {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for step in &self.steps {
            writeln!(f, "== {} -- {}", step.label, step.api)?;
            let mut spans: Vec<(Vec<i16>, &str)> = Vec::new();
            for (version, response) in &step.responses {
                match spans.last_mut() {
                    Some((versions, same)) if same == response && versions.last() == Some(&(version - 1)) => {
                        versions.push(*version);
                    }
                    _ => spans.push((vec![*version], response)),
                }
            }
            for (versions, response) in spans {
                writeln!(f, "{}", format_versions(&versions))?;
                for line in response.lines() {
                    writeln!(f, "  {line}")?;
                }
            }
        }
        Ok(())
    }
}

impl fmt::Display for Difference {
    /// Writes the lines that only one side has.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} ({})", self.label, self.request)?;
        let (kafka, klamm): (Vec<_>, Vec<_>) = (self.kafka.lines().collect(), self.klamm.lines().collect());
        let mut out = String::new();
        for (sign, lines, others) in [("Kafka", &kafka, &klamm), ("klamm", &klamm, &kafka)] {
            let mut printed = 0;
            for (index, line) in lines.iter().enumerate() {
                if printed == LINES {
                    writeln!(out, "    {sign}: …")?;
                    break;
                }
                if others.get(index) != Some(line) && !others.contains(line) {
                    writeln!(out, "    {sign}: {}", line.trim_start())?;
                    printed += 1;
                }
            }
        }
        if out.is_empty() {
            writeln!(out, "    the order differs:\n{}\n  instead of\n{}", self.klamm, self.kafka)?;
        }
        f.write_str(&out)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample() -> Transcript {
        let mut transcript = Transcript::default();
        for version in 0..4 {
            let response = if version < 2 { "error: NONE\n" } else { "error: [\n  a -- b\n]\n" };
            transcript.push("a step -- with a dash", "Metadata", version, response.to_owned());
        }
        transcript.push("another", "Fetch", 4, "closed\n".to_owned());
        transcript
    }

    #[test]
    fn transcript_round_trips_through_text() {
        assert_eq!(Transcript::parse(&sample().to_string()), sample());
    }

    #[test]
    fn difference_is_reported_once_per_version_range() {
        let (kafka, mut klamm) = (sample(), sample());
        assert_eq!(kafka.compare(&klamm), vec![]);
        for version in 2..4 {
            klamm.steps[0].responses.insert(version, "error: [\n  c\n]\n".to_owned());
        }
        klamm.steps.truncate(1);
        klamm.push("new", "Fetch", 4, String::new());
        let differences = kafka.compare(&klamm);
        let requests: Vec<_> = differences.iter().map(|difference| &difference.request[..]).collect();
        assert_eq!(requests, ["Metadata v2-3", "Fetch v4", "Fetch"]);
        assert_eq!(
            differences[0].to_string(),
            "a step -- with a dash (Metadata v2-3)\n    Kafka: a -- b\n    klamm: c\n"
        );
    }
}
