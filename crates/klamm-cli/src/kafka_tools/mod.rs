//! The commands of Kafka's container images. The binary acts as one of them if it is started under
//! that name, through a symbolic link.
//!
//! They cover what health checks and init containers use, with Kafka's standard output and exit
//! codes. Any other option is an error.

mod admin;
mod broker_api_versions;
mod cluster;
mod configs;
mod console_consumer;
mod console_producer;
mod kafka_ready;
mod metadata_quorum;
mod storage;
mod topic_description;
mod topics;
mod zookeeper;

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

use clap::Parser;
use clap::error::{ContextKind, ErrorKind};
use klamm_wire::KafkaVersion;

pub(crate) use self::storage::Storage;
use crate::errors::{self, UsageError};
use crate::{output, serve};

/// Runs the tool that the program is named after. Returns `None` if there is no such tool.
pub(crate) fn run_by_program_name() -> Option<ExitCode> {
    let program = std::env::args_os().next()?;
    let name = Path::new(&program).file_name()?.to_str()?;
    let name = name.strip_suffix(".sh").unwrap_or(name);
    let result = match name {
        "cub" | "ub" => run(name, kafka_ready::run),
        "kafka-broker-api-versions" => run(name, broker_api_versions::run),
        "kafka-cluster" => run(name, cluster::run),
        "kafka-configs" => run(name, configs::run),
        "kafka-console-consumer" => run(name, console_consumer::run),
        "kafka-console-producer" => run(name, console_producer::run),
        "kafka-metadata-quorum" => run(name, metadata_quorum::run),
        "kafka-server-start" => run(name, serve::container::run),
        "kafka-storage" => run(name, storage::run),
        "kafka-topics" => run(name, topics::run),
        "zookeeper-server-start" => run(name, zookeeper::run),
        _ => return None,
    };
    // Kafka's tools use the same exit code for invalid arguments and for failures.
    Some(if errors::report(result) == ExitCode::SUCCESS { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Parses the arguments, and runs a tool with them.
fn run<A: Parser>(name: &str, tool: fn(A) -> anyhow::Result<()>) -> anyhow::Result<()> {
    let words: Vec<OsString> = std::env::args_os().collect();
    if words.get(1).is_some_and(|word| word == "--version") {
        return output::line(&format!("{}.0 (klamm {})", KafkaVersion::NEWEST, env!("CARGO_PKG_VERSION")));
    }
    // Kafka's parsers accept any unambiguous prefix of an option.
    let matches = A::command().infer_long_args(true).try_get_matches_from(words);
    let error = match matches.and_then(|matches| A::from_arg_matches(&matches)) {
        Ok(arguments) => return tool(arguments),
        Err(error) => error,
    };
    let unknown = error.get(ContextKind::InvalidArg).or_else(|| error.get(ContextKind::InvalidSubcommand));
    let reason = match (error.kind(), unknown) {
        (ErrorKind::DisplayHelp, _) => return Ok(error.print()?),
        (ErrorKind::UnknownArgument | ErrorKind::InvalidSubcommand, Some(unknown)) => {
            format!("klamm's version of this tool does not support {unknown}")
        }
        _ => {
            let message = error.to_string();
            message.split("\n\n").next().unwrap_or_default().trim_start_matches("error: ").to_owned()
        }
    };
    Err(UsageError(format!("{name}: {reason}; see `{name} --help` for the supported options")).into())
}

/// Splits the `KEY=VALUE` of an option.
fn key_value(pair: &str) -> Result<(String, String), String> {
    let (key, value) = pair.split_once('=').ok_or("expected KEY=VALUE")?;
    Ok((key.trim().to_owned(), value.to_owned()))
}
