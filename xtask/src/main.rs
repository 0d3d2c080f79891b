//! Tooling: `cargo xtask`.

mod bench;
mod binaries;
mod clients;
mod codegen;
mod conformance;
mod cross_check;
mod kafka;
mod release;
mod scenarios;
mod site;
mod skipped;
mod slow;
mod studio;
mod terminology;
mod test;
mod tidy;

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
    /// Benchmark klamm against other Kafka implementations.
    #[command(disable_help_flag = true)]
    Bench(bench::Arguments),
    /// Run third-party client programs against Apache Kafka, klamm or a running cluster.
    Clients(clients::Arguments),
    /// Generate the Rust schemas of Kafka's internal records, or the language packages' methods.
    Codegen(codegen::Arguments),
    /// Compare klamm's responses with Apache Kafka's, request by request.
    #[command(disable_help_flag = true)]
    Conformance(conformance::Arguments),
    /// Run Apache Kafka from its Maven jars, until Enter or a signal.
    Kafka(kafka::Arguments),
    /// Build all release artifacts into `dist/`.
    Release(release::Arguments),
    /// Run scenario files against Apache Kafka, in real time.
    #[command(disable_help_flag = true)]
    Scenarios(scenarios::Arguments),
    /// Build the site (studio, course and manual) into `target/site`.
    Site,
    /// Build the web UI into `target/studio/index.html`.
    Studio(studio::Arguments),
    /// Run every check and test: formatting, tidiness, clippy, unit, property, integration and
    /// real-client tests.
    Test(test::Arguments),
    /// Check the repository conventions that the compiler does not enforce.
    Tidy,
}

fn main() -> ExitCode {
    let result = match Arguments::parse().task {
        Task::Bench(arguments) => bench::run(&arguments),
        Task::Clients(arguments) => clients::run(&arguments),
        Task::Codegen(arguments) => codegen::run(&arguments),
        Task::Conformance(arguments) => conformance::run(&arguments),
        Task::Kafka(arguments) => kafka::run(arguments),
        Task::Release(arguments) => release::run(&arguments),
        Task::Scenarios(arguments) => scenarios::run(&arguments),
        Task::Site => site::run(),
        Task::Studio(arguments) => studio::run(&arguments),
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
