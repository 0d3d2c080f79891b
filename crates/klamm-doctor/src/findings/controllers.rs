//! Findings about unavailable or lagging controllers.

use super::{Area, Case, Finding, Severity, Subject, list};
use crate::observed::{Quorum, Voter};

/// The command that starts a controller. Run it on the controller's host, in the Kafka installation
/// directory.
const START: &str = "bin/kafka-server-start.sh -daemon config/controller.properties";
/// Maximum lag in metadata records, used if Kafka reports no catch-up timestamps.
const RECORDS: i64 = 1_000;

pub(super) fn silent(case: Case<'_>) -> Option<Finding> {
    let Quorum::Silent(why) = &case.seen.quorum else { return None };
    Some(Finding {
        kind: "no-controller",
        severity: Severity::Critical,
        area: Area::Controllers,
        title: "The controller quorum is not responding".to_owned(),
        meaning: "Brokers keep serving with their cached metadata, but leader elections, ISR changes and \
             topic creation are not possible. If a broker stops, the partitions that it leads go \
             offline.",
        since: None,
        subjects: vec![Subject::new("controllers", why)],
        advice: "Start the controllers on their hosts, until a majority is running and they can reach \
             each other."
            .to_owned(),
        // Kafka's tools cannot help, because brokers forward their requests to the controllers.
        commands: vec![START.to_owned()],
        otherwise: None,
    })
}

pub(super) fn late(case: Case<'_>) -> Option<Finding> {
    let Quorum::Seen { leader, voters } = &case.seen.quorum else { return None };
    let allowed = i64::try_from(case.limits.controller_seconds).unwrap_or(i64::MAX).saturating_mul(1_000);
    // Kafka reports catch-up timestamps since 3.3.
    let has_times = voters.iter().any(|voter| voter.caught_up.is_some());
    let is_late = |voter: &&Voter| match voter.late {
        _ if voter.id == *leader => false,
        Some(late) => late > allowed,
        None => has_times || voter.behind > RECORDS,
    };
    let late: Vec<_> = voters.iter().filter(is_late).collect();
    if late.is_empty() {
        return None;
    }
    let subject = |voter: &&Voter| {
        let detail = match voter.late {
            Some(late) => format!("{} s and {} records behind", late / 1_000, voter.behind),
            None => "no contact since the current leader was elected".to_owned(),
        };
        Subject::new(format!("controller {}", voter.id), detail)
    };
    Some(Finding {
        kind: "controller-behind",
        severity: Severity::Warning,
        area: Area::Controllers,
        title: format!("Controller {} is lagging", list(late.iter().map(|voter| voter.id))),
        meaning: "The metadata log has fewer up-to-date copies than it should. If a majority of the \
             controllers is lost, no metadata changes are possible.",
        since: late.iter().filter_map(|voter| voter.caught_up).min(),
        subjects: late.iter().map(subject).collect(),
        advice: "Check that the controller is running and can reach the other controllers, then restart it."
            .to_owned(),
        commands: vec![case.tool("kafka-metadata-quorum").words("describe --replication").text()],
        otherwise: None,
    })
}
