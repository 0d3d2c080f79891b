//! The summary for a terminal: in color, wrapped at words, and with short forms of generated names.

use std::io::IsTerminal;
use std::sync::LazyLock;

use crate::{Line, Style};
use anstyle::{AnsiColor, Style as Ansi};
use regex::Regex;
use textwrap::WordSeparator;
use textwrap::core::{Word, display_width};
use textwrap::wrap_algorithms::wrap_first_fit;

use crate::supervisor::output::{has_colours, printable};

/// The width of a terminal that does not report one, and the least that text is wrapped to.
const DEFAULT_WIDTH: usize = 80;
const MIN_WIDTH: usize = 40;
/// The longest label under whose end the following rows are aligned.
const MAX_HANGING_LABEL: usize = 12;

/// A UUID or a long hexadecimal number, and the start of it that is kept.
static GENERATED: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r"(?-u)([0-9a-fA-F]{8})(?:(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}|[0-9a-fA-F]{8,})").ok()
});

/// The properties of a terminal.
#[derive(Debug, Clone, Copy)]
pub struct Terminal {
    pub(super) width: usize,
    has_colours: bool,
}

/// Returns cargo's style for an error, a warning or a status, by exit code.
pub(super) const fn style_of(exit_code: u8) -> Ansi {
    match exit_code {
        0 => AnsiColor::BrightGreen.on_default().bold(),
        1 => AnsiColor::BrightRed.on_default().bold(),
        _ => AnsiColor::Yellow.on_default().bold(),
    }
}

/// cargo's style for a note and for its progress.
pub(super) const NOTE: Ansi = AnsiColor::BrightCyan.on_default().bold();

impl Terminal {
    /// Returns `None` if a stream is not a terminal.
    pub fn of(stream: &impl IsTerminal) -> Option<Self> {
        let width = terminal_size::terminal_size().map_or(DEFAULT_WIDTH, |(width, _)| width.0.into());
        stream.is_terminal().then(|| Self { width: width.max(MIN_WIDTH), has_colours: has_colours(stream) })
    }

    pub(super) fn paint(self, style: Ansi, text: &str) -> String {
        if self.has_colours && !text.is_empty() { format!("{style}{text}{style:#}") } else { text.to_owned() }
    }

    /// Formats lines that contain names and messages from the test.
    pub fn format(self, lines: &[Line]) -> String {
        Vec::from_iter(lines.iter().flat_map(|line| self.rows(line))).join("\n")
    }

    fn rows(self, line: &Line) -> Vec<String> {
        let (label, text) = (printable(&line.label), printable(&line.text));
        let label_width = display_width(&label);
        let hanging = line.indent + if label_width <= MAX_HANGING_LABEL { label_width } else { 2 };
        let mut rows = match line.style {
            Style::Verbatim => vec![text],
            _ => {
                let first = self.width.saturating_sub(line.indent + label_width);
                wrap(&shorten_names(&text), first, self.width.saturating_sub(hanging))
            }
        };
        let label = match line.style {
            Style::Verdict(exit_code) => {
                let end = rows[0].find([' ', ':', ',']).unwrap_or(rows[0].len());
                rows[0] = self.paint(style_of(exit_code), &rows[0][..end]) + &rows[0][end..];
                label
            }
            Style::Heading(exit_code) => {
                let style = if exit_code == 0 { Ansi::new().bold() } else { style_of(exit_code) };
                for row in &mut rows {
                    *row = self.paint(style, row);
                }
                label
            }
            Style::Fix => self.paint(NOTE, &label),
            Style::Prose | Style::Verbatim => self.paint(Ansi::new().bold(), &label),
        };
        for (index, row) in rows.iter_mut().enumerate() {
            let start = if index == 0 { " ".repeat(line.indent) + &label } else { " ".repeat(hanging) };
            row.insert_str(0, &start);
        }
        rows
    }
}

/// Formats lines for a file or a log, which has the short names too.
pub fn plain(lines: &[Line]) -> String {
    let mut rows = Vec::new();
    for line in lines {
        let row = printable(&line.to_string());
        rows.push(if line.style == Style::Verbatim { row } else { shorten_names(&row) });
    }
    rows.join("\n")
}

/// Replaces each UUID and each long hexadecimal number with its start.
pub(super) fn shorten_names(text: &str) -> String {
    let Some(generated) = &*GENERATED else { return text.to_owned() };
    let shorten = |found: &regex::Captures<'_>| {
        // A number such as a timestamp is not a name.
        let is_number = found[0].bytes().all(|byte| byte.is_ascii_digit());
        if is_number { found[0].to_owned() } else { format!("{}…", &found[1]) }
    };
    generated.replace_all(text, shorten).into_owned()
}

/// Splits text at spaces into rows. `first` and `further` are their widths. A word that is longer
/// has its own row.
fn wrap(text: &str, first: usize, further: usize) -> Vec<String> {
    // This lets a word that is too wide for the first row start on the second.
    let mut words = Vec::from_iter((first < further).then(|| Word::from("")));
    words.extend(WordSeparator::AsciiSpace.find_words(text));
    let mut rows = Vec::new();
    for row in wrap_first_fit(&words, &[first as f64, further as f64]) {
        let row: String = row.iter().flat_map(|word| [word.word, word.whitespace]).collect();
        rows.push(row.trim_end().to_owned());
    }
    rows
}

#[cfg(test)]
mod tests {
    use super::*;

    const UUID: &str = "3f2a9c1e-5b7d-4e08-9a61-0c4d2b8e7f35";

    fn line(style: Style, label: &str, text: &str) -> Line {
        Line { style, indent: 3, label: label.to_owned(), text: text.to_owned() }
    }

    #[test]
    fn prose_is_wrapped_and_shortened_but_a_command_is_not() {
        let terminal = Terminal { width: 40, has_colours: false };
        let text = format!("the group test-{UUID} skipped 12345678901234567890 records");
        assert_eq!(
            terminal.format(&[line(Style::Prose, "1. ", &text), line(Style::Verbatim, "Reproduce: ", &text)]),
            format!(
                "   1. the group test-3f2a9c1e… skipped\n      12345678901234567890 records\n   Reproduce: {text}"
            )
        );
    }

    #[test]
    fn names_are_shortened_without_a_terminal_too() {
        let lines = [Line::new(Style::Prose, format!("g-{UUID}")), Line::new(Style::Verbatim, UUID)];
        assert_eq!(plain(&lines), format!("g-3f2a9c1e…\n{UUID}"));
    }

    #[test]
    fn only_the_word_of_a_verdict_has_color_and_user_text_has_none() {
        let lines = [Line::new(Style::Verdict(1), "FAILED: a \x1b[2J")];
        let printed = Terminal { width: 80, has_colours: true }.format(&lines);
        assert!(printed.starts_with("\x1b[1m\x1b[91mFAILED\x1b[0m: a "), "{printed:?}");
        assert_eq!(printed.matches('\x1b').count(), 3);
        assert!(!Terminal { width: 80, has_colours: false }.format(&lines).contains('\x1b'));
    }

    #[test]
    fn wide_characters_take_two_columns() {
        assert_eq!(wrap("注文 注文 ab", 8, 8), ["注文", "注文 ab"]);
    }
}
