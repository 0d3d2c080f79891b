//! The fields of any request or response. The message types have no reflection, so the fields are
//! read from their `Debug` output.

use std::fmt::{self, Debug, Write as _};

use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response};

/// The maximum length of a message's text, in bytes.
const MAX_BYTES: usize = 400_000;
/// The maximum number of lines that are shown of a message.
const MAX_LINES: usize = 500;
/// The maximum length of a line, in bytes.
const MAX_LINE_BYTES: usize = 200;
/// The lines of fields that a message's version does not have.
const UNUSED: [&str; 2] = ["unknown_tagged_fields: {}", "topic_id: 00000000-0000-0000-0000-000000000000"];
/// The text in place of a message that can contain credentials.
const HIDDEN: &str = "(not shown, because it can contain credentials)";

/// A string that stops the formatting at [`MAX_BYTES`].
struct Limited(String);

impl fmt::Write for Limited {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.push_str(text);
        if self.0.len() > MAX_BYTES { Err(fmt::Error) } else { Ok(()) }
    }
}

/// Returns the name of an error code, or `None` for success.
pub fn error_name(code: i16) -> Option<String> {
    let name =
        || ErrorCode::from_code(code).map_or_else(|| format!("error {code}"), |it| it.name().to_owned());
    (code != 0).then(name)
}

pub(super) fn of_request(request: &Request) -> String {
    match request {
        Request::SaslAuthenticate(_) | Request::AlterUserScramCredentials(_) => HIDDEN.to_owned(),
        Request::Produce(request) => {
            let mut request = request.clone();
            for data in request.topic_data.iter_mut().flat_map(|topic| &mut topic.partition_data) {
                data.records = None;
            }
            outline(&request, &["records: None"])
        }
        _ => outline(request, &[]),
    }
}

pub(super) fn of_response(response: &Response) -> String {
    match response {
        Response::Fetch(response) => {
            let mut response = response.clone();
            for data in response.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
                data.records.clear();
            }
            outline(&response, &["records: []"])
        }
        Response::Other(response) if matches!(**response, ResponseKind::SaslAuthenticate(_)) => {
            HIDDEN.to_owned()
        }
        Response::Other(response) => outline(response, &[]),
    }
}

/// Formats a message like YAML, without type names and without the `omitted` lines.
fn outline(message: &dyn Debug, omitted: &[&str]) -> String {
    let mut text = Limited(String::new());
    let is_complete = write!(text, "{message:#?}").is_ok();
    let mut lines: Vec<String> = Vec::new();
    // The brackets that are open, and whether each adds a level of indentation.
    let mut open: Vec<(char, bool)> = Vec::new();
    // The start of the next line: a field's name, or the dash of a list item.
    let mut prefix = String::new();
    for line in text.0.lines().map(|line| line.trim().trim_end_matches(',')) {
        if matches!(line, ")" | "]" | "}") {
            open.pop();
            continue;
        }
        if UNUSED.contains(&line) || omitted.contains(&line) {
            continue;
        }
        if prefix.is_empty() {
            prefix = "  ".repeat(open.iter().filter(|(_, indents)| *indents).count());
        }
        let parent = open.last().map(|(bracket, _)| *bracket);
        let (name, value) = line.split_once(": ").filter(|_| parent == Some('{')).unwrap_or(("", line));
        if parent == Some('[') {
            prefix.push_str("- ");
        } else if !name.is_empty() {
            prefix = format!("{prefix}{name}: ");
        }
        match value.chars().next_back() {
            // A wrapper such as `Some(` is replaced with its contents.
            Some('(') => open.push(('(', false)),
            Some(bracket @ ('[' | '{')) => {
                open.push((bracket, !prefix.is_empty()));
                if prefix.ends_with(": ") {
                    lines.push(std::mem::take(&mut prefix).trim_end().to_owned());
                }
            }
            _ => {
                let code = value.parse().ok().filter(|_| name.ends_with("error_code")).and_then(error_name);
                let mut line = std::mem::take(&mut prefix)
                    + if value == "None" && name != "error_code" { "null" } else { value };
                line.extend(code.map(|name| format!(" ({name})")));
                if line.len() > MAX_LINE_BYTES {
                    line = format!("{}…", &line[..line.floor_char_boundary(MAX_LINE_BYTES)]);
                }
                lines.push(line);
            }
        }
    }
    if !is_complete || lines.len() > MAX_LINES {
        lines.truncate(MAX_LINES);
        lines.push("(the rest is omitted)".to_owned());
    }
    lines.join("\n")
}
