//! Passes a simulated run to the analyzer.

use klamm_common::EventId;
use klamm_diagnosis::{Analyzer, Finding};
use klamm_history::Clients;
use klamm_world::{Input, World};

/// An analysis that includes the world's simulated clients.
#[derive(Debug)]
pub(super) struct Observer {
    analyzer: Analyzer,
    /// The number of inputs and timers that the world has handled.
    pub(super) instants: u64,
}

impl Observer {
    pub(super) fn attach(world: &mut World) -> Self {
        world.subscribe(Clients::All);
        Self { analyzer: Analyzer::new(EventId(0)), instants: 0 }
    }

    pub(super) fn observe(&mut self, world: &mut World, input: Option<&Input>) {
        self.instants += 1;
        let instant = world.take_instant();
        self.analyzer.observe(world, input, &instant);
    }

    pub(super) fn into_findings(self) -> Vec<Finding> {
        self.analyzer.into_findings()
    }
}
