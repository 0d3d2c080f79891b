//! The analysis of a replay that the caller runs.

use klamm_common::EventId;
use klamm_history::Instant;
use klamm_world::{Input, World};

use crate::analysis::Analysis;
use crate::finding::Finding;
use crate::observer::Observer;

/// The incremental form of [`analyze_since`](crate::analyze_since), for a caller that replays the
/// recording for other purposes too.
#[derive(Debug)]
pub struct Analyzer {
    observer: Observer,
}

impl Analyzer {
    /// Creates an analyzer that omits the findings from before the trace event `since`.
    pub fn new(since: EventId) -> Self {
        Self { observer: Observer::new(since) }
    }

    /// Sets the function that decodes a key or value for an excerpt, for a caller without the
    /// `schema-registry` feature. It also receives the header with the schema id, if there is one.
    /// It returns JSON or the reason why there is none, or `None` if the data has no schema.
    #[must_use]
    pub fn with_decoder(
        mut self,
        decoder: impl Fn(&[u8], Option<&[u8]>) -> Option<Result<String, String>> + Send + Sync + 'static,
    ) -> Self {
        self.observer.schemas_mut().decoder = Some(Box::new(decoder));
        self
    }

    /// Observes the next instant of the replay. `world` is the state after it.
    pub fn observe(&mut self, world: &World, input: Option<&Input>, instant: &Instant) {
        self.observer.observe(world, input, instant);
    }

    /// Returns the analysis. `world` is the final state, and `incomplete` the reason that some
    /// instants were not observed.
    pub fn finish(self, world: &World, incomplete: Option<String>) -> Analysis {
        self.observer.analysis(world, incomplete)
    }

    /// Returns only the findings, without the explanations that need the world.
    pub fn into_findings(self) -> Vec<Finding> {
        self.observer.new_findings(&self.observer.case())
    }
}
