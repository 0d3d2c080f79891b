//! `klamm step`: runs steps of the scenario language on a running cluster.

use std::process::ExitCode;

use klamm_common::shell::quote;
use klamm_scenario::syntax::grammar::{Scope, keyword};
use minreq::Method;

use super::{ControlApi, Response, elements, print_text};
use crate::errors::UsageError;
use crate::help::HelpLayout as _;
use crate::output::{self, printable};

/// Run steps of the scenario language on a running cluster
///
/// Exits with 0 if they pass, 1 if one fails, and 2 if they are invalid or the cluster is
/// unreachable.
#[derive(clap::Args)]
#[command(examples = &[
    "klamm step --url http://127.0.0.1:8080 'crash 1'",
    "klamm step 'start 1' 'expect-eventually { partition orders-0 isr=\"1,2,3\"; }'",
])]
pub(crate) struct Arguments {
    /// The steps, each in quotes
    #[arg(required = true, value_name = "STEP")]
    steps: Vec<String>,
    #[command(flatten)]
    api: ControlApi,
}

pub(crate) fn run(Arguments { steps, api }: &Arguments) -> anyhow::Result<ExitCode> {
    // A step can wait for any time.
    let outcome = match api.send(Method::Post, "/v1/steps", &steps.join("\n"), None)? {
        Response::Error { code, message } if code == "INVALID_STEPS" => {
            message.lines().for_each(|line| eprintln!("{}", printable(line)));
            return Err(invalid_steps(steps, api).into());
        }
        response => response.into_result()?,
    };
    if api.json {
        output::line(&outcome.to_string())?;
    } else {
        for step in elements(&outcome["steps"]).iter().filter(|step| step["passed"] == true) {
            print_text("", step)?;
            for field in ["client_results", "changes", "record_changes", "blocked"] {
                elements(&step[field]).iter().try_for_each(|result| print_text("  ", result))?;
            }
        }
        print_text("", &outcome["message"])?;
    }
    Ok(if outcome["passed"] == true { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns the error for invalid steps. It shows the quoted command if the shell has split a step.
fn invalid_steps(arguments: &[String], api: &ControlApi) -> UsageError {
    let mut message = "the steps are invalid, so none has run".to_owned();
    let steps = join_unquoted_steps(arguments);
    if steps.len() < arguments.len() {
        let mut command = vec!["klamm step".to_owned()];
        command.extend(api.url.as_deref().map(|url| format!("--url {}", quote(url))));
        command.extend(api.json.then(|| "--json".to_owned()));
        command.extend(steps.iter().map(|step| quote(step)));
        message +=
            &format!("; each argument is one step, so put it in quotes: {}", printable(&command.join(" ")));
    }
    UsageError(message)
}

/// Joins each argument that is only a keyword with the words that follow it, up to the next step.
fn join_unquoted_steps(arguments: &[String]) -> Vec<String> {
    let mut steps: Vec<String> = Vec::new();
    let mut is_in_unquoted_step = false;
    for argument in arguments {
        let is_keyword = keyword(Scope::Step, argument).is_some();
        let starts_step = is_keyword || argument.contains(char::is_whitespace);
        match steps.last_mut() {
            Some(step) if is_in_unquoted_step && !starts_step => step.extend([" ", argument]),
            _ => {
                steps.push(argument.clone());
                is_in_unquoted_step = is_keyword;
            }
        }
    }
    steps
}
