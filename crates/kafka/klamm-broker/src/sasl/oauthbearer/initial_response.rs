//! The client's initial response: `n,[a=AUTHZID],\x01auth=Bearer
//! TOKEN\x01[NAME=VALUE\x01…]\x01` (RFC 7628, KIP-342, `OAuthBearerClientInitialResponse`).

use klamm_common::sasl_outcome::AuthenticationError;

use super::quote_for_log;

/// A client's initial response. Extensions are ignored, since Kafka only passes them to plugins.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct InitialResponse {
    /// The user that the client wants to act as. Empty means the token's principal.
    pub(super) authorization_id: String,
    pub(super) token: String,
}

impl InitialResponse {
    pub(super) fn parse(message: &[u8]) -> Result<Self, AuthenticationError> {
        let text = String::from_utf8_lossy(message);
        let malformed = |reason: &str| {
            AuthenticationError::Private(format!("Invalid OAUTHBEARER client first message{reason}"))
        };
        let (authorization_id, pairs) = split_message(&text).ok_or_else(|| malformed(""))?;
        let mut auth = None;
        for pair in pairs.split_terminator('\x01') {
            let (name, value) = pair.split_once('=').filter(is_pair).ok_or_else(|| malformed(""))?;
            if name == "auth" {
                auth = Some(value);
            }
        }
        let auth = auth.ok_or_else(|| malformed(": 'auth' not specified"))?;
        let (scheme, token) = auth
            .split_once(' ')
            .map(|(scheme, token)| (scheme, token.trim_start_matches(' ')))
            .unwrap_or_default();
        let is_word = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
        if scheme.is_empty() || !scheme.bytes().all(is_word) || !is_token(token) {
            return Err(malformed(": invalid 'auth' format"));
        }
        if !scheme.eq_ignore_ascii_case("bearer") {
            // Kafka throws an exception while building this error message.
            return Err(AuthenticationError::Fatal(format!(
                "expected the Bearer scheme, got {}",
                quote_for_log(scheme)
            )));
        }
        Ok(Self { authorization_id: authorization_id.to_owned(), token: token.to_owned() })
    }
}

/// Splits the message into the authorization ID and the key-value pairs, each with its terminator.
fn split_message(text: &str) -> Option<(&str, &str)> {
    let (header, rest) = text.strip_prefix("n,")?.split_once(',')?;
    let authorization_id = match header {
        "" => "",
        _ => header.strip_prefix("a=").filter(|name| is_name(name))?,
    };
    let pairs = rest.strip_prefix('\x01')?.strip_suffix('\x01')?;
    (pairs.is_empty() || pairs.ends_with('\x01')).then_some((authorization_id, pairs))
}

/// Whether the name is a valid SASL name, with `,` escaped as `=2C` and `=` as `=3D`.
fn is_name(name: &str) -> bool {
    let is_escaped = name.split('=').skip(1).all(|rest| rest.starts_with("2C") || rest.starts_with("3D"));
    !name.is_empty() && is_escaped && name.bytes().all(|byte| (1..0x80).contains(&byte))
}

fn is_pair((name, value): &(&str, &str)) -> bool {
    let is_printable = |byte: u8| byte.is_ascii_graphic() || matches!(byte, b' ' | b'\t' | b'\r' | b'\n');
    !name.is_empty()
        && name.bytes().all(|byte| byte.is_ascii_alphabetic())
        && !value.is_empty()
        && value.bytes().all(is_printable)
}

fn is_token(token: &str) -> bool {
    let inner = token.trim_end_matches('=');
    let is_token_char = |byte: u8| byte.is_ascii_alphanumeric() || b"-_~+/.".contains(&byte);
    !inner.is_empty() && inner.bytes().all(is_token_char)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_client_initial_response() {
        let read = |text: &str| match InitialResponse::parse(text.as_bytes()) {
            Ok(InitialResponse { authorization_id, token }) => format!("{authorization_id}|{token}"),
            Err(AuthenticationError::Private(reason)) => {
                reason.replace("Invalid OAUTHBEARER client first message", "?")
            }
            Err(other) => format!("{other:?}"),
        };
        for (text, read_as) in [
            ("n,,\x01auth=Bearer a.b.\x01\x01", "|a.b."),
            ("n,a=al=2Cice,\x01auth=bearer   abc==\x01\x01", "al=2Cice|abc=="),
            ("n,,\x01auth=Bearer 1\x01tenant=a = b\x01auth=Bearer 2\x01\x01", "|2"),
            ("n,,\x01\x01", "?: 'auth' not specified"),
            ("n,,\x01tenant=a\x01\x01", "?: 'auth' not specified"),
            ("n,,\x01auth=Bearer\x01\x01", "?: invalid 'auth' format"),
            ("n,,\x01auth=Bearer a=b\x01\x01", "?: invalid 'auth' format"),
            ("n,,\x01auth=Bearer ==\x01\x01", "?: invalid 'auth' format"),
            ("n,,\x01auth=Basic abc\x01\x01", "Fatal(\"expected the Bearer scheme, got \\\"Basic\\\"\")"),
        ] {
            assert_eq!(read(text), read_as, "{text:?}");
        }
        for text in [
            "",
            "n,,",
            "n,,\x01",
            "y,,\x01auth=Bearer a\x01\x01",
            "n,a=,\x01auth=Bearer a\x01\x01",
            "n,a=b=c,\x01auth=Bearer a\x01\x01",
            "n,b=c,\x01auth=Bearer a\x01\x01",
            "n,,auth=Bearer a\x01\x01",
            "n,,\x01auth=Bearer a\x01",
            "n,,\x01auth=Bearer a\x01\x01\x01",
            "n,,\x01auth=Bearer a\x01tenant\x01\x01",
            "n,,\x01auth=Bearer a\x01ten4nt=a\x01\x01",
            "n,,\x01auth=Bearer a\x01tenant=ä\x01\x01",
        ] {
            assert_eq!(read(text), "?", "{text:?}");
        }
    }
}
