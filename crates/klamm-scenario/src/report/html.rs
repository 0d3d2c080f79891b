//! Renders runs as a small standalone HTML timeline, for builds without the studio.

use super::{Report, json};

const PAGE: &str = include_str!("page.html");

/// Renders the HTML report.
pub fn render(reports: &[Report]) -> String {
    // Only `<` could close the script element or open a comment inside it.
    let data = json::render(reports).to_string().replace('<', "\\u003c");
    let title = match reports {
        [report] => format!("{}: {}", report.id, report.title),
        _ => format!("{} scenario runs", reports.len()),
    };
    PAGE.replacen("{{title}}", &escape(&title), 1).replacen("{{data}}", &data, 1)
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}
