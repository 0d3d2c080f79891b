//! Redacts commands, and the output that repeats their secrets.

use std::fmt;
use std::ops::Range;

use super::names::{is_secret_config, is_secret_name};
use super::patterns::{self, Context};

/// The replacement for a secret.
pub const REDACTED: &str = "REDACTED";
/// The options of shells and of `klamm explore` whose value is a command for a shell.
const SCRIPT_OPTIONS: [&str; 11] = [
    "-c",
    "-ec",
    "-lc",
    "--dependency",
    "--feed",
    "--heal",
    "--inject",
    "--observe",
    "--ready",
    "--service",
    "--setup",
];
/// klamm's options whose value names a topic or a test, even if it looks like `auth=FILE`.
const PUBLIC_OPTIONS: [&str; 7] = [
    "--id-field",
    "--ignore-field",
    "--last-per-key",
    "--records",
    "--scenario-records",
    "--start-offset",
    "--test",
];
/// The minimum length of a value that is recognized without its name.
const MIN_LEN: usize = 4;
/// The minimum length of a value that is also recognized within a longer word.
const MIN_DISTINCTIVE_LEN: usize = 8;

/// A filter that removes the secrets that it can recognize, and the values that it has learned.
#[derive(Clone, Default)]
pub struct Redactor {
    /// The known secrets, longest first.
    values: Vec<String>,
}

/// Omits the secrets.
impl fmt::Debug for Redactor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Redactor").finish_non_exhaustive()
    }
}

impl Redactor {
    /// Creates a redactor that knows no values.
    pub const fn new() -> Self {
        Self { values: Vec::new() }
    }

    /// Learns the secrets in the words of a command.
    pub fn learn_command(&mut self, words: &[String]) {
        for (word, secrets) in words.iter().zip(secrets_of_command(words)) {
            for secret in secrets {
                self.learn(&word[secret]);
            }
        }
    }

    /// Learns the secrets in the value of an environment variable.
    pub fn learn_variable(&mut self, name: &str, value: &str) {
        // `PWD` and `GOOGLE_APPLICATION_CREDENTIALS` are paths.
        let is_path = value.starts_with('/') && (name.ends_with("PWD") || value.contains('.'));
        if is_secret_name(name) && !is_path {
            self.learn(value);
        } else {
            self.learn_within(value);
        }
    }

    /// Learns a secret, and those within it, such as the passwords of a JAAS configuration.
    pub fn learn(&mut self, secret: &str) {
        let secret = secret.trim();
        let is_flag = secret.eq_ignore_ascii_case("true") || secret.eq_ignore_ascii_case("false");
        let is_variable = secret.starts_with("${") || secret.strip_prefix('$').is_some_and(is_secret_name);
        if secret.len() < MIN_LEN || is_flag || is_variable || self.values.iter().any(|known| known == secret)
        {
            return;
        }
        let index = self.values.partition_point(|known| known.len() >= secret.len());
        self.values.insert(index, secret.to_owned());
        self.learn_within(secret);
    }

    /// Learns the secrets that can be recognized within a string.
    fn learn_within(&mut self, text: &str) {
        for secret in patterns::find(text, Context::Script) {
            self.learn(&text[secret]);
        }
    }

    /// Learns the secrets in a cluster's configuration.
    pub fn learn_config<'a>(&mut self, config: impl IntoIterator<Item = (&'a String, &'a String)>) {
        for (name, value) in config {
            if is_secret_config(name) {
                self.learn(value);
            }
        }
    }

    /// Returns the words of a command without their secrets.
    pub fn command(&self, words: &[String]) -> Vec<String> {
        let mut redacted = Vec::new();
        for (word, mut secrets) in words.iter().zip(secrets_of_command(words)) {
            // A password such as `test` is also an ordinary word of the command.
            for value in self.values.iter().filter(|value| is_distinctive(value)) {
                secrets.extend(occurrences(word, value));
            }
            redacted.push(replace(word, secrets));
        }
        redacted
    }

    /// Returns a program's output or a failure message without its secrets.
    pub fn text(&self, text: &str) -> String {
        let mut secrets = patterns::find(text, Context::Output);
        for value in &self.values {
            secrets.extend(occurrences(text, value));
        }
        replace(text, secrets)
    }
}

/// Returns the positions of the secrets in each word of a command.
fn secrets_of_command(words: &[String]) -> Vec<Vec<Range<usize>>> {
    let mut secrets = Vec::new();
    let mut previous = "";
    for word in words {
        let option = word.split_once('=').map_or("", |(option, _)| option);
        let is_value_of = |options: &[&str]| options.contains(&previous) || options.contains(&option);
        let is_script = is_value_of(&SCRIPT_OPTIONS);
        secrets.push(match patterns::in_option_value(previous, word) {
            _ if is_value_of(&PUBLIC_OPTIONS) => Vec::new(),
            Some(secret) => vec![secret],
            None => patterns::find(word, if is_script { Context::Script } else { Context::Argument }),
        });
        previous = word;
    }
    secrets
}

/// Returns whether a value is unlikely to occur by accident.
fn is_distinctive(value: &str) -> bool {
    value.len() >= MIN_DISTINCTIVE_LEN && !value.bytes().all(|byte| byte.is_ascii_lowercase())
}

/// Returns the positions of `value`. Unless it is distinctive, it counts only as a whole word.
fn occurrences(text: &str, value: &str) -> Vec<Range<usize>> {
    let continues_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let is_whole = |found: &Range<usize>| {
        !text[..found.start].ends_with(continues_word) && !text[found.end..].starts_with(continues_word)
    };
    let all = text.match_indices(value).map(|(start, _)| start..start + value.len());
    all.filter(|found| is_distinctive(value) || is_whole(found)).collect()
}

/// Replaces each secret with [`REDACTED`], and those that overlap with one.
fn replace(text: &str, mut secrets: Vec<Range<usize>>) -> String {
    secrets.sort_by_key(|secret| secret.start);
    let (mut redacted, mut position) = (String::new(), 0);
    for secret in secrets {
        if secret.start >= position {
            redacted.push_str(&text[position..secret.start]);
            redacted.push_str(REDACTED);
        }
        position = position.max(secret.end);
    }
    redacted + &text[position..]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(command: &str) -> Vec<String> {
        command.split('|').map(str::to_owned).collect()
    }

    /// Each `§` stands for a secret, and `|` separates the words.
    #[test]
    fn secrets_are_removed_from_commands_and_from_output_that_repeats_them() {
        for command in [
            "klamm|run|--user|alice:§|--user=bob:§|--config=ssl.key.password=§|--config|acks=1|--|test|user",
            "env|DB_PASSWORD=§|PGPASSWORD=§|STRIPE_KEY=§|mvn|-Dspring.datasource.password=§|-PapiToken=§",
            "app|--token|§|-password|§|--api-key=§|--secret|--verbose",
            "app|postgres://app:§@db/orders|https://§@example.com/a|redis://:§@cache:6379",
            "app|jdbc:postgresql://db/a?user=b&password=§&ssl=true|--db=Server=a;Pwd=§;Port=1",
            "curl|-u|a:§|-H|Authorization: Bearer §|-H|X-Api-Key:§|--header=Authorization: Basic §",
            "curl|-d|{\"user\": \"a\", \"password\": \"§\"}",
            "klamm|--service|DB_PASSWORD='§' app --token § -H 'Authorization: Bearer §' -v|--feed=TOKEN=§ a",
        ] {
            let (actual, mut redactor) = (words(&command.replace('§', "s3-crét/x")), Redactor::default());
            let actual = Vec::from_iter(actual.iter().map(|word| word.replace("://s3-crét/", "://s3-crét")));
            assert_eq!(redactor.command(&actual), words(&command.replace('§', REDACTED)));
            redactor.learn_command(&actual);
            assert_eq!(redactor.text("cannot use as3-crét/x."), "cannot use aREDACTED.", "{command}");
        }
    }

    #[test]
    fn value_of_an_argument_can_contain_spaces() {
        let command = words("env|PASSWORD=a b|--config|sasl.jaas.config=A required user_b=\"pencil\";");
        let mut redactor = Redactor::default();
        redactor.learn_command(&command);
        assert_eq!(
            redactor.command(&command),
            words("env|PASSWORD=REDACTED|--config|sasl.jaas.config=REDACTED")
        );
        redactor.learn("PlainLoginModule required user_b=\"pencil\";");
        assert_eq!(redactor.text("a pencil, two pencils"), "a REDACTED, two pencils");
    }

    #[test]
    fn commands_without_secrets_are_unchanged() {
        let command = words(
            "env|POSTGRES_USER=test|python|-u|a.py::test_token|--key-format|avro|--password-file=/a|auth:80|\
             http://localhost:8080/a@b|ssh://git@example.com/a|--passes|3|-k|token or secret|--service|auth: ./a|\
             --last-per-key|orders|--records=auth=a.json|--config|ssl.client.auth=required",
        );
        let mut redactor = Redactor::default();
        redactor.learn_variable("POSTGRES_PASSWORD", "test");
        assert_eq!(redactor.command(&command), command);
    }

    #[test]
    fn secrets_are_recognized_in_output() {
        for text in [
            "config = {'sasl.username': 'a', 'sasl.password': '§', 'acks': 1}",
            "cannot connect to amqp://a:§@host: refused\n> Authorization: Bearer §\nclient_secret = \"§\"",
            "sasl.jaas.config=§;\nPlainLoginModule required user_a=\"§\" password=\\\"§\\\";",
            "sent § with ssl.keystore.key=§ -----BEGIN EC PRIVATE KEY-----§-----END EC PRIVATE KEY-----",
            "key=order-1 {'key': 'a'}, unexpected token: }, assert token == b, password=\n",
        ] {
            assert_eq!(
                Redactor::default().text(&text.replace('§', "eyJa.eyJb.c")),
                text.replace('§', REDACTED)
            );
            let password = text.replace("sent §", "sent");
            assert_eq!(
                Redactor::default().text(&password.replace('§', "x1")),
                password.replace('§', REDACTED)
            );
        }
    }

    #[test]
    fn secrets_are_learned_from_variables() {
        let mut redactor = Redactor::default();
        for (name, value) in
            [("GITHUB_TOKEN", "abcd"), ("DB", "mysql://a:efgh@b"), ("PWD", "/work"), ("USE_AUTH", "true")]
        {
            redactor.learn_variable(name, value);
        }
        assert_eq!(redactor.text("abcd efgh /work true"), "REDACTED REDACTED /work true");
    }
}
