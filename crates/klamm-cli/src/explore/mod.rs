//! `klamm explore`: reruns passing tests once for each fault that could affect them.
//!
//! `klamm-explore` has the loop, and its `supervisor` executes its runs. This module prints the
//! results.

use std::io::Write as _;
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use klamm_explore::supervisor::exploration::{
    Context, Guard, PipeRunner, ProcessRunner, Terminal, plain, serve_as_guard, serve_as_worker,
};
use klamm_explore::text::{self, Layout};
use klamm_explore::{Ending, Line, Options, Replay, Results, Runner, Style, Summary, Workspace};
use klamm_server::plan::Plan;
use serde_json::{Value, json};

use crate::errors;
use crate::output::{self, printable};

mod arguments;
mod checks;
mod files;
mod host;
mod json;
mod junit;
mod overview;
mod reproduce;
mod scenarios;

pub(crate) use arguments::Arguments;
use files::Reports;

/// The exit code if the tests could not be explored.
const NOT_EXPLORED: u8 = 2;
/// The exit code after a signal, as a shell reports Ctrl-C.
const INTERRUPTED: u8 = 130;

pub(crate) fn run(mut arguments: Arguments) -> ExitCode {
    let is_service_alone = arguments.settings().is_service_alone();
    let result = if let Err(error) = arguments.complete() {
        Err(error.into())
    } else if let Some(dir) = &arguments.guard {
        Ok(serve_as_guard(dir))
    } else if arguments.host_cluster {
        host::run(arguments)
    } else if let Some(root) = arguments.worker.clone() {
        // The parent has read the file, which may have been a pipe, and a run does not need it.
        arguments.baseline = None;
        arguments.options().and_then(|options| serve_as_worker(&arguments.settings(), &options, &root))
    } else if arguments.runner.is_some() {
        explore_through_pipe(&arguments)
    } else {
        explore_command(&arguments)
    };
    result.unwrap_or_else(|error| {
        if let Some(error) = error.downcast_ref::<klamm_explore::Error>() {
            let _ = write!(std::io::stderr(), "{}", error.output);
            // Further lines have the facts of the run.
            if let Some((first, facts)) = error.message.split_once('\n').filter(|_| is_service_alone) {
                output::warn(first);
                let _ = writeln!(
                    std::io::stderr(),
                    "{}",
                    join(&Vec::from_iter(facts.lines().map(str::to_owned)))
                );
                return ExitCode::from(NOT_EXPLORED);
            }
        }
        errors::print(&error);
        ExitCode::from(NOT_EXPLORED)
    })
}

fn explore_command(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    arguments.junit.as_deref().map(junit::check_file).transpose()?;
    let options = arguments.options()?;
    let workspace = Workspace::new()?;
    let guard = Guard::start(workspace.path())?;
    let settings = arguments.settings();
    let context = Context::new(&settings, workspace.path(), &guard, options.jobs)?;
    let runner = ProcessRunner::new(&context, scenarios::read(arguments)?)?;
    let exit_code = match &arguments.replay {
        Some(plan) => replay(arguments, &options, &runner, &workspace, plan),
        None => {
            klamm_explore::explore(&options, &runner, &workspace).map_err(Into::into).and_then(|results| {
                runner.finish();
                let Conclusion { exit_code, json, layout } =
                    conclude(arguments, &options, &results, runner.has_fallen_back())?;
                let printed = match Terminal::of(&std::io::stdout()) {
                    _ if arguments.cluster.json => json.to_string(),
                    Some(terminal) => terminal.format(&layout.with_problems_last()),
                    None => plain(&layout.with_problems_first()),
                };
                // A closed pipe must not change the exit code.
                let _ = output::line(&printed);
                Ok(exit_code)
            })
        }
    };
    runner.finish();
    Ok(ExitCode::from(if runner.is_interrupted() { INTERRUPTED } else { exit_code? }))
}

/// Explores the tests of the framework that has started this process, and sends it the result.
fn explore_through_pipe(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let explore = || {
        let (options, workspace) = (Options { jobs: 1, ..arguments.options()? }, Workspace::new()?);
        let _guard = Guard::start(workspace.path())?;
        let results = klamm_explore::explore(&options, &PipeRunner::default(), &workspace)?;
        conclude(arguments, &options, &results, false)
            .map(|conclusion| (conclusion.exit_code, conclusion.json))
    };
    let (exit_code, summary) = explore().unwrap_or_else(|error: anyhow::Error| {
        (NOT_EXPLORED, json!({ "exit_code": NOT_EXPLORED, "text": format!("{error:#}") }))
    });
    output::line(&json!({ "done": summary }).to_string())?;
    Ok(ExitCode::from(exit_code))
}

/// The result of an exploration.
struct Conclusion {
    exit_code: u8,
    /// The output of `--json`.
    json: Value,
    layout: Layout,
}

/// Writes the files of an exploration, and returns its result.
fn conclude(
    arguments: &Arguments,
    options: &Options,
    results: &Results,
    needs_real_time: bool,
) -> anyhow::Result<Conclusion> {
    let language = arguments.runner.or_else(|| reproduce::language(&arguments.command));
    let mut reports = Reports::new(arguments, options);
    reports.needs_real_time = needs_real_time;
    let mut summary = Summary::new(options, results, language);
    reports.attach(&mut summary);
    if let Some(file) = &arguments.junit {
        // The tests may have written this file in the meantime.
        junit::check_file(file)?;
        std::fs::write(file, junit::render(&summary))
            .with_context(|| format!("cannot write {}", file.display()))?;
    }
    let mut json = json::render(&summary);
    match overview::write(&reports, &arguments.title(), &summary, json.clone()) {
        Ok(Some(file)) => output::warn(&format!("the overview was written to {}", file.display())),
        Ok(None) => {}
        Err(error) => output::warn(&format!("no overview was written: {error:#}")),
    }
    if options.each_test {
        let explored = (0..results.tests.len()).map(|index| {
            let mut summary = Summary::of_test(options, results, index, language);
            reports.attach(&mut summary);
            json::test(&results.tests[index], &summary)
        });
        json["tests"] = explored.chain(results.unexplored.iter().map(json::unexplored)).collect();
    }
    Ok(Conclusion { exit_code: summary.exit_code(), json, layout: Layout::new(&summary) })
}

fn replay(
    arguments: &Arguments,
    options: &Options,
    runner: &dyn Runner,
    workspace: &Workspace,
    plan: &Plan,
) -> anyhow::Result<u8> {
    for step in &plan.0 {
        arguments.check_replayable(step)?;
    }
    let Replay { run, exit_code, explanation } =
        klamm_explore::replay(options, runner, workspace, arguments.test.as_deref(), plan)?;
    if let Some(step) = plan.0.get(run.journal.fired.len()) {
        let reason = run.unfired_reason(plan);
        if run.result.ending == Ending::Passed {
            bail!("the fault {step} never fired, because {reason}; explore again for a new token");
        }
        bail!("the fault {step} never fired, because {reason}, and even without it {}", run.ending);
    }
    let files =
        Reports::new(arguments, options).write("replay", arguments.test.as_deref(), plan, &explanation, &run);
    let verdict = match exit_code {
        0 => "PASSED",
        1 => "FAILED",
        _ => "INCOMPLETE",
    };
    let headline = Line::new(Style::Verdict(exit_code), format!("{verdict} under {plan}"));
    let lines = [vec![headline], text::sentences(&explanation), text::files(&files)].concat();
    let printed =
        Terminal::of(&std::io::stdout()).map_or_else(|| join(&lines), |terminal| terminal.format(&lines));
    let _ = output::line(&printed);
    Ok(exit_code)
}

/// Joins lines that contain names and messages from the test, so that they are safe to print.
fn join(lines: &[impl ToString]) -> String {
    lines.iter().map(|line| printable(&line.to_string())).collect::<Vec<_>>().join("\n")
}
