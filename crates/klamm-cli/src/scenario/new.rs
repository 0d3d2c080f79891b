//! `klamm scenario new`: writes a template, or a scenario of a described or running cluster.

use std::fs::File;
use std::io::{self, Read, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use klamm_import::describe::Description;

use super::{EXIT_INVALID, TEMPLATE, live_cluster, print_error, print_line};
use crate::client::security;
use crate::errors::UsageError;
use crate::help::HelpLayout as _;

const MAX_INPUT_MIB: u64 = 32;

/// Create a scenario file from a template, or from the state of a cluster
///
/// A cluster's scenario has its brokers, topics and settings, and steps that reach its leaders and
/// ISRs. It is run before it is written, and its comments list what could not be reproduced.
#[derive(clap::Args)]
#[command(examples = &[
    "klamm scenario new failover.kdl",
    "klamm scenario new incident.kdl --describe topics.txt",
])]
pub(super) struct Arguments {
    /// File to create; must not exist yet
    path: PathBuf,
    /// File with the output of `kafka-topics --describe`, or - for stdin
    #[arg(long, value_name = "OUTPUT", group = "source")]
    describe: Option<PathBuf>,
    /// Describe this running cluster, without changing it
    #[arg(long, value_name = "HOST:PORT", group = "source")]
    bootstrap_server: Option<String>,
    /// Client properties file, as used by Kafka's tools
    #[arg(long, value_name = "FILE", requires = "bootstrap_server", conflicts_with = "describe")]
    command_config: Option<PathBuf>,
    /// Include only this topic; can be repeated
    #[arg(long, value_name = "NAME", requires = "source")]
    topic: Vec<String>,
}

pub(super) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let path = arguments.path.display();
    let description = describe(arguments)?;
    let generated = description.as_ref().map(Description::to_scenario).transpose();
    let generated =
        generated.map_err(|error| UsageError(format!("cannot reproduce the cluster: {error:#}")))?;
    let mut file = match File::create_new(&arguments.path) {
        Ok(file) => file,
        Err(error) => {
            print_error(&format!("{path}: {error}"));
            return Ok(ExitCode::from(EXIT_INVALID));
        }
    };
    file.write_all(generated.as_ref().map_or(TEMPLATE, |generated| &generated.text).as_bytes())?;
    if let Some(generated) = &generated {
        generated.notes.iter().for_each(|note| print_error(note));
        print_line(&format!(
            "reproduced the leader and the ISR of {} of {} partitions",
            generated.reproduced, generated.described
        ))?;
    }
    print_line(&format!("wrote {path}; run it with: klamm scenario run {path}"))?;
    if let Some(generated) = generated.filter(|generated| !generated.omissions.is_empty()) {
        print_line(&format!("not reproduced: {}", generated.omissions.join(", ")))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the selected topics of the cluster, or `None` if the options name no cluster.
fn describe(arguments: &Arguments) -> anyhow::Result<Option<Description>> {
    let is_selected =
        |topic: &str| arguments.topic.is_empty() || arguments.topic.iter().any(|name| name == topic);
    let mut description = if let Some(file) = &arguments.describe {
        read_description(file)
            .map_err(|error| UsageError(format!("--describe {}: {error}", file.display())))?
    } else if let Some(servers) = &arguments.bootstrap_server {
        live_cluster::describe(servers, security(arguments.command_config.as_deref())?, &is_selected)?
    } else {
        return Ok(None);
    };
    if let Some(unknown) = arguments.topic.iter().find(|name| !description.topics.contains_key(*name)) {
        return Err(UsageError(format!("--topic {unknown}: the cluster has no such topic")).into());
    }
    description.topics.retain(|name, _| is_selected(name));
    Ok(Some(description))
}

fn read_description(file: &Path) -> anyhow::Result<Description> {
    let input: Box<dyn Read> = if file == "-" { Box::new(io::stdin()) } else { Box::new(File::open(file)?) };
    let mut bytes = Vec::new();
    let len = input.take((MAX_INPUT_MIB << 20) + 1).read_to_end(&mut bytes)?;
    anyhow::ensure!(
        len as u64 <= MAX_INPUT_MIB << 20,
        "it exceeds {MAX_INPUT_MIB} MiB; describe fewer topics"
    );
    Description::parse(&klamm_common::text::decode(&bytes)?)
}
