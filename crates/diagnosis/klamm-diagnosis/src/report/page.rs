//! Loads the web UI's HTML file, and fills its placeholders.

use std::io::{BufRead as _, Read as _, Write as _};
use std::ops::Range;
use std::path::PathBuf;
use std::{env, fmt, fs, io};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use serde::Serialize;

use crate::report::{StartData, TestReport};

/// The web UI without the engine.
static WEB_UI: &str = include_str!("../../web-ui.html");
/// The gzipped elements with the engine, the course and the scenarios. It is empty in a plain
/// Cargo build.
static ENGINE: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/engine"));

/// The environment variable that names a file to use instead of the embedded one.
const PAGE_VAR: &str = "KLAMM_PAGE";

/// The start of the element that has the start data. It contains `null` until it is filled.
pub(crate) const START_TAG: &str = r#"<script type="application/json" id="start">"#;
/// `</script` would end that element, and `<!--` start a comment in it. In JSON, `<` can only occur
/// inside strings, where it can be escaped.
const ESCAPED_BRACKET: &str = "\\u003c";
/// The comments before and after the engine's elements.
const ENGINE_MARKERS: [&str; 2] = ["<!--engine-->", "<!--/engine-->"];

/// The reason why an HTML file cannot be written.
#[derive(Debug)]
pub enum PageError {
    /// The file that `KLAMM_PAGE` names cannot be read.
    Unreadable(PathBuf, io::Error),
    /// The file that `KLAMM_PAGE` names is not klamm's studio.
    NotStudio(PathBuf),
    /// A report's recording cannot be replayed.
    Recording(String),
}

impl fmt::Display for PageError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let remedy = "unset the variable to use the built-in web UI";
        match self {
            Self::Unreadable(file, error) => {
                write!(f, "cannot read {PAGE_VAR} file {}: {error}; {remedy}", file.display())
            }
            Self::NotStudio(file) => {
                write!(f, "{PAGE_VAR} file {} is not klamm's studio; {remedy}", file.display())
            }
            Self::Recording(reason) => write!(f, "cannot replay the recording: {reason}"),
        }
    }
}

impl std::error::Error for PageError {}

/// The web UI's HTML, without start data.
#[derive(Debug)]
pub struct Page(String);

impl Page {
    /// Returns the built-in web UI, or the file that `KLAMM_PAGE` names.
    ///
    /// # Errors
    ///
    /// Returns an error if that file cannot be read or is not the web UI.
    pub fn load() -> Result<Self, PageError> {
        let Some(file) = env::var_os(PAGE_VAR).filter(|file| !file.is_empty()).map(PathBuf::from) else {
            let mut engine = String::new();
            if !ENGINE.is_empty() {
                GzDecoder::new(ENGINE)
                    .read_to_string(&mut engine)
                    .expect("the embedded engine is valid gzip");
            }
            return Ok(Self::built_in(&engine));
        };
        match fs::read_to_string(&file) {
            Ok(html) if html.contains(&start_element("null")) => Ok(Self(html)),
            Ok(_) => Err(PageError::NotStudio(file)),
            Err(error) => Err(PageError::Unreadable(file, error)),
        }
    }

    fn built_in(engine: &str) -> Self {
        Self(insert_engine(WEB_UI, engine).expect("the web UI has a place for the engine"))
    }

    /// Returns `true` if the HTML was written by klamm.
    pub fn is_web_ui(html: &str) -> bool {
        html.contains(START_TAG)
    }

    /// Returns `true` if the page has the WebAssembly engine, and can therefore run scenarios.
    pub fn has_engine(&self) -> bool {
        engine_range(&self.0).is_some_and(|range| !range.is_empty())
    }

    /// Adds this page's engine to a file that a build without one wrote. Returns `None` if there is
    /// nothing to add.
    pub fn add_engine_to(&self, html: &str) -> Option<String> {
        insert_engine(html, &self.0[engine_range(&self.0).filter(|range| !range.is_empty())?])
    }

    /// Replaces the engine's elements in a file, if it has any, with `elements`. Returns `None` if
    /// the file has no place for them.
    pub fn replace_engine(html: &str, elements: &str) -> Option<String> {
        let range = engine_range(html)?;
        Some([&html[..range.start], elements, &html[range.end..]].concat())
    }

    /// Returns the HTML, set up to show `start` when it is opened.
    pub fn render(&self, start: &StartData<'_>) -> String {
        self.fill(start, "")
    }

    /// Writes the HTML of [`StartData::Reports`], without holding the JSON of `reports` in memory.
    ///
    /// # Errors
    ///
    /// Returns the error of the reader or the writer.
    pub fn write_reports(&self, reports: impl io::Read, out: &mut impl io::Write) -> io::Result<()> {
        let (before, after) = self.0.split_once(&start_element("null")).unwrap_or((&self.0, ""));
        write!(out, r#"{before}{START_TAG}{{"engine":"reports","reports":"#)?;
        let mut reports = io::BufReader::new(reports);
        loop {
            let chunk = reports.fill_buf()?;
            if chunk.is_empty() {
                return write!(out, "}}</script>{after}");
            }
            for (index, part) in chunk.split(|byte| *byte == b'<').enumerate() {
                if index > 0 {
                    out.write_all(ESCAPED_BRACKET.as_bytes())?;
                }
                out.write_all(part)?;
            }
            let length = chunk.len();
            reports.consume(length);
        }
    }

    /// Replays a test's recording, and returns its HTML report.
    ///
    /// # Errors
    ///
    /// Returns an error if the recording's header is invalid.
    pub fn render_report(&self, report: &TestReport<'_>) -> Result<String, PageError> {
        let mut parts = String::new();
        let start = report.export(&mut |name, bytes| parts.push_str(&part_element(name, bytes)))?;
        Ok(self.fill(&start, &parts))
    }

    /// Adds the start data, and the `parts` elements. They follow the program, so that the browser
    /// shows the start data before it has parsed them.
    fn fill(&self, start: &impl Serialize, parts: &str) -> String {
        let json = serde_json::to_string(start).expect("the start data has only maps with string keys");
        let element = start_element(&json.replace('<', ESCAPED_BRACKET));
        let (body, end) = self.0.split_at(self.0.rfind("</body>").unwrap_or(self.0.len()));
        [&body.replacen(&start_element("null"), &element, 1), parts, end].concat()
    }
}

fn start_element(json: &str) -> String {
    format!("{START_TAG}{json}</script>")
}

/// Returns an element with gzipped bytes in base64. The studio's `parts.ts` reads it.
pub(crate) fn part_element(name: &str, bytes: &[u8]) -> String {
    // A failing test waits for this, possibly in an unoptimized build.
    let mut gzip = GzEncoder::new(Vec::new(), Compression::new(2));
    let gzip = gzip.write_all(bytes).and_then(|()| gzip.finish()).expect("writing to a Vec cannot fail");
    format!("{}{}</script>\n", part_tag(name), BASE64_STANDARD.encode(gzip))
}

pub(crate) fn part_tag(name: &str) -> String {
    format!(r#"<script type="text/plain" id="part-{name}">"#)
}

/// Returns the place of the engine's elements, which is empty if the HTML has none.
fn engine_range(html: &str) -> Option<Range<usize>> {
    let [open, close] = ENGINE_MARKERS;
    let start = html.find(open)? + open.len();
    Some(start..start + html[start..].find(close)?)
}

/// Adds the engine's elements to HTML that has an empty place for them.
fn insert_engine(html: &str, engine: &str) -> Option<String> {
    let (before, after) = html.split_at(engine_range(html).filter(Range::is_empty)?.start);
    Some([before, engine, after].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(engine: &str) -> Page {
        Page(format!("{}<!--engine-->{engine}<!--/engine--></body>", start_element("null")))
    }

    #[test]
    fn user_text_cannot_end_the_script_element() {
        let html = page("").render(&StartData::Text { name: "a \"b\"", text: "</script>\n<!--engine-->" });
        let json = r#"{"engine":"text","name":"a \"b\"","text":"\u003c/script>\n\u003c!--engine-->"}"#;
        assert_eq!(html, format!("{START_TAG}{json}</script><!--engine--><!--/engine--></body>"));
    }

    #[test]
    fn streamed_reports_are_the_rendered_ones() {
        let reports = serde_json::json!({ "runs": ["</script><!--".repeat(2_000)] });
        let mut html = Vec::new();
        page("").write_reports(reports.to_string().as_bytes(), &mut html).unwrap();
        assert!(html == page("").render(&StartData::Reports { reports: &reports }).as_bytes());
    }

    #[test]
    fn engine_is_added_only_to_a_file_that_lacks_one() {
        let (without, with) = (page(""), page("<p>engine</p>"));
        assert!(with.has_engine() && !without.has_engine());
        assert_eq!(with.add_engine_to(&without.0).as_ref(), Some(&with.0));
        assert_eq!(with.add_engine_to(&page("<p>another</p>").0), None);
        assert_eq!(with.add_engine_to(&start_element("null")), None, "earlier releases have no markers");
        assert_eq!(without.add_engine_to(&without.0), None);
    }

    #[test]
    fn built_in_web_ui_has_its_placeholders_and_no_engine() {
        assert_eq!(WEB_UI.matches(&start_element("null")).count(), 1);
        assert_eq!(ENGINE_MARKERS.map(|marker| WEB_UI.matches(marker).count()), [1, 1]);
        assert!(engine_range(WEB_UI).is_some_and(|range| range.is_empty()));
    }
}
