//! What a service does without faults, and how the state of another run differs from that.

use std::time::Duration;

use klamm_server::plan::application::BACKOFF;
use klamm_server::plan::describe_service;
use klamm_sorted::SortedSet;

use super::progress::{Lag, Reading};
use super::{Delivery, Input, Output, ServiceEvidence, ServiceState, Timing};
use crate::class::Class;
use crate::explanation::Suggestion;
use crate::options::Options;
use crate::output::{Comparison, Difference, ExpectedOutput, Symptoms};
use crate::side_effect::SideEffect;
use crate::verdict::Declarations;

/// What two runs without faults have shown about a service.
#[derive(Debug, Clone)]
pub struct Expectation {
    /// The slower of both runs.
    pub timing: Timing,
    /// The last states of both runs.
    pub states: [ServiceState; 2],
    /// The names of the partitions that are fetched before the first record is fed.
    pub listened: SortedSet<String>,
    pub(crate) output: ExpectedOutput,
    pub(super) declarations: Declarations,
    reading: Reading,
    pub(super) comparison: Comparison,
    max_delay: Duration,
}

/// The state of a run, compared with an [`Expectation`].
#[derive(Debug)]
pub(crate) struct Assessment<'a> {
    pub(crate) evidence: ServiceEvidence,
    state: &'a ServiceState,
    difference: Difference,
    lag: Option<Lag<'a>>,
}

impl Timing {
    /// Returns the longest silence that the backoff of a retry explains.
    fn backoff(&self, state: &ServiceState) -> Duration {
        self.lag + state.setback().backoff()
    }

    /// Returns the longest silence that the clients' default timeouts explain.
    pub fn allowed_silence(&self, state: &ServiceState) -> Duration {
        self.lag + state.setback().allowed_silence() + self.startup
    }
}

impl Expectation {
    /// Learns from the last states of two runs without faults.
    pub fn learn(first: &ServiceState, second: &ServiceState, options: &Options) -> Self {
        Self {
            states: [first.clone(), second.clone()],
            listened: first.listened.intersection(&second.listened).cloned().collect(),
            timing: Timing {
                listens: first.timing.listens && second.timing.listens,
                startup: first.timing.startup.max(second.timing.startup),
                lag: first.timing.lag.max(second.timing.lag),
                first_part_end_ms: second.timing.first_part_end_ms,
            },
            output: ExpectedOutput::learn(
                [&first.output, &second.output],
                &second.inputs,
                &options.comparison,
            ),
            declarations: Declarations::of(options),
            reading: Reading::learn([first, second]),
            comparison: options.comparison.clone(),
            max_delay: options.max_delay,
        }
    }

    /// Returns the time within which the service sends a request, if records cause it at all.
    pub fn reaction_time(&self) -> Duration {
        self.timing.lag + BACKOFF
    }

    /// Returns the number of records that klamm feeds in each run.
    pub const fn record_count(&self) -> usize {
        self.states[1].inputs.len()
    }

    /// Returns whether the service commits every record that it reads.
    pub fn commits(&self) -> bool {
        self.reading.commits()
    }

    /// Returns whether commits show that every stage has moved past its records.
    pub fn is_committed(&self, state: &ServiceState) -> bool {
        self.commits() && state.partitions.iter().all(|partition| self.reading.lag(partition, true).is_none())
    }

    pub(crate) fn assess<'a>(&self, state: &'a ServiceState) -> Assessment<'a> {
        let missing_earlier = self.count_missing(state.earlier_output.as_ref());
        let difference = self.output.compare_in_detail(&state.output, &state.inputs);
        self.assess_with(state, difference, missing_earlier)
    }

    pub(super) fn count_missing(&self, output: Option<&Output>) -> usize {
        output.map_or(0, |output| self.output.compare(output).missing_count())
    }

    /// Returns whether an input has another offset than without faults.
    fn has_moved_input(&self, state: &ServiceState) -> bool {
        let offset = |input: &Input| Some(input.record.position.as_ref()?.offset);
        let mut pairs = self.states[1].inputs.iter().zip(&state.inputs);
        pairs.any(|(usual, input)| offset(usual).zip(offset(input)).is_some_and(|(usual, now)| usual != now))
    }

    /// Like [`Self::assess`], for a caller that has compared the outputs.
    pub(super) fn assess_with<'a>(
        &self,
        state: &'a ServiceState,
        mut difference: Difference,
        missing_earlier: usize,
    ) -> Assessment<'a> {
        let is_overtaken = difference.missing_count() < missing_earlier;
        difference.excuse_abandoned(&state.inputs);
        // A missing record of unknown origin may be that of an input that was never accepted.
        let has_abandoned_input = state.inputs.iter().any(|input| input.delivery == Delivery::Abandoned);
        let may_lack_input = has_abandoned_input && difference.is_only_missing_of_unknown_origin();
        let has_missing_record = difference.missing_count() > 0;
        let mut tracked = state
            .partitions
            .iter()
            .filter(|partition| partition.is_input || !self.comparison.ignores_topic(&partition.topic));
        let lag = tracked.find_map(|partition| self.reading.lag(partition, has_missing_record));
        let evidence = ServiceEvidence {
            is_compared: !self.output.is_empty(),
            has_missing_record,
            has_changed_record: difference.has_changes(),
            may_show_offsets: difference.has_only_changed_fields() && self.has_moved_input(state),
            has_duplicate: difference.has_duplicates(),
            has_input_left: !state.is_fed || lag.is_some() || may_lack_input,
            commits: self.reading.commits(),
            is_overtaken,
            is_overdue: state.is_overdue,
            silence: state.silence,
            backoff: self.timing.backoff(state),
            timeout: self.timing.allowed_silence(state),
            max_delay: self.max_delay,
        };
        Assessment { evidence, state, difference, lag }
    }
}

impl Assessment<'_> {
    /// See [`Difference::excuse_details`].
    pub(crate) fn excuse_details(&mut self, is_usual: &dyn Fn(&SideEffect) -> bool) {
        self.difference.excuse_details(is_usual);
        self.evidence.has_changed_record = self.difference.has_changes();
    }

    /// Returns a clause that states how the state shows this class, if it does.
    pub(crate) fn describe(&self, class: Class) -> Option<String> {
        match class {
            Class::Lost => self.difference.describe_missing(&self.state.inputs, self.evidence.commits),
            Class::Stuck => Some(self.describe_stuck()),
            Class::Changed => self.difference.describe_changes(),
            Class::Duplicate => self.difference.describe_duplicates(),
            Class::Error => None,
        }
    }

    pub(crate) fn side_effects(&self) -> Vec<SideEffect> {
        self.difference.side_effects()
    }

    pub(crate) fn symptoms(&self) -> Symptoms {
        self.difference.symptoms(&self.state.inputs)
    }

    fn describe_stuck(&self) -> String {
        let refusal = self.state.refusal.as_ref().filter(|_| self.evidence.has_input_left);
        let symptom = match (self.lag, refusal) {
            (Some(lag), _) => lag.describe(),
            (None, Some(refusal)) => format!("did not accept {}", refusal.place),
            (None, None) if !self.state.is_fed => "did not start to fetch".to_owned(),
            (None, None) => "did not write all of its output".to_owned(),
        };
        let name = self.lag.map_or("", |lag| &lag.partition().reader);
        let restarted = &self.state.restarted;
        let was_restarted = if name.is_empty() { !restarted.is_empty() } else { restarted.contains(name) };
        let life = if was_restarted { "was restarted" } else { "kept running" };
        let limit = if self.state.is_overdue {
            "before --timeout".to_owned()
        } else {
            format!("in {:.0} s", self.state.silence.as_secs_f64())
        };
        let clause = format!("{} {life}, but {symptom} {limit}.", describe_service(name));
        match refusal.filter(|_| self.lag.is_none()) {
            Some(refusal) => format!("{clause} The command of --feed {}", refusal.failure),
            None => clause,
        }
    }

    /// Returns the options that would apply to the output. An unfinished one needs none.
    pub(crate) fn suggestions(self) -> Vec<Suggestion> {
        if self.evidence.has_input_left {
            return Vec::new();
        }
        let mut suggestions = self.difference.suggestions;
        let is_fed_by_command = self.state.inputs.iter().any(|input| input.delivery.is_by_command());
        if is_fed_by_command && self.evidence.has_missing_record {
            let waited = self.state.silence.as_secs();
            let condition =
                format!("the service has stored the record, and may need more than {waited} s to send it");
            let delay = format!("{}m", (waited * 3).div_ceil(60).max(10));
            suggestions.push(Suggestion::new(condition, "--max-delay", &delay));
        }
        suggestions
    }
}
