//! The text-only report of a test whose cluster has no recording.

use std::fmt::Write as _;

use klamm_common::{EventKind, TraceEvent};

/// The maximum number of events in a report.
const MAX_EVENTS: usize = 200;

const HEAD: &str = r#"<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<style>body { font-family: system-ui, sans-serif; margin: 2rem } pre { overflow-x: auto }</style>
"#;

/// The contents of a text-only report.
#[derive(Debug, Clone, Copy)]
pub struct ReducedReport<'a> {
    /// The name of the test.
    pub name: &'a str,
    /// The test's failure message.
    pub failure_message: Option<&'a str>,
    /// The seed of the cluster's random choices.
    pub seed: u64,
    /// The cluster's state when the test failed.
    pub state: &'a str,
    /// The trace events that are still known.
    pub events: &'a [TraceEvent],
    /// Why there is no recording, and how to get one.
    pub reason: &'a str,
}

impl ReducedReport<'_> {
    /// Returns the report as HTML.
    pub fn render(&self) -> String {
        let notable: Vec<_> = self.events.iter().filter(|event| is_notable(event)).collect();
        let latest = &notable[notable.len().saturating_sub(MAX_EVENTS)..];
        let events: String =
            latest.iter().map(|event| format!("{} {}\n", event.at, event.sentence())).collect();
        let release = env!("CARGO_PKG_VERSION");
        let rerun = format!("Run it with KLAMM_SEED={} on klamm {release}.", self.seed);
        let sections = [
            ("Test failure", self.failure_message.unwrap_or_default()),
            ("How to repeat the test", &rerun),
            ("Cluster state at the time of the failure", self.state),
            ("Latest events, excluding appends and high watermark updates", &events),
            ("Why this report has no history", self.reason),
        ];
        let title = escape_html(self.name);
        let mut page = format!("{HEAD}<title>{title}</title>\n<h1>{title}</h1>\n");
        for (heading, text) in sections.into_iter().filter(|(_, text)| !text.is_empty()) {
            // HTML ignores a newline directly after `<pre>`, so add one to preserve a leading
            // newline in the text.
            let _ = writeln!(page, "<h2>{heading}</h2>\n<pre>\n{}</pre>", escape_html(text));
        }
        page
    }
}

const fn is_notable(event: &TraceEvent) -> bool {
    !matches!(event.kind.kind(), EventKind::Appended | EventKind::HighWatermarkMoved)
}

fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn html_is_escaped_and_empty_sections_are_omitted() {
        let reason = "\n</pre><script>&";
        let page =
            ReducedReport { name: "a <b>", failure_message: None, seed: 7, state: "", events: &[], reason }
                .render();
        let expected = "</pre>\n<h2>Why this report has no history</h2>\n\
                        <pre>\n\n&lt;/pre&gt;&lt;script&gt;&amp;</pre>\n";
        assert!(page.contains("<h1>a &lt;b&gt;</h1>\n<h2>How to repeat"), "{page}");
        assert!(page.contains("KLAMM_SEED=7 ") && page.matches("<h2>").count() == 2, "{page}");
        assert!(page.ends_with(expected), "{page}");
    }
}
