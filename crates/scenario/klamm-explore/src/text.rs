//! The results of an exploration as text.

use std::path::Path;

pub(crate) use klamm_common::trace::phrases::count;
use klamm_server::plan::{Plan, Step};
use klamm_sorted::{SortedMap, SortedSet};

use crate::class::Class;
use crate::discovery::Test;
use crate::explanation::{self, Sentence};
use crate::ignored_clients::Subject;
use crate::line::{Line, Style};
use crate::side_effect::{SideEffectGroup, SideEffectKind};
use crate::summary::{Failure, Files, Summary, Warning};
use crate::trial::Trial;
use crate::verdict::Verdict;

/// The maximum number of entries in a list.
const MAX_LISTED: usize = 5;
/// The maximum length of a test's failure message, in characters.
const MAX_MESSAGE: usize = 300;

/// Returns the first line, which states the verdict and the coverage.
pub fn headline(summary: &Summary<'_>) -> String {
    format!("{} ({})", verdict_phrase(summary), coverage_phrase(summary))
}

/// Returns the part of the first line that states the verdict.
pub fn verdict_phrase(summary: &Summary<'_>) -> String {
    let (coverage, fired) = (&summary.coverage, count(summary.coverage.fired, "fault"));
    let undecided = summary.count(Verdict::is_undecided);
    let flaky = summary.count(|verdict| verdict == Verdict::Flaky);
    let mut line = match summary.exit_code() {
        1 => format!("FAILED under {} of {fired}", summary.count(Verdict::is_failed)),
        2 => "INCOMPLETE".to_owned(),
        _ if coverage.planned == 0 => "No fault was planned here".to_owned(),
        _ if flaky > 0 => format!("FLAKY: {} failed without a confirmed cause", count(flaky, "run")),
        _ if coverage.is_partial => format!("PARTIAL: no failure under {fired}"),
        _ => format!("PASSED under {fired}"),
    };
    if undecided > 0 {
        line += &format!(", with {}", count(undecided, "undecided failure"));
    }
    let tolerated = tolerated(summary);
    if !tolerated.is_empty() && summary.exit_code() == 0 {
        line += &format!(", with {}", tolerated.join(", "));
    }
    line
}

/// Returns the part of the first line that states the coverage and the duration.
pub fn coverage_phrase(summary: &Summary<'_>) -> String {
    let coverage = &summary.coverage;
    let tests = match coverage.tests {
        0 => String::new(),
        tests => format!(", in {} of {tests} tests with Kafka traffic", coverage.reached),
    };
    let mut time = format!("{:.1} s", summary.duration.as_secs_f64());
    if let Some(duration) = summary.virtual_duration {
        time = format!("{:.0} s of virtual time in {time}", duration.as_secs_f64());
    }
    format!("{} of {} planned faults fired{tests}; {time}", coverage.fired, coverage.planned)
}

/// Returns a noun phrase for the accepted failures, and one for each kind of side effect.
fn tolerated(summary: &Summary<'_>) -> Vec<String> {
    let accepted = count_plain(summary, Verdict::is_accepted);
    let mut phrases = Vec::from_iter((accepted > 0).then(|| count(accepted, "accepted failure")));
    for kind in SideEffectKind::ALL {
        let has_kind = |trial: &Trial| trial.side_effects.iter().any(|effect| effect.kind == kind);
        let runs = summary.trials().filter(|(_, trial)| has_kind(trial)).count();
        phrases.extend((runs > 0).then(|| format!("{} in {}", kind.noun(), count(runs, "run"))));
    }
    phrases
}

/// Returns the side effect under which a trial is counted, instead of under its verdict.
fn counted_side_effect(trial: &Trial) -> Option<SideEffectKind> {
    let is_tolerated = trial.verdict == Verdict::Passed
        || (trial.verdict.is_accepted() && trial.run.ends_with_dead_letters());
    trial.side_effects.first().filter(|_| is_tolerated).map(|effect| effect.kind)
}

/// Returns the number of trials with such a verdict that are not counted under a side effect.
fn count_plain(summary: &Summary<'_>, is_wanted: fn(Verdict) -> bool) -> usize {
    summary
        .trials()
        .filter(|(_, trial)| is_wanted(trial.verdict) && counted_side_effect(trial).is_none())
        .count()
}

/// Returns a predicate for the faults that fail the exploration. If a client may be the test's own,
/// it names the clients instead of blaming the application.
fn damage(summary: &Summary<'_>) -> String {
    if summary.knows_own_clients {
        return "broke the application".to_owned();
    }
    let mut clients = SortedSet::new();
    for (_, trial) in summary.trials().filter(|(_, trial)| trial.verdict.is_failed()) {
        clients.extend(trial.run.journal.fired.iter().map(target));
    }
    if clients.is_empty() {
        return "caused a failure".to_owned();
    }
    format!("caused a failure (by hitting {})", shorten(Vec::from_iter(clients)).join(", "))
}

/// Returns a noun phrase for the client that a fault has hit.
fn target(step: &Step) -> String {
    match Subject::of_point(&step.point) {
        _ if step.point.api.is_for_registry() => step.point.describe(),
        Subject { topic: Some(topic), .. } if step.action.inserts() => {
            format!("the consumers of {}", topic.text)
        }
        Subject { role: Some(role), topic: Some(topic), client, .. } => role.describe(&client, &topic),
        Subject { client, .. } if client.is_empty() => "a client without an id".to_owned(),
        Subject { client, .. } => format!("the client {client}"),
    }
}

/// Returns the last line, which repeats the verdict, and states what became of every fault.
fn conclusion(summary: &Summary<'_>) -> String {
    let damage = damage(summary);
    let side_effects = SideEffectKind::ALL.map(|kind| (kind, format!("caused {}", kind.noun())));
    let mut outcomes = vec![
        (summary.count(Verdict::is_failed), damage.as_str()),
        (summary.count(Verdict::is_undecided), "caused a failure that you must judge"),
        (summary.count(|verdict| verdict == Verdict::Flaky), "had a flaky failure"),
        (summary.count(|verdict| verdict == Verdict::OwnClient), "broke only the test's own client"),
        (count_plain(summary, Verdict::is_accepted), "caused an accepted failure"),
        (summary.count(|verdict| verdict == Verdict::NeverFired), "never fired"),
    ];
    for (kind, outcome) in &side_effects {
        let faults = summary.trials().filter(|(_, trial)| counted_side_effect(trial) == Some(*kind));
        outcomes.push((faults.count(), outcome));
    }
    outcomes.push((count_plain(summary, |verdict| verdict == Verdict::Passed), "did no harm"));
    let mut parts = Vec::new();
    for (faults, outcome) in outcomes {
        match faults {
            0 => {}
            _ if parts.is_empty() => parts.push(format!("{} {outcome}", count(faults, "fault"))),
            _ => parts.push(format!("{faults} {outcome}")),
        }
    }
    let coverage = &summary.coverage;
    let untried: usize = summary.tests.iter().map(|test| test.skipped.len() + test.untried.len()).sum();
    parts.extend((untried > 0).then(|| format!("{} not tried", count(untried, "fault"))));
    if parts.is_empty() {
        parts.push("no fault was tried".to_owned());
    }
    let verdict = match summary.exit_code() {
        1 => "FAILED",
        2 => "INCOMPLETE",
        _ if summary.count(|verdict| verdict == Verdict::Flaky) > 0 => "FLAKY",
        _ if coverage.is_partial || coverage.planned == 0 => "PARTIAL",
        _ => "PASSED",
    };
    let gaps = if coverage.gaps.is_empty() { "" } else { " Some of the application was not covered." };
    let mut line = format!("{verdict}: {}.{gaps}", parts.join(", "));
    if summary.exit_code() != 1 && !coverage.never_ran.is_empty() {
        line += &format!(" These kinds never ran: {}.", coverage.never_ran.join(", "));
    }
    line
}

/// The parts of the summary.
#[derive(Debug)]
pub struct Layout {
    pub headline: Line,
    /// What determines the exit code.
    pub problems: Vec<Line>,
    /// Everything else.
    pub context: Vec<Line>,
    pub conclusion: Line,
}

impl Layout {
    pub fn new(summary: &Summary<'_>) -> Self {
        let style = Style::Verdict(summary.exit_code());
        Self {
            headline: Line::new(style, headline(summary)),
            problems: problems(summary),
            context: context(summary),
            conclusion: Line::new(style, conclusion(summary)),
        }
    }

    /// Returns the lines for a file or a failure message, which is read from its start.
    pub fn with_problems_first(self) -> Vec<Line> {
        [vec![self.headline], self.problems, self.context, vec![Line::blank(), self.conclusion]].concat()
    }

    /// Returns the lines for a terminal, of which only the end stays visible.
    pub fn with_problems_last(self) -> Vec<Line> {
        [vec![self.headline], self.context, self.problems, vec![Line::blank(), self.conclusion]].concat()
    }
}

/// Returns the lines of the summary as plain text.
pub fn render(summary: &Summary<'_>) -> Vec<String> {
    Layout::new(summary).with_problems_first().iter().map(ToString::to_string).collect()
}

fn problems(summary: &Summary<'_>) -> Vec<Line> {
    let (mut lines, mut number) = (Vec::new(), 0);
    let failures = Vec::from_iter(summary.failures_with(|verdict| verdict.exit_code() != 0));
    for section in failures.chunk_by(|first, second| heading(first) == heading(second)) {
        let style = Style::Heading(section[0].verdict.exit_code());
        lines.extend([Line::blank(), Line::new(style, heading(section[0]))]);
        for failure in section {
            number += 1;
            let label = format!("{number}. ");
            lines.push(Line::blank());
            for (index, line) in describe(failure).into_iter().enumerate() {
                lines.push(if index == 0 { line.with_label(&label) } else { line.indented(label.len()) });
            }
        }
        // The causes come before the option that would accept them.
        if let Some(advice) = advice(section[0]) {
            lines.extend([Line::blank(), Line::new(Style::Prose, advice)]);
        }
    }
    if let Some(failure) = failures.first() {
        let syntax = format!(
            "A Baseline line accepts its failure if you add it to the file of {}. Its form is CLASS \
             FAULT@REQUEST[:GROUP][:TOPIC] [TEST] # REASON, where /1 stands for the first generated name.",
            failure.style.name("--baseline")
        );
        lines.extend([Line::blank(), Line::new(Style::Prose, syntax)]);
    }
    lines.extend(section("Not covered:", 2, prose(&shorten(summary.coverage.gaps.clone()))));
    lines
}

fn context(summary: &Summary<'_>) -> Vec<Line> {
    let mut lines = accepted(summary);
    let failures = |wanted: Verdict| {
        let mut failures = summary.failures.iter().filter(|failure| failure.verdict == wanted);
        let mut lines: Vec<_> = failures.by_ref().take(MAX_LISTED).flat_map(briefly).collect();
        let rest = failures.count();
        lines.extend((rest > 0).then(|| Line::new(Style::Prose, format!("and {rest} more"))));
        lines
    };
    let mut unfired = Vec::new();
    for (test, trial) in summary.trials().filter(|(_, trial)| trial.verdict == Verdict::NeverFired) {
        unfired.push(format!("{}: {}", label(test, &trial.plan), trial.run.unfired_reason(&trial.plan)));
    }
    let stale = summary.stale.iter().map(|entry| Line::new(Style::Verbatim, entry));
    for (heading, entries) in [
        (
            "Side effects, which did not fail the exploration:",
            summary.side_effects.iter().flat_map(side_effect).collect(),
        ),
        ("Caused by the test, not the application:", failures(Verdict::OwnClient)),
        ("Flaky (the failure did not repeat, or the fault did not cause it):", failures(Verdict::Flaky)),
        ("Warnings from runs that passed:", summary.warnings.iter().flat_map(warning).collect()),
        ("Never fired:", prose(&shorten(unfired))),
        ("Stale entries of the baseline file, which no failure needs:", stale.collect()),
        ("Not tried:", prose(&summary.not_tried)),
        ("Notes:", prose(&summary.notes)),
    ] {
        lines.extend(section(heading, 0, entries));
    }
    lines
}

/// Returns a line for each reason for which failures are accepted.
fn accepted(summary: &Summary<'_>) -> Vec<Line> {
    let mut faults: SortedMap<&str, usize> = SortedMap::new();
    for failure in &summary.failures {
        if let Some(reason) = &failure.acceptance {
            *faults.entry(reason.trim_end_matches('.')).or_default() += failure.trials.len();
        }
    }
    let reasons = faults.iter().map(|(reason, faults)| format!("{reason} ({}).", count(*faults, "fault")));
    let mut lines = Vec::from_iter((!faults.is_empty()).then(Line::blank));
    for reason in shorten(reasons.collect()) {
        lines.push(Line::new(Style::Prose, reason).with_label("Accepted: "));
    }
    lines
}

fn prose(sentences: &[String]) -> Vec<Line> {
    sentences.iter().flat_map(|sentence| sentence.lines()).map(|text| Line::new(Style::Prose, text)).collect()
}

/// Returns a list with its heading, unless it is empty.
fn section(heading: &str, exit_code: u8, entries: Vec<Line>) -> Vec<Line> {
    if entries.is_empty() {
        return entries;
    }
    let start = [Line::blank(), Line::new(Style::Heading(exit_code), heading)];
    start.into_iter().chain(entries.into_iter().map(|line| line.indented(2))).collect()
}

/// Returns the heading above a failure.
fn heading(failure: &Failure<'_>) -> &'static str {
    match failure.class {
        _ if !failure.verdict.is_failed() => "Undecided:",
        Class::Lost => "Lost records:",
        Class::Stuck => "Stuck (a hang, or no recovery):",
        Class::Changed => "Changed or unexpected records:",
        Class::Duplicate if failure.has_dead_letters() => "Dead letters:",
        Class::Duplicate => "Duplicate or reordered records:",
        Class::Error => "Errors, and failures that the recording does not explain:",
    }
}

/// Returns what the user must decide about the failures under a heading.
fn advice(failure: &Failure<'_>) -> Option<String> {
    let (allow, baseline) = (failure.style.allow(failure.class), failure.style.name("--baseline"));
    match failure.class {
        _ if !failure.verdict.is_failed() => Some(format!(
            "These may be failures of the application. Fix the cause, pass the suggested option, or add the \
             Baseline line to the file of {baseline}."
        )),
        Class::Duplicate if !failure.needs_exactly_once => {
            Some(format!("Kafka permits duplicates. If it is harmless to handle a record twice, {allow}."))
        }
        Class::Error => Some(format!(
            "Errors are normal in Kafka. If the caller retries or restarts the application, {allow}."
        )),
        Class::Lost | Class::Stuck | Class::Changed | Class::Duplicate => None,
    }
}

/// Returns the lines for the sentences that explain a run.
pub fn sentences(explanation: &[Sentence]) -> Vec<Line> {
    explanation.iter().map(Sentence::line).collect()
}

/// Returns the lines that describe a failure.
pub fn describe(failure: &Failure<'_>) -> Vec<Line> {
    let (first_test, first) = failure.trials[0];
    let mut others = Vec::new();
    for (test, trial) in &failure.trials[1..] {
        let is_same_test = std::ptr::eq(*test, first_test);
        let label = if is_same_test { trial.plan.to_string() } else { label(test, &trial.plan) };
        // Failures of one cause differ in their records. Without a cause, the endings matter.
        let is_explained = failure.explanation.iter().any(|sentence| matches!(sentence, Sentence::Fix(_)));
        let is_same_ending = is_explained || trial.run.ending == first.run.ending;
        others.push(if is_same_ending { label } else { format!("{label}: {}", trial.run.ending) });
    }
    let mut lines = sentences(&failure.explanation);
    lines.extend(failure.suggestions.iter().map(|suggestion| suggestion.line(failure.style)));
    let baseline = failure.baseline_entries.iter().map(|entry| format!("{entry} # REASON"));
    for (label, style, entries) in [
        ("Test:", Style::Verbatim, Vec::from_iter(first_test.name().map(str::to_owned))),
        ("Also with:", Style::Prose, shorten(others)),
        ("Reproduce:", Style::Verbatim, Vec::from_iter(failure.command.clone())),
        ("In a test:", Style::Verbatim, Vec::from_iter(failure.snippet.clone())),
        ("Baseline:", Style::Verbatim, baseline.collect()),
        ("Replaces:", Style::Verbatim, failure.replaced_entries.iter().cloned().collect()),
    ] {
        for (index, entry) in entries.into_iter().enumerate() {
            lines.push(field(if index == 0 { label } else { "" }, style, entry));
        }
    }
    lines.extend(files(&failure.files));
    lines
}

/// Returns a line whose value is aligned with those of the other fields.
fn field(label: &str, style: Style, value: String) -> Line {
    Line::new(style, value).with_label(format!("{label:10} "))
}

/// Describes a failure that does not fail the exploration, in a few lines.
fn briefly(failure: &Failure<'_>) -> Vec<Line> {
    let (test, trial) = failure.trials[0];
    let others = match failure.trials.len() - 1 {
        0 => String::new(),
        others => format!(" and {others} more"),
    };
    let text = format!("{}{others} ({}): {}", label(test, &trial.plan), failure.class, trial.run.ending);
    let qualification = explanation::qualification(trial).map(|sentence| Line::new(Style::Prose, sentence));
    let details = qualification.into_iter().chain(files(&failure.files)).map(|line| line.indented(2));
    [Line::new(Style::Prose, text)].into_iter().chain(details).collect()
}

/// Returns a plan's token and, if it is one of several, its test.
pub fn label(test: &Test, plan: &Plan) -> String {
    test.id.as_ref().map_or_else(|| plan.to_string(), |id| format!("{plan} in {id}"))
}

fn warning(Warning { finding, plans }: &Warning<'_>) -> [Line; 2] {
    [Line::new(Style::Prose, &finding.message), Line::new(Style::Prose, occasion(plans)).indented(2)]
}

fn side_effect(SideEffectGroup { effect, plans }: &SideEffectGroup<'_>) -> Vec<Line> {
    let option = effect.kind.strict_option().map(|option| format!("{option} makes this a failure."));
    let details = [occasion(plans)].into_iter().chain(option);
    let details = details.map(|text| Line::new(Style::Prose, text).indented(2));
    [Line::new(Style::Prose, effect.sentence())].into_iter().chain(details).collect()
}

/// Returns a phrase that names the first of some faults.
fn occasion(plans: &[&Plan]) -> String {
    match plans {
        [] => "Without any fault".to_owned(),
        [plan] => format!("With {plan}"),
        [plan, others @ ..] => format!("With {plan} and {} more", others.len()),
    }
}

/// Returns the lines that name a run's files.
pub fn files(Files { report, output, error }: &Files) -> Vec<Line> {
    let mut lines = Vec::new();
    if let Some(file) = report {
        let is_html = file.extension().is_some_and(|extension| extension == "html");
        lines.push(field(if is_html { "Report:" } else { "Recording:" }, Style::Verbatim, relative(file)));
    }
    lines.extend(output.iter().map(|file| field("Output:", Style::Verbatim, relative(file))));
    lines
        .extend(error.iter().map(|error| Line::new(Style::Prose, format!("No report was written: {error}"))));
    lines
}

/// Returns a path relative to the working directory, if it is inside it.
fn relative(file: &Path) -> String {
    let inside = std::env::current_dir().ok().and_then(|dir| file.strip_prefix(dir).ok());
    inside.unwrap_or(file).display().to_string()
}

pub(crate) fn shorten(mut entries: Vec<String>) -> Vec<String> {
    if entries.len() > MAX_LISTED {
        let rest = entries.drain(MAX_LISTED - 1..).count();
        entries.push(format!("and {rest} more"));
    }
    entries
}

/// Joins the lines of a test's failure message, and shortens it.
pub(crate) fn one_line(message: &str) -> String {
    truncate(&Vec::from_iter(message.split_whitespace()).join(" "), MAX_MESSAGE)
}

/// Shortens text to this many characters.
pub fn truncate(text: &str, length: usize) -> String {
    match text.char_indices().nth(length) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
