//! `klamm run`: runs a command with a new cluster, and exits with the command's exit code.

use std::ffi::OsString;
use std::process::ExitCode;

use klamm_virtual_time::Settings;

use crate::errors::UsageError;
use crate::help::HelpLayout as _;
use crate::output::warn as note;
use crate::{serve, virtual_time};

mod environment;
mod execution;
mod recording;
pub(crate) mod report;
mod scenario;

pub(crate) use environment::{connectable, environment_of, variable_name};
pub(crate) use execution::Job;
use execution::{Execution, Start};
pub(crate) use klamm_explore::supervisor::Exit;

/// Start a cluster, run a command with KLAMM_BOOTSTRAP_SERVERS set, and exit with its exit code
#[derive(clap::Args)]
#[group(skip)]
#[command(mut_arg("port", serve::with_free_ports))]
#[command(mut_arg("json", |json| json.help("Print the startup information to stderr as one line of JSON")))]
#[command(mut_arg("exit_with_parent", |exit| exit.help(
    "Send SIGTERM to the command when klamm's parent process exits"
)))]
#[command(mut_arg("exit_with_stdin", |exit| exit.hide(true)))]
#[command(mut_arg("no_cluster", |flag| flag.conflicts_with_all(
    serve::OPTION_GROUPS.iter().flat_map(|group| group.members)
)))]
#[command(mut_arg("scenario", |scenario| scenario.help(scenario::HELP).long_help(scenario::LONG_HELP)))]
#[command(mut_arg("variant", |variant| variant.help("Play only this variant of the scenario [default: all]")))]
#[command(group = clap::ArgGroup::new("skips_time").args(["virtual_time", "scenario"]).multiple(true))]
#[command(option_groups = scenario::OPTION_GROUPS, option_groups = serve::OPTION_GROUPS)]
#[command(main_options = &["export", "virtual_time", "scenario", "compose", "fast", "topic", "records"])]
#[command(examples = &[
    "klamm run --topic orders -- pytest",
    "klamm run --export KAFKA_BROKERS -- go test ./...  # the tests read KAFKA_BROKERS",
])]
pub(crate) struct Arguments {
    /// Also set this variable to the bootstrap servers; can be repeated
    #[arg(long, value_name = "NAME", value_parser = environment::variable_name)]
    export: Vec<String>,
    /// Skip the time in which the command and the cluster only wait (Linux on x86-64)
    #[arg(long)]
    virtual_time: bool,
    /// Also skip time while a process waits on a UDP socket, as Gradle always does
    #[arg(long, requires = "skips_time")]
    ignore_udp: bool,
    /// Start no cluster, because the command starts its own
    #[arg(long, requires = "virtual_time", conflicts_with = "export")]
    no_cluster: bool,
    /// Do not exit with 1 if a fault that the command injected never fired
    #[arg(long, conflicts_with_all = ["no_cluster", "scenario"])]
    faults_may_not_fire: bool,
    #[command(flatten)]
    application: scenario::Options,
    #[command(flatten)]
    cluster: serve::Arguments,
    /// The command to run, and its arguments
    #[arg(last = true, required = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

pub(crate) fn run(arguments: Arguments) -> anyhow::Result<ExitCode> {
    let job = Job::new(arguments.command, arguments.export)?;
    let has_scenario = !arguments.cluster.scenario.scenario.is_empty();
    if arguments.application.real_time && virtual_time::is_entered() {
        return Err(UsageError(virtual_time::CANNOT_LEAVE.to_owned()).into());
    }
    if arguments.virtual_time || (has_scenario && !arguments.application.real_time) {
        let settings = Settings { ignores_udp: arguments.ignore_udp, ..Settings::default() };
        if let Err(reason) = klamm_virtual_time::enter(settings, |message| note(&message.to_string())) {
            note(&format!("running in real time, because {}", virtual_time::describe(&reason)));
        }
    }
    if has_scenario {
        return scenario::play_variants(&job, arguments.cluster, &arguments.application).map(ExitCode::from);
    }
    if !arguments.no_cluster {
        let code =
            run_with_cluster(&job, arguments.cluster, &arguments.application, arguments.faults_may_not_fire)?;
        return Ok(ExitCode::from(code));
    }
    let exit = job.execute_without_cluster()?;
    if let Exit::NotStarted(_) = exit {
        note(&format!("{} {exit}", job.name()));
    }
    Ok(ExitCode::from(exit.code()))
}

fn run_with_cluster(
    job: &Job,
    mut cluster: serve::Arguments,
    options: &scenario::Options,
    faults_may_not_fire: bool,
) -> anyhow::Result<u8> {
    let (json, scenario) = (cluster.json, cluster.load_scenario()?);
    let mut first_seed = 0;
    let start = job.start(cluster, report::is_enabled(), |banner, warnings| {
        first_seed = banner.server.seed();
        if json {
            eprintln!("{}", banner.json(warnings)?);
        } else {
            note(&format!("cluster started at {}", banner.server.bootstrap_servers()));
        }
        Ok(())
    })?;
    let mut execution = match start {
        Start::Ready(execution) => execution,
        Start::Interrupted(exit) => return Ok(exit.code()),
    };
    let code = match scenario {
        Some(scenario) => scenario::run(job, &mut execution, &scenario, options)?,
        None => run_command(job, &mut execution, first_seed, faults_may_not_fire)?,
    };
    match execution.cluster.stop() {
        Err(error) if code == 0 => return Err(error),
        Err(error) => note(&format!("{error:#}")),
        Ok(()) => {}
    }
    Ok(code)
}

/// Runs the command, explains its failure, and returns its exit code, or 1 for an unfired fault.
fn run_command(
    job: &Job,
    execution: &mut Execution,
    first_seed: u64,
    faults_may_not_fire: bool,
) -> anyhow::Result<u8> {
    let exit = execution.run(job, std::future::pending(), None, drop)?;
    let (mut failure, mut code) = (format!("{} {exit}", job.name()), exit.code());
    match exit {
        Exit::Code(0) if faults_may_not_fire => return Ok(code),
        Exit::Code(0) => {
            let Some(unfired) = execution.cluster.unfired_faults_message() else { return Ok(code) };
            unfired.lines().for_each(note);
            note("to accept faults that never fire, use --faults-may-not-fire");
            failure += ", but not every fault fired";
            code = 1;
        }
        Exit::NotStarted(_) => {
            note(&failure);
            return Ok(code);
        }
        Exit::Code(_) | Exit::Signal(_) => {}
    }
    if report::is_enabled() {
        let recording = recording::of(&execution.cluster);
        crate::findings::summary(&recording).lines().for_each(note);
        note(&klamm_server::seed_hint(recording::seed(&recording).unwrap_or(first_seed)));
        note(&format!("{failure}; {}", report::write(&job.name(), &failure, recording)));
    }
    Ok(code)
}
