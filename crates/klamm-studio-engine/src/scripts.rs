//! Runs successive versions of a script, and caches the details of their steps.

use std::collections::BTreeMap;

use klamm_scenario::report::json;
use klamm_scenario::{IncrementalRunner, OpenError, OpenOptions, Options, Session};
use serde_json::Value;

use crate::step_details;

/// The number of step details to cache. The web UI requests the current step and the previous one.
const MAX_CACHED_STEPS: usize = 8;

#[derive(Default)]
pub(crate) struct Scripts {
    runner: IncrementalRunner,
    /// The cached details of the last script's steps, by run and step index.
    cached_details: BTreeMap<(usize, usize), Value>,
}

impl Scripts {
    pub(crate) fn run(&mut self, name: &str, text: &str, options: Options) -> Value {
        match self.runner.run(name, text, options) {
            Ok(resumed) => {
                if !resumed {
                    self.cached_details.clear();
                }
                json::render(self.runner.reports())
            }
            Err(diagnostics) => json::diagnostics([&diagnostics]),
        }
    }

    /// Returns the details of a step that its timeline entry does not include.
    pub(crate) fn step_details(
        &mut self,
        name: &str,
        text: &str,
        opening: OpenOptions,
    ) -> Result<Value, OpenError> {
        let OpenOptions { options, run, steps, .. } = opening;
        let at = (run, steps.saturating_sub(1));
        let is_last = self.runner.is_current(text, options);
        if let Some(cached) = self.cached_details.get(&at).filter(|_| is_last) {
            return Ok(cached.clone());
        }
        let after = if is_last { self.runner.backend_after(run, at.1) } else { None };
        let Some((backend, elapsed)) = after else {
            let mut session = Session::open(name, text, opening)?.0;
            let elapsed = session.elapsed();
            return Ok(step_details::details(session.backend(), elapsed));
        };
        let details = step_details::details(backend, elapsed);
        self.cached_details.insert(at, details.clone());
        if self.cached_details.len() > MAX_CACHED_STEPS {
            self.cached_details.pop_first();
        }
        Ok(details)
    }
}
