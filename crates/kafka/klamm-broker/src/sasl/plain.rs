//! The PLAIN mechanism: a single token with the username and password (RFC 4616,
//! `PlainSaslServer`).

use klamm_common::sasl_outcome::{AuthenticatedUser, AuthenticationError, Progress};
use klamm_common::scram::constant_time_eq;
use klamm_sorted::SortedMap;

/// Authenticates the username and password in a token.
pub(super) fn authenticate(
    token: &[u8],
    users: &SortedMap<String, String>,
) -> Result<Progress, AuthenticationError> {
    let reject = |reason: &str| Err(AuthenticationError::Public(reason.to_owned()));
    let text = String::from_utf8_lossy(token);
    let parts: Vec<&str> = text.split('\0').take(4).collect();
    let [authorization_id, user, password] = parts[..] else {
        let count = parts.len();
        return reject(&format!("Invalid SASL/PLAIN response: expected 3 tokens, got {count}"));
    };
    if user.is_empty() {
        return reject("Authentication failed: username not specified");
    }
    if password.is_empty() {
        return reject("Authentication failed: password not specified");
    }
    // Compare even if the user is unknown, so that timing does not reveal it.
    let expected = users.get(user).map_or("", String::as_str);
    if !constant_time_eq(password.as_bytes(), expected.as_bytes()) {
        return reject("Authentication failed: Invalid username or password");
    }
    if !authorization_id.is_empty() && authorization_id != user {
        return reject(
            "Authentication failed: Client requested an authorization id that is different from username",
        );
    }
    Ok(Progress::Done { user: AuthenticatedUser::user(user), final_message: Vec::new() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_requires_matching_username_and_password() {
        let users = [("alice", "secret"), ("bob", "")].map(|(a, b)| (a.to_owned(), b.to_owned())).into();
        let outcome = |token: &str| match authenticate(token.as_bytes(), &users) {
            Ok(Progress::Done { user, .. }) => user.principal.name.to_string(),
            Err(AuthenticationError::Public(reason)) => reason,
            other => panic!("{other:?}"),
        };
        assert_eq!(outcome("\0alice\0secret"), "alice");
        assert_eq!(outcome("alice\0alice\0secret"), "alice");
        for (token, reason) in [
            ("", "expected 3 tokens, got 1"),
            ("\0alice", "expected 3 tokens, got 2"),
            ("\0alice\0secret\0\0\0", "expected 3 tokens, got 4"),
            ("\0\0secret", "username not specified"),
            ("\0alice\0", "password not specified"),
            ("\0bob\0", "password not specified"),
            ("\0alice\0Secret", "Invalid username or password"),
            ("\0carol\0secret", "Invalid username or password"),
            ("bob\0alice\0secret", "an authorization id that is different from username"),
        ] {
            let outcome = outcome(token);
            assert!(outcome.ends_with(reason), "{token:?}: {outcome}");
        }
    }
}
