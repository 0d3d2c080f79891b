//! Translates the ways in which a consumer loses its partition into its settings and steps.

use std::time::Duration;

use crate::Line;
use klamm_diagnosis::Departure;
use klamm_diagnosis::activity::{Action, Ending, Operation};

use crate::reduce::clients::{SETTLE_TIME, whole_millis};
use crate::reduce::cluster::Cluster;
use crate::reduce::draft::{OptionalProp as _, Step};

/// The name of the consumer that only joins the group.
pub(crate) const PEER: &str = "peer";

/// The default of `group.consumer.max.session.timeout.ms`.
const MAX_SESSION_TIMEOUT: Duration = Duration::from_secs(60);
/// The time by which a step outlasts a timeout.
const MARGIN: Duration = Duration::from_secs(1);

const FROZEN: &str =
    "`frozen` stands for a consumer that sent no heartbeats while its process paused or the clock advanced.";
const BUSY: &str = "`busy` stands for a consumer that did not rejoin, for example during a slow handler.";
const REBALANCE: &str = "`force-rebalance` stands for a member that rejoined, or another one that left.";

pub(crate) const fn is_rebalance(ending: Ending) -> bool {
    matches!(ending, Ending::OtherMemberJoins | Ending::Rebalance { .. })
}

fn has(operations: &[Operation], ending: Ending) -> bool {
    operations.iter().any(|operation| matches!(operation.action, Action::End(other) if other == ending))
}

/// Returns `true` if the scenario's consumers get the recording's `max.poll.interval.ms`.
pub(crate) fn has_short_poll_interval(operations: &[Operation]) -> bool {
    has(operations, Ending::Stall) || has(operations, Ending::MissRebalance)
}

/// Returns the time within which a consumer's session expires.
pub(crate) fn session_timeout(cluster: &Cluster) -> Duration {
    cluster.membership.and_then(|membership| membership.session_timeout).unwrap_or(MAX_SESSION_TIMEOUT)
}

/// Returns the declaration of the consumers, without a name.
pub(crate) fn consumer(cluster: &Cluster, operations: &[Operation], group: &str) -> Line {
    let line = Line::new("consumer").prop("group", group);
    let Some(membership) = cluster.membership else { return line };
    let interval = membership.max_poll_interval;
    let line = line
        .optional("max-poll-interval", has_short_poll_interval(operations).then_some(interval))
        .optional("metadata-max-age", cluster.scope.is_added.then_some(Duration::from_secs(1)))
        .optional("instance", has(operations, Ending::Replace).then_some("static"));
    match (cluster.departure, membership.session_timeout) {
        // The held requests must neither time out nor let the session expire.
        (Some(Departure::RebalanceTimeout), _) => line
            .prop("session-timeout", interval + SETTLE_TIME)
            .prop("request-timeout", interval + SETTLE_TIME),
        (_, Some(timeout)) => line
            .prop("session-timeout", timeout)
            .prop("heartbeat", whole_millis(timeout / 3).min(Duration::from_secs(3))),
        // Only an eager rebalance revokes the only partition.
        (Some(Departure::OtherMemberJoined | Departure::Rebalance), None) => line,
        (_, None) => line.prop("protocol", "consumer"),
    }
}

/// Returns the steps with which a consumer loses its partition.
pub(crate) fn steps(cluster: &Cluster, ending: Ending, consumer: &str) -> Vec<Step> {
    let interval = cluster.membership.map(|membership| membership.max_poll_interval).unwrap_or_default();
    let stand_in = |line: Line, comment| Step { stands_for: Some(comment), ..line.into() };
    let hold = |name: &str| Line::new("fault").prop("client", consumer).prop("do", "hold").prop("as", name);
    let subscribe = || Line::new("subscribe").arg(PEER).arg(&*cluster.scope.partition.topic);
    let poll = |within: Duration| Line::new("poll").arg(PEER).prop("within", within).prop("wait", false);
    match ending {
        Ending::Leave => vec![Line::new("unsubscribe").arg(consumer).into()],
        Ending::Disconnect | Ending::Replace | Ending::Restart => {
            vec![Line::new("kill-consumer").arg(consumer).into()]
        }
        Ending::Stall => vec![Step::advance(interval + MARGIN)],
        Ending::Freeze => vec![
            stand_in(hold("frozen"), FROZEN),
            Step::advance(session_timeout(cluster) + MARGIN),
            Line::new("heal").arg("frozen").into(),
        ],
        Ending::MissRebalance => vec![
            stand_in(hold("busy"), BUSY),
            subscribe().into(),
            poll(interval + SETTLE_TIME).into(),
            Step::advance(interval + MARGIN),
            Line::new("heal").arg("busy").into(),
        ],
        Ending::OtherMemberJoins => vec![subscribe().into(), poll(SETTLE_TIME).into()],
        Ending::Rebalance { may_be_injected: false } => {
            let group = cluster.scope.group.clone().unwrap_or_default();
            vec![stand_in(Line::new("force-rebalance").arg(group), REBALANCE)]
        }
        // The fault has its own step.
        Ending::Evicted | Ending::Rebalance { may_be_injected: true } => Vec::new(),
    }
}
