//! The environment variables of a command.

use std::ffi::OsString;
use std::process::Command;

use klamm_sorted::SortedMap;

/// The variables of one cluster. A variable without a value is removed, so that a command never
/// inherits one that describes another cluster.
#[derive(Clone)]
pub struct Environment(pub Vec<(String, Option<OsString>)>);

impl Environment {
    /// Returns the variables in a form that can be passed to another process.
    pub fn to_strings(&self) -> SortedMap<String, Option<String>> {
        let to_string = |value: &OsString| value.to_string_lossy().into_owned();
        self.0.iter().map(|(name, value)| (name.clone(), value.as_ref().map(to_string))).collect()
    }

    pub fn apply(&self, command: &mut Command) {
        for (name, value) in &self.0 {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
    }
}
