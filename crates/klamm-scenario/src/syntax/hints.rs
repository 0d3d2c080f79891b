//! Hints for habits from other languages and tools, where neither the KDL parser nor a spelling
//! suggestion can help.

use crate::error::ScenarioError;
use crate::line::Span;

/// Common names for steps in other tools, each with a hint.
const ALIASES: &[(&[&str], &str)] = &[
    (&["kill", "sigkill", "terminate"], "use `crash 1`, or `stop 1` for a graceful shutdown"),
    (&["shutdown", "shut-down", "down"], "use `stop 1`, or `crash 1` to kill the process"),
    (&["up", "boot"], "use `start 1`"),
    (&["sleep", "wait", "tick"], "use `advance 5s`, which advances virtual time instantly"),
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

/// Finds common errors in source that failed to parse as KDL.
pub(super) fn find(text: &str) -> Vec<ScenarioError> {
    let mut diagnostics = Vec::new();
    let bytes = text.as_bytes();
    let (mut at, mut before) = (0, b'\n');
    while at < bytes.len() {
        let rest = &bytes[at..];
        if let Some(len) = super::time::skipped(rest) {
            (at, before) = (at + len, b' ');
            continue;
        }
        let is_token_start = matches!(before, b' ' | b'\t' | b'\n' | b'\r' | b';' | b'{');
        let end = |stops: &[u8]| rest.iter().position(|byte| stops.contains(byte)).unwrap_or(rest.len());
        // `name=value` is a single token, unless the value is quoted.
        let token = end(b" \t\r\n;{}\"");
        let hashes = rest[..token].iter().rev().take_while(|byte| **byte == b'#').count();
        let token = if rest.get(token) == Some(&b'"') { token - hashes } else { token };
        if is_token_start && rest[0] == b'#' && !HASH_VALUES.contains(&&text[at..at + token]) {
            let line = end(b"\r\n");
            diagnostics.push(
                ScenarioError::new(
                    "`#` does not start a comment",
                    Span { start: at, len: line },
                    "invalid KDL",
                )
                .help("comments start with //"),
            );
            at += line;
            continue;
        }
        let token = bracketed(rest, token).unwrap_or(token);
        if is_token_start && token > 0 {
            let span = Span { start: at, len: token };
            diagnostics.extend(check_bare_value(&text[at..at + token], span));
            (at, before) = (at + token, bytes[at + token - 1]);
            continue;
        }
        before = rest[0];
        at += 1;
    }
    diagnostics
}

/// Returns the length of a token whose value is a bracketed list, which may contain spaces and
/// quotes.
fn bracketed(rest: &[u8], token: usize) -> Option<usize> {
    let value = rest[..token].iter().position(|byte| *byte == b'=').map_or(0, |equals| equals + 1);
    let list = rest.get(value..).filter(|list| list.first() == Some(&b'['))?;
    let close = list.iter().take(MAX_LIST_LEN).position(|byte| matches!(byte, b']' | b'\r' | b'\n'))?;
    (list[close] == b']').then_some(value + close + 1)
}

/// The KDL values that start with `#`.
const HASH_VALUES: [&str; 6] = ["#true", "#false", "#null", "#inf", "#-inf", "#nan"];

/// Returns the error for an unquoted value, if it is a known kind of error.
fn check_bare_value(token: &str, span: Span) -> Option<ScenarioError> {
    let (name, value) = token.split_at(token.find('=').map_or(0, |equals| equals + 1));
    let start = span.start + token.len() - value.len();
    let span = Span { start, len: value.len() };
    if matches!(value, "true" | "false" | "null") {
        let suggestion = match value {
            "null" => "use `none`, or omit the value".to_owned(),
            _ => format!("use `{name}#{value}`"),
        };
        return Some(
            ScenarioError::new(
                format!("`{value}` without a leading # is not a valid value"),
                span,
                "invalid value",
            )
            .help(suggestion),
        );
    }
    let bare = value.replace(['[', ']', '"', ' ', '\t'], "");
    let ids = bare.trim_matches(',');
    let is_list = (bare.contains(',') || bare != value) && !ids.is_empty();
    (is_list && ids.bytes().all(|byte| byte.is_ascii_digit() || byte == b',')).then(|| {
        let message =
            if value.starts_with('[') { "is a list, and lists are not supported" } else { "must be quoted" };
        ScenarioError::new(format!("`{value}` {message}"), span, "write the ids as one string")
            .help(format!("use `{name}\"{ids}\"`"))
    })
}
