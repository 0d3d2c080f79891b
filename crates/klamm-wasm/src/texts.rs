//! Runs successive versions of a script, and caches the details of their steps.

use std::collections::BTreeMap;

use klamm_scenario::report::json;
use klamm_scenario::{OpenOptions, Options, IncrementalRunner, Session, OpenError};
use serde_json::Value;

use crate::moment;

/// The number of step details to cache. The web UI requests the current step and the previous one.
const MOMENTS: usize = 8;

#[derive(Default)]
pub(crate) struct Texts {
    rehearsal: IncrementalRunner,
    /// The cached details of the last script's steps, by run and step index.
    moments: BTreeMap<(usize, usize), Value>,
}

impl Texts {
    pub(crate) fn run(&mut self, name: &str, text: &str, options: Options) -> Value {
        match self.rehearsal.run(name, text, options) {
            Ok(went_on) => {
                if !went_on {
                    self.moments.clear();
                }
                json::render(self.rehearsal.reports())
            }
            Err(mistakes) => json::diagnostics([&mistakes]),
        }
    }

    /// Returns the details of a step that its timeline entry does not include.
    pub(crate) fn moment(&mut self, name: &str, text: &str, opening: OpenOptions) -> Result<Value, OpenError> {
        let OpenOptions { options, run, steps, .. } = opening;
        let at = (run, steps.saturating_sub(1));
        let is_last = self.rehearsal.is_current(text, options);
        if let Some(known) = self.moments.get(&at).filter(|_| is_last) {
            return Ok(known.clone());
        }
        let after = if is_last { self.rehearsal.backend_after(run, at.1) } else { None };
        let Some((stage, passed)) = after else {
            let mut session = Session::open(name, text, opening)?.0;
            let passed = session.elapsed();
            return Ok(moment::tell(session.backend(), passed));
        };
        let told = moment::tell(stage, passed);
        self.moments.insert(at, told.clone());
        if self.moments.len() > MOMENTS {
            self.moments.pop_first();
        }
        Ok(told)
    }
}
