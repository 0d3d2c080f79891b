//! Loads the user's scenarios and records.

use std::io::{Write as _, stderr};

use klamm_scenario::{ApplicationScenario, LoadError, ScenarioChoice, ScenarioErrors};
use klamm_server::records::file::{RecordsFile, RecordsOption};

use crate::supervisor::UsageError;
use crate::supervisor::output::has_colours;

/// Reads a file of `--records`.
pub fn read_records(option: &RecordsOption) -> Result<RecordsFile, UsageError> {
    RecordsFile::read(option).map_err(|error| UsageError(format!("--records: {error}")))
}

/// Plans a scenario. Prints its errors if it is invalid.
pub fn load_scenario(
    name: &str,
    text: &str,
    choice: &ScenarioChoice,
) -> Result<ApplicationScenario, UsageError> {
    ApplicationScenario::load(name, text, choice).map_err(|error| match error {
        LoadError::Invalid(diagnostics) => {
            print_diagnostics(&diagnostics);
            UsageError(format!("the scenario {name} is invalid"))
        }
        LoadError::Choice(message) => UsageError(message),
    })
}

/// Prints the errors of a scenario to stderr.
pub fn print_diagnostics(diagnostics: &ScenarioErrors) {
    let _ = write!(stderr(), "{}", diagnostics.render(has_colours(&stderr())));
}
