//! The HTML report of `klamm scenario run --html`.

use std::fs::{self, File};
use std::io::{self, BufWriter, Seek as _, Write as _};
use std::path::Path;

use klamm_diagnosis::report::{Page, StartData};
use klamm_scenario::report::json;
use klamm_scenario::{Report, syntax};

use super::{NamedText, Run};
use crate::errors::UsageError;
use crate::view::check_report_file;

/// A report whose runs are added one at a time.
pub(super) struct HtmlReport<'a> {
    path: &'a Path,
    page: Page,
    content: Content<'a>,
}

enum Content<'a> {
    /// A scenario that the page's engine runs again.
    Source(&'a NamedText),
    /// The runs wait in a temporary file, so that an error leaves an earlier report unchanged.
    Runs { stream: json::Stream<BufWriter<File>>, file: File },
}

impl<'a> HtmlReport<'a> {
    pub(super) fn start(path: &'a Path, run: &Run, files: &'a [NamedText]) -> Result<Self, UsageError> {
        check_report_file(path).map_err(|error| write_error(path, &error))?;
        let page = Page::load().map_err(|error| UsageError(error.to_string()))?;
        let content = match files {
            // The source is embedded only if it contains no passwords.
            [file]
                if page.has_engine()
                    && run.is_reproducible_from_source()
                    && !syntax::has_secrets(&file.1) =>
            {
                Content::Source(file)
            }
            _ => Content::for_runs().map_err(|error| temporary_file_error(&error))?,
        };
        Ok(Self { path, page, content })
    }

    pub(super) fn add(&mut self, reports: &[Report]) -> Result<(), UsageError> {
        for report in reports {
            if let Some(problem) = report.invalid_questions().first() {
                return Err(UsageError(format!("{} has an invalid question. {problem}", report.file)));
            }
        }
        if let Content::Runs { stream, .. } = &mut self.content {
            for report in reports {
                stream.write_run(report).map_err(|error| temporary_file_error(&error))?;
            }
        }
        Ok(())
    }

    pub(super) fn finish(self) -> Result<(), UsageError> {
        let Self { path, page, content } = self;
        check_report_file(path).map_err(|error| write_error(path, &error))?;
        let written = match content {
            Content::Source((name, text)) => fs::write(path, page.render(&StartData::Text { name, text })),
            Content::Runs { stream, mut file } => {
                stream
                    .finish(None)
                    .and_then(|()| file.rewind())
                    .map_err(|error| temporary_file_error(&error))?;
                File::create(path).map(BufWriter::new).and_then(|mut out| {
                    page.write_reports(&mut file, &mut out)?;
                    out.flush()
                })
            }
        };
        written.map_err(|error| write_error(path, &error))
    }
}

impl Content<'_> {
    fn for_runs() -> io::Result<Self> {
        let file = tempfile::tempfile()?;
        Ok(Self::Runs { stream: json::Stream::start(BufWriter::new(file.try_clone()?))?, file })
    }
}

fn write_error(path: &Path, error: &io::Error) -> UsageError {
    UsageError(format!("cannot write the HTML report to {}: {error}", path.display()))
}

fn temporary_file_error(error: &io::Error) -> UsageError {
    UsageError(format!(
        "cannot write the runs of the HTML report to a file in {}: {error}; set TMPDIR to another directory",
        std::env::temp_dir().display()
    ))
}

impl Run {
    /// Returns whether the file alone determines the run, so that the HTML report can reproduce it.
    const fn is_reproducible_from_source(&self) -> bool {
        self.seed.is_none() && self.repeat == 1 && !self.live && self.bootstrap.is_none()
    }
}
