//! Finds secrets in text by what surrounds them.

use std::ops::Range;

use super::names::{is_credential_name, is_secret_name};

/// The options whose value is `NAME:PASSWORD`.
const USER_OPTIONS: [&str; 5] = ["-u", "--user", "--users", "--proxy-user", "--userinfo"];
/// The schemes that precede the secret in an `Authorization` header.
const AUTHORIZATION_SCHEMES: [&str; 3] = ["basic ", "bearer ", "token "];
const QUOTES: [char; 2] = ['"', '\''];

/// The kind of text that is searched.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Context {
    /// One argument of a command. A value that starts it extends to its end.
    Argument,
    /// A command for a shell.
    Script,
    /// What a program has printed, where `key=a` and `unexpected token: b` are no secrets.
    Output,
}

/// Returns the positions of the secrets in `text`, in order and without overlap.
pub(super) fn find(text: &str, context: Context) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    let mut position = 0;
    while let Some(offset) = text[position..].find(is_name_part) {
        let start = position + offset;
        let end = text[start..].find(|letter| !is_name_part(letter)).map_or(text.len(), |len| start + len);
        position = end;
        if let Some(secret) = secret_after(text, start..end, context).filter(|secret| !secret.is_empty()) {
            position = secret.end;
            found.push(secret);
        }
    }
    found
}

/// Returns the position of the secret in `value`, if `option` precedes it in a command.
pub(super) fn in_option_value(option: &str, value: &str) -> Option<Range<usize>> {
    if USER_OPTIONS.contains(&option) {
        // `python -u` is followed by a file or a test.
        return value.find(':').filter(|_| !value.contains("::")).map(|colon| colon + 1..value.len());
    }
    let is_option = option.starts_with('-') && option.chars().all(is_name_part);
    (is_option && is_secret_name(option) && !value.starts_with("--")).then_some(0..value.len())
}

fn is_name_part(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '_' | '-' | '.')
}

/// Returns the position of the secret that the word at `name_range` introduces or is, if any.
fn secret_after(text: &str, name_range: Range<usize>, context: Context) -> Option<Range<usize>> {
    let (before, name, rest) =
        (&text[..name_range.start], &text[name_range.clone()], &text[name_range.end..]);
    let position = |suffix: &str| text.len() - suffix.len();
    if name == "-----BEGIN" && rest.lines().next().is_some_and(|label| label.contains("PRIVATE KEY-----")) {
        let start = name_range.end + rest.find("KEY-----")? + "KEY-----".len();
        return Some(start..text[start..].find("-----END").map_or(text.len(), |len| start + len));
    }
    // The header of a JWT is a JSON object in base64.
    if name.starts_with("eyJ") && name.matches('.').count() >= 2 {
        return Some(name_range);
    }
    if let Some(address) = rest.strip_prefix("://") {
        return url_secret(name, address).map(|secret| shift(secret, position(address)));
    }
    if name.starts_with('-') && rest.starts_with(' ') || USER_OPTIONS.contains(&name) {
        let value = value_at(text, position(rest.strip_prefix([' ', '='])?.trim_start_matches(' ')));
        let value =
            if context == Context::Argument && before.is_empty() { value.start..text.len() } else { value };
        return in_option_value(name, &text[value.clone()]).map(|secret| shift(secret, value.start));
    }

    let is_quoted = before.ends_with(QUOTES) && rest.starts_with(QUOTES);
    let operator = rest[usize::from(is_quoted)..].trim_start_matches(' ');
    let value = operator.strip_prefix(['=', ':']).filter(|value| !value.starts_with(['=', ':']))?;
    let has_spaces = is_quoted || operator.starts_with(':') || rest.starts_with(' ');
    let value = if has_spaces { value.trim_start_matches(' ') } else { value };
    let lowercase = name.to_ascii_lowercase();
    let is_authorization = lowercase.ends_with("authorization");
    // A JAAS configuration defines the users of PLAIN as `user_NAME="PASSWORD"`.
    let is_jaas_user =
        name.starts_with("user_") && value.starts_with(QUOTES) && before.contains("LoginModule");
    let is_header = operator.starts_with(':') && !is_quoted;
    let is_secret = match context {
        _ if is_header && is_authorization => true,
        Context::Output => !is_header && is_credential_name(name),
        // Unlike a header, `auth:8080` has no space, and the name in `auth: ./service` has no
        // quote.
        Context::Argument | Context::Script if is_header => {
            let is_alone = context == Context::Argument || before.ends_with(QUOTES);
            is_secret_name(name) && (lowercase.starts_with("x-") || is_alone && operator.starts_with(": "))
        }
        Context::Argument | Context::Script => is_secret_name(name),
    };
    if !is_secret && !is_jaas_user {
        return None;
    }

    let starts_argument =
        before.is_empty() || before.starts_with('-') && !before.contains([' ', ':', '?', ';']);
    let start = position(value);
    let is_unquoted_jaas = lowercase.contains("jaas") && !value.starts_with(QUOTES);
    let mut secret = if context == Context::Argument && starts_argument {
        start..text.len()
    } else if is_unquoted_jaas {
        start..value.find([';', '\n']).map_or(text.len(), |len| start + len)
    } else {
        value_at(text, start)
    };
    let has_scheme = |scheme: &&&str| {
        text[secret.start..].get(..scheme.len()).is_some_and(|word| word.eq_ignore_ascii_case(scheme))
    };
    if let Some(scheme) = AUTHORIZATION_SCHEMES.iter().find(has_scheme).filter(|_| is_authorization) {
        secret = value_at(text, secret.start + scheme.len());
    }
    Some(secret)
}

/// Returns the position of the value that starts at `start`, without its quotes.
fn value_at(text: &str, start: usize) -> Range<usize> {
    let value = &text[start..];
    // The quotes are escaped within a string of JSON or of a shell.
    let quote = ["\"", "'", "\\\""].into_iter().find(|quote| value.starts_with(quote));
    let Some(quote) = quote else {
        let is_end = |letter: char| letter.is_whitespace() || matches!(letter, '"' | '\'' | ';' | '&');
        return start..value.find(is_end).map_or(text.len(), |len| start + len);
    };
    let inner = &value[quote.len()..];
    let mut closing = inner.match_indices(quote).map(|(len, _)| len);
    let len = closing.find(|len| !inner[..*len].ends_with('\\'));
    let len = len.or_else(|| inner.find('\n')).unwrap_or(inner.len());
    shift(0..len, start + quote.len())
}

/// Returns the position of the password in the part of a URL after `scheme://`. In HTTP, a user
/// name without a password is a token.
fn url_secret(scheme: &str, address: &str) -> Option<Range<usize>> {
    let address = address.split(|letter: char| letter.is_whitespace() || QUOTES.contains(&letter)).next()?;
    let first_at = address.find('@')?;
    let host_end = address[first_at..].find(['/', ',', '?']).map_or(address.len(), |len| first_at + len);
    let user_info = &address[..address[..host_end].rfind('@')?];
    let Some((user, password)) = user_info.split_once(':') else {
        return (scheme.starts_with("http") && !user_info.contains('/')).then_some(0..user_info.len());
    };
    let is_port = password.split_once(['/', ',', '?']).is_some_and(|(port, _)| port.parse::<u16>().is_ok());
    (!user.contains('/') && !is_port).then_some(user.len() + 1..user_info.len())
}

const fn shift(range: Range<usize>, by: usize) -> Range<usize> {
    range.start + by..range.end + by
}
