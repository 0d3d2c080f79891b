//! Determines the runs of a file, and the blocks that apply to each run.

use klamm_sorted::SortedSet;
use klamm_wire::KafkaVersion;

use super::Planner;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::line::{Line, Scenario, Value};

/// Returns the arguments of the line with this keyword, which may appear only once.
pub(super) fn list(scenario: &Scenario, keyword: &str, diagnostics: &mut Vec<ScenarioError>) -> Vec<String> {
    let mut lines = scenario.lines.iter().filter(|line| line.keyword == keyword);
    let list = lines.next().map(|line| (0..line.args.len()).map(|at| line.text(at)).collect());
    for duplicate in lines {
        diagnostics.push(ScenarioError::new(
            format!("`{keyword}` appears more than once"),
            duplicate.span,
            "list all values in one line",
        ));
    }
    list.unwrap_or_default()
}

pub(super) fn each_or_none(names: &[String]) -> Vec<Option<String>> {
    if names.is_empty() { vec![None] } else { names.iter().cloned().map(Some).collect() }
}

/// Reports the blocks that apply to no run, because their contents would never be checked.
pub(super) fn report_unused_blocks(
    lines: &[Line],
    used_blocks: &SortedSet<usize>,
    diagnostics: &mut Vec<ScenarioError>,
) {
    for line in lines {
        if matches!(line.keyword.as_str(), "for-versions" | "when") && !used_blocks.contains(&line.span.start)
        {
            diagnostics.push(
                ScenarioError::new(
                    "this block applies to no run, so it would never be checked",
                    line.span,
                    "never run",
                )
                .help("the runs are defined by `versions` and `variants`"),
            );
        } else {
            report_unused_blocks(&line.block, used_blocks, diagnostics);
        }
    }
}

/// Returns the index of a Kafka version among all known versions.
pub(super) fn version_index(text: &str) -> Option<usize> {
    let version: KafkaVersion = text.parse().ok()?;
    KafkaVersion::ALL.iter().position(|known| *known == version)
}

/// Evaluates a version condition such as `>=3.7`. Returns `None` if the condition is invalid.
pub(super) fn matches_condition(version: usize, condition: &str) -> Option<bool> {
    let number = condition.trim_start_matches(['<', '>', '=']);
    let operator = &condition[..condition.len() - number.len()];
    let bound = version_index(number.trim())?;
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
    /// Returns `true` if a `for-versions` or `when` block applies to this run.
    pub(super) fn applies(&mut self, line: &Line) -> bool {
        let mut applies = false;
        for arg in &line.args {
            let Value::Text(text) = &arg.value else { continue };
            if line.keyword == "for-versions" {
                let version = self
                    .run
                    .version
                    .as_deref()
                    .and_then(version_index)
                    .unwrap_or(KafkaVersion::ALL.len() - 1);
                match matches_condition(version, text) {
                    Some(matches) => applies |= matches,
                    None => self.diagnostics.push(
                        ScenarioError::new(
                            format!("invalid Kafka version condition {text:?}"),
                            arg.span,
                            "unknown",
                        )
                        .help("for example: \"3.6\", \">=3.7\" or \"<4.0\""),
                    ),
                }
            } else if self.variants.contains(text) {
                applies |= self.run.variant.as_ref() == Some(text);
            } else {
                let diagnostic = ScenarioError::new(
                    format!("unknown variant `{text}`"),
                    arg.span,
                    "not listed in `variants`",
                );
                self.diagnostics.push(diagnostic.suggest(text, self.variants.iter().map(String::as_str)));
            }
        }
        if applies {
            self.used_blocks.insert(line.span.start);
        }
        applies
    }
}
