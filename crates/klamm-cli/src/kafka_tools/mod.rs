//! The commands of Kafka's container images. The binary acts as one of them if it is started under
//! that name, through a symbolic link.
//!
//! They cover what health checks and init containers use, with Kafka's standard output and exit
//! codes. Any other option is an error. The scripts of a compose file run them in this process.

mod acls;
mod admin;
mod broker_api_versions;
mod cluster;
mod configs;
mod console_consumer;
mod console_producer;
mod consumer_groups;
mod metadata_quorum;
mod ready;
mod session;
mod storage;
pub(crate) mod topic_description;
mod topics;
mod zookeeper;

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

use clap::error::{ContextKind, ErrorKind};
use clap::{ArgAction, Parser};
use klamm_net::client::blocking::InProcess;
use klamm_wire::KafkaVersion;

pub(crate) use self::admin::BROKER_RESOURCE;
use self::session::Session;
pub(crate) use self::storage::Storage;
pub(crate) use self::topic_description::DEFAULT_CONFIG;
pub(crate) use self::topics::MissingTopic;
use crate::errors::{self, UsageError};
use crate::serve;

/// Runs the tool that the program is named after. Returns `None` if there is no such tool.
pub(crate) fn run_by_program_name() -> Option<ExitCode> {
    let words: Vec<OsString> = std::env::args_os().collect();
    let name = Path::new(words.first()?).file_name()?.to_str()?;
    let result = dispatch(name.strip_suffix(".sh").unwrap_or(name), &words, &mut Session::Process)?;
    // Kafka's tools use the same exit code for invalid arguments and for failures.
    Some(if errors::report(result) == ExitCode::SUCCESS { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Runs a tool against a cluster in this process, and returns its standard output. `words` are its
/// name and its arguments, without those for the connection.
pub(crate) fn run_in_process(brokers: &InProcess, words: &[String], input: &str) -> anyhow::Result<String> {
    let (mut output, name) = (String::new(), words.first().map_or("", String::as_str));
    let words = words.iter().map(String::as_str).chain(["--bootstrap-server", "unused"]).map(OsString::from);
    let mut session = Session::InProcess { brokers, input, output: &mut output };
    dispatch(name, &Vec::from_iter(words), &mut session)
        .unwrap_or_else(|| Err(anyhow::anyhow!("unknown tool")))?;
    Ok(output)
}

fn dispatch(name: &str, words: &[OsString], session: &mut Session<'_>) -> Option<anyhow::Result<()>> {
    let call = Call { name, words, session };
    Some(match name {
        "cub" | "ub" => call.run(|arguments, _| ready::run(arguments)),
        "kafka-acls" => call.run(acls::run),
        "kafka-broker-api-versions" => call.run(|arguments, _| broker_api_versions::run(arguments)),
        "kafka-cluster" => call.run(cluster::run),
        "kafka-configs" => call.run(configs::run),
        "kafka-console-consumer" => call.run(console_consumer::run),
        "kafka-console-producer" => call.run(console_producer::run),
        "kafka-consumer-groups" => call.run(consumer_groups::run),
        "kafka-metadata-quorum" => call.run(metadata_quorum::run),
        "kafka-server-start" => call.run(|arguments, _| serve::container::run(arguments)),
        "kafka-storage" => call.run(|arguments, _| storage::run(arguments)),
        "kafka-topics" => call.run(topics::run),
        "zookeeper-server-start" => call.run(|arguments, _| zookeeper::run(arguments)),
        _ => return None,
    })
}

/// One call of a tool.
struct Call<'a, 'session> {
    name: &'a str,
    /// The program and its arguments.
    words: &'a [OsString],
    session: &'a mut Session<'session>,
}

impl Call<'_, '_> {
    /// Parses the arguments, and runs a tool with them.
    fn run<A: Parser>(self, tool: fn(A, &mut Session<'_>) -> anyhow::Result<()>) -> anyhow::Result<()> {
        if self.words.iter().any(|word| word == "--version") {
            return self.session.line(&format!(
                "{}.0 (klamm {})",
                KafkaVersion::NEWEST,
                env!("CARGO_PKG_VERSION")
            ));
        }
        match parse(self.words) {
            Ok(arguments) => tool(arguments, self.session),
            Err(error) => explain(self.name, &error),
        }
    }
}

/// Parses arguments in the forms of Kafka's parser: an option can be shortened to an unambiguous
/// prefix or have a single dash, and a flag can be repeated.
fn parse<A: Parser>(words: &[OsString]) -> Result<A, clap::Error> {
    let command = A::command().infer_long_args(true).mut_args(|option| match option.get_action() {
        ArgAction::SetTrue => option.clone().overrides_with(option.get_id()),
        _ => option,
    });
    let is_long = |word: &str| {
        let name =
            word.strip_prefix('-').and_then(|rest| rest.split('=').next()).filter(|name| name.len() > 1);
        let mut names = command
            .get_arguments()
            .flat_map(|option| option.get_all_aliases().into_iter().flatten().chain(option.get_long()));
        name.is_some_and(|name| names.any(|long| long.starts_with(name)))
    };
    let words = words.iter().map(|word| match word.to_str() {
        Some(word) if is_long(word) => format!("-{word}").into(),
        _ => word.clone(),
    });
    let words: Vec<OsString> = words.collect();
    A::from_arg_matches(&command.try_get_matches_from(words)?)
}

/// Prints the help, or returns the error for invalid arguments.
fn explain(name: &str, error: &clap::Error) -> anyhow::Result<()> {
    let unknown = error.get(ContextKind::InvalidArg).or_else(|| error.get(ContextKind::InvalidSubcommand));
    let reason = match (error.kind(), unknown) {
        (ErrorKind::DisplayHelp, _) => return crate::output::line(error.to_string().trim_end()),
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
