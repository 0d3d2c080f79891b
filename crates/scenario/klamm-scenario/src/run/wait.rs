//! Advances time in a run: for a duration, until a condition is met, or until a response arrives.

use std::time::Duration;

use klamm_common::Timestamp;

use super::{Runner, observe};
use crate::backend::{Backend, RequestOutcome, Ticket};
use crate::report::Failure;
use crate::step::When;

/// The request timeout of the admin client and of share consumers, which cannot configure one.
pub(super) const DEFAULT_REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The limits on the time that a client waits for a response.
#[derive(Debug, Clone, Copy)]
pub(super) struct Timeouts {
    /// `request.timeout.ms`
    pub(super) request: Duration,
    /// The end of the step's `within`, if it has one.
    pub(super) deadline: Option<Timestamp>,
}

impl Timeouts {
    pub(super) const fn per_request(request: Duration) -> Self {
        Self { request, deadline: None }
    }

    /// Returns `true` if the step has no time left.
    pub(super) fn is_expired(self, now: Timestamp) -> bool {
        self.deadline.is_some_and(|deadline| now >= deadline)
    }
}

impl<T: Backend> Runner<T> {
    /// Waits for the response to a client's request. On timeout, closes the connection.
    pub(super) fn await_response_within(
        &mut self,
        ticket: Ticket,
        timeouts: Timeouts,
    ) -> Option<RequestOutcome> {
        let now: Timestamp = self.backend.now();
        let mut until: Timestamp = now + timeouts.request;
        if let Some(deadline) = timeouts.deadline {
            until = until.min(deadline.max(now) + self.backend.tolerance());
        }
        let response =
            self.await_response_until(ticket, until).or_else(|| self.backend.poll_response(ticket));
        if response.is_none() {
            self.backend.cancel(ticket);
        }
        response
    }

    /// Waits for the response to an admin request. On timeout, the request stays in flight.
    pub(super) fn await_admin_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.await_response_until(ticket, self.backend.now() + DEFAULT_REQUEST_TIMEOUT)
    }

    fn await_response_until(&mut self, ticket: Ticket, until: Timestamp) -> Option<RequestOutcome> {
        loop {
            if let Some(response) = self.backend.poll_response(ticket) {
                return Some(response);
            }
            if !self.tick(until) {
                return None;
            }
        }
    }

    /// Runs the cluster and the clients for a duration.
    pub(super) fn run_for(&mut self, time: Duration) {
        let until = self.backend.now() + time;
        while self.tick(until) {}
    }

    /// Returns the time by which the steps may be late, because they share an application's clock.
    pub(super) fn clock_tolerance(&self) -> Duration {
        if self.backend.has_application() { self.backend.tolerance() } else { Duration::ZERO }
    }

    /// Runs until a condition is met. Returns `false` on timeout.
    pub(super) fn wait(&mut self, time: Duration, condition: impl Fn(&Self) -> bool) -> bool {
        let until = self.backend.now() + time;
        loop {
            if condition(self) {
                return true;
            }
            if !self.tick(until) {
                return condition(self);
            }
        }
    }

    /// Runs the next cluster or client event that is due by `until`. Returns `false` if there is
    /// none.
    pub(super) fn tick(&mut self, until: Timestamp) -> bool {
        if self.backend.is_cancelled(until) {
            return false;
        }
        let until_client = self.next_client(until);
        let happened = self.backend.step(until_client.unwrap_or(until)) || until_client.is_some();
        self.poll_clients();
        self.progress.set_elapsed(self.backend.now().since(self.started_at));
        happened
    }

    /// Lets all clients make as much progress as is possible now.
    pub(super) fn poll_clients(&mut self) {
        for producer in self.producers.for_poll(self.backend.now()) {
            producer.poll(&mut self.backend);
            self.acknowledged.on_events(&*self.backend, producer.take_record_events());
        }
        for consumer in self.consumers.for_poll(self.backend.now()) {
            consumer.poll(&mut self.backend);
            self.client_results.extend(consumer.take_results());
        }
        self.continue_consumer_loop();
    }

    pub(super) fn expect(&mut self, when: When, all: &[crate::expect::Expectation]) -> Vec<Failure> {
        self.skipped += self.count_unobservable(all);
        self.earlier_records.take();
        let leeway = self.backend.tolerance();
        match when {
            When::Now if leeway.is_zero() => self.check_with_details(all),
            When::Now => {
                self.wait(leeway, |runner| runner.check(all).is_empty());
                self.check_with_details(all)
            }
            When::Eventually { within, .. } if self.is_unobservable(all) => {
                // Nothing can be observed, so assume that the condition is met at the end of the
                // timeout.
                self.run_for(within);
                Vec::new()
            }
            When::Eventually { within, not_before } => {
                let wait_started_at = self.backend.now();
                let passed = self.wait(within + leeway, |runner| runner.check(all).is_empty());
                let took = self.backend.now().since(wait_started_at);
                if !passed {
                    return self.check_with_details(all);
                }
                self.client_results.push(format!("passed after {}", observe::time(took)).into());
                if !leeway.is_zero() {
                    // The next step may reach a node that has not seen the change yet.
                    self.run_for(self.backend.propagation_delay());
                }
                if took + self.clock_tolerance() < not_before {
                    return vec![Failure::new(
                        "elapsed time",
                        format!("at least {}", observe::time(not_before)),
                        observe::time(took),
                    )];
                }
                Vec::new()
            }
            When::Always(during) => {
                if !leeway.is_zero() {
                    self.wait(leeway, |runner| runner.check(all).is_empty());
                }
                let until = self.backend.now() + during;
                loop {
                    if !self.check(all).is_empty() {
                        return self.check_with_details(all);
                    }
                    if !self.tick(until) {
                        return Vec::new();
                    }
                }
            }
        }
    }
}
