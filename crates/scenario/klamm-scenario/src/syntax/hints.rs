//! Hints for habits from other languages and tools, where neither the KDL parser nor a spelling
//! suggestion can help.

use crate::kdl_parser::SyntaxError;

use crate::error::ScenarioError;
use crate::line::Span;

/// Common names for steps in other tools, each with a hint.
const ALIASES: &[(&[&str], &str)] = &[
    (&["kill", "sigkill", "terminate"], "use `crash 1`, or `stop 1` for a graceful shutdown"),
    (&["shutdown", "shut-down", "down"], "use `stop 1`, or `crash 1` to kill the process"),
    (&["up", "boot"], "use `start 1`"),
    (&["sleep", "wait", "tick"], "use `advance 5s`, which advances simulated time instantly"),
    (&["wait-until", "wait-for", "until", "eventually"], "use `expect-eventually within=10s { … }`"),
    (&["assert", "check", "verify", "should"], "use `expect { … }`"),
    (&["publish", "write"], "use `produce p a`, after declaring `producer p`"),
    (&["read", "fetch", "receive"], "use `consume c`, after declaring `consumer c`"),
    (&["isolate", "disconnect", "unplug"], "use `cut 1 2`, and `heal` to undo it"),
    (&["freeze", "suspend", "sigstop"], "use `pause 1`, and `resume 1` to undo it"),
    (&["comment", "print", "echo", "say"], "use `note \"…\"`, or a line with only a quoted string"),
    (&["grant", "permit", "add-acl", "allow"], "use `create-acl allow alice Write topic=t`"),
    (&["revoke", "remove-acl", "forbid"], "use `delete-acl`, or `create-acl deny alice Write topic=t`"),
    (
        &["passwd", "change-password", "set-password", "create-user", "add-user"],
        "use `alter-user alice password=new`",
    ),
    (&["remove-user", "drop-user"], "use `delete-user alice`"),
    (&["offsets", "get-offsets", "end-offsets"], "use `list-offsets c t-0`"),
];

/// Returns the hint for an unknown keyword, if there is one.
pub(super) fn hint_for(name: &str) -> Option<&'static str> {
    let name = name.to_ascii_lowercase();
    ALIASES.iter().find(|(known, _)| known.contains(&name.as_str())).map(|(_, hint)| *hint)
}

/// Maximum distance to search for the closing bracket of a list, in bytes.
const MAX_LIST_LEN: usize = 1000;

/// Converts the parser's errors, replacing each with a more specific one where possible.
pub(super) fn explain(text: &str, errors: Vec<SyntaxError>) -> Vec<ScenarioError> {
    let mut explained: Vec<ScenarioError> = Vec::new();
    for error in errors {
        // The elements of a list are separate errors.
        if explained.last().is_some_and(|last| error.span.start < last.span.start + last.span.len) {
            continue;
        }
        let span = Span { start: error.span.start, len: error.span.len() };
        if let Some(hint) = check_json(text, span) {
            explained.push(hint);
            continue;
        }
        let generic = || ScenarioError::new(error.message, span, "invalid KDL").help(error.help);
        explained.push(check_bare_value(text, span).unwrap_or_else(generic));
    }
    explained
}

/// Returns the error for a JSON object at `span`, whose quotes end an ordinary string. The error
/// covers the rest of the object, which causes further ones.
fn check_json(text: &str, span: Span) -> Option<ScenarioError> {
    let line_start: usize = text.get(..span.start)?.rfind(['\n', '\r']).map_or(0, |end| end + 1);
    let line: &str = text[line_start..].split(['\n', '\r']).next()?;
    let (start, end) = (line.find("{\"")?, line.rfind('}')? + 1);
    let json: &str = line.get(start..end).filter(|json| json.contains("\":"))?;
    let (before, error_start) = (&line[..start], span.start - line_start);
    if before.ends_with("#\"") || error_start + 1 < start || error_start >= end {
        return None;
    }
    let quotes = usize::from(before.ends_with(['"', '\'']) && line[end..].starts_with(['"', '\'']));
    let span = Span { start: line_start + start - quotes, len: json.len() + 2 * quotes };
    let message = "JSON needs a raw string, because it contains quotes";
    Some(ScenarioError::new(message, span, "invalid string").help(format!("use `#\"{json}\"#`")))
}

/// Returns the length of the bracketed list at the start of `rest`, which may contain spaces and
/// quotes.
fn list_len(rest: &str) -> Option<usize> {
    let mut list = rest.strip_prefix('[')?.bytes().take(MAX_LIST_LEN);
    let end = list.position(|byte| matches!(byte, b']' | b'\r' | b'\n'))? + 1;
    (rest.as_bytes()[end] == b']').then_some(end + 1)
}

/// Returns the error for an unquoted value, if it is a known kind of error.
fn check_bare_value(text: &str, span: Span) -> Option<ScenarioError> {
    let (before, rest) = text.split_at_checked(span.start)?;
    let span = Span { len: list_len(rest).unwrap_or(span.len), ..span };
    let value = rest.get(..span.len)?;
    // The property's name and `=`, if the value belongs to one.
    let name = before.rsplit([' ', '\t', '\r', '\n', ';', '{']).next().filter(|name| name.ends_with('='));
    let name = name.unwrap_or_default();
    if matches!(value, "true" | "false" | "null") {
        let suggestion = match value {
            "null" => "use `none`, or omit the value".to_owned(),
            _ => format!("use `{name}#{value}`"),
        };
        let message = format!("`{value}` without a leading # is not a valid value");
        return Some(ScenarioError::new(message, span, "invalid value").help(suggestion));
    }
    let number = value.trim_start_matches(['-', '+']);
    if number.starts_with(|c: char| c.is_ascii_digit()) && number.ends_with(|c: char| c.is_ascii_alphabetic())
    {
        let message = format!("`{value}` is not a valid number or duration");
        return Some(ScenarioError::new(message, span, "invalid value").help(
            "a duration is a non-negative number followed by ns, us, ms, s, m, h or d, such as 30s; \
             for a string, add quotes",
        ));
    }
    let bare = value.replace(['[', ']', '"', ' ', '\t'], "");
    let ids = bare.trim_matches(',');
    let is_list = (bare.contains(',') || value.starts_with('[')) && !ids.is_empty();
    (is_list && ids.bytes().all(|byte| byte.is_ascii_digit() || byte == b',')).then(|| {
        let message =
            if value.starts_with('[') { "is a list, and lists are not supported" } else { "must be quoted" };
        ScenarioError::new(format!("`{value}` {message}"), span, "write the ids as one string")
            .help(format!("use `{name}\"{ids}\"`"))
    })
}
