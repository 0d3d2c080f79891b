//! A text-only HTML page, for reports that the studio cannot show.

use std::fmt::Write as _;

const HEAD: &str = r#"<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<style>body { font-family: system-ui, sans-serif; margin: 2rem } pre { overflow-x: auto }</style>
"#;

/// Renders an HTML page with a title and sections, each given as a heading and preformatted text.
pub fn plain(title: &str, sections: &[(&str, &str)]) -> String {
    let title = escape_html(title);
    let mut page = format!("{HEAD}<title>{title}</title>\n<h1>{title}</h1>\n");
    for (heading, text) in sections {
        // HTML ignores a newline directly after `<pre>`, so add one to preserve a leading newline
        // in the text.
        let _ = writeln!(page, "<h2>{}</h2>\n<pre>\n{}</pre>", escape_html(heading), escape_html(text));
    }
    page
}

fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn html_is_escaped() {
        let page = plain("a <b>", &[("&amp;", "\n</pre><script>")]);
        assert!(page.contains("<h1>a &lt;b&gt;</h1>"), "{page}");
        assert!(page.ends_with("<h2>&amp;amp;</h2>\n<pre>\n\n&lt;/pre&gt;&lt;script&gt;</pre>\n"), "{page}");
    }
}
