//! Findings about unavailable or lagging controllers.

use super::{Area, Finding, RuleContext, Severity, Subject, list};
use crate::doctor::observed::{Quorum, Voter};

/// The command that starts a controller. Run it on the controller's host, in the Kafka installation
/// directory.
const START_CONTROLLER: &str = "bin/kafka-server-start.sh -daemon config/controller.properties";
/// Maximum lag in metadata records, used if Kafka reports no catch-up timestamps.
const MAX_LAG_RECORDS: i64 = 1_000;

pub(super) fn unavailable(context: RuleContext<'_>) -> Option<Finding> {
    let Quorum::Unavailable(reason) = &context.observed.quorum else { return None };
    Some(Finding {
        kind: "no-controller",
        severity: Severity::Critical,
        area: Area::Controllers,
        title: "The controller quorum is not responding".to_owned(),
        impact: "Brokers keep serving with their cached metadata, but leader elections, ISR changes and \
             topic creation are not possible. If a broker stops, the partitions that it leads go \
             offline.",
        since: None,
        subjects: vec![Subject::new("controllers", reason)],
        advice: "Check that a majority of the controllers is running, and that they and the brokers can reach each \
             other. Start those that have stopped."
            .to_owned(),
        // Kafka's tools cannot help, because brokers forward their requests to the controllers.
        commands: vec![START_CONTROLLER.to_owned()],
        fallback: None,
    })
}

pub(super) fn lagging(context: RuleContext<'_>) -> Option<Finding> {
    let Quorum::Available { leader, voters } = &context.observed.quorum else { return None };
    let allowed =
        i64::try_from(context.thresholds.controller_seconds).unwrap_or(i64::MAX).saturating_mul(1_000);
    // Kafka reports catch-up timestamps since 3.3.
    let has_times = voters.iter().any(|voter| voter.caught_up.is_some());
    let is_lagging = |voter: &&Voter| match voter.lag_ms {
        _ if voter.id == *leader => false,
        Some(lagging) => lagging > allowed,
        None => has_times || voter.lag_records.is_none_or(|lag| lag > MAX_LAG_RECORDS),
    };
    let lagging: Vec<_> = voters.iter().filter(is_lagging).collect();
    if lagging.is_empty() {
        return None;
    }
    let subject = |voter: &&Voter| {
        let detail = match (voter.lag_ms, voter.lag_records) {
            (Some(millis), Some(records)) => format!("{} s and {records} records behind", millis / 1_000),
            (None, Some(records)) => format!("{records} records behind"),
            (_, None) => "no contact since the current leader was elected".to_owned(),
        };
        Subject::new(format!("controller {}", voter.id), detail)
    };
    Some(Finding {
        kind: "controller-behind",
        severity: Severity::Warning,
        area: Area::Controllers,
        title: format!("Controller {} is lagging", list(lagging.iter().map(|voter| voter.id))),
        impact: "The metadata log has fewer up-to-date copies than it should. If a majority of the \
             controllers is lost, no metadata changes are possible.",
        since: lagging.iter().filter_map(|voter| voter.caught_up).min(),
        subjects: lagging.iter().map(subject).collect(),
        advice:
            "Check that the controller is running and can reach the other controllers, and check its log."
                .to_owned(),
        commands: vec![context.tool("kafka-metadata-quorum").raw_args("describe --replication").text()],
        fallback: None,
    })
}
