//! Runs one step, or passes it to the module for its kind.

use klamm_common::Timestamp;
use std::sync::Arc;
use std::time::Duration;

use klamm_world::{Command, LinkSettings};

use super::consumer::Consumer;
use super::producer::Producer;
use super::step_error::StepError;
use super::{Runner, SKIP_IDLE_THRESHOLD, observe, result_lines};
use crate::backend::Backend;
use crate::report::Failure;
use crate::step::{AdminOp, Resource, Step, Wait};

impl<T: Backend> Runner<T> {
    pub(super) fn step(&mut self, step: &Step) -> Vec<Failure> {
        let now = self.backend.now();
        let mut failures: Vec<Failure> = Vec::new();
        match step {
            Step::Note(_) => {}
            Step::SimulateApplication { steps, consumer } => {
                return self.simulate_application(steps, consumer.as_deref());
            }
            Step::Producer(spec) => {
                if let Some(failure) = self.register_client(&spec.name, spec.credentials.as_ref()) {
                    return vec![failure];
                }
                let producer = Producer::new(self.next_client, spec.clone(), Arc::clone(&self.supplied));
                self.producers.insert(spec.name.clone(), producer);
                self.next_client += 1;
            }
            Step::Consumer(spec) => {
                self.declare_member(spec);
                if let Some(failure) = self.register_client(&spec.name, spec.credentials.as_ref()) {
                    return vec![failure];
                }
                let consumer = Consumer::new(self.next_client, spec.clone(), Arc::clone(&self.supplied));
                self.consumers.insert(spec.name.clone(), consumer);
                self.next_client += 1;
            }
            Step::Send { send, wait } => {
                let topic_id = self.current_topic_id(&send.to);
                if let Some(producer) = self.producers.get_mut(&send.client) {
                    producer.send(send, topic_id, now);
                }
                self.poll_clients();
                if let Some(wait) = wait {
                    return self.await_results(&send.client, &send.records, wait);
                }
            }
            Step::Resend { client, records } => {
                if let Some(producer) = self.producers.get_mut(client) {
                    producer.resend(records, now);
                }
            }
            Step::Await { client, records, wait, .. } if !records.is_empty() => {
                return self.await_results(client, records, wait);
            }
            Step::Await { client, unchecked, wait, .. } => {
                let pending = self.producers.get(client).map(Producer::pending).unwrap_or_default();
                return self.await_results(
                    client,
                    if pending.is_empty() { unchecked } else { &pending },
                    wait,
                );
            }
            Step::Transaction(transaction) => failures = self.transaction(transaction),
            Step::Consume(spec) => {
                if let Some(consumer) = self.consumers.get_mut(&spec.client) {
                    consumer.consume(spec, now);
                }
                self.poll_clients();
                if !spec.wait {
                    return Vec::new();
                }
                let is_done = |runner: &Self| {
                    runner.consumers.get(&spec.client).is_none_or(|consumer| !consumer.is_reading())
                };
                let brokers = self.backend.brokers().len();
                let timeout = self.consumers.get(&spec.client).map(|consumer| consumer.read_timeout(brokers));
                self.wait(timeout.unwrap_or_default().max(Duration::from_secs(120)), is_done);
                let position =
                    self.consumers.get(&spec.client).and_then(|consumer| consumer.position(&spec.partition));
                let error =
                    position.and_then(|position| position.error.clone()).unwrap_or(StepError::Pending);
                if !error.is_named(&spec.error) {
                    let subject = format!("{} reads {}", spec.client, spec.partition);
                    return vec![Failure::of_result(subject, &spec.error, &error)];
                }
            }
            Step::ListOffsets(spec) => failures = self.list_offsets(spec),
            Step::Load { client, load } => {
                let topic_id = self.current_topic_id(&load.to);
                if let Some(producer) = self.producers.get_mut(client) {
                    producer.start_load(load, topic_id, now);
                }
            }
            Step::EndLoad { client, wait, within } => failures = self.end_load(client, *wait, *within),
            Step::Member { client, op, error, min_records, wait, timeout } => {
                return self.run_member_op(client, op, error, *min_records, *wait, *timeout);
            }
            Step::ShareConsumer { name, group, credentials } => {
                if let Some(failure) = self.register_client(name, credentials.as_ref()) {
                    return vec![failure];
                }
                self.declare_share(name, group);
            }
            Step::Share(step) => failures = self.share(step),
            Step::MemberRequest(claim) => failures = self.member_request(claim),
            Step::KillMember(client) => self.end_member(client),
            // The planner does not know how much time a session's earlier steps have taken.
            Step::Advance(time) if now + *time == Timestamp::MAX => {
                let left = Timestamp::MAX.since(now).as_secs() / 86_400;
                let actual = format!("only {left} days are left; advance by less, or start a new cluster");
                return vec![Failure::new("time", "a time within the clock's range", actual)];
            }
            Step::Advance(time) if self.jump_clock(*time) => {}
            Step::Advance(time) if *time >= SKIP_IDLE_THRESHOLD => self.skip_time(*time),
            Step::Advance(time) => self.run_for(*time),
            Step::AdvanceTo(time) => {
                let at = self.started_at + *time;
                if at + self.clock_tolerance() < now {
                    return vec![Failure::new(
                        "time",
                        format!("at most {}", observe::time(*time)),
                        format!("already {}", observe::time(now.since(self.started_at))),
                    )];
                }
                if !self.jump_clock(at.since(now)) {
                    self.run_for(at.since(now));
                }
            }
            Step::Settle(within) => {
                if !self.settle(*within + self.backend.tolerance()) {
                    let unsettled = self.describe_unsettled();
                    return vec![Failure::new("all replicas", "in sync, with identical logs", unsettled)];
                }
            }
            Step::Inject(all) => failures = self.inject(all),
            Step::FailOver(partition) => failures = self.fail_over(partition),
            Step::RollingRestart => failures = self.rolling_restart(),
            Step::RecreateTopic(topic) => failures = self.recreate_topic(topic),
            Step::MoveGroupCoordinator(group) => {
                failures = self
                    .move_coordinator(&format!("group {group}"), |world| world.group_coordinator_move(group))
            }
            Step::MoveTransactionCoordinator(id) => {
                let subject = format!("transactional id {id}");
                failures = self.move_coordinator(&subject, |world| world.transaction_coordinator_move(id));
            }
            Step::Heal(names) => self.heal(names),
            Step::AwaitFired { name, times, within } => {
                if !self.wait(*within + self.backend.tolerance(), |runner| runner.fired(name) >= *times) {
                    let actual = format!("fired {} times", self.fired(name));
                    return vec![Failure::new(
                        format!("fault `{name}`"),
                        format!("fired {times} times"),
                        actual,
                    )];
                }
            }
            Step::Stop(nodes) => {
                nodes.iter().for_each(|node| self.backend.command(Command::Stop(*node)));
                let combined =
                    self.backend.with_world(|world| world.settings().combined.clone()).unwrap_or_default();
                let controllers: Vec<_> =
                    nodes.iter().filter_map(|node| combined.controller_of(*node)).collect();
                let stopped =
                    |runner: &Self| nodes.iter().chain(&controllers).all(|node| !runner.backend.is_up(*node));
                // Without a quorum, a broker gives up after five minutes. Its controller stops
                // next.
                let timeout = Duration::from_secs(if controllers.is_empty() { 300 } else { 330 });
                if !self.wait(timeout, stopped) {
                    return vec![Failure::new(
                        "stop",
                        "graceful shutdown within 5 minutes",
                        "a node is still running",
                    )];
                }
            }
            Step::Link { from, to, latency, jitter, one_way } => {
                let link = LinkSettings { latency: *latency, jitter: *jitter };
                self.backend.command(Command::SetLink { from: *from, to: *to, link });
                if !one_way {
                    self.backend.command(Command::SetLink { from: *to, to: *from, link });
                }
            }
            Step::Admin { op, wait: false, .. } => {
                if !self.send_admin_without_waiting(op) {
                    return vec![Failure::new(
                        "the admin request",
                        "sent to a broker",
                        "no broker is reachable",
                    )];
                }
            }
            Step::Admin { op, error, wait: true } => {
                let outcome = self.admin(op);
                if let Some(failure) = self.complete_admin_step(outcome, error) {
                    return vec![failure];
                }
                if let AdminOp::AlterConfig { resource: Resource::Broker(_), configs } = op {
                    self.warn_of_unused_keys(configs.iter().map(|(name, _)| name));
                }
            }
            Step::RemoveVoter { controller, error } => {
                let outcome = self.remove_voter(*controller);
                if let Some(failure) = self.complete_admin_step(outcome, error) {
                    return vec![failure];
                }
            }
            Step::AbortTransaction { partition, start, error } => {
                let actual = self.abort_hanging_transaction(partition, *start);
                self.client_results.push(result_lines::admin_result(&actual, None));
                if !actual.is_named(error) {
                    return vec![Failure::of_result("the result", error, &actual)];
                }
            }
            Step::Expect { when, all } => return self.expect(*when, all),
        }
        if !failures.is_empty() {
            return failures;
        }
        self.poll_clients();
        self.backend
            .take_problems()
            .into_iter()
            .map(|problem| Failure::new("the cluster", "still running", problem))
            .collect()
    }

    /// Waits for the results of records and checks them.
    pub(super) fn await_results(&mut self, client: &str, records: &[String], wait: &Wait) -> Vec<Failure> {
        let timeout = self
            .producers
            .get(client)
            .map_or(Duration::from_secs(120), |producer| producer.spec().delivery_timeout);
        let pending = std::cell::Cell::new(records);
        let done = |runner: &Self| {
            let Some(producer) = runner.producers.get(client) else { return true };
            let finished = pending.get().iter().take_while(|record| producer.outcome(record).is_some());
            pending.set(&pending.get()[finished.count()..]);
            pending.get().is_empty()
        };
        // Wait slightly longer, so that the client's own timeout expires first.
        let within = wait.within.map(|within| within + self.backend.tolerance());
        self.wait(within.unwrap_or(timeout + Duration::from_secs(1)), done);
        self.check_results(client, records, Some(&wait.error), wait.offset)
    }
}
