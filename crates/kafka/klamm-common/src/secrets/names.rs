//! Decides from a name whether its value is a secret.

use crate::config::{
    ConfigKey, broker_key, client_metrics_key, group_key, is_plugin_property, listener_key, topic_key,
};

/// Words that name a credential, also as the end of a longer word, as in `PGPASSWORD`.
const CREDENTIAL_SUFFIXES: [&str; 11] = [
    "apikey",
    "authorization",
    "credential",
    "credentials",
    "passphrase",
    "passwd",
    "password",
    "passwords",
    "secret",
    "secrets",
    "token",
];
/// Words that name a credential only on their own.
const CREDENTIAL_WORDS: [&str; 8] = ["auth", "bearer", "cookie", "hmac", "jaas", "jwt", "pass", "pwd"];
/// The words before "key" that make it a credential.
const KEY_KINDS: [&str; 7] = ["access", "encryption", "keystore", "license", "master", "private", "signing"];
/// Last words that describe a secret without being one, as in `PASSWORD_FILE`.
const ATTRIBUTES: [&str; 26] = [
    "algorithm",
    "class",
    "count",
    "deserializer",
    "dir",
    "enable",
    "enabled",
    "endpoint",
    "file",
    "format",
    "id",
    "location",
    "mechanism",
    "mode",
    "ms",
    "name",
    "path",
    "schema",
    "separator",
    "serializer",
    "sock",
    "source",
    "type",
    "uri",
    "url",
    "user",
];

/// Returns whether the value of a configuration key is a secret: a key of Kafka's type `PASSWORD`,
/// a plugin's property, or an unknown key whose name suggests a secret.
pub fn is_secret_config(name: &str) -> bool {
    is_secret_name(name) || is_plugin_property(name) && known_key(name).is_none()
}

/// Returns whether the name of a variable, an option or a property suggests a secret.
pub(super) fn is_secret_name(name: &str) -> bool {
    is_credential_name(name)
        || known_key(name).is_none() && subject_words(name).iter().any(|word| word == "key")
}

/// Like [`is_secret_name`], but not for just any "key", which in Kafka usually means a record's
/// key.
pub(super) fn is_credential_name(name: &str) -> bool {
    if let Some(key) = known_key(name) {
        return key.is_sensitive();
    }
    let words = subject_words(name);
    let is_credential = |word: &String| {
        CREDENTIAL_WORDS.contains(&word.as_str())
            || CREDENTIAL_SUFFIXES.iter().any(|suffix| word.ends_with(suffix))
    };
    let is_credential_key = |pair: &[String]| KEY_KINDS.contains(&pair[0].as_str()) && pair[1] == "key";
    words.iter().any(is_credential) || words.windows(2).any(is_credential_key)
}

fn known_key(name: &str) -> Option<&'static ConfigKey> {
    if !name.contains('.') {
        return None;
    }
    let lookups = [broker_key, listener_key, topic_key, group_key, client_metrics_key];
    lookups.iter().find_map(|lookup| lookup(name))
}

/// Returns the words of a name in lowercase, or none if it only names an attribute.
fn subject_words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut follows_lowercase = false;
    for letter in name.chars() {
        if follows_lowercase && letter.is_ascii_uppercase() {
            spaced.push(' ');
        }
        follows_lowercase = letter.is_ascii_lowercase();
        spaced.push(if letter.is_ascii_alphabetic() { letter.to_ascii_lowercase() } else { ' ' });
    }
    let words = Vec::from_iter(spaced.split_whitespace().map(str::to_owned));
    if words.last().is_some_and(|last| ATTRIBUTES.contains(&last.as_str())) { Vec::new() } else { words }
}
