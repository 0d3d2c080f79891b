//! Advances time in a run: for a duration, until a condition is met, or until a response arrives.

use std::time::Duration;

use klamm_node::Timestamp;

use super::{Runner, look};
use crate::report::Failure;
use crate::step::When;
use crate::theatre::{Answer, Theatre, Ticket};

impl<T: Theatre> Runner<T> {
    pub(super) fn answer(&mut self, ticket: Ticket) -> Option<Answer> {
        let until = self.stage.now() + Duration::from_secs(60);
        loop {
            if let Some(answer) = self.stage.answer(ticket) {
                return Some(answer);
            }
            if !self.tick(until) {
                return None;
            }
        }
    }

    /// Runs the cluster and the clients for a duration.
    pub(super) fn pass(&mut self, time: Duration) {
        let until = self.stage.now() + time;
        while self.tick(until) {}
    }

    /// Jumps the clock forward, if the backend supports that. Returns `false` if the time must
    /// really elapse.
    pub(super) fn leap(&mut self, time: Duration) -> bool {
        let mut now = self.stage.now();
        let until = now + time;
        // Real time also passes meanwhile: do not skip deadlines that became due since the clients
        // were last polled.
        loop {
            let to = self.next_client_after(now, until).unwrap_or(until);
            if !self.stage.leap(to) {
                return false;
            }
            now = self.stage.now();
            self.clients();
            if now >= until {
                return true;
            }
        }
    }

    /// Runs until a condition is met. Returns `false` on timeout.
    pub(super) fn wait(&mut self, time: Duration, holds: impl Fn(&Self) -> bool) -> bool {
        let until = self.stage.now() + time;
        loop {
            if holds(self) {
                return true;
            }
            if !self.tick(until) {
                return holds(self);
            }
        }
    }

    /// Runs the next cluster or client event that is due by `until`. Returns `false` if there is
    /// none.
    pub(super) fn tick(&mut self, until: Timestamp) -> bool {
        if self.stage.is_over(until) {
            return false;
        }
        let until_client = self.next_client(until);
        let happened = self.stage.step(until_client.unwrap_or(until)) || until_client.is_some();
        self.clients();
        happened
    }

    /// Lets all clients make as much progress as is possible now.
    pub(super) fn clients(&mut self) {
        for producer in self.producers.values_mut() {
            producer.go_on(&mut self.stage);
        }
        for consumer in self.consumers.values_mut() {
            consumer.go_on(&mut self.stage);
            self.told.extend(consumer.take_told());
        }
    }

    pub(super) fn expect(&mut self, when: When, all: &[crate::expect::Expectation]) -> Vec<Failure> {
        self.unseen += self.unseen(all);
        let leeway = self.stage.leeway();
        match when {
            When::Now if leeway.is_zero() => self.check_and_tell(all),
            When::Now => {
                self.wait(leeway, |runner| runner.check(all).is_empty());
                self.check_and_tell(all)
            }
            When::Eventually { within, .. } if self.all_unseen(all) => {
                // Nothing can be observed, so assume that the condition is met at the end of the
                // timeout.
                self.pass(within);
                Vec::new()
            }
            When::Eventually { within, not_before } => {
                let began = self.stage.now();
                let held = self.wait(within + leeway, |runner| runner.check(all).is_empty());
                let took = self.stage.now().since(began);
                if !held {
                    return self.check_and_tell(all);
                }
                self.told.push(format!("passed after {}", look::time(took)));
                if !leeway.is_zero() {
                    // The next step may reach a node that has not seen the change yet.
                    self.pass(self.stage.breath());
                }
                if took < not_before {
                    return vec![Failure::new(
                        "elapsed time",
                        format!("at least {}", look::time(not_before)),
                        look::time(took),
                    )];
                }
                Vec::new()
            }
            When::Always(during) => {
                if !leeway.is_zero() {
                    self.wait(leeway, |runner| runner.check(all).is_empty());
                }
                let until = self.stage.now() + during;
                loop {
                    if !self.check(all).is_empty() {
                        return self.check_and_tell(all);
                    }
                    if !self.tick(until) {
                        return Vec::new();
                    }
                }
            }
        }
    }
}
