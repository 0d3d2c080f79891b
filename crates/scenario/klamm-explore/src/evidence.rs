//! The facts about one run that a verdict can depend on.

use std::time::Duration;

use klamm_diagnosis::{Finding, FindingKind, Guarantee, Severity};
use klamm_server::plan::Step;
use klamm_wire::ErrorCode;

use crate::backlog::Backlog;
use crate::discovery::Test;
use crate::run::Run;
use crate::runner::Ending;
use crate::service::ServiceEvidence;

/// What one run has shown, beyond what the run without faults has too.
#[derive(Debug, Clone, Default)]
pub(crate) struct Evidence {
    /// All faults of the plan fired.
    pub(crate) has_fired: bool,
    /// A scenario has not run to its end, or not all of it could be checked.
    pub(crate) is_unfinished: bool,
    /// The test failed, skipped itself or timed out.
    pub(crate) has_failed: bool,
    pub(crate) has_timed_out: bool,
    /// An acknowledged record is gone, or a group moved past a record that it never fetched.
    pub(crate) has_lost_record: bool,
    /// The latter.
    pub(crate) has_skipped_record: bool,
    /// A group moved past a record that it never fetched, perhaps on purpose.
    pub(crate) has_jump: bool,
    /// A send failed, and its record was never written.
    pub(crate) has_unwritten_record: bool,
    /// In addition, the producer was closed or gave up.
    pub(crate) has_abandoned_record: bool,
    /// In addition, it gave up: the error was not retriable, or it wrote later records.
    pub(crate) has_dropped_record: bool,
    /// A fault killed a service, which may have written its records again with other contents.
    pub(crate) was_killed: bool,
    /// The test's failure message names the broker's error for every unwritten record.
    pub(crate) names_broker_error: bool,
    /// A record was written or processed twice, or out of order.
    pub(crate) has_duplicate: bool,
    /// A group fetched a record again that it may not have processed before.
    pub(crate) has_refetch: bool,
    /// A consumer keeps returning to one record.
    pub(crate) has_looping_consumer: bool,
    /// If records were left to write, fetch or commit, the time since the last progress on them.
    pub(crate) stall: Option<Duration>,
    /// All input was committed, and some output was never sent. This only selects a fix.
    pub(crate) lacks_only_output: bool,
    /// The time for which the test went on without any progress.
    pub(crate) idle: Duration,
    /// The part of that which exceeds the same time without faults.
    pub(crate) extra_wait: Duration,
    /// The time from the start of the last fault to the test's failure.
    pub(crate) since_fault: Duration,
    /// A guess: the affected client is the test's own.
    pub(crate) looks_like_own_client: bool,
    /// The progress and the output of a service without a test.
    pub(crate) service: Option<ServiceEvidence>,
}

impl Evidence {
    /// Reduces a run whose new findings are known. Without `test`, it is compared with nothing.
    pub(crate) fn of(run: &Run, has_fired: bool, test: Option<&Test>) -> Self {
        let mut evidence = Self {
            has_fired,
            is_unfinished: run.scenario().is_some_and(|scenario| scenario.unfinished.is_some()),
            has_failed: run.result.ending != Ending::Passed || run.has_skipped,
            has_timed_out: run.result.ending == Ending::TimedOut,
            was_killed: run.journal.fired.iter().any(kills_service),
            since_fault: Duration::from_millis(run.decided_ms().saturating_sub(run.journal.fired_at_ms)),
            ..Self::default()
        };
        for finding in &run.new_findings {
            evidence.add(finding);
        }
        evidence.names_broker_error = evidence.has_unwritten_record && names_all_send_errors(run);
        if let Some(test) = test {
            let (backlog, usual) =
                (Backlog::of(run, &test.reference), Backlog::of(&test.reference, &test.reference));
            (evidence.stall, evidence.idle) = (backlog.stall, backlog.idle);
            evidence.lacks_only_output = backlog.lacks_only_output;
            evidence.extra_wait = backlog.idle.saturating_sub(usual.idle);
            evidence.looks_like_own_client = test.own_clients.are_affected_in(run, &test.reference);
        }
        evidence
    }

    /// Returns whether a record that was never written is the only sign of a loss, because the test
    /// passed and no output was compared.
    pub(crate) fn has_unnoticed_drop(&self) -> bool {
        let is_compared = self.service.as_ref().is_some_and(|service| service.is_compared);
        let is_unwritten = self.has_dropped_record || self.has_abandoned_record;
        is_unwritten && !self.has_failed && !self.has_lost_record && !is_compared
    }

    pub(crate) fn add(&mut self, finding: &Finding) {
        let is_conclusive = finding.severity > Severity::Note;
        match finding.kind {
            FindingKind::RecordLost => self.has_lost_record |= is_conclusive,
            FindingKind::RecordsSkipped => {
                self.has_jump = true;
                self.has_skipped_record |= is_conclusive;
                self.has_lost_record |= is_conclusive;
            }
            FindingKind::RecordsRedelivered => self.has_refetch = true,
            FindingKind::ConsumerStuck => self.has_looping_consumer |= is_conclusive,
            _ => {}
        }
        self.has_duplicate |= finding.breaks == Some(Guarantee::ExactlyOnce);
        if let Some(send) = finding.failed_send() {
            self.has_unwritten_record = true;
            self.has_abandoned_record |= is_conclusive;
            self.has_dropped_record |= send.is_final;
        }
    }
}

fn kills_service(step: &Step) -> bool {
    use klamm_server::plan::Action::{CrashAfter, CrashBefore, CrashKeepMember, CrashWhileWritesFail};
    matches!(step.action.base(), CrashBefore | CrashAfter | CrashKeepMember | CrashWhileWritesFail)
}

fn names_all_send_errors(run: &Run) -> bool {
    let mut sends = run.new_findings.iter().filter_map(Finding::failed_send);
    sends.all(|send| send.error.is_some_and(|error| names_error(run, error)))
}

/// Returns whether a test's failure message has an error code's name as any client spells it, such
/// as `INVALID_RECORD` or `InvalidRecordException`, or Kafka's description of it.
pub(crate) fn names_error(run: &Run, error: ErrorCode) -> bool {
    let Ending::Failed(message) = &run.result.ending else { return false };
    // sarama and KafkaJS have only the description (`Errors.message`), and aiokafka does not know
    // INVALID_RECORD.
    let descriptions: &[&str] = match error {
        ErrorCode::InvalidRecord => &["record has failed the validation", "UnknownError"],
        ErrorCode::InvalidTimestamp => &["timestamp of the message is out of acceptable range"],
        ErrorCode::NotEnoughReplicas => &["fewer in-sync replicas than required"],
        _ => &[],
    };
    let message = letters(message);
    let mut spellings = descriptions.iter().copied().chain(error.message()).chain([error.name()]);
    spellings.any(|spelling| message.contains(&letters(spelling)))
}

fn letters(text: &str) -> String {
    text.chars().filter(char::is_ascii_alphabetic).map(|letter| letter.to_ascii_lowercase()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_is_recognized_as_each_client_spells_it() {
        for (message, expected) in [
            ("KafkaException: KafkaError{code=INVALID_RECORD,val=87}", true),
            ("org.apache.kafka.common.InvalidRecordException", true),
            ("[87] Invalid Record: this record has failed", true),
            (
                "kafka server: This record has failed the validation on broker and hence will be rejected",
                true,
            ),
            ("aiokafka.errors.UnknownError: [Error -1] UnknownError", true),
            ("KafkaException: errors: [INVALID_TIMESTAMP]", false),
        ] {
            let mut run = Run::default();
            run.result.ending = Ending::Failed(message.to_owned());
            assert_eq!(names_error(&run, ErrorCode::InvalidRecord), expected, "{message}");
        }
    }
}
