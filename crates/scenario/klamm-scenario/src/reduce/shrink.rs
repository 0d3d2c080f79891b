//! Removes what a finding does not need from a draft, and makes the rest easier to read.

use std::time::Duration;

use crate::{Line, Options, Value};
use klamm_common::shrink::remove_chunks;
use klamm_diagnosis::{Cause, Departure};
use klamm_sorted::{SortedMap, SortedSet};

use crate::reduce::draft::{Draft, Step};
use crate::reduce::trial::{Repeated, Trials};

/// Its first line differs from that of release 0.6.0, whose files the parser upgrades.
const COMMENT: &str = "// Created by `klamm scenario from`.\n\
    // This repeats what the clients did in a recording. It does not test the application.\n";
const INFERRED_POLL_TIMEOUT: &str =
    "The consumer sent no reason when it left its group. Its poll timeout is inferred from the timing.";

/// The durations that a pause is rounded to, in milliseconds.
const ROUND_PAUSES: [u64; 8] = [100, 1_000, 2_000, 5_000, 10_000, 15_000, 30_000, 60_000];

/// Shrinks a draft, and returns its text after it has passed as `klamm scenario run` runs it.
pub(crate) fn shrink(trials: Trials<'_>, best: Repeated) -> Result<String, String> {
    let mut shrinker = Shrinker { trials, best };
    // The settings go last, so that the steps also cause the finding with the user's settings.
    shrinker.remove_steps(|step| !step.is_header());
    shrinker.merge_consumers();
    shrinker.wait_for_results();
    shrinker.remove_steps(|step| !step.is_header());
    shrinker.remove_steps(Step::is_header);
    shrinker.remove_properties();
    shrinker.round_numbers();
    shrinker.finish()
}

struct Shrinker<'a> {
    trials: Trials<'a>,
    best: Repeated,
}

impl Shrinker<'_> {
    fn steps(&self) -> &[Step] {
        &self.best.draft.steps
    }

    /// Keeps a change if the draft still has the finding, and no further step fails unexpectedly.
    fn try_change(&mut self, change: &dyn Fn(&mut Vec<Step>)) -> bool {
        let mut draft = self.best.draft.clone();
        change(&mut draft.steps);
        let has_record = |draft: &Draft| draft.steps.iter().any(|step| step.must_succeed);
        if draft == self.best.draft
            || has_record(&draft) != has_record(&self.best.draft)
            || self.trials.is_exhausted()
        {
            return false;
        }
        let Some(repeated) = self.trials.run(draft) else { return false };
        let is_valid = count_invalid(&repeated) <= count_invalid(&self.best)
            && has_record(&repeated.draft) == has_record(&self.best.draft);
        if is_valid {
            self.best = repeated;
        }
        is_valid
    }

    /// Removes steps of one kind until none can go.
    fn remove_steps(&mut self, is_candidate: fn(&Step) -> bool) {
        let candidates = |steps: &[Step]| -> Vec<usize> {
            (1..steps.len() - 1).filter(|at| is_candidate(&steps[*at])).collect()
        };
        loop {
            let len = self.steps().len();
            remove_chunks(candidates(self.steps()).len(), &mut |chunk| {
                let is_removed = self.try_change(&|steps| {
                    for at in candidates(steps)[chunk.clone()].iter().rev() {
                        steps.remove(*at);
                    }
                });
                is_removed.then(|| candidates(self.steps()).len())
            });
            if self.steps().len() == len {
                return;
            }
        }
    }

    /// Calls `visit` with the index of each step. A change can also remove invalid steps.
    fn for_each_step(&mut self, visit: fn(&mut Self, usize)) {
        let mut at = 0;
        while at < self.steps().len() {
            visit(self, at);
            at += 1;
        }
    }

    fn try_edit(&mut self, at: usize, edit: &dyn Fn(&mut Step)) -> bool {
        self.try_change(&|steps| steps.get_mut(at).map_or((), edit))
    }

    /// Lets one consumer take the place of each other one.
    fn merge_consumers(&mut self) {
        let consumers = self.best.draft.clients("consumer");
        for other in consumers.iter().skip(1) {
            let mut draft = self.best.draft.clone();
            draft.rename_client(other, &consumers[0]);
            self.try_change(&|steps| steps.clone_from(&draft.steps));
        }
    }

    /// Replaces steps by those that wait for their result, which makes most pauses unnecessary.
    fn wait_for_results(&mut self) {
        self.for_each_step(|shrinker, at| {
            shrinker.try_edit(at, &|step| match &*step.line.keyword {
                "send" => step.line.keyword = "produce".to_owned(),
                "begin-stop" => step.line.keyword = "stop".to_owned(),
                _ => step.remove_prop("wait"),
            });
        });
        let last = self.steps().len() - 1;
        if self.steps()[last - 1].pause().is_some() && !self.try_change(&|steps| drop(steps.remove(last - 1)))
        {
            self.try_change(&|steps| {
                steps[last].line.keyword = "expect-eventually".to_owned();
                steps.remove(last - 1);
            });
        }
    }

    fn remove_properties(&mut self) {
        self.for_each_step(|shrinker, at| {
            let step = shrinker.steps()[at].clone();
            let mut names: Vec<_> = step.line.props.iter().map(|(name, _)| name).collect();
            // Without these properties, the steps would describe another failure.
            names.retain(|name| match name.as_str() {
                _ if step.stands_for.is_some() => false,
                "as" => true,
                "reset" | "survives" => false,
                "replicas" => !shrinker.steps().iter().any(names_node),
                _ => step.fault.is_none(),
            });
            remove_chunks(names.len(), &mut |chunk| {
                let is_removed = shrinker.try_edit(at, &|step| {
                    names[chunk.clone()].iter().for_each(|name| step.remove_prop(name))
                });
                is_removed.then(|| {
                    names.drain(chunk);
                    names.len()
                })
            });
        });
        self.try_change(&|steps| {
            steps.retain(|step| step.line != Line::new("cluster") && step.line != Line::new("config"))
        });
    }

    fn round_numbers(&mut self) {
        self.for_each_step(|shrinker, at| {
            if shrinker.steps()[at].line.props.iter().any(|(name, _)| name == "retries") {
                shrinker.try_edit(at, &|step| step.set_prop("retries", 1));
            }
            let Some(pause) = shrinker.steps()[at].pause() else { return };
            // A shorter pause can suffice, but would not show which timeout it exceeds.
            let is_timeout = shrinker.steps()[at - 1].stands_for.is_some();
            for round in ROUND_PAUSES.map(Duration::from_millis) {
                if is_timeout && round < pause {
                    continue;
                }
                if shrinker.try_edit(at, &|step| *step = Step::advance(round)) || round >= pause {
                    return;
                }
            }
        });
    }

    fn finish(mut self) -> Result<String, String> {
        let Repeated { mut draft, finding, failed_steps } = self.best;
        for failed in &failed_steps {
            if let Some(error) = failed.failure.error() {
                draft.steps[failed.line - 1].set_prop("error", error);
            }
        }
        draft.steps[0].set_prop("title", finding.cause_detail.as_ref().map(Cause::title).unwrap_or_default());
        let mut named = draft.clone();
        if let (Some(expect), Some(record)) = (named.steps.last_mut(), &finding.record) {
            expect.line.block[0] = expect.line.block[0].clone().arg(record.trim_start_matches("value="));
        }
        let mut reason = "the finding does not recur after the records and clients are renamed".to_owned();
        for mut draft in [named, draft] {
            rename(&mut draft);
            let Some(repeated) = self.trials.run(draft) else { continue };
            let text = comments(&repeated.draft, self.trials.wanted_departure()) + &repeated.draft.render();
            let reports = crate::run(
                "scenario",
                &text,
                Options { experiments: crate::Experiments::Never, ..Options::default() },
            )
            .map_err(|error| error.to_string())?;
            let Some(failure) =
                reports.iter().flat_map(|report| &report.entries).find_map(|entry| entry.failures.first())
            else {
                return Ok(text);
            };
            reason =
                format!("the scenario has the finding, but fails: {}: {}", failure.subject, failure.actual);
        }
        Err(reason)
    }
}

/// Returns the number of failed steps that the property `error` cannot describe.
fn count_invalid(repeated: &Repeated) -> usize {
    repeated.failed_steps.iter().filter(|failed| failed.failure.error().is_none()).count()
}

fn names_node(Step { line, .. }: &Step) -> bool {
    let props =
        line.props.iter().filter(|(name, _)| matches!(name.as_str(), "from" | "to" | "broker" | "node"));
    line.args.iter().chain(props.map(|(_, value)| value)).any(|value| matches!(value.value, Value::Int(_)))
}

/// Returns the comments at the top of a scenario.
fn comments(draft: &Draft, departure: Option<Departure>) -> String {
    let mut notes: SortedSet<&str> = draft.steps.iter().filter_map(|step| step.stands_for).collect();
    notes.extend((departure == Some(Departure::LeftAtPollInterval)).then_some(INFERRED_POLL_TIMEOUT));
    let mut text = COMMENT.to_owned();
    for note in notes {
        text.extend(["// ", note, "\n"]);
    }
    text
}

/// Names the remaining records `a`, `b` and so on, and the clients `p`, `p2`, `c` and so on.
fn rename(draft: &mut Draft) {
    for keyword in ["producer", "consumer"] {
        for (number, old) in (1..).zip(draft.clients(keyword)) {
            let initial = &keyword[..1];
            draft.rename_client(
                &old,
                &if number == 1 { initial.into() } else { format!("{initial}{number}").into() },
            );
        }
    }
    let mut records = SortedMap::new();
    let mut letters = 'a'..='z';
    for Step { line, .. } in &mut draft.steps {
        if let ("send" | "produce" | "resend", Some(record)) = (&*line.keyword, line.args.get_mut(1)) {
            let numbered = format!("r{}", records.len());
            records
                .entry(record.value.to_string())
                .or_insert_with(|| letters.next().map_or(numbered, String::from));
        }
        let record = match line.block.first_mut() {
            Some(expectation) => expectation.args.last_mut(),
            None => line.args.get_mut(1),
        };
        if let Some(record) = record
            && let Some(new) = records.get(&record.value.to_string())
        {
            record.value = new.into();
        }
    }
}
