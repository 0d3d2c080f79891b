//! The human-readable format of a plan.

use std::fmt;

use crate::plan::Plan;

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.options.fmt(f)?;
        for planned in &self.faults {
            writeln!(f, "{planned}")?;
        }
        Ok(())
    }
}
