//! Parses JAAS login module options (`JaasConfig`). The options of the PLAIN module define its
//! users (`PlainServerCallbackHandler`).

use std::fmt::{self, Write as _};
use std::iter::Peekable;
use std::str::Chars;

use klamm_sorted::SortedMap;

use super::ConfigError;

/// The PLAIN login module, which defines users as `user_NAME="PASSWORD"`.
const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
const USER: &str = "user_";
/// The OAUTHBEARER login module, whose options configure token validation.
const OAUTHBEARER: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";

/// Parses the users and passwords from the value of `listener.name.NAME.plain.sasl.jaas.config`.
///
/// # Errors
///
/// Returns an error if the value is malformed. The error omits the value because it contains
/// passwords.
pub fn plain_users(config: &str) -> Result<SortedMap<String, String>, ConfigError> {
    let options = read(config, PLAIN).ok_or_else(|| {
        ConfigError::Rule(format!(
            "invalid plain.sasl.jaas.config (value hidden); expected the form {PLAIN} required \
             user_alice=\"PASSWORD\";"
        ))
    })?;
    let user = |(name, password): (String, String)| Some((name.strip_prefix(USER)?.to_owned(), password));
    Ok(options.into_iter().filter_map(user).collect())
}

/// Parses the options from the value of `listener.name.NAME.oauthbearer.sasl.jaas.config`.
///
/// # Errors
///
/// Returns an error if the value is malformed. The error omits the value because it may contain a
/// secret.
pub(super) fn token_options(config: &str) -> Result<SortedMap<String, String>, ConfigError> {
    read(config, OAUTHBEARER).ok_or_else(|| {
        ConfigError::Rule(format!(
            "invalid oauthbearer.sasl.jaas.config (value hidden); expected the form {OAUTHBEARER} required NAME=\"VALUE\";"
        ))
    })
}

/// Builds a `plain.sasl.jaas.config` value that defines these users.
pub fn plain_jaas_config<'a>(users: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    let mut config = format!("{PLAIN} required");
    for (user, password) in users {
        // Writing to a string cannot fail.
        let _ = write!(config, " {} = {}", quoted(&format!("{USER}{user}")), quoted(password));
    }
    config + ";"
}

/// Builds the `sasl.jaas.config` value with which a Java client authenticates using PLAIN.
pub fn client_jaas_config(user: &str, password: &str) -> String {
    format!("{PLAIN} required username={} password={};", quoted(user), quoted(password))
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

/// A parsed `sasl.jaas.config`: the JAAS login module and its options.
#[derive(Clone, PartialEq, Eq)]
pub struct LoginModule {
    /// The class, such as `org.apache.kafka.common.security.scram.ScramLoginModule`.
    pub class: String,
    /// The options by name, such as `username` and `password`.
    pub options: SortedMap<String, String>,
}

/// Omits the options, which contain passwords.
impl fmt::Debug for LoginModule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LoginModule").field("class", &self.class).finish_non_exhaustive()
    }
}

impl LoginModule {
    /// Parses a `sasl.jaas.config` value. Returns `None` unless it has the form
    /// `CLASS required NAME="VALUE" …;`.
    pub fn read(config: &str) -> Option<Self> {
        let mut tokens = Tokens(config.chars().peekable());
        let class = tokens.next()?.word()?;
        let flag = tokens.next()?.word()?.to_ascii_lowercase();
        if !matches!(&*flag, "required" | "requisite" | "sufficient" | "optional") {
            return None;
        }
        let mut options = SortedMap::new();
        loop {
            let name = match tokens.next()? {
                Token::Symbol(';') => return tokens.next().is_none().then_some(Self { class, options }),
                token => token.word()?,
            };
            let is_set = matches!(tokens.next()?, Token::Symbol('='));
            let value = tokens.next()?.word().filter(|_| is_set)?;
            options.insert(name, value);
        }
    }
}

/// Returns the options in `config` if its login module class is `expected`.
fn read(config: &str, expected: &str) -> Option<SortedMap<String, String>> {
    LoginModule::read(config).filter(|module| module.class == expected).map(|module| module.options)
}

enum Token {
    Word(String),
    Symbol(char),
}

impl Token {
    fn word(self) -> Option<String> {
        match self {
            Self::Word(word) => Some(word),
            Self::Symbol(_) => None,
        }
    }
}

/// A tokenizer for words, quoted strings and single symbols, like Java's `StreamTokenizer`.
struct Tokens<'a>(Peekable<Chars<'a>>);

impl Iterator for Tokens<'_> {
    type Item = Token;

    fn next(&mut self) -> Option<Token> {
        let first = loop {
            match self.0.next()? {
                '/' => self.skip_comment(),
                c if c.is_whitespace() => {}
                c => break c,
            }
        };
        if matches!(first, '"' | '\'') {
            return self.quoted(first).map(Token::Word);
        }
        let is_word = |c: &char| c.is_alphanumeric() || matches!(c, '.' | '-' | '_' | '$');
        if !is_word(&first) {
            return Some(Token::Symbol(first));
        }
        let mut word = first.to_string();
        while let Some(c) = self.0.next_if(is_word) {
            word.push(c);
        }
        Some(Token::Word(word))
    }
}

impl Tokens<'_> {
    /// Skips the rest of a comment. A slash without a star starts one that ends with its line.
    fn skip_comment(&mut self) {
        if self.0.next_if_eq(&'*').is_none() {
            while self.0.next_if(|c| !matches!(c, '\n' | '\r')).is_some() {}
            return;
        }
        while let Some(c) = self.0.next() {
            if c == '*' && self.0.next_if_eq(&'/').is_some() {
                return;
            }
        }
    }

    /// Reads up to the closing quote. Returns `None` if there is none.
    fn quoted(&mut self, quote: char) -> Option<String> {
        let mut text = String::new();
        loop {
            match self.0.next()? {
                c if c == quote => return Some(text),
                '\\' => text.push(self.escaped()?),
                c => text.push(c),
            }
        }
    }

    /// Reads what follows a backslash.
    fn escaped(&mut self) -> Option<char> {
        Some(match self.0.next()? {
            'a' => '\x07',
            'b' => '\x08',
            'f' => '\x0c',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\x0b',
            first @ '0'..='7' => {
                // An octal escape has as many digits as fit into a byte.
                let (mut code, more_digits) = (first.to_digit(8)?, if first <= '3' { 2 } else { 1 });
                for _ in 0..more_digits {
                    let Some(digit) = self.0.next_if(|c| c.is_digit(8)) else { break };
                    code = code * 8 + digit.to_digit(8)?;
                }
                char::from_u32(code)?
            }
            c => c,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn users(config: &str) -> Option<Vec<(String, String)>> {
        plain_users(config).ok().map(|users| users.into_iter().collect())
    }

    #[test]
    fn users_are_parsed_from_plain_login_module() {
        let config = format!(
            "{PLAIN} required\n username=\"admin\" password='x' user_admin=\"x\" user_alice=\"a \\\"b\\\" ;=\\\\\";"
        );
        let user = |name: &str, password: &str| (name.to_owned(), password.to_owned());
        assert_eq!(users(&config), Some(vec![user("admin", "x"), user("alice", "a \"b\" ;=\\")]));
        assert_eq!(users(&format!("{PLAIN} required;")), Some(vec![]));
    }

    /// The expected values are those of Kafka's `JaasConfig`.
    #[test]
    fn comments_are_skipped_and_escapes_are_decoded() {
        for (options, password) in [
            (r#"user_a="x"; // staging"#, "x"),
            ("/* user_b=\"y\" **/ user_a=\"x\" / rest\n;", "x"),
            (r#"user_a="a//b/*c*/";"#, "a//b/*c*/"),
            (r#"user_a="\1011\401\18\a\b\f\v\q";"#, "A1 1\x018\x07\x08\x0c\x0bq"),
        ] {
            let expected = vec![("a".to_owned(), password.to_owned())];
            assert_eq!(users(&format!("{PLAIN} required {options}")), Some(expected), "{options}");
        }
    }

    #[test]
    fn plain_jaas_config_round_trips() {
        let all = [("a b", "\"quoted\" \\ and = more;"), ("zoë", "")];
        let read = plain_users(&plain_jaas_config(all)).unwrap();
        assert_eq!(read.iter().map(|(name, word)| (&**name, &**word)).collect::<Vec<_>>(), all);
    }

    #[test]
    fn parse_error_does_not_reveal_passwords() {
        let whole = format!("{PLAIN} required user_alice=\"secret\";");
        for invalid in [
            "",
            "alice:secret",
            "Other required user_alice=\"secret\";",
            &whole[..whole.len() - 1],
            &whole[..whole.len() - 2],
            &format!("{whole} {whole}"),
        ] {
            let error = plain_users(invalid).unwrap_err().to_string();
            assert!(!error.contains("secret"), "{error}");
        }
    }
}
