//! `klamm view`: opens a run in the web UI.

#[cfg(feature = "http")]
mod server;
mod trace_report;

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use klamm_diagnosis::report::{Page, PageError, StartData, TestReport};
use klamm_scenario::report::json;
use klamm_scenario::{Options, ScenarioErrors, StateDetail};
use klamm_world::recording::{RecordingError, RecordingReader, is_recording};
use serde_json::Value;

use crate::errors::UsageError;
use crate::help::HelpLayout as _;
use crate::recording_file::is_html;
use crate::scenario::MAX_REPORT_MIB;
use crate::trace::file::{self, is_trace};
use crate::{browser, output, scenario};

/// Maximum file size in bytes. A browser keeps several copies of the embedded data in memory.
const MAX_FILE_BYTES: u64 = 128 << 20;

/// Open a run in the browser: a recording (`klamm serve --record`), a trace file (`--trace-file`),
/// a failed test's report, or a scenario
#[derive(clap::Args)]
#[command(examples = &[
    "klamm view run.rec",
    "klamm view --serve report.html",
    "klamm view failover.kdl --output failover.html",
])]
pub(crate) struct Arguments {
    /// Recording, trace, HTML report, scenario file, or the id of an included scenario
    file: PathBuf,
    /// Write the HTML report to this file instead of opening a browser
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Serve the page until Ctrl-C, so that you can continue the run from any step
    ///
    /// The value is a loopback port or HOST:PORT. The default is a free port.
    #[cfg(feature = "http")]
    #[arg(long, value_name = "PORT", conflicts_with = "output")]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "0")]
    serve: Option<String>,
    /// The name of a test that failed after its cluster had stopped, from `klamm-process`
    #[arg(long, hide = true)]
    test_name: Option<String>,
    /// That test's failure message
    #[arg(long, hide = true)]
    test_failure: Option<String>,
    /// A word of the command that runs that test again; can be repeated
    #[arg(long, hide = true)]
    test_command: Vec<String>,
}

/// The contents of the input file.
enum Content {
    Recording(Vec<u8>),
    Scenario(String),
    /// A trace, converted to the JSON report of a run.
    Trace(Value),
    /// An HTML report written by klamm.
    Html(String),
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let file = &arguments.file;
    let name = file.display().to_string();
    let content = match content(file)? {
        Ok(content) => content,
        Err(diagnostics) => {
            scenario::print_diagnostics(&diagnostics);
            return Ok(ExitCode::from(scenario::EXIT_INVALID));
        }
    };
    let unavailable = |error: PageError| UsageError(error.to_string());
    let web_ui = || Page::load().map_err(unavailable);
    // An existing report has its own web UI, and opens even if the engine cannot be added.
    let with_engine = match &content {
        Content::Html(html) => Page::load().ok().and_then(|web_ui| web_ui.add_engine_to(html)),
        _ => None,
    };
    let is_unchanged = matches!(content, Content::Html(_)) && with_engine.is_none();
    #[cfg(feature = "http")]
    let is_served = arguments.serve.is_some();
    #[cfg(not(feature = "http"))]
    let is_served = false;
    let page = match content {
        Content::Html(html) => with_engine.unwrap_or(html),
        Content::Scenario(text) if is_served => {
            web_ui()?.render(&StartData::Text { name: &name, text: &text })
        }
        Content::Scenario(text) => render_scenario(&web_ui()?, &name, &text)?,
        Content::Trace(reports) => web_ui()?.render(&StartData::Reports { reports: &reports }),
        Content::Recording(recording) => {
            let schemas = klamm_server::report_schemas(&recording);
            let report = TestReport::new(arguments.test_name.as_ref().unwrap_or(&name), &recording)
                .with_failure(arguments.test_failure.as_deref(), None)
                .with_command(&arguments.test_command)
                .with_secrets(&crate::secrets::SECRETS)
                .with_schemas(schemas.as_deref());
            web_ui()?.render_report(&report).map_err(unavailable)?
        }
    };
    #[cfg(feature = "http")]
    if let Some(port) = &arguments.serve {
        return server::run(&name, &page, port).map(|()| ExitCode::SUCCESS);
    }
    match &arguments.output {
        Some(to) => {
            let written = check_report_file(to).and_then(|()| fs::write(to, page));
            written.map_err(|error| UsageError(format!("cannot write {}: {error}", to.display())))?;
            output::line(&to.display().to_string())?;
        }
        None if is_unchanged => show(&std::path::absolute(file)?)?,
        None => show(&write_temp_file(&page)?)?,
    }
    Ok(ExitCode::SUCCESS)
}

/// Checks that an HTML report may be written to `path`.
pub(crate) fn check_report_file(path: &Path) -> std::io::Result<()> {
    let is_report = |start: &[u8]| is_html(start) && Page::is_web_ui(&String::from_utf8_lossy(start));
    klamm_server::check_replaceable(path, "an HTML report", is_report)
}

/// Embeds a scenario for the engine to run. Without the engine, or if the scenario has secrets,
/// embeds the results of running it here.
fn render_scenario(web_ui: &Page, name: &str, text: &str) -> anyhow::Result<String> {
    if web_ui.has_engine() && !klamm_scenario::syntax::has_secrets(text) {
        return Ok(web_ui.render(&StartData::Text { name, text }));
    }
    let options = Options { states: StateDetail::FullUpTo { mib: MAX_REPORT_MIB }, ..Options::default() };
    let runs = klamm_scenario::run(name, text, options).map_err(|errors| UsageError(errors.to_string()))?;
    let mut reports: Vec<u8> = Vec::new();
    let mut stream = json::Stream::start(&mut reports)?;
    for run in runs {
        stream.write_run(&run)?;
    }
    stream.finish(None)?;
    let mut html: Vec<u8> = Vec::new();
    web_ui.write_reports(&reports[..], &mut html)?;
    Ok(String::from_utf8(html)?)
}

/// Writes the HTML to a temporary file that is not deleted, because the browser reads it after
/// klamm has exited.
fn write_temp_file(page: &str) -> anyhow::Result<PathBuf> {
    let mut file = tempfile::Builder::new().prefix("klamm-").suffix(".html").tempfile()?;
    file.write_all(page.as_bytes())?;
    Ok(file.keep()?.1)
}

fn show(page: &Path) -> anyhow::Result<()> {
    output::line(&page.display().to_string())?;
    if browser::open(page) {
        return Ok(());
    }
    let reason = "cannot start a browser; open the file manually, or set BROWSER to a browser command";
    Err(UsageError(reason.to_owned()).into())
}

/// Reads all entries of a recording, so that a corrupt one fails here and not in the browser.
fn verify_recording(bytes: &[u8]) -> Result<(), RecordingError> {
    let mut reader = RecordingReader::start(bytes)?.allow_truncated();
    while reader.next_recorded()?.is_some() {}
    Ok(())
}

/// Reads a file and detects its type from its contents. The inner error holds the diagnostics of an
/// invalid scenario.
fn content(path: &Path) -> Result<Result<Content, ScenarioErrors>, UsageError> {
    if let Some(text) = scenario::included::text_of(path) {
        return Ok(Ok(Content::Scenario(text)));
    }
    let name = path.display();
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes));
    read.map_err(|error| UsageError(format!("cannot read {name}: {error}")))?;
    let is_too_large = bytes.len() as u64 > MAX_FILE_BYTES;
    if is_recording(&bytes) {
        if is_too_large {
            let (max_mib, hint) =
                (MAX_FILE_BYTES >> 20, "use klamm replay or klamm trace, which have no size limit");
            return Err(UsageError(format!(
                "{name} is larger than {max_mib} MiB, too large for a browser; {hint}"
            )));
        }
        verify_recording(&bytes)
            .map_err(|error| UsageError(format!("cannot show the recording {name}: {error}")))?;
        return Ok(Ok(Content::Recording(bytes)));
    }
    if is_trace(&bytes) {
        if is_too_large {
            let max_mib = MAX_FILE_BYTES >> 20;
            return Err(UsageError(format!(
                "{name} is larger than {max_mib} MiB, too large for a browser; use klamm trace, which \
                 has no size limit"
            )));
        }
        return Ok(Ok(Content::Trace(trace_report::report(&name.to_string(), &file::read(path, false)?.0))));
    }
    let unrecognized = || UsageError(format!("{name} is not a klamm recording, trace, report or scenario"));
    let text = String::from_utf8(bytes).ok().filter(|_| !is_too_large).ok_or_else(unrecognized)?;
    if Page::is_web_ui(&text) {
        return Ok(Ok(Content::Html(text)));
    }
    match klamm_scenario::check(&name.to_string(), &text) {
        Ok(()) => Ok(Ok(Content::Scenario(text))),
        // A `.kdl` file is meant to be a scenario, so report its errors.
        Err(diagnostics) if path.extension().is_some_and(|extension| extension == "kdl") => {
            Ok(Err(diagnostics))
        }
        Err(_) => Err(unrecognized()),
    }
}
