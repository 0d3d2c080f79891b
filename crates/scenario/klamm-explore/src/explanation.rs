//! The sentences that explain a run or a verdict, and the options that a failure suggests.

use std::fmt;

use klamm_diagnosis::{Finding, FindingKind, Guarantee, Severity};
use klamm_sorted::DynSort as _;

use crate::class::Class;
use crate::line::{Line, Style};
use crate::options::{OptionStyle, Options};
use crate::root_cause::RootCause;
use crate::run::Run;
use crate::runner::Ending;
use crate::side_effect::{SideEffect, SideEffectKind};
use crate::text::one_line;
use crate::trial::Trial;
use crate::verdict::Verdict;

/// The maximum number of findings that explain one failure.
const MAX_FINDINGS: usize = 2;
/// The start of the sentence with the fix.
const FIX_LABEL: &str = "Usual fix: ";

/// A sentence that explains a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Sentence {
    /// What happened, or what follows from it.
    Statement(String),
    /// The usual fix, without its label.
    Fix(String),
}

impl Sentence {
    /// Returns sentences as text, one per line.
    pub fn join(sentences: &[Self]) -> String {
        Vec::from_iter(sentences.iter().map(ToString::to_string)).join("\n")
    }

    pub(crate) fn line(&self) -> Line {
        match self {
            Self::Statement(statement) => Line::new(Style::Prose, statement),
            Self::Fix(fix) => Line::new(Style::Fix, fix).with_label(FIX_LABEL),
        }
    }
}

impl fmt::Display for Sentence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Statement(statement) => f.write_str(statement),
            Self::Fix(fix) => write!(f, "{FIX_LABEL}{fix}"),
        }
    }
}

/// Options that declare something that only the user can know.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Suggestion {
    /// The claim that the user makes with the options, as a clause.
    pub condition: String,
    /// The options and their values, as words of a command.
    pub arguments: Vec<String>,
}

impl Suggestion {
    pub(crate) fn new(condition: String, option: &str, value: &str) -> Self {
        Self::repeated(condition, option, [value.to_owned()])
    }

    /// Creates a suggestion that has an option once for each value.
    pub(crate) fn repeated(
        condition: String,
        option: &str,
        values: impl IntoIterator<Item = String>,
    ) -> Self {
        let arguments = values.into_iter().flat_map(|value| [option.to_owned(), value]).collect();
        Self { condition, arguments }
    }

    /// Returns the line whose label has the options, so that they are not wrapped.
    pub(crate) fn line(&self, style: OptionStyle) -> Line {
        let (pairs, _) = self.arguments.as_chunks();
        let options: Vec<_> = pairs.iter().map(|[option, value]| style.with_value(option, value)).collect();
        let label = match style {
            OptionStyle::Flags => format!("Pass {} ", options.join(" ")),
            OptionStyle::Methods => format!("Call {} ", options.concat()),
        };
        Line::new(Style::Prose, format!("if {}.", self.condition)).with_label(label)
    }
}

impl fmt::Display for Suggestion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.line(OptionStyle::Flags).fmt(f)
    }
}

/// Returns a clause that states how a run ended, once it has its class.
pub(crate) fn ending(run: &Run, options: &Options) -> String {
    let passed = if run.result.service.is_some() { "the service caught up" } else { "the test passed" };
    match &run.result.ending {
        Ending::Failed(message) => return format!("the test failed: {}", one_line(message)),
        Ending::TimedOut => {
            return format!("the test did not finish in {:.0} s", run.result.duration.as_secs_f64());
        }
        Ending::Passed | Ending::Cancelled => {}
    }
    let finding = run.class.and_then(|class| run.new_warnings().find(|finding| shows(finding, class)));
    match (finding, options.guarantee) {
        _ if run.has_skipped => "the test skipped itself".to_owned(),
        (Some(finding), Some(claimed)) if !run.evidence.has_lost_record => {
            format!("the run broke the guarantee {claimed} ({})", finding.kind)
        }
        (Some(finding), _) => format!("{passed}, but the recording shows a loss ({})", finding.kind),
        (None, _) => passed.to_owned(),
    }
}

/// Returns whether a finding or a diagnosis is evidence for a class, so that its fix applies.
pub(crate) fn shows(finding: &Finding, class: Class) -> bool {
    use FindingKind as Kind;
    match (finding.kind, finding.breaks) {
        (_, Some(Guarantee::AtLeastOnce)) => class == Class::Lost,
        (_, Some(Guarantee::ExactlyOnce)) => class == Class::Duplicate,
        (Kind::CommittedBeforeAck | Kind::RecordsSkipped, _) => {
            matches!(class, Class::Lost | Class::Stuck | Class::Error)
        }
        (Kind::CommitTooLow, _) => {
            !finding.fix.is_empty() && matches!(class, Class::Duplicate | Class::Changed)
        }
        (Kind::PollIntervalExceeded, _) => class != Class::Lost,
        (
            Kind::ConsumerStopped | Kind::ProducerStopped | Kind::TopicCreatedLate | Kind::RequestRejected,
            _,
        ) => {
            matches!(class, Class::Stuck | Class::Error)
        }
        _ if finding.severity == Severity::Note || finding.restates_fault() => false,
        (Kind::LagLeft | Kind::ProducerFenced, _) => matches!(class, Class::Stuck | Class::Error),
        _ => class == Class::Stuck,
    }
}

/// Returns a finding's message with a capital letter, unless it starts with a name.
fn capitalized_message(finding: &Finding) -> String {
    let mut message = finding.message.clone();
    let is_first_word = |name: &String| {
        message.strip_prefix(name.as_str()).is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
    };
    let names = [&finding.client, &finding.topic, &finding.transactional_id];
    if !names.into_iter().flatten().any(is_first_word)
        && let Some(first) = message.get_mut(..1)
    {
        first.make_ascii_uppercase();
    }
    message
}

/// Returns a finding's message, with its cause if the fault does not imply that.
fn sentence(finding: &Finding) -> String {
    let has_own_cause = matches!(
        finding.kind,
        FindingKind::RecordsReordered
            | FindingKind::RecordsSkipped
            | FindingKind::ConsumerStopped
            | FindingKind::ProducerStopped
    );
    let message = capitalized_message(finding);
    match finding.cause.as_ref().filter(|_| has_own_cause) {
        Some(cause) => format!("{message}: {cause}."),
        None => format!("{message}."),
    }
}

/// Returns sentences that lead from a run's faults to its ending, with the fix for its class.
pub(crate) fn of_run(run: &Run, class: Option<Class>, qualification: Option<String>) -> Vec<Sentence> {
    let cause = class.map(|class| RootCause::of(run, class)).unwrap_or_default();
    let is_evidence = |finding: &Finding| class.is_some_and(|class| shows(finding, class));
    let mut findings: Vec<_> = run.new_warnings().collect();
    findings.retain(|finding| cause.evidence.is_none_or(|evidence| evidence.message != finding.message));
    findings.dyn_sort_by_key(|finding| !is_evidence(finding));

    let mut lines = run.journal.describe_faults();
    let unfinished = run.scenario().and_then(|scenario| scenario.unfinished.as_ref());
    lines.extend(unfinished.map(|reason| format!("It is incomplete, because {reason}.")));
    lines.extend(cause.evidence.into_iter().chain(findings).take(MAX_FINDINGS).map(sentence));
    let is_exit = |effect: &&SideEffect| effect.kind == SideEffectKind::Exit;
    lines.extend(run.side_effects.iter().filter(is_exit).map(SideEffect::sentence));
    lines.push(format!("{} {}", if lines.is_empty() { "Without a fault," } else { "Then" }, run.ending));
    lines.extend(cause.remark.map(str::to_owned));
    for effect in run.side_effects.iter().filter(|effect| !is_exit(effect) && effect.clause != run.ending) {
        lines.push(format!("In the same run, {}", effect.clause));
    }
    lines.extend(qualification);
    let mut sentences = Vec::from_iter(lines.into_iter().map(Sentence::Statement));
    sentences.extend(cause.fix.map(|fix| Sentence::Fix(format!("{fix}."))));
    sentences
}

/// Returns a sentence about why a trial has its verdict, unless that is obvious.
pub(crate) fn qualification(trial: &Trial) -> Option<String> {
    let Trial { failed_runs, fired_runs, controls, run, .. } = trial;
    let frequency = if run.evidence.has_fired {
        format!("It failed in {failed_runs} of {fired_runs} runs")
    } else {
        "It failed before the fault fired".to_owned()
    };
    Some(match trial.verdict {
        Verdict::Failed if failed_runs < fired_runs && *controls > 0 => {
            format!("{frequency}, and in 0 of {controls} without the fault.")
        }
        Verdict::Failed if trial.plan.scenario().is_some() && *fired_runs > 1 => format!("{frequency}."),
        Verdict::Failed | Verdict::Accepted | Verdict::NeverFired | Verdict::Passed => return None,
        Verdict::MaybeOwnClient => {
            "The client looks like the test's own, but a guess cannot excuse a loss or a hang.".to_owned()
        }
        Verdict::MaybeLost if trial.class == Some(Class::Lost) => {
            "The killed service never wrote that record. klamm cannot see whether the next process wrote it with \
             other contents, such as a new id."
                .to_owned()
        }
        Verdict::MaybeLost if run.evidence.has_unwritten_record => {
            "A record was never written, and nothing shows that its error reached the test.".to_owned()
        }
        Verdict::MaybeLost => format!(
            "The test waited for {:.0} s without any progress, as it would for a record that the application \
             has lost.",
            run.evidence.extra_wait.as_secs_f64()
        ),
        Verdict::MaybeOffset => {
            "The input has other offsets than without faults, so a field that depends on them differs too.".to_owned()
        }
        Verdict::ShortWait | Verdict::AcceptedShortWait => format!(
            "The test also fails if the cluster only pauses for {:.1} s, so its wait is too short to show a \
             recovery.",
            trial.pause.as_secs_f64()
        ),
        Verdict::Unrepeated => format!("{frequency}, but a dropped or stuck record does not count as flaky."),
        Verdict::Unconfirmed => "The exploration ended before this was confirmed.".to_owned(),
        Verdict::OwnClient => "The client looks like the test's own.".to_owned(),
        Verdict::Flaky => format!("{frequency}."),
    })
}
