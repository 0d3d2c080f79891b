//! Runs the clients that replace a scenario's application if it runs alone.

use std::time::Duration;

use klamm_common::Timestamp;
use klamm_world::ClientId;
use klamm_world::scripted::{ConsumerOp, OpId};

use super::Runner;
use crate::backend::Backend;
use crate::report::Failure;
use crate::step::Step;

const JOIN_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_TIMEOUT: Duration = Duration::from_secs(5);
/// The least time between two polls, so that time passes even if they fail immediately.
const POLL_BACKOFF: Duration = Duration::from_millis(100);

/// A consumer that polls and commits in a loop, and ignores errors.
#[derive(Debug, Clone, Copy)]
pub(super) struct ConsumerLoop {
    client: ClientId,
    last_op: Option<OpId>,
    must_commit: bool,
    next_poll: Timestamp,
}

impl<T: Backend> Runner<T> {
    pub(super) fn simulate_application(&mut self, steps: &[Step], consumer: Option<&str>) -> Vec<Failure> {
        let mut failures: Vec<Failure> = steps.iter().flat_map(|step| self.step(step)).collect();
        let Some(client) = consumer.and_then(|name| self.member_id(name)) else { return failures };
        self.members.consumer_loop =
            Some(ConsumerLoop { client, last_op: None, must_commit: false, next_poll: Timestamp::ZERO });
        self.poll_clients();
        let has_position =
            |runner: &Self| runner.backend.client_positions(client).values().any(Option::is_some);
        if !self.wait(JOIN_TIMEOUT, has_position) {
            failures.push(Failure::new("the simulated application", "consuming", "it has no position"));
        }
        failures
    }

    /// Starts the consumer's next operation, if the previous one has ended.
    pub(super) fn continue_consumer_loop(&mut self) {
        let Some(consumer) = &mut self.members.consumer_loop else { return };
        let now: Timestamp = self.backend.now();
        let is_busy =
            consumer.last_op.is_some_and(|op| self.backend.client_op(consumer.client, op).is_none());
        if is_busy || (!consumer.must_commit && now < consumer.next_poll) {
            return;
        }
        let op = if consumer.must_commit {
            ConsumerOp::Commit(None)
        } else {
            consumer.next_poll = now + POLL_BACKOFF;
            ConsumerOp::Poll { at_least: 1, within: POLL_TIMEOUT }
        };
        consumer.must_commit = !consumer.must_commit;
        consumer.last_op = self.backend.submit_client_op(consumer.client, op.into());
    }
}
