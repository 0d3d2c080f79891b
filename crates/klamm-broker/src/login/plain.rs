//! The PLAIN mechanism: a single token with the username and password (RFC 4616,
//! `PlainSaslServer`).

use klamm_node::scram::is_same;
use klamm_sorted::SortedMap;

use super::exchange::{Known, Progress, Refusal};

/// Authenticates the username and password in a token.
pub(super) fn check(token: &[u8], users: &SortedMap<String, String>) -> Result<Progress, Refusal> {
    let refuse = |why: &str| Err(Refusal::Told(why.to_owned()));
    let text = String::from_utf8_lossy(token);
    let parts: Vec<&str> = text.split('\0').take(4).collect();
    let [acts_as, user, password] = parts[..] else {
        let count = parts.len();
        return refuse(&format!("Invalid SASL/PLAIN response: expected 3 tokens, got {count}"));
    };
    if user.is_empty() {
        return refuse("Authentication failed: username not specified");
    }
    if password.is_empty() {
        return refuse("Authentication failed: password not specified");
    }
    // Compare even if the user is unknown, so that timing does not reveal it.
    let expected = users.get(user).map_or("", String::as_str);
    if !is_same(password.as_bytes(), expected.as_bytes()) {
        return refuse("Authentication failed: Invalid username or password");
    }
    if !acts_as.is_empty() && acts_as != user {
        return refuse(
            "Authentication failed: Client requested an authorization id that is different from username",
        );
    }
    Ok(Progress::Done { known: Known::user(user), last: Vec::new() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_name_and_password_together_open_the_door() {
        let users = [("alice", "secret"), ("bob", "")].map(|(a, b)| (a.to_owned(), b.to_owned())).into();
        let said = |token: &str| match check(token.as_bytes(), &users) {
            Ok(Progress::Done { known, .. }) => known.principal.name.to_string(),
            Err(Refusal::Told(why)) => why,
            other => panic!("{other:?}"),
        };
        assert_eq!(said("\0alice\0secret"), "alice");
        assert_eq!(said("alice\0alice\0secret"), "alice");
        for (token, why) in [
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
            let said = said(token);
            assert!(said.ends_with(why), "{token:?}: {said}");
        }
    }
}
