//! Tooling: `cargo xtask`.

mod bench;
mod cargo;
mod check;
mod clients;
mod codegen;
mod conformance;
mod crate_groups;
mod kafka;
mod release;
mod scenarios;
mod sim;
mod site;
mod skipped;
mod steps;
mod studio;
mod terminology;
mod test;
mod tidy;
mod toolchains;

use std::process::ExitCode;

use clap::{Parser, Subcommand};

#[derive(Parser)]
#[command(name = "cargo xtask", about = "Development tasks for klamm")]
struct Arguments {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Benchmark klamm against other Kafka implementations, or its build times with `--build`.
    #[command(disable_help_flag = true)]
    Bench(bench::Arguments),
    /// Check formatting and conventions, and run the linters of all languages.
    Check(check::Arguments),
    /// Run third-party client programs against Apache Kafka, klamm or a running cluster.
    Clients(clients::Arguments),
    /// Generate the Rust schemas of Kafka's internal records, the language packages' methods, or
    /// the web UI's bundle.
    Codegen(codegen::Arguments),
    /// Compare klamm's responses with Apache Kafka's, request by request.
    #[command(disable_help_flag = true)]
    Conformance(conformance::Arguments),
    /// Install the `klamm` binary with the WebAssembly engine. Needs Node.js.
    Install(studio::InstallArguments),
    /// Run Apache Kafka from its Maven jars, until Enter or a signal.
    Kafka(kafka::Arguments),
    /// Build all release artifacts into `dist/`.
    Release(release::Arguments),
    /// Run scenario files against Apache Kafka, in real time.
    #[command(disable_help_flag = true)]
    Scenarios(scenarios::Arguments),
    /// Simulate random clusters under random faults, and check every invariant.
    #[command(disable_help_flag = true)]
    Sim(sim::Arguments),
    /// Build the site (studio, course and manual) into `target/site`.
    Site,
    /// Build the web UI with the WebAssembly engine into `target/studio/index.html`.
    Studio,
    /// Run the tests. Without options, also run `check`.
    Test(test::Arguments),
    /// Check the repository conventions that the compiler does not enforce.
    Tidy,
}

fn main() -> ExitCode {
    let result = match Arguments::parse().task {
        Task::Bench(arguments) => bench::run(&arguments),
        Task::Check(arguments) => check::run(&arguments),
        Task::Clients(arguments) => clients::run(&arguments),
        Task::Codegen(arguments) => codegen::run(&arguments),
        Task::Conformance(arguments) => conformance::run(&arguments),
        Task::Install(arguments) => studio::install(&arguments),
        Task::Kafka(arguments) => kafka::run(arguments),
        Task::Release(arguments) => release::run(&arguments),
        Task::Scenarios(arguments) => scenarios::run(&arguments),
        Task::Sim(arguments) => sim::run(&arguments),
        Task::Site => site::run(),
        Task::Studio => studio::run(),
        Task::Test(arguments) => test::run(&arguments),
        Task::Tidy => tidy::check(&klamm_tests::workspace::root()),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("xtask: {error:#}");
            ExitCode::FAILURE
        }
    }
}
