//! Determines the runs of a file, and the blocks that apply to each run.

use klamm_sorted::SortedSet;
use klamm_wire::KafkaVersion;

use super::Planner;
use super::read::Read;
use crate::error::Mistake;
use crate::line::{Line, Scenario, Value};

/// Returns the arguments of the line with this keyword, which may appear only once.
pub(super) fn list(scenario: &Scenario, word: &str, mistakes: &mut Vec<Mistake>) -> Vec<String> {
    let mut lines = scenario.lines.iter().filter(|line| line.word == word);
    let list = lines.next().map(|line| (0..line.args.len()).map(|at| line.text(at)).collect());
    for again in lines {
        mistakes.push(Mistake::new(
            format!("`{word}` appears more than once"),
            again.span,
            "list all values in one line",
        ));
    }
    list.unwrap_or_default()
}

pub(super) fn either(names: &[String]) -> Vec<Option<String>> {
    if names.is_empty() { vec![None] } else { names.iter().cloned().map(Some).collect() }
}

/// Reports the blocks that apply to no run, because their contents would never be checked.
pub(super) fn never_run(lines: &[Line], seen: &SortedSet<usize>, mistakes: &mut Vec<Mistake>) {
    for line in lines {
        if matches!(line.word.as_str(), "profile" | "when") && !seen.contains(&line.span.start) {
            mistakes.push(
                Mistake::new(
                    "this block applies to no run, so it would never be checked",
                    line.span,
                    "never run",
                )
                .help("the runs are defined by `versions` and `variants`"),
            );
        } else {
            never_run(&line.block, seen, mistakes);
        }
    }
}

/// Returns the index of a Kafka version among all known versions.
pub(super) fn release(text: &str) -> Option<usize> {
    let version: KafkaVersion = text.parse().ok()?;
    KafkaVersion::ALL.iter().position(|known| *known == version)
}

/// Evaluates a version condition such as `>=3.7`. Returns `None` if the condition is invalid.
pub(super) fn fulfils(version: usize, condition: &str) -> Option<bool> {
    let number = condition.trim_start_matches(['<', '>', '=']);
    let operator = &condition[..condition.len() - number.len()];
    let bound = release(number.trim())?;
    Some(match operator {
        "" | "=" => version == bound,
        ">=" => version >= bound,
        ">" => version > bound,
        "<=" => version <= bound,
        "<" => version < bound,
        _ => return None,
    })
}

impl Planner<'_> {
    /// Returns `true` if a `profile` or `when` block applies to this run.
    pub(super) fn belongs(&mut self, line: &Line) -> bool {
        let mut belongs = false;
        for arg in &line.args {
            let Value::Text(text) = &arg.value else { continue };
            if line.word == "profile" {
                let version =
                    self.run.version.as_deref().and_then(release).unwrap_or(KafkaVersion::ALL.len() - 1);
                match fulfils(version, text) {
                    Some(fulfilled) => belongs |= fulfilled,
                    None => self.mistakes.push(
                        Mistake::new(
                            format!("invalid Kafka version condition {text:?}"),
                            arg.span,
                            "unknown",
                        )
                        .help("for example: \"3.6\", \">=3.7\" or \"<4.0\""),
                    ),
                }
            } else if self.variants.contains(text) {
                belongs |= self.run.variant.as_ref() == Some(text);
            } else {
                let mistake =
                    Mistake::new(format!("unknown variant `{text}`"), arg.span, "not listed in `variants`");
                self.mistakes.push(mistake.suggest(text, self.variants.iter().map(String::as_str)));
            }
        }
        if belongs {
            self.seen.insert(line.span.start);
        }
        belongs
    }
}
