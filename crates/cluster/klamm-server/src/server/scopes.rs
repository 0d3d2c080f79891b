//! Begins and ends the tests on a shared cluster. The caller lets them take turns.

use std::time::Duration;

use klamm_common::EventId;

use super::Server;
use super::restore::{RestoreError, has_recovered};
use crate::driver::State;
use crate::scopes::{Disturbances, TestId};

impl State {
    fn disturbances(&self) -> Disturbances {
        let world = &self.world;
        let stopped_nodes =
            Vec::from_iter(world.nodes().iter().filter(|node| !node.up).map(|node| node.node));
        let has_armed_fault = world.fault_registry().armed().next().is_some();
        Disturbances {
            next_fault: Some(world.next_fault_id()),
            prevents_recovery: !stopped_nodes.is_empty() || (has_armed_fault && !has_recovered(world)),
            stopped_nodes,
            links: self.overrides.links.iter().copied().collect(),
            wall_clocks: self.overrides.wall_clocks.iter().copied().collect(),
            is_clock_paused: self.clock.is_paused(),
            clock_scale: Some(self.clock.scale()).filter(|scale| *scale != 1.0),
        }
    }
}

impl Server {
    /// Begins a test, within the running test if there is one. Its findings and its waits for
    /// records omit what other tests have done. The id of an ended test resumes that test.
    pub fn begin_test(&self, id: TestId) {
        self.core.driver.inspect("test", |state| {
            let outer = state.disturbances();
            state.scopes.begin(&state.world, id, outer, state.findings_start);
        });
        self.clear_findings();
    }

    /// Returns `true` if the innermost test has injected a fault, or changed a node or the clock.
    pub fn test_has_faults(&self) -> bool {
        self.core.driver.read(|state| {
            let Some(outer) = state.scopes.innermost().map(|scope| &scope.outer) else { return false };
            let now = state.disturbances();
            now.next_fault != outer.next_fault
                || now.stopped_nodes != outer.stopped_nodes
                || now.is_clock_paused != outer.is_clock_paused
        })
    }

    /// [Restores](Server::restore) the cluster, and ends the innermost test.
    ///
    /// # Errors
    ///
    /// See [`Server::restore`]. The test ends in any case.
    pub async fn end_test(&self, deadline: Duration) -> Result<(), RestoreError> {
        let restored = self.restore(deadline).await;
        // Writes that the test's faults have held back belong to it too.
        self.core.driver.inspect("test", |state| {
            let ended = state.scopes.end(&state.world);
            if let Some(ended) = ended.filter(|_| state.scopes.innermost().is_some()) {
                state.findings_start = ended.outer_findings_start;
            }
        });
        restored
    }

    /// Makes the innermost test's findings and waits include all earlier tests.
    pub fn include_earlier_tests(&self) {
        self.core.driver.inspect("test", |state| {
            state.scopes.include_earlier_tests();
            state.findings_start = EventId(0);
        });
    }
}
