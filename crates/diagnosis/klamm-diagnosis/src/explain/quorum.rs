//! Explains why the controllers cannot change the metadata, or a broker cannot reach them.

use klamm_common::trace::phrases::seconds;
use klamm_common::{NodeId, TopicPartition};
use klamm_wire::ApiKey;

use super::routes::Route;
use super::{Explainer, Fact, as_ms};

const fn quorum_fetch(voter: NodeId, leader: NodeId) -> Route<'static> {
    Route { api: ApiKey::Fetch, from: voter, to: leader, partition: None }
}

impl Explainer<'_> {
    /// Returns the active controller, if a majority of the voters is running and no fault has
    /// stopped their fetches.
    pub(super) fn working_controller(&self) -> Option<NodeId> {
        let active = self.world.active_controller().filter(|active| self.is_alive(*active))?;
        let voters = self.world.controller(active)?.voters();
        let replicates =
            |voter: &&NodeId| self.is_alive(**voter) && !self.is_stopped(quorum_fetch(**voter, active));
        (2 * voters.iter().filter(replicates).count() > voters.len()).then_some(active)
    }

    /// Explains why no controller can commit a change. Adds nothing if one can.
    pub(super) fn explain_quorum(&mut self) {
        if self.working_controller().is_some() {
            return;
        }
        match self.world.active_controller() {
            None => self.add("There is no active controller."),
            Some(active) if self.is_alive(active) => {
                self.add(format!(
                    "The active controller ({active}) lacks a working link to a majority of the voters."
                ));
            }
            Some(active) => self.add(format!("The active controller ({active}) is not responding.")),
        }
        let controllers = &self.world.settings().controllers;
        for controller in controllers {
            self.explain_process(*controller);
            for other in controllers.iter().filter(|other| *other != controller) {
                self.explain_route(quorum_fetch(*controller, *other));
                self.explain_route(Route { api: ApiKey::Vote, ..quorum_fetch(*controller, *other) });
            }
        }
    }

    /// Names what has kept a broker's requests from the controller. Adds nothing if nothing has.
    pub(super) fn explain_controller_route(
        &mut self,
        from: NodeId,
        api: ApiKey,
        partition: Option<&TopicPartition>,
    ) {
        self.explain_quorum();
        let working = self.working_controller();
        // Without a working controller, a broker tries all of them.
        for to in &self.world.settings().controllers {
            if working.is_none_or(|working| working == *to) {
                self.explain_route(Route { api, from, to: *to, partition });
            }
        }
    }

    /// Names what keeps a broker from being registered, unfenced and up to date.
    pub(super) fn explain_controller_link(&mut self, broker: NodeId) {
        if !self.is_registered(broker) {
            self.explain_controller_route(broker, ApiKey::BrokerRegistration, None);
        }
        self.explain_controller_route(broker, ApiKey::BrokerHeartbeat, None);
        self.explain_controller_route(broker, ApiKey::Fetch, None);
    }

    /// States the timer of a broker's session, if its heartbeats have stopped.
    pub(super) fn explain_session(&mut self, broker: NodeId) -> Option<()> {
        if self.is_fenced(broker) {
            return None;
        }
        let sends_heartbeats = self.is_alive(broker) && self.is_registered(broker);
        let Some(active) = self.working_controller() else {
            if !sends_heartbeats {
                self.add(format!("There is no active controller to fence broker {broker}."));
                self.explain_quorum();
            }
            return None;
        };
        if sends_heartbeats {
            let heartbeats =
                Route { api: ApiKey::BrokerHeartbeat, from: broker, to: active, partition: None };
            if !self.is_stopped(heartbeats) {
                return None;
            }
            self.add(format!("The heartbeats of broker {broker} to the controller do not complete."));
            self.explain_route(heartbeats);
        }
        let controller = self.world.controller(active)?;
        let after = self.world.time_until(active, controller.fences_at(broker)?);
        self.add_fact(
            Fact::Fenced { broker: broker.0, in_ms: as_ms(after) },
            format!(
                "The session of broker {broker} expires in {}, unless a heartbeat arrives first (broker.session.timeout.ms is {}). \
                 The controller fences a broker without a session, which takes it out of the ISR.",
                seconds(after),
                seconds(controller.session_timeout())
            ),
        );
        Some(())
    }
}
