//! `klamm scenario`: runs, checks and creates scenario files.

mod from;
mod html_report;
pub(crate) mod included;
mod live_cluster;
mod new;
mod progress;

use std::fs;
use std::io::{BufWriter, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Subcommand;
use klamm_common::trace::phrases::count;
pub(crate) use klamm_explore::supervisor::application::print_diagnostics;
use klamm_scenario::report::{json, text};
use klamm_scenario::syntax;
use klamm_scenario::{Experiments, Options, ScenarioErrors, StateDetail, run_with_progress};
use klamm_server::RemoteControlClient;
use klamm_sorted::DynSort as _;

use klamm_scenario_live::{LockstepBackend, RemoteBackend};

use self::html_report::HtmlReport;
use crate::client::{ClientSecurityConfig, security};
use crate::help::{Group, HelpLayout as _};
use crate::output;

/// Exit code for an invalid file, in which case nothing was run.
pub(crate) const EXIT_INVALID: u8 = 2;
/// The limit on the cluster states of one run in a JSON or HTML report.
pub(crate) const MAX_REPORT_MIB: usize = 256;

#[derive(clap::Args)]
#[command(about = "Run, check and create scenario files, which script a cluster and its expected behavior")]
#[command(examples = &[
    "klamm scenario new failover.kdl",
    "klamm scenario run failover.kdl",
])]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Run scenarios in simulated time
    ///
    /// Exits with 0 if all pass, 1 if an expectation fails, and 2 if a file is invalid.
    Run(Run),
    /// Check scenario files without running them
    #[command(examples = &["klamm scenario check scenarios"])]
    Check {
        /// Scenario files, directories to search for .kdl files, or ids of included scenarios
        #[arg(required = true)]
        paths: Vec<PathBuf>,
        /// Also check that the scenarios can run against an external cluster
        /// (`run --bootstrap-server`)
        #[arg(long)]
        portable: bool,
        /// Print errors as JSON, in the same format as `run --json`
        #[arg(long)]
        json: bool,
    },
    From(from::Arguments),
    /// List the included scenarios, whose ids can replace a file name
    #[command(examples = &["klamm scenario list"])]
    List {
        /// Print one JSON object per scenario
        #[arg(long)]
        json: bool,
    },
    /// Print an included scenario
    #[command(examples = &["klamm scenario show APP-01"])]
    Show {
        /// The scenario's id
        id: String,
    },
    New(new::Arguments),
}

/// The headings of `run --help`.
const RUN_OPTION_GROUPS: &[Group] = &[
    Group { heading: "Output", members: &["quiet", "trace", "json", "html"] },
    Group { heading: "Cluster", members: &["live", "bootstrap", "command_config", "control"] },
];

#[derive(clap::Args)]
#[command(option_groups = RUN_OPTION_GROUPS)]
#[command(main_options = &["seed", "repeat", "quiet", "trace", "json", "html"])]
#[command(examples = &[
    "klamm scenario run failover.kdl",
    "klamm scenario run scenarios --repeat 20  # every file of a directory, with 20 seeds",
])]
struct Run {
    /// Scenario files, directories to search for .kdl files, or ids of included scenarios
    #[arg(required = true)]
    paths: Vec<PathBuf>,
    /// Random seed that overrides the file's; also adds random network latency
    #[arg(long)]
    seed: Option<u64>,
    /// Run each scenario this many times with consecutive seeds, which vary latencies and
    /// interleavings
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    repeat: u64,
    /// Run over real listeners and sockets, with the clock controlled by the scenario
    #[arg(long)]
    live: bool,
    /// Run against an existing cluster in real time; scenarios that need more than client requests
    /// are rejected
    #[arg(long = "bootstrap-server", value_name = "HOST:PORT", conflicts_with = "live")]
    bootstrap: Option<String>,
    /// Client properties file for the existing cluster, as used by Kafka's tools
    #[arg(long, value_name = "FILE", requires = "bootstrap", conflicts_with = "control")]
    command_config: Option<PathBuf>,
    /// Scenario port of the klamm process that runs the cluster (`klamm serve --scenario-port`).
    /// All steps are then available, and each file resets the cluster
    #[arg(long = "scenario-server", value_name = "HOST:PORT", requires = "bootstrap")]
    control: Option<String>,
    /// Print only the failures and the summary of losses, stalls and leaders
    #[arg(long, conflicts_with_all = ["trace", "json"])]
    quiet: bool,
    /// Show the trace events of each step, and abbreviate no list
    #[arg(long)]
    trace: bool,
    /// Print all steps, expectations, trace events and errors as JSON, up to about 256 MiB per run
    #[arg(long)]
    json: bool,
    /// Write an interactive HTML report to this file
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
}

pub(crate) fn run(arguments: Arguments) -> anyhow::Result<ExitCode> {
    match arguments.command {
        Command::Run(run) => run_all(&run),
        Command::Check { paths, portable, json } => check_all(&paths, portable, json),
        Command::From(arguments) => from::run(&arguments),
        Command::List { json } => included::list(json).map(|()| ExitCode::SUCCESS),
        Command::Show { id } => included::show(&id).map(|()| ExitCode::SUCCESS),
        Command::New(arguments) => new::run(&arguments),
    }
}

/// The template for `scenario new`.
const TEMPLATE: &str = include_str!("scenario.kdl");

/// A file name, with the file's contents or the reason it cannot be read.
type NamedText = (String, String);

/// Reads all scenario files. If any is unreadable, returns those errors instead.
fn read(paths: &[PathBuf]) -> Result<Vec<NamedText>, Vec<NamedText>> {
    let (mut files, mut unreadable) = (Vec::new(), Vec::new());
    for path in paths {
        match scenario_files(path) {
            Ok(found) if found.is_empty() => {
                unreadable
                    .push((path.display().to_string(), "the directory contains no .kdl files".to_owned()));
            }
            Ok(found) => files.extend(found),
            Err(error) => unreadable.push((path.display().to_string(), error.to_string())),
        }
    }
    let mut texts = Vec::new();
    for file in files {
        match read_text(&file) {
            Ok(text) => texts.push((file.display().to_string(), text)),
            Err(error) => unreadable.push((file.display().to_string(), error.to_string())),
        }
    }
    if unreadable.is_empty() { Ok(texts) } else { Err(unreadable) }
}

/// Reports why nothing was run, as text or JSON.
fn report_failure(json: bool, file: Option<&str>, message: &str) -> std::io::Result<()> {
    if json {
        return print_line(&json::read_errors([(file, message)]).to_string());
    }
    print_error(&file.map_or_else(|| message.to_owned(), |file| format!("{file}: {message}")));
    Ok(())
}

/// Reports every unreadable file, as text or JSON.
fn report_unreadable(json: bool, unreadable: &[(String, String)]) -> std::io::Result<()> {
    if json {
        let unreadable = unreadable.iter().map(|(file, message)| (Some(&**file), &**message));
        return print_line(&json::read_errors(unreadable).to_string());
    }
    unreadable.iter().for_each(|(file, message)| print_error(&format!("{file}: {message}")));
    Ok(())
}

/// Reports the diagnostics of invalid files, as text or JSON.
fn report_diagnostics(json: bool, diagnostics: &[ScenarioErrors]) -> std::io::Result<()> {
    if json {
        return print_line(&json::diagnostics(diagnostics).to_string());
    }
    diagnostics.iter().for_each(print_diagnostics);
    Ok(())
}

/// Reads an included scenario, or a file. Stops reading once it exceeds the maximum size.
pub(crate) fn read_text(file: &Path) -> std::io::Result<String> {
    if let Some(text) = included::text_of(file) {
        return Ok(text);
    }
    let mut bytes = Vec::new();
    fs::File::open(file)?.take(syntax::MAX_LEN as u64 + 1).read_to_end(&mut bytes)?;
    if bytes.len() > syntax::MAX_LEN {
        let limit = syntax::MAX_LEN >> 20;
        return Err(std::io::Error::other(format!("the scenario is too large; the limit is {limit} MiB")));
    }
    klamm_common::text::decode(&bytes).map(String::from).map_err(std::io::Error::other)
}

/// Returns `path` if it is a file or an id. For a directory, returns all `.kdl` files below it,
/// sorted.
fn scenario_files(path: &Path) -> std::io::Result<Vec<PathBuf>> {
    if included::text_of(path).is_some() || !fs::metadata(path)?.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let mut entries: Vec<_> = fs::read_dir(path)?.collect::<Result<_, _>>()?;
    entries.dyn_sort_by_key(fs::DirEntry::path);
    let mut files = Vec::new();
    for entry in entries {
        let path = entry.path();
        if entry.file_type()?.is_dir() {
            files.extend(scenario_files(&path)?);
        } else if path.extension().is_some_and(|extension| extension == "kdl") {
            files.push(path);
        }
    }
    Ok(files)
}

/// Reads and validates the scenario files. Reports their errors, and returns `None` if there are
/// any.
fn read_valid(paths: &[PathBuf], portable: bool, json: bool) -> std::io::Result<Option<Vec<NamedText>>> {
    let files = match read(paths) {
        Ok(files) => files,
        Err(unreadable) => return report_unreadable(json, &unreadable).map(|()| None),
    };
    let check = if portable { klamm_scenario::check_portable } else { klamm_scenario::check };
    let diagnostics: Vec<_> = files.iter().filter_map(|(name, text)| check(name, text).err()).collect();
    if diagnostics.is_empty() {
        return Ok(Some(files));
    }
    report_diagnostics(json, &diagnostics).map(|()| None)
}

fn check_all(paths: &[PathBuf], portable: bool, json: bool) -> anyhow::Result<ExitCode> {
    let Some(files) = read_valid(paths, portable, json)? else { return Ok(ExitCode::from(EXIT_INVALID)) };
    if json {
        report_diagnostics(json, &[])?;
    } else {
        print_line(&format!("checked {}: no errors", count(files.len(), "scenario file")))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the error for a program after `--`, where only a scenario can be.
fn program_after_dashes(paths: &[PathBuf]) -> Option<String> {
    let after =
        Vec::from_iter(std::env::args_os().skip_while(|word| word != "--").skip(1).map(PathBuf::from));
    let is_scenario = |path: &PathBuf| {
        path.is_dir() || path.extension().is_some_and(|it| it == "kdl") || included::text_of(path).is_some()
    };
    let (scenario, program) = (paths[..paths.len().saturating_sub(after.len())].first()?, after.first()?);
    let is_valid = || read_text(program).is_ok_and(|text| klamm_scenario::parse("", &text).is_ok());
    (!is_scenario(program) && !is_valid()).then(|| {
        let (scenario, program) = (scenario.display(), program.display());
        format!("{program} is no scenario; to play one next to a program, use: klamm run --scenario {scenario} -- {program}")
    })
}

fn run_all(run: &Run) -> anyhow::Result<ExitCode> {
    if let Some(message) = program_after_dashes(&run.paths) {
        report_failure(run.json, None, &message)?;
        return Ok(ExitCode::from(EXIT_INVALID));
    }
    // Check every file before running any.
    let has_full_control = run.bootstrap.is_none() || run.control.is_some();
    let Some(files) = read_valid(&run.paths, !has_full_control, run.json)? else {
        return Ok(ExitCode::from(EXIT_INVALID));
    };
    let security = security(run.command_config.as_deref())?;
    if let Err(message) = check_reachable(run, &security) {
        report_failure(run.json, None, &message)?;
        return Ok(ExitCode::from(EXIT_INVALID));
    }
    let style = text::Style { colour: output::has_colours(&std::io::stdout()), trace: run.trace };
    let is_single_run = files.len() == 1 && run.repeat == 1;
    let mut failed = 0_usize;
    let mut runs = 0_usize;
    let mut html = run.html.as_deref().map(|path| HtmlReport::start(path, run, &files)).transpose()?;
    let states: StateDetail = match run.json || run.html.is_some() {
        true => StateDetail::FullUpTo { mib: MAX_REPORT_MIB },
        false => StateDetail::Abbreviated,
    };
    let render = if run.quiet { text::render_quiet } else { text::render };
    let mut stream = run.json.then(|| json::Stream::start(BufWriter::new(output::stdout()))).transpose()?;
    for (name, text) in &files {
        for round in 0..run.repeat {
            let seed = match run.seed {
                Some(seed) => Some(seed.wrapping_add(round)),
                None => (round > 0).then_some(round),
            };
            let prints_passed_run = is_single_run || (run.quiet && round == 0);
            let experiments =
                if run.json || prints_passed_run { Experiments::Always } else { Experiments::OnFailure };
            let options = Options { seed, vary: seed.is_some(), states, experiments };
            let reports = progress::shown(|progress| match (&run.bootstrap, &run.control) {
                (Some(_), Some(scenario_server)) => {
                    run_with_progress(name, text, options, progress, |setting| {
                        LockstepBackend::connect(scenario_server, setting)
                    })
                }
                (Some(bootstrap), None) => run_with_progress(name, text, options, progress, |_| {
                    RemoteBackend::open(&crate::client::without_listener_names(bootstrap), &security)
                }),
                (None, _) if run.live => {
                    run_with_progress(name, text, options, progress, LockstepBackend::in_process)
                }
                (None, _) => run_with_progress(name, text, options, progress, |setup| Ok(setup.simulate())),
            });
            let reports = match reports {
                Ok(reports) => reports,
                Err(diagnostics) => {
                    match stream {
                        Some(stream) => stream.finish(Some(&diagnostics))?,
                        None => print_diagnostics(&diagnostics),
                    }
                    return Ok(ExitCode::from(EXIT_INVALID));
                }
            };
            for report in &reports {
                runs += 1;
                failed += usize::from(!report.passed());
                if let Some(stream) = &mut stream {
                    stream.write_run(report)?;
                } else if prints_passed_run || !report.passed() {
                    print_line(&render(report, style))?;
                    if round > 0 {
                        print_line(&format!(
                            "to reproduce seed {}, run with --seed {} --repeat 1",
                            report.seed, report.seed
                        ))?;
                    }
                } else if round == 0 {
                    print_line(&text::summary(report, style))?;
                }
            }
            if let Some(html) = &mut html {
                html.add(&reports)?;
            }
        }
    }
    if let Some(stream) = stream {
        stream.finish(None)?;
    }
    if let Some(html) = html {
        html.finish()?;
    }
    if !run.json && !is_single_run {
        print_line(&format!("{}: {} passed, {failed} failed", count(runs, "run"), runs - failed))?;
    }
    Ok(if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Checks that the cluster given by `--bootstrap-server` and `--scenario-server` is reachable.
fn check_reachable(run: &Run, security: &ClientSecurityConfig) -> Result<(), String> {
    let Some(bootstrap) = &run.bootstrap else { return Ok(()) };
    let Some(scenario_server) = &run.control else {
        if run.seed.is_some() {
            return Err(
                "--seed varies the latency of klamm's simulated network, so with --bootstrap-server \
                 it requires --scenario-server"
                    .to_owned(),
            );
        }
        return RemoteBackend::open(bootstrap, security).map(drop);
    };
    // Guard against resetting the wrong cluster.
    let served_bootstrap = RemoteControlClient::probe(scenario_server)?;
    let known: Vec<_> = served_bootstrap.split(',').collect();
    if bootstrap.split(',').any(|address| known.contains(&address.trim())) {
        return Ok(());
    }
    Err(format!(
        "the scenario server at {scenario_server} controls the cluster at {served_bootstrap}, not {bootstrap}"
    ))
}

fn print_line(text: &str) -> std::io::Result<()> {
    writeln!(output::stdout(), "{text}")
}

fn print_error(text: &str) {
    eprintln!("klamm: {text}");
}
