//! Explains why the controllers cannot change the metadata, or a broker cannot reach them.

use klamm_common::{LegacyBehavior, NodeId, TopicPartition};
use klamm_wire::ApiKey;

use super::obstacles::Impact;
use super::routes::Route;
use super::{Explainer, Fact};

const fn quorum_fetch(voter: NodeId, leader: NodeId) -> Route<'static> {
    Route { api: ApiKey::Fetch, from: voter, to: leader, partition: None }
}

impl Explainer<'_> {
    /// Returns the active controller if it can commit a change promptly.
    pub(super) fn working_controller(&self) -> Option<NodeId> {
        let active = self.world.active_controller().filter(|active| self.keeps_running(*active))?;
        let voters = self.world.controller(active)?.voters();
        let replicates = |voter: &&NodeId| {
            **voter == active || (self.keeps_running(**voter) && self.is_clear(quorum_fetch(**voter, active)))
        };
        (2 * voters.iter().filter(replicates).count() > voters.len()).then_some(active)
    }

    /// Returns `true` if a voter that cannot fetch can end the active controller's epoch, which a
    /// pre-vote (KIP-996) prevents.
    pub(super) fn may_be_deposed(&self, active: NodeId) -> bool {
        let settings = self.world.settings();
        let is_cut_off = |voter: &NodeId| {
            *voter != active && self.is_alive(*voter) && !self.is_clear(quorum_fetch(*voter, active))
        };
        !settings.legacy_behaviors.on(LegacyBehavior::Prevote) && settings.controllers.iter().any(is_cut_off)
    }

    /// Returns `true` if a controller is running, and does not exit with the broker in its process.
    fn keeps_running(&self, controller: NodeId) -> bool {
        self.is_alive(controller) && self.stopping_host(controller).is_none()
    }

    /// Returns the broker in a controller's process, if that is shutting down.
    fn stopping_host(&self, controller: NodeId) -> Option<NodeId> {
        self.world.settings().combined.broker_of(controller).filter(|broker| self.is_stopping(*broker))
    }

    /// Returns `true` if any controller has a link to a majority, however slow.
    pub(super) fn can_elect_controller(&self) -> bool {
        let controllers = &self.world.settings().controllers;
        let running = Vec::from_iter(controllers.iter().copied().filter(|id| self.is_alive(*id)));
        running.iter().any(|candidate| {
            let follows = |voter: &&NodeId| {
                *voter == candidate
                    || !self.impact(quorum_fetch(**voter, *candidate)).is_some_and(Impact::is_total)
            };
            2 * running.iter().filter(follows).count() > controllers.len()
        })
    }

    /// Explains why no controller can commit a change. Adds nothing if one can.
    pub(super) fn explain_quorum(&mut self) {
        if self.working_controller().is_some() {
            return;
        }
        match self.world.active_controller() {
            None => self.add("There is no active controller."),
            Some(active) if self.stopping_host(active).is_some() => {}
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
            if let Some(broker) = self.stopping_host(*controller) {
                let sentence =
                    format!("Controller {controller} exits with broker {broker}, which is shutting down.");
                self.add_fact(Fact::NodeDown(broker), sentence);
            }
            for other in controllers.iter().filter(|other| *other != controller) {
                self.explain_route(quorum_fetch(*controller, *other));
                self.explain_route(Route { api: ApiKey::Vote, ..quorum_fetch(*controller, *other) });
            }
        }
    }

    /// Returns `true` if the controller handles a broker's requests promptly.
    pub(super) fn reaches_controller(
        &self,
        from: NodeId,
        api: ApiKey,
        partition: Option<&TopicPartition>,
    ) -> bool {
        self.working_controller().is_some_and(|to| self.is_clear(Route { api, from, to, partition }))
    }

    /// Names what keeps a broker's requests from being handled by the controller.
    pub(super) fn explain_controller_route(
        &mut self,
        from: NodeId,
        api: ApiKey,
        partition: Option<&TopicPartition>,
    ) {
        // A brief delay keeps no request from the controller.
        let threshold = std::mem::replace(&mut self.threshold, Impact::Disturbs);
        self.explain_quorum();
        let working = self.working_controller();
        // Without a working controller, any of them can be the next one.
        for to in self
            .world
            .settings()
            .controllers
            .iter()
            .filter(|id| working.is_none_or(|working| working == **id))
        {
            self.explain_route(Route { api, from, to: *to, partition });
        }
        self.threshold = threshold;
    }

    /// Names what keeps a broker from being registered, unfenced and up to date.
    pub(super) fn explain_controller_link(&mut self, broker: NodeId) {
        if !self.is_registered(broker) {
            self.explain_controller_route(broker, ApiKey::BrokerRegistration, None);
        }
        self.explain_controller_route(broker, ApiKey::BrokerHeartbeat, None);
        self.explain_controller_route(broker, ApiKey::Fetch, None);
    }
}
