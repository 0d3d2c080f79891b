//! The `klamm` command line: runs a test cluster, and provides client tools for any Kafka cluster.

#[macro_use]
mod stderr_macros;

mod browser;
mod client;
mod consume;
mod control;
mod default_replication;
mod doctor;
mod duration;
#[cfg(feature = "http")]
mod engine;
mod errors;
mod explore;
mod findings;
mod groups;
mod help;
mod kafka_tools;
mod lag;
mod output;
mod produce;
mod proxy;
mod recording_file;
mod replay;
mod run;
mod scenario;
mod schemas;
mod serve;
#[cfg(feature = "http")]
mod studio;
mod topics;
mod trace;
mod view;

use std::process::ExitCode;

use clap::{Parser, Subcommand};
use klamm_explore::supervisor::{platform, secrets, virtual_time};

use crate::help::{Group, HelpLayout as _};

const COMMAND_GROUPS: &[Group] = &[
    Group {
        heading: "Run a cluster, and find and replay failures",
        members: &[
            "serve", "run", "studio", "proxy", "step", "why", "scenario", "explore", "view", "findings",
            "replay", "trace",
        ],
    },
    Group {
        heading: "Work with any Kafka cluster",
        members: &["topics", "produce", "consume", "groups", "lag", "doctor"],
    },
];

#[derive(Parser)]
#[command(
    name = "klamm",
    version,
    about = "A Kafka-compatible cluster for tests, with fault injection and tools to inspect any Kafka cluster",
    override_usage = "klamm <COMMAND> [OPTIONS]    (`klamm <COMMAND> -h` shows the main options)"
)]
#[command(examples = &[
    "klamm serve --topic orders  # three brokers at 127.0.0.1:9092",
    "klamm run -- pytest         # run tests with a new cluster",
])]
#[command(command_groups(COMMAND_GROUPS))]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

// Only the selected command's options are built, which shortens the start. The list of commands
// therefore needs its own summaries.
#[derive(Subcommand)]
#[command(defer = true)]
enum Command {
    /// Start a cluster and run it until Ctrl-C or SIGTERM
    Serve(Box<serve::Arguments>),
    /// Start a cluster and open the web UI, with a course on replication
    #[cfg(feature = "http")]
    Studio(Box<studio::Arguments>),
    /// Run a command with a new cluster
    Run(Box<run::Arguments>),
    /// Find the faults that break passing tests or a service
    Explore(Box<explore::Arguments>),
    /// Run a fault-injection proxy in front of an existing Kafka cluster
    Proxy(proxy::Arguments),
    /// Run scenario steps, such as faults, on a running cluster
    Step(control::step::Arguments),
    /// Explain a running cluster's partition or group
    Why(control::why::Arguments),
    /// List, describe, create and delete topics
    Topics(topics::Arguments),
    /// Produce each line of standard input as a record
    Produce(produce::Arguments),
    /// Print the records of a topic
    Consume(consume::Arguments),
    /// List, describe and delete consumer groups
    Groups(groups::Arguments),
    /// Show consumer group lag
    Lag(lag::Arguments),
    /// Diagnose problems and suggest fixes
    Doctor(doctor::Arguments),
    /// Replay a recording and print the final cluster state
    Replay(replay::Arguments),
    /// Print the losses, duplicates and redeliveries in a recording
    Findings(findings::Arguments),
    /// Print the events of trace files or recordings
    Trace(trace::Arguments),
    /// Open a recording, a trace file, a report or a scenario in the browser
    View(view::Arguments),
    /// Run and check scenario files, which script a failure step by step
    Scenario(scenario::Arguments),
    /// Run the engine for one tab of the web UI
    #[cfg(feature = "http")]
    #[command(hide = true)]
    StudioEngine(engine::Arguments),
}

fn main() -> ExitCode {
    if let Some(code) = kafka_tools::run_by_program_name() {
        return code;
    }
    let success = |()| ExitCode::SUCCESS;
    let result = match Arguments::parse().command {
        Command::Serve(arguments) => serve::run(*arguments).map(success),
        #[cfg(feature = "http")]
        Command::Studio(arguments) => studio::run(*arguments).map(success),
        #[cfg(feature = "http")]
        Command::StudioEngine(arguments) => engine::run(&arguments).map(success),
        Command::Run(arguments) => run::run(*arguments),
        Command::Explore(arguments) => Ok(explore::run(*arguments)),
        Command::Proxy(arguments) => proxy::run(arguments).map(success),
        Command::Step(arguments) => control::step::run(&arguments),
        Command::Why(arguments) => control::why::run(arguments).map(success),
        Command::Topics(arguments) => topics::run(arguments).map(success),
        Command::Produce(arguments) => produce::run(&arguments).map(success),
        Command::Consume(arguments) => consume::run(&arguments).map(success),
        Command::Groups(arguments) => groups::run(arguments).map(success),
        Command::Lag(arguments) => lag::run(&arguments).map(success),
        Command::Doctor(arguments) => doctor::run(&arguments),
        Command::Replay(arguments) => replay::run(&arguments).map(success),
        Command::Findings(arguments) => findings::run(&arguments),
        Command::Trace(arguments) => trace::run(&arguments).map(success),
        Command::View(arguments) => view::run(&arguments),
        Command::Scenario(arguments) => scenario::run(arguments),
    };
    result.unwrap_or_else(|error| errors::report(Err(error)))
}
