//! The order of the faults of a service without a test, so that a short budget finds common bugs.

use klamm_server::plan::{Action, Api, Plan, Traffic};

/// How the records arrive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Arrival {
    OneByOne,
    Backlog,
    TimedBacklog,
    Steady,
}

/// What the same fault has in common at all topics, services and offsets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Kind {
    action: Action,
    api: Api,
    arrival: Arrival,
}

/// The kinds that reveal losses. The first four together found every lossy generated service that
/// any kind found, and the next ones follow by the number of services that each found.
///
/// The generated services have no dependency, no transactions and no `acks=1`. The last kinds are
/// the only ones that test those.
const PRODUCTIVE: [Kind; 24] = [
    Kind::new(Action::CrashAfter, Api::OffsetCommit, Arrival::Backlog),
    Kind::new(Action::CrashAfter, Api::OffsetCommit, Arrival::TimedBacklog),
    Kind::new(Action::CrashWhileWritesFail, Api::Produce, Arrival::OneByOne),
    Kind::new(Action::NonRetriableError, Api::Produce, Arrival::OneByOne),
    Kind::new(Action::CrashAfter, Api::OffsetCommit, Arrival::Steady),
    Kind::new(Action::CrashAfter, Api::OffsetCommit, Arrival::OneByOne),
    Kind::new(Action::CrashBefore, Api::Produce, Arrival::OneByOne),
    Kind::new(Action::Restart, Api::OffsetCommit, Arrival::Backlog),
    Kind::new(Action::CrashBefore, Api::Produce, Arrival::Steady),
    Kind::new(Action::Restart, Api::OffsetCommit, Arrival::Steady),
    Kind::new(Action::Restart, Api::OffsetCommit, Arrival::OneByOne),
    Kind::new(Action::CrashBefore, Api::Produce, Arrival::Backlog),
    Kind::new(Action::CrashAfter, Api::Produce, Arrival::OneByOne),
    Kind::new(Action::CrashBefore, Api::OffsetCommit, Arrival::OneByOne),
    Kind::new(Action::CrashBefore, Api::Fetch, Arrival::OneByOne),
    Kind::new(Action::CrashKeepMember, Api::Fetch, Arrival::OneByOne),
    Kind::new(Action::Restart, Api::Fetch, Arrival::Steady),
    Kind::new(Action::SecondInstance, Api::Fetch, Arrival::OneByOne),
    Kind::new(Action::Restart, Api::Fetch, Arrival::OneByOne),
    Kind::new(Action::Restart, Api::Fetch, Arrival::Backlog),
    Kind::new(Action::DependencyDown, Api::Fetch, Arrival::OneByOne),
    Kind::new(Action::Custom, Api::Fetch, Arrival::OneByOne),
    Kind::new(Action::Failover, Api::Produce, Arrival::OneByOne),
    Kind::new(Action::TransactionTimeout, Api::EndTxn, Arrival::OneByOne),
];

impl Kind {
    const fn new(action: Action, api: Api, arrival: Arrival) -> Self {
        Self { action, api, arrival }
    }

    /// Returns the kind of a plan's first fault.
    fn of(plan: &Plan) -> Self {
        let arrival = match plan.traffic() {
            None => Arrival::OneByOne,
            Some(Traffic::Backlog) => Arrival::Backlog,
            Some(Traffic::TimedBacklog(_)) => Arrival::TimedBacklog,
            Some(Traffic::Steady(_)) => Arrival::Steady,
        };
        Self::new(plan.0[0].action, plan.0[0].point.api, arrival)
    }
}

/// The productive kinds that have not had their turn, with the highest yield first.
pub(crate) struct Priorities(Vec<Kind>);

impl Priorities {
    pub(crate) fn new() -> Self {
        Self(PRODUCTIVE.to_vec())
    }

    /// Takes one item of each of these kinds from `queue`, up to `limit`.
    pub(crate) fn take<T: AsRef<Plan>>(&mut self, queue: &mut Vec<T>, limit: usize) -> Vec<T> {
        let mut taken = Vec::new();
        for kind in std::mem::take(&mut self.0) {
            match queue.iter().position(|item| Kind::of(item.as_ref()) == kind) {
                Some(index) if taken.len() < limit => taken.push(queue.remove(index)),
                _ => self.0.push(kind),
            }
        }
        taken
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plans(tokens: &[&str]) -> Vec<std::sync::Arc<Plan>> {
        tokens.iter().map(|token| token.parse::<Plan>().unwrap().into()).collect()
    }

    #[test]
    fn each_productive_kind_has_one_turn_and_no_plan_is_dropped() {
        let (outage, crash) = ("brokers-down@Produce:app:out:0:1", "crash-before@Produce:app:out:0:1");
        let rejected = ["non-retriable-error@Produce:app:a:0:1", "non-retriable-error@Produce:app:b:0:1"];
        let mut queue = plans(&[outage, crash, rejected[0], rejected[1]]);
        let mut priorities = Priorities::new();
        assert_eq!(priorities.take(&mut queue, 1), plans(&[rejected[0]]));
        assert_eq!(priorities.take(&mut queue, 9), plans(&[crash]));
        assert_eq!(queue, plans(&[outage, rejected[1]]));
    }
}
