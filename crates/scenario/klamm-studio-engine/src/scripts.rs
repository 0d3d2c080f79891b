//! Runs successive versions of a script.

use klamm_scenario::report::json;
use klamm_scenario::{IncrementalRunner, Options};
use serde_json::Value;

/// Returns the report of a script. With `base`, each run omits the first entries that it has in
/// common with that script.
pub(crate) fn run(
    runner: &mut IncrementalRunner,
    name: &str,
    text: &str,
    base: Option<&str>,
    options: Options,
) -> Value {
    let partial = match runner.run(name, text, base, options) {
        Ok(partial) => partial,
        Err(diagnostics) => return json::diagnostics([&diagnostics]),
    };
    let mut response = json::render(&partial.reports);
    if base.is_some() {
        response["omitted"] = partial.omitted.into();
    }
    response
}
