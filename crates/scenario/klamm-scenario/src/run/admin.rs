//! Sends the requests of admin steps, and checks their results.

use klamm_common::NodeId;
use klamm_common::config::unused_keys_warning;
use klamm_sorted::DynSort as _;
use klamm_wire::{ApiKey, Request};

use super::step_error::{AdminResult, StepError};
use super::{ADMIN_CLIENT, Runner, requests, result_lines};
use crate::backend::{Backend, RequestOutcome};
use crate::report::{Failure, RequestResult};
use crate::step::{AdminOp, Resource};

impl<T: Backend> Runner<T> {
    /// Records the outcome of an admin request. Returns a failure if its error is not the expected
    /// one.
    pub(super) fn complete_admin_step(&mut self, result: AdminResult, expected: &str) -> Option<Failure> {
        let AdminResult { error, message } = result;
        let line = result_lines::admin_result(&error, message.as_deref());
        let mut failure = Failure::of_result("the result", expected, &error);
        if !error.is_none() {
            failure.actual =
                message.as_ref().map_or_else(|| error.to_string(), |message| format!("{error}: {message}"));
        }
        failure.result = Some(Box::new(RequestResult { error: error.to_string(), message }));
        self.client_results.push(line);
        if !error.is_named(expected) {
            return Some(failure);
        }
        // Let the change propagate to all reachable nodes before the next step.
        self.run_for(self.backend.propagation_delay());
        None
    }

    /// Warns about the broker keys that have no effect, unless the cluster is Apache Kafka.
    pub(super) fn warn_of_unused_keys<'a>(&mut self, names: impl IntoIterator<Item = &'a String>) {
        if let Some(warning) = unused_keys_warning(names)
            && self.backend.with_world(|_| ()).is_some()
        {
            self.client_results.push(format!("warning: {warning}").into());
        }
    }

    /// Sends an admin request to the first available broker.
    pub(super) fn admin(&mut self, op: &AdminOp) -> AdminResult {
        if let AdminOp::AlterUser { user, password } = op {
            return self.alter_user(user, password.as_deref());
        }
        let (key, version, request) = requests::admin(op);
        let mut brokers = self.backend.brokers();
        if let AdminOp::DeleteRecords { partition, .. } = op {
            // DeleteRecords must go to the leader.
            let status = self.backend.partition(&partition.topic, partition.partition);
            let leader = status.and_then(|status| status.leader);
            brokers.dyn_sort_by_key(|broker| Some(*broker) != leader);
        }
        if let AdminOp::Metadata { broker: Some(requested), .. } = op {
            brokers.retain(|broker| broker == requested);
        }
        if let AdminOp::AlterConfig { resource: Resource::Broker(Some(broker)), .. } = op {
            // A broker validates its own configuration, and rejects a request for another broker's.
            let mut result = self.send_admin_to(vec![*broker], (key, version, request));
            if result.error == StepError::Disconnected {
                result.message = Some(format!("broker {broker} did not respond"));
            }
            return result;
        }
        self.send_admin_to(brokers, (key, version, request))
    }

    /// Like [`Runner::admin`], but uses the first of these brokers that responds.
    pub(super) fn send_admin_to(
        &mut self,
        brokers: Vec<NodeId>,
        (key, version, request): (ApiKey, i16, Request),
    ) -> AdminResult {
        for broker in brokers {
            let ticket = self.backend.send(ADMIN_CLIENT, broker, key, version, request.clone());
            if let Some(response) = self.await_admin_response(ticket)
                && !matches!(response, RequestOutcome::Disconnected)
            {
                return requests::admin_result(&response);
            }
        }
        AdminResult::failed(StepError::Disconnected, "no broker responded")
    }

    /// Sends an admin request to the first reachable broker without waiting for the response.
    /// Returns `false` if none is reachable.
    pub(super) fn send_admin_without_waiting(&mut self, op: &AdminOp) -> bool {
        let (key, version, request) = requests::admin(op);
        let client = self.temporary_client();
        self.backend.brokers().into_iter().any(|broker| {
            let ticket = self.backend.send(client, broker, key, version, request.clone());
            !matches!(self.backend.poll_response(ticket), Some(RequestOutcome::Disconnected))
        })
    }

    /// Allocates an admin client with its own connections, for a request that must not block
    /// others.
    pub(super) fn temporary_client(&mut self) -> u32 {
        self.backend.add_admin_client(self.next_client);
        self.next_client += 1;
        self.next_client - 1
    }
}
